# What a restore left in the configuration of all members, a recovery target and a recovery_end_command that hangs,
# stops nobody. And a member whose promotions fail, because no file can be made in its pg_wal, lets another one lead,
# although it has the higher priority and comes back each time.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\n");
my $leader = $cluster->until_writable;
my ($first, $second) = $cluster->others($leader);

$cluster->until_streaming($_, $leader) for $first, $second;
for my $name ($cluster->names)
{
	$cluster->sql($name, "ALTER SYSTEM SET $_") for "recovery_target_time = '2020-01-01 00:00:00+00'",
		"recovery_end_command = 'tail -f /dev/null'";
	$cluster->sql($name, 'SELECT pg_reload_conf()');
}
$cluster->kill_postmaster($leader);
$cluster->start($leader);
my $new = $cluster->until_writable;
$cluster->until_streaming($_, $new) for $cluster->others($new);
pass('a failover, and the old leader follows');
like($cluster->log_of($leader), qr/recovery_target_time is set to "" instead of "2020/,
	'its log says what has no effect');

# Without the library the target counts: it is the first commit after the point where recovery is consistent.
for my $statement ('CHECKPOINT', "SELECT pg_logical_emit_message(true, '', '')")
{
	$cluster->sql($leader, 'CHECKPOINT');
	$cluster->sql($new, $statement);
	my $end = $cluster->sql($new, 'SELECT pg_current_wal_flush_lsn()');
	$cluster->until_true(sub { $cluster->sql($leader, "SELECT pg_last_wal_replay_lsn() >= '$end'") eq 't' }, 'replay');
}
$cluster->power_off($leader);
my $trigger = $cluster->sql($new, "SELECT name FROM pg_settings WHERE name = 'promote_trigger_file'");
$cluster->run_ok('sed', '-i', "\$a $_", $cluster->data($leader) . '/postgresql.conf')
  for 'recovery_target_action = promote', $trigger ? "$trigger = 'PG_VERSION'" : ();
my $from = length $cluster->log_of($leader);
my $bare = $cluster->spawn($leader, 'postgres', '-D', $cluster->data($leader), '-c', 'shared_preload_libraries=');
$cluster->until_logged($leader, qr/pausing at the end of recovery|archive recovery complete/, $from);
$cluster->pass_time(2);
unlike(substr($cluster->log_of($leader), $from), qr/selected new timeline/, 'it promotes no server that lacks us');
kill 'INT', $bare;
$cluster->until_true(sub { !$cluster->lives($bare) }, 'it has stopped');
$cluster->start($leader);
$cluster->until_streaming($leader, $new);

# ---- Promotions that fail ----

($first, $second) = $cluster->others($new);
$cluster->run_ok('psql', '-XAtq', '-h', $cluster->dir, '-p', $cluster->node($new)->{port}, '-d', 'postgres',
	'-c', 'CREATE EXTENSION pg_haops', '-c', "SELECT haops.set_priority('$first', 200)");
$cluster->until_true(sub { $cluster->member($first)->{priority} == 200 }, "$first is to lead next");
my $wal = $cluster->data($first) . '/pg_wal';
chmod 0500, $wal or die $!;
kill 'KILL', $cluster->pids($new);
my $supervise = sub { $cluster->begin_start($first) if !$cluster->lives($cluster->{server}{$first}) };
$cluster->until_true(sub {
		$supervise->();
		defined $cluster->sql_or_error($second, "SELECT pg_logical_emit_message(true, '', '')") }, "$second leads");
pass('the other one leads');
chmod 0700, $wal or die $!;
$cluster->start($_) for $first, $new;
$cluster->until_streaming($_, $second) for $first, $new;
pass('and all follow it');

undef $cluster;
done_testing();
