# A crash in a rule, a plan job or the sampler restarts the server once and raises one alert. All other monitoring goes
# on, also after a restart, until somebody asks for another try.
use strict;
use warnings;
use HaAlerts;
use HaFaultyNeighbour;
use Test::More;

HaOps::shorten(HISTORY_FLUSH => 1000);
my $story = HaAlerts->new(alone => 1, channels => { feishu => 'feishu' }, options => HaFaultyNeighbour::build()
	  . "shared_preload_libraries = 'faulty_neighbour, pg_stat_statements, pg_haops'\nfsync = off\n"
	  . "pg_haops.statements_interval = 1s\npg_haops.web_address = '127.0.0.1:@{[ HaOps::free_port() ]}'\n");
my $server = $story->cluster;
my $crashes = 0;

sub restarts { return scalar(() = $server->log_of('n1') =~ /terminated by signal/g) }

sub until_sql
{
	my ($query, $expected) = @_;

	return $server->until_true(sub { ($server->sql_or_error('n1', $query) // '') eq $expected }, "$query: $expected");
}

sub until_stopped
{
	my (@tasks) = @_;

	return until_sql("SELECT coalesce(string_agg(concat(labels ->> 'task', ' in ', labels ->> 'database'), ', '
		ORDER BY labels ->> 'task'), 'none') FROM haops.alerts WHERE rule = 'monitoring_crashed' AND state = 'firing'",
		join(', ', @tasks) || 'none');
}

# The reload may crash the server before its answer has left.
sub crash_on
{
	my ($text) = @_;

	$server->sql('n1', "ALTER SYSTEM SET neighbour.crash_on = '$text'");
	$server->sql_or_error('n1', 'SELECT pg_reload_conf()');
	return;
}

sub other_rules_work
{
	my ($thing) = @_;

	$story->wrong('healthy', $thing => 95);
	return ok($story->until_taken('feishu', qr/$thing is at 95/), 'another rule still alerts');
}

$story->sql("UPDATE haops.alert_rule SET enabled = true, every = '1 s', pending_for = '0'
	WHERE name IN ('monitoring_crashed', 'rule_not_evaluated')");
$story->sql('CREATE DATABASE shop');
$story->rule('healthy');

subtest 'a library that is loaded inside a rule keeps its hook' => sub {
	my $alone = HaOps->plain(options => HaFaultyNeighbour::build());
	$alone->sql('n1', "CREATE EXTENSION pg_haops; CREATE FUNCTION plans() RETURNS int LANGUAGE c AS 'faulty_neighbour',
		'neighbour_plans'; INSERT INTO haops.alert_rule (name, query) VALUES ('loads', 'SELECT public.plans() AS n')");
	my $session = $alone->session('n1');

	for my $round (1, 2)
	{
		$session->do("SELECT FROM haops.preview_alert('loads')");
		my $before = $session->do('SELECT plans()');
		is($session->do('SELECT plans()'), $before + 1, "it sees the next plan ($round)");
	}
};

subtest 'the sampler\'s sandbox ends with its turn' => sub {
	$story->sql(q{CREATE ROLE app; CREATE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
		ALTER FUNCTION tell OWNER TO app;
		CREATE TRIGGER tell BEFORE INSERT ON haops_internal.alert FOR EACH ROW EXECUTE FUNCTION tell()});
	other_rules_work('triggered');
};

subtest 'a rule' => sub {
	$story->rule('planted', query => 'SELECT 1 AS value /* planted in a rule */');
	crash_on('planted in a rule');
	until_stopped('rule planted in postgres');
	like(($story->until_taken('feishu', qr/rule planted/))[0]{text}, qr/retry_monitoring/,
		'the card says how to retry');
	other_rules_work('first');
	is(restarts(), ++$crashes, 'one restart');
	is($story->sql("SELECT string_agg(DISTINCT rule, ' ' ORDER BY rule) FROM haops.alerts"),
		'healthy monitoring_crashed', 'and one alert');

	$server->stop('n1');
	$server->start('n1');
	other_rules_work('second');
	is(restarts(), $crashes, 'the rule stays stopped after a restart');

	$server->sql_or_error('n1', 'SELECT haops.retry_monitoring()');
	$server->until_true(sub { restarts() > $crashes }, 'the rule is tried again');
	until_sql('SELECT task FROM haops_internal.crashed_tasks()', 'rule planted');
	is(restarts(), ++$crashes, 'a retry that fails costs one more restart');
	crash_on('');
	$story->sql('SELECT haops.retry_monitoring()');
	until_stopped();
	ok(until_sql("SELECT known FROM haops.alert_evaluation WHERE rule = 'planted'", 't'), 'the repaired rule works');
};

subtest 'a plan job' => sub {
	my %shop = (dbname => 'shop');
	my $planted = 'SELECT count(*) FROM planted_table WHERE n = 5';

	$server->session('n1', %shop)->do('CREATE TABLE planted_table AS SELECT generate_series(1, 100000) AS n');
	crash_on('planted_table');
	$server->until_true(sub {
		$server->run(qw(psql -X -d shop -h), $server->dir, '-p', $server->node('n1')->{port}, '-c', $planted);
		return restarts() > $crashes }, 'the statement is planned');
	until_stopped('job plans in shop');
	$story->sql('CREATE TABLE at_home AS SELECT generate_series(1, 100000) AS n');
	$server->until_true(sub {
		$server->session('n1', %shop)->do($planted);
		$story->sql('SELECT count(*) FROM at_home WHERE n = 5');
		return $story->sql("SELECT count(*) FROM haops.plan_history() WHERE plan ~ 'at_home'") }, 'a plan at home');
	$story->rule('in_shop', query => 'SELECT 99 AS value, current_database() AS thing', databases => '{shop}');
	ok($story->until_taken('feishu', qr/shop is at 99/), 'rules still run in that database');
	is(restarts(), ++$crashes, 'one restart');
};

subtest 'the sampler' => sub {
	crash_on('length(name) = 24) w');
	$server->sql_or_error('n1', "SELECT pg_terminate_backend(pid) FROM pg_stat_activity
		WHERE backend_type = 'pg_haops monitor'");    # The next process has to plan its samples.
	$server->until_true(sub { restarts() > $crashes }, 'the sample is taken');
	$server->until_true(sub { $server->sql_or_error('n1', "SELECT count(*) FROM haops.alerts
		WHERE rule = 'monitoring_crashed' AND labels ->> 'task' ~ '^sample '") }, 'an alert names the sample');
	other_rules_work('third');
	is(restarts(), ++$crashes, 'one restart');
};

subtest 'a process that the kernel kills' => sub {
	my $sleeper = "SELECT pid FROM pg_stat_activity WHERE backend_type = 'pg_haops rules' AND wait_event = 'PgSleep'";
	my $dba = $server->session('n1');

	$story->rule('greedy', query => 'SELECT 1 AS value FROM pg_sleep(1.9)');
	kill 'KILL', $server->until_true(sub { $dba->do($sleeper) }, 'the rule runs');
	ok(until_sql("SELECT count(*) FROM haops_internal.crashed_tasks() WHERE task = 'rule greedy'", 1),
		'has its task stopped');
	crash_on('');
	$story->sql('SELECT haops.retry_monitoring()');

	$dba = $server->session('n1');
	$server->until_true(sub { $dba->do($sleeper) }, 'the rule runs again');
	kill 'KILL', $dba->pid;
	$server->until_true(sub { restarts() == $crashes + 2 }, 'the server restarts');
	ok(until_sql('SELECT count(*) FROM haops_internal.crashed_tasks()', 0), 'a client\'s crash stops no task');
};

subtest 'one cause behind many rules' => sub {
	$story->sql("UPDATE haops.alert_rule SET enabled = false WHERE name = 'greedy'");
	$crashes = restarts();
	$story->rule("many$_", query => 'SELECT 1 AS value /* many */') for 1 .. 6;
	crash_on('/* many */');
	ok(until_sql("SELECT count(*) FROM haops.alerts WHERE rule = 'monitoring_crashed'
		AND labels ->> 'task' ~ 'many'", 4), 'the alert names four');
	until_sql("SELECT count(*) FROM haops.alert_evaluation WHERE rule ~ '^many' AND why ~ 'retry_monitoring'", 6);
	is(restarts(), $crashes + 4, 'and the others are not tried');
	crash_on('');
	$story->sql('SELECT haops.retry_monitoring()');
};

subtest 'alerting itself' => sub {
	crash_on('nullif(t.database, 0)');
	$server->sql_or_error('n1', "SELECT pg_terminate_backend(pid) FROM pg_stat_activity
		WHERE backend_type = 'pg_haops rules'");
	like(($story->until_taken('feishu', qr/alerts are incomplete/))[0]{text},
		qr/retry_monitoring.*: rule monitoring_crashed$/ms, 'a notification names the task without the rule');
};

undef $story;
done_testing();
