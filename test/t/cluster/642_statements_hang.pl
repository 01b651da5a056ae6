# A leader on which another extension holds up every statement hands over, and returns as a standby. A client's own long
# statement is no such fault.
use strict;
use warnings;
use HaBackup;
use HaFaultyNeighbour;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => HaFaultyNeighbour::build()
	  . "shared_preload_libraries = 'pg_haops, faulty_neighbour'\npg_haops.stall_limit = 5s\n");
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);
my $stuck = $cluster->data($leader) . '/stuck';

sub status { return join ' ', $cluster->run(qw(pg_haops status --events --data), $cluster->data($standby)) }

sub client
{
	my ($name, $statement) = @_;

	return $cluster->spawn($name, qw(psql -X -d postgres -h), $cluster->dir, '-p', $cluster->node($leader)->{port},
		'-c', $statement);
}

$cluster->run_ok(qw(pg_haops status --wait 60 --data), $cluster->data($leader));
$cluster->sql($leader, 'CREATE TABLE t AS SELECT generate_series(1, 1000)');
waitpid client('slow', 'SELECT pg_sleep(38)'), 0;
unlike(status(), qr/hangs/, 'one long statement on a quiet server changes nothing');

my $lone = HaOps->plain(options => HaFaultyNeighbour::build()
	  . "shared_preload_libraries = 'pg_haops, faulty_neighbour'\n");
HaBackup::write_file($_, '') for $stuck, $lone->data('n1') . '/stuck';
$lone->spawn('hanging', qw(psql -X -d postgres -c), 'TABLE pg_am', '-h', $lone->dir, '-p', $lone->node('n1')->{port});
client('hanging', 'SELECT count(*) FROM t');
is($cluster->until_writable(120, $standby), $standby, 'the standby takes over');
is($cluster->sql($standby, 'SELECT count(*) FROM t'), 1000, 'with all rows');
like(status(), qr/the leader resigns: every statement hangs/, 'the events say why');
ok($lone->until_logged('n1', qr/every statement on this server hangs/), 'a server without a cluster tells of it, too');
unlink $stuck, $lone->data('n1') . '/stuck';
$cluster->until_streaming($leader, $standby);
like($cluster->run_ok(qw(pg_haops status --wait 90 --data), $cluster->data($standby)), qr/^ready/m,
	'the former leader returns');
done_testing();
