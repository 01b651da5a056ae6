# Two of three are up: a member that was rewound, and its source, which led and restarts before the last WAL was fetched
# from it. It can't be elected without the other one's vote, which waits for a leader: its deputy votes (R38).
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(lossy => 1, nodes => 3,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\nautovacuum = off");
my $old = $cluster->until_writable;

$cluster->until_streaming($_, $old) for $cluster->others($old);
$cluster->sql($old, 'CREATE TABLE t (i int)');
my @senders = split ' ', $cluster->sql($old, "SELECT string_agg(pid::text, ' ') FROM pg_stat_replication");
kill 'STOP', @senders;
$cluster->sql($old, 'INSERT INTO t SELECT generate_series(1, 1000)');
kill 'KILL', $cluster->postmaster($old), @senders;
$cluster->until_true(sub { !$cluster->postmaster($old) }, "$old is gone");
my $source = $cluster->until_writable(undef, $cluster->others($old));
my ($third) = grep { $_ ne $source } $cluster->others($old);
$cluster->until_streaming($third, $source);

$cluster->replace_program('pg_receivewal', 'echo "pg_receivewal: error: no free connection"; exit 1');
my $from = length $cluster->log_of($old);
$cluster->begin_start($old);
$cluster->until_logged($old, qr/could not fetch the latest WAL/, $from);
kill 'KILL', $cluster->pids($third);
$cluster->until_true(sub { !$cluster->postmaster($third) }, "$third is gone");
kill 'KILL', split ' ', $cluster->sql($source, "SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'");
$cluster->until_true(sub { ($cluster->sql_or_error($source, 'SELECT pg_is_in_recovery()') // '') eq 't' },
	"$source has restarted as a standby");
is($cluster->until_writable(90, $source), $source, 'it leads again, by the vote of the other one');
$cluster->replace_program('pg_receivewal');
$cluster->start($third);
$cluster->until_streaming($_, $source) for $old, $third;
is($cluster->sql($old, 'SELECT count(*) FROM t'), '0', 'and all follow');

undef $cluster;
done_testing();
