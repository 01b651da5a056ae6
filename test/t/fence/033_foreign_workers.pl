# Another extension's scheduler, which nobody would start again, outlasts a time without the lease, and delays neither a
# switchover nor a stop. A monitoring task that crashes the leader is not repeated by the next leader.
use strict;
use warnings;
use HaFaultyNeighbour;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1, options => HaFaultyNeighbour::build()
	  . "shared_preload_libraries = 'pg_haops, faulty_neighbour'\nneighbour.scheduler = on\n"
	  . "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 100ms\n");
my $leader = $cluster->until_writable;
my $scheduler = "FROM pg_stat_activity WHERE backend_type = 'neighbour scheduler'";

sub until_sql
{
	my ($query) = @_;

	return $cluster->until_true(sub { ($cluster->sql_or_error($leader, $query) // '') eq 't' }, $query);
}

sub ticks
{
	my $count = $cluster->sql($leader, 'SELECT count(*) FROM tick');

	return until_sql("SELECT count(*) > $count + 2 FROM tick");
}

sub crashes { return scalar map { $cluster->log_of($_) =~ /terminated by signal/g } $cluster->names }

# The leader hears nobody. Returns what undoes that.
sub isolate
{
	my ($standby) = $cluster->others($leader);
	my $witness = $cluster->{witnesses}{w1}{pid};

	$cluster->freeze($standby);
	kill 'STOP', $witness;
	until_sql('SELECT NOT open FROM haops.fence');
	return sub { kill 'CONT', $witness; $cluster->thaw($standby) };
}

$cluster->sql($leader, 'CREATE EXTENSION pg_haops; CREATE TABLE tick ()');
ok(ticks(), 'a worker with an empty MyProcPort commits');

for my $sync (1, 0)
{
	subtest "without a majority, sync $sync" => sub {
		$cluster->run_ok(qw(pg_haops sync), $sync, '--data', $cluster->data($leader));
		$cluster->until_ready($leader);
		my $pid = $cluster->sql($leader, "SELECT pid $scheduler");
		my $heal = isolate();

		$cluster->pass_time(2.5);
		is($cluster->sql($leader, "SELECT pid $scheduler"), $pid, 'the scheduler waits');
		$heal->();
		$leader = $cluster->until_writable;
		ok(ticks(), 'and goes on');
	};
}

subtest 'a switchover' => sub {
	my $old = $leader;

	$cluster->until_ready($old);
	$cluster->run_ok(qw(pg_haops switchover --data), $cluster->data($old));
	$leader = $cluster->until_writable(undef, $cluster->others($old));
	ok(ticks(), 'the scheduler of the next leader works');
	is(crashes(), 0, 'no process has crashed');
};

subtest 'a rule that crashes the leader' => sub {
	$cluster->until_ready($leader);
	for my $name ($cluster->names)
	{
		$cluster->sql($name, $_) for "ALTER SYSTEM SET neighbour.crash_on = 'planted'", 'SELECT pg_reload_conf()';
	}
	$cluster->run_ok(qw(pg_haops sync 1 --data), $cluster->data($leader));
	$cluster->until_synchronous($cluster->others($leader));
	$cluster->sql($leader, "UPDATE haops.alert_rule SET every = '1 s' WHERE name = 'monitoring_crashed';
		INSERT INTO haops.alert_rule (name, query, every) VALUES ('bad', 'SELECT 1 AS planted', '1 s')");
	$cluster->until_true(sub { crashes() }, 'the rule is evaluated');
	$leader = $cluster->until_writable;
	until_sql("SELECT count(*) = 1 FROM haops.alerts WHERE rule = 'monitoring_crashed' AND state = 'firing'");
	until_sql("SELECT why ~ 'retry_monitoring' FROM haops.alert_evaluation WHERE rule = 'bad'");
	$cluster->until_ready($leader);
	is(crashes(), 1, 'only one member has crashed');

	$cluster->sql($leader, "DELETE FROM haops.alert_rule WHERE name = 'bad'");
	until_sql("SELECT count(*) = 0 FROM haops.alert_evaluation WHERE rule = 'bad'");
	$cluster->sql($leader, 'SELECT haops.retry_monitoring()');
	for my $name ($cluster->names)
	{
		ok($cluster->until_true(sub { !$cluster->sql($name, 'SELECT count(*) FROM haops_internal.crashed_tasks()') },
			'the task is released'), "a retry reaches $name");
	}
};

subtest 'a crash of the worker that maintains the roles' => sub {
	my $before = crashes();
	my ($standby) = $cluster->others($leader);

	$cluster->sql($standby, "ALTER SYSTEM SET neighbour.crash_on = 'SELECT pg_terminate_backend(pid) FROM pg_stat_'");
	$cluster->stop($standby);
	$cluster->start($standby);
	until_sql("SELECT count(*) = 1 FROM haops_internal.crashed_tasks() WHERE task ~ '^worker roles'");
	$cluster->until_ready($leader);
	is(crashes(), $before + 1, 'is not repeated at the next start');
};

# The scheduler ignores SIGINT and has its own flag for SIGTERM, so no signal ends its wait for the standby.
subtest 'a stop' => sub {
	$cluster->run_ok(qw(pg_haops sync 1 --data), $cluster->data($leader));
	$cluster->until_synchronous($cluster->others($leader));
	my $pid = $cluster->sql($leader, "SELECT pid $scheduler");
	my $heal = isolate();

	until_sql("SELECT wait_event = 'SyncRep' $scheduler");
	kill 'INT', $cluster->postmaster($leader);
	ok($cluster->until_true(sub { !$cluster->lives($pid) }, 'the scheduler ends'), 'it ends without a majority');
	$heal->();
};

undef $cluster;
done_testing();
