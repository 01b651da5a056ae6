# The source of a rewind is lost before the rewound server was started, with WAL that nobody else has. The member starts
# all the same, is found to be ahead of the new leader, and is rewound to that one. Nor does it matter that it already
# holds the history file of a timeline on which it can't follow.
use strict;
use warnings;
use Test::More;
use File::Copy qw(copy);
use HaOps;

# With two witnesses one node of three can lead.
my $cluster = HaOps->new(lossy => 1, nodes => 3, witnesses => 2);

# Rows that no standby gets, and the end of the leader.
sub freeze_senders
{
	my ($leader) = @_;
	my @senders = split ' ', $cluster->sql($leader, "SELECT string_agg(pid::text, ' ') FROM pg_stat_replication");
	kill 'STOP', @senders;
	return @senders;
}

sub lose
{
	my ($leader, @senders) = @_;
	kill 'KILL', $cluster->postmaster($leader), @senders;
	$cluster->until_true(sub { !$cluster->postmaster($leader) }, "$leader is gone");
	return;
}

$cluster->sql('n1', 'CREATE TABLE t AS SELECT generate_series(1, 1000) AS i');
my @senders = freeze_senders('n1');
$cluster->sql('n1', 'INSERT INTO t SELECT generate_series(1, 1000)');
$cluster->sql('n1', 'CHECKPOINT');    # a stopped member tells by it where its WAL ends
lose('n1', @senders);
my $source = $cluster->until_writable(30, 'n2', 'n3');
my ($next) = grep { $_ ne $source } 'n2', 'n3';
$cluster->until_streaming($next, $source);

# It writes all the time that the rewind takes, and nobody else gets any of it.
@senders = freeze_senders($source);
my $load = $cluster->client($source,
	'DO $$ BEGIN LOOP INSERT INTO t SELECT generate_series(1, 100); COMMIT; PERFORM pg_sleep(0.01); END LOOP; END $$');
$cluster->until_true(sub { $cluster->sql($source, 'SELECT count(*) > 1000 FROM t') eq 't' }, 'it writes');
my ($status, $out, $err) = $cluster->run('pg_haops', 'rejoin', '--data', $cluster->data('n1'));
like($err, qr/the data directory is ready to start as a standby of/, 'a member is rewound') or diag $out;
lose($source, @senders);
eval { $load->{run}->finish };
is($cluster->until_writable(30, $next), $next, 'the third one leads, without the WAL of the second');

$cluster->replace_program('pg_rewind', 'echo "pg_rewind: error: no free connection"; exit 1');
my $from = length $cluster->log_of('n1');
$cluster->start('n1');
$cluster->until_logged('n1', qr/retrying in/, $from);
like(substr($cluster->log_of('n1'), $from), qr/consistent recovery state reached/,
	'the rewound server is consistent without its source');

$cluster->kill_postmaster('n1');
copy($_, $cluster->data('n1') . '/pg_wal/') or die $! for glob $cluster->data($next) . '/pg_wal/*.history';
$cluster->replace_program('pg_rewind');
$from = length $cluster->log_of('n1');
$cluster->start('n1');
like(substr($cluster->log_of('n1'), $from),
	qr/removed "pg_wal\/\w+\.history": this server has WAL that is not part of the file's timeline/,
	'it does not aim at a timeline on which it can not be consistent');
$cluster->until_streaming('n1', $next);
is($cluster->sql('n1', 'SELECT count(*) FROM t'), '1000', 'it has the rows of the new leader, and no others');

$cluster->start($source);
$cluster->until_streaming($source, $next);
pass('so does the one that was its source');

undef $cluster;
done_testing();
