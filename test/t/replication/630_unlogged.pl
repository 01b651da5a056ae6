# Unlogged relations survive a clean restart of the leader. In all other cases all of them are reset together.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, options => "allow_in_place_tablespaces = on\npg_haops.election_timeout = 1s\n" .
	  "pg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 100ms");
my $data = $cluster->data('n1');
my ($kept, $reset) = ('1000|1000|1000|3000000|1000', '0|0|0||1');

sub sql { return $cluster->sql('n1', @_) }
sub program { return join('|', $cluster->run('pg_haops', @_, '--data', $data)) }
sub links { return my @links = glob "$data/{base,pg_tblspc/*/*}/*/pgsql_tmp.unlogged/*" }
sub fake_lsn { return hex(($cluster->run_ok('pg_controldata', $data) =~ m{^Fake LSN.*/(\w+)}m)[0]) }
sub fill { return sql("INSERT INTO u (p, t) SELECT point(i, i), repeat('x', 3000) FROM generate_series(1, 1000) i") }
sub restart { $cluster->stop('n1', @_); return $cluster->start('n1') }

# By heap, B-tree, GiST, TOAST and sequence.
sub contents
{
	$cluster->until_writable(undef, 'n1');
	return sql(q{SET enable_seqscan = off; SELECT count(t), (SELECT count(*) FROM u WHERE id > 0),
		(SELECT count(*) FROM u WHERE p <@ box '(0,0),(1000,1000)'), sum(length(t || '')),
		(SELECT last_value FROM u_id_seq) FROM u});
}

$cluster->until_writable;
unlike(program('doctor'), qr/unlogged tables/, 'doctor is silent without unlogged tables');
sql($_) for "CREATE TABLESPACE other LOCATION ''", 'CREATE UNLOGGED TABLE u (id serial PRIMARY KEY, p point, t text)',
  'ALTER TABLE u ALTER t SET STORAGE EXTERNAL', 'CREATE INDEX ON u USING gist (p) TABLESPACE other';
fill();
sql('VACUUM u');
$cluster->join_witness('w1');
program(qw(status --wait 30));
like(program('doctor'), qr/^0\|.*warning +n1 has unlogged tables/s, 'doctor warns and succeeds');

program('pause');
restart();
is(contents(), $kept, 'a clean restart keeps everything');
is(scalar links(), 0, 'and leaves no links');
restart('immediate');
is(contents(), $reset, 'a crash resets everything');

# Without a majority n1 waits in recovery.
fill();
$cluster->stop('n2');
kill 'STOP', $cluster->{witnesses}{w1}{pid};
$cluster->stop('n1');
my $fake_lsn = fake_lsn();
$cluster->start('n1');
restart('immediate');
restart();
kill 'CONT', $cluster->{witnesses}{w1}{pid};
is(contents(), $kept, 'restarts before the election lose nothing');

kill 'STOP', $cluster->{witnesses}{w1}{pid};
restart();
cmp_ok(fake_lsn(), '>=', $fake_lsn, 'the fake LSN counter did not go back');
unlink((links())[-1]);
kill 'CONT', $cluster->{witnesses}{w1}{pid};
is(contents(), $reset, 'one missing file resets everything');

fill();
$cluster->start('n2');
program($_->@*) for ['resume'], [qw(status --wait 30)];
$cluster->stop('n1');
$cluster->until_writable(undef, 'n2');
$cluster->start('n1');
program(qw(status --wait 30));
like(program(qw(switchover --to n1)), qr/^0/, 'the old leader leads again');
is(contents(), $reset, 'another leader in between resets everything');
is(scalar links(), 0, 'and leaves no links');
done_testing();
