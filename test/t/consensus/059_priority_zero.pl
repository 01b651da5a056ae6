# R18, R41: a member with priority 0 never accepts writes. When it alone has the last WAL of the lost leader, it leads
# for a moment to hand it over: nothing is lost, and another member takes the writes.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 100ms\n"
	  . 'wal_sender_timeout = 0');
my $old = $cluster->until_writable;
my ($heir, $reports) = $cluster->others($old);

$cluster->until_streaming($_, $old) for $heir, $reports;
$cluster->sql($old, $_) for 'CREATE EXTENSION pg_haops', 'CREATE TABLE t (i int)',
	"SELECT haops.set_priority('$reports', 0)";
$cluster->until_true(sub { ($cluster->sql_or_error($_, 'SELECT count(*) FROM t') // '') eq '0' }, "$_ has the table")
	for $heir, $reports;
kill 'STOP', $cluster->sql($old, "SELECT pid FROM pg_stat_replication WHERE application_name = '$heir'");
$cluster->sql($old, 'INSERT INTO t SELECT generate_series(1, 1000)');
$cluster->until_true(sub { $cluster->sql($reports, 'SELECT count(*) FROM t') eq '1000' }, "$reports has the rows");
kill 'KILL', $cluster->pids($old);

is($cluster->until_writable(30, $heir), $heir, 'the member that may lead leads');
is($cluster->sql($heir, 'SELECT count(*) FROM t'), '1000', 'with the rows that only the other one had');
$cluster->until_streaming($reports, $heir);
unlike($cluster->log_of($reports), qr/accepts writes/, 'the one with priority 0 took no writes');

undef $cluster;
done_testing();
