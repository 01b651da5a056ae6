# S78: a copy is restored over a standby that has confirmed commits, and the leader is away. The copy may have replayed
# as much as the standby had, or reach further on an older timeline: it is older all the same.
use strict;
use warnings;
use Test::More;
use HaOps;

$SIG{PIPE} = 'IGNORE';
my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1, options => <<~'END');
	pg_haops.election_timeout = 1s
	pg_haops.heartbeat_interval = 100ms
	pg_haops.fence_wait = 100ms
	max_standby_streaming_delay = -1
	END
my $copy = $cluster->dir . '/copy';
my $rows = 0;

sub commit_and_restore
{
	my ($leader, $standby, $what) = @_;
	my $from = length $cluster->log_of($standby);

	$cluster->until_synchronous($standby);
	$cluster->sql($leader, 'INSERT INTO kept DEFAULT VALUES');
	$cluster->pass_time(3);    # a member notes once a second how far its WAL goes
	$cluster->power_off($_) for $standby, $leader;
	$cluster->run_ok('sh', '-c',
		'cd "$0" && ls | grep -vE "^pg_haops$|\.conf$" | xargs rm -r && cp -an "$1"/. . && rm -r "$1"',
		$cluster->data($standby), $copy);
	$cluster->start($standby);
	$cluster->until_logged($standby, qr/this member's data was reverted to an older state/, $from);
	$cluster->pass_time(3);
	is($cluster->leader, '', "$what is not elected");
	$cluster->start($leader);
	is($cluster->sql($cluster->until_writable, 'SELECT count(*) FROM kept'), ++$rows, 'no row is lost');
	return $cluster->run_ok('pg_haops', 'status', '--wait', 50, '--data', $cluster->data($leader));
}

$cluster->sql('n1', 'CREATE TABLE kept (); CREATE TABLE other (i int)');
$cluster->until_true(sub { defined $cluster->sql_or_error('n2', 'TABLE other') }, 'n2 has the table');
my $report = $cluster->session('n2');
$report->do('BEGIN; TABLE other');
$cluster->sql('n1', 'TRUNCATE other');
$cluster->freeze('n2');
$cluster->run_ok('cp', '-a', $cluster->data('n2'), $copy);
$cluster->thaw('n2');
commit_and_restore('n1', 'n2', 'a copy from while a report held replay up');

$cluster->sql('n1', 'CHECKPOINT');
kill 'STOP', $cluster->sql('n1', 'SELECT pid FROM pg_stat_replication');
$cluster->sql('n1', 'BEGIN; INSERT INTO other SELECT generate_series(1, 30000); ROLLBACK; CHECKPOINT');
$cluster->power_off('n1');
$cluster->run_ok('cp', '-a', $cluster->data('n1'), $copy);
$cluster->until_writable(20, 'n2');
$cluster->begin_start('n1');
$cluster->until_streaming('n1', 'n2');
commit_and_restore('n2', 'n1', 'a copy of the old leader from before its rewind');

my $load = $cluster->session('n2');
my $lsn = $cluster->sql('n2', "SELECT pg_current_wal_insert_lsn() - '0/0' + 500000");
$load->begin(
	'DO $$ BEGIN LOOP INSERT INTO other SELECT generate_series(1, 100); PERFORM pg_sleep(0.02); END LOOP; END $$');
my $watermark = $cluster->state_file('n2', 'watermark');
ok($cluster->until_true(sub { hex((split ' ', $cluster->run_ok('cat', $watermark))[1]) > $lsn }, 'it has risen', 15),
	'the watermark rises while a long transaction is flushed page by page');
kill 'TERM', $load->pid;

undef $cluster;
done_testing();
