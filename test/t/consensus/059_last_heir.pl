# S83: the only member that may lead has a misspelled setting, or a report that holds up its replay. It is still better
# than none: a leader with priority 0 hands over to it, and a lag limit counts on it.
use strict;
use warnings;
use Test::More;
use HaOps;

$SIG{PIPE} = 'IGNORE';
my $cluster = HaOps->new(nodes => 3, sync => 1, options => <<~'END');
	pg_haops.election_timeout = 1s
	pg_haops.heartbeat_interval = 100ms
	pg_haops.fence_wait = 100ms
	wal_sender_timeout = 0
	max_standby_streaming_delay = -1
	END

sub edit { return $cluster->run_ok('sed', '-i', $_[1], $cluster->data($_[0]) . '/postgresql.conf') }
sub sender { return "FROM pg_stat_replication WHERE application_name = '$_[0]'" }

sub begin_report
{
	my ($name) = @_;
	my $report = $cluster->session($name);

	$cluster->until_true(sub { defined $cluster->sql_or_error($name, 'TABLE t') }, "$name has the table");
	$report->do('BEGIN; TABLE t');
	return $report;
}

# Only n3 gets the last commit. Returns who takes writes when the leader is lost, and brings that one back.
sub lose
{
	my ($leader, $heir) = @_;

	$cluster->until_synchronous($heir, 'n3');
	kill 'STOP', $cluster->sql($leader, 'SELECT pid ' . sender($heir));
	$cluster->sql($leader, 'TRUNCATE t');
	$cluster->power_off($leader);
	my $next = $cluster->until_writable(40, $heir, 'n3');
	edit($_, '/^wrk_mem/d') for $cluster->names;
	$cluster->start($leader);
	$cluster->until_streaming($_, $next) for $leader, 'n3';
	return $next;
}

$cluster->sql('n1', $_) for 'CREATE EXTENSION pg_haops', "SELECT haops.set_priority('n3', 0)", 'CREATE TABLE t (i int)';
edit($_, '$a wrk_mem = 1') for qw(n2 n3);
$cluster->until_logged($_, qr/not fit to restart or to take over/) for qw(n2 n3);
is(lose('n1', 'n2'), 'n2', 'a leader with priority 0 hands over, although both have a misspelled setting');

my $report = begin_report('n1');
is(lose('n2', 'n1'), 'n1', 'and to a member whose replay a report holds up');

$cluster->sql('n1', 'SELECT haops.set_sync(0)');
for my $name ($cluster->names)
{
	$cluster->sql($name, $_) for "ALTER SYSTEM SET pg_haops.async_lag_limit = '1MB'", 'SELECT pg_reload_conf()';
}
$cluster->until_true(sub { $cluster->member('n2')->{sync} eq 'async' }, 'commits wait for nobody');
my $from = length $cluster->log_of('n2');
edit('n2', '$a wrk_mem = 1');
$cluster->until_logged('n2', qr/not fit to restart or to take over/, $from);
$cluster->pass_time(1);
is($cluster->until_writable(10), 'n1', 'a standby with a misspelled setting covers the lag limit');
edit('n2', '/^wrk_mem/d');

$report = begin_report('n2');
$cluster->sql('n1', 'TRUNCATE t');
$cluster->until_true(sub { $cluster->sql('n2', 'SELECT count(*) FROM pg_locks WHERE NOT granted') }, 'replay waits');
$cluster->sql('n1', 'SELECT pg_terminate_backend(pid) ' . sender('n2'));
$cluster->sql_or_error('n1', "SELECT pg_logical_emit_message(false, 'x', repeat('x', 2000000))");
is($cluster->until_writable(40), 'n1', 'one with priority 0 does not: the replay of the other one is freed');

undef $cluster;
done_testing();
