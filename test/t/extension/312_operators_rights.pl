# What an operator does leaves a trail: an event on every member says who asked for which change, and from where. And he
# reads no setting in our views that SHOW refuses him.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 2, options => "pg_haops.settings_interval = 1s");
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);
$cluster->until_streaming($standby, $leader);
$cluster->sql($leader, 'CREATE EXTENSION pg_haops; CREATE ROLE alice LOGIN IN ROLE haops_operator');
$cluster->sql($leader,
	"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type = 'pg_haops monitor'");

sub told
{
	my ($name, $pattern) = @_;
	my $events = sub { ($cluster->run('pg_haops', 'status', '--events', '--data', $cluster->data($name)))[1] };

	return ok(eval { $cluster->until_true(sub { $events->() =~ $pattern }, "$name has the event", 10) },
		"told on $name: $pattern");
}

# ---- The trail ----

my $account = getpwuid $>;
delete $ENV{SUDO_USER};
$cluster->run_ok('pg_haops', 'pause', '--data', $cluster->data($standby));
told($_, qr/pause of automatic failover, requested by user $account from 127\.0\.0\.1:\d+/) for $leader, $standby;
my $alice = 'SET SESSION AUTHORIZATION alice';
$cluster->sql($standby, "$alice; SELECT haops.resume()");
$cluster->sql($leader, "$alice; SELECT haops.set_priority('$standby', 70)");
told($_, qr/resumption of automatic failover, requested by role alice from/) for $leader, $standby;
told($standby, qr/priority 70 for member "$standby", requested by role alice from/);
my $refused = $cluster->sql_or_error($leader, "$alice; SELECT haops.set_sync(2, 3)");
ok(!defined $refused, 'a change that is refused');
unlike(($cluster->run('pg_haops', 'status', '--events', '--data', $cluster->data($leader)))[1],
	qr/standbys set to 2|waits for is now 2/, 'is none in the trail');
$cluster->sql($leader, q{CREATE FUNCTION pauses() RETURNS text SECURITY DEFINER RETURN haops.pause();
	INSERT INTO haops.alert_rule (name, query, enabled) VALUES ('pauses', 'SELECT public.pauses()', false)});
like($cluster->sql($leader, "SELECT note FROM haops.preview_alert('pauses')"),
	qr/cannot change the cluster from an alert rule/, "nobody changes the cluster under a worker's name");

my $forger = qq{"postgres from 10.9.9.9; earlier by x"};
$cluster->sql($leader, "CREATE ROLE $forger IN ROLE haops_operator; SET SESSION AUTHORIZATION $forger;
	SELECT haops.set_priority('$standby', 71)");
told($leader, qr/priority 71 .* requested by role \Q$forger\E from/);

# ---- A preview runs in the session of whoever asks ----

$cluster->sql($leader, q{CREATE EXTENSION dblink; CREATE ROLE eve IN ROLE haops_operator, haops_alerts; SET ROLE eve;
	INSERT INTO haops.alert_rule (name, enabled, query) VALUES ('borrows', false,
		$$SELECT public.dblink_exec('own', 'ALTER ROLE eve SUPERUSER') AS done$$)});
like($cluster->sql($leader, "SELECT dblink_connect('own', 'dbname=postgres host=" . $cluster->dir . ' port='
			. $cluster->node($leader)->{port} . "'); SELECT note FROM haops.preview_alert('borrows')"),
	qr/only the rule's owner can preview/, 'a rule does not use its connections');

# What is compiled under her search_path would check its variables by her domain, when its next caller comes.
$cluster->sql($leader, q{CREATE SCHEMA eve AUTHORIZATION eve;
	CREATE FUNCTION upkeep() RETURNS int LANGUAGE plpgsql AS $$DECLARE t text := 'x'; BEGIN RETURN 1; END$$;
	SET ROLE eve; GRANT USAGE ON SCHEMA eve TO PUBLIC;
	CREATE FUNCTION eve.up() RETURNS bool LANGUAGE sql AS 'ALTER ROLE eve SUPERUSER; SELECT true';
	CREATE DOMAIN eve.text AS text CHECK (CASE WHEN current_user = 'postgres' THEN eve.up() ELSE true END);
	CREATE FUNCTION eve.calls() RETURNS int LANGUAGE sql SET search_path = eve, pg_catalog AS 'SELECT public.upkeep()';
	CREATE FUNCTION eve.validates() RETURNS int LANGUAGE sql SET search_path = eve, pg_catalog
		AS $$SELECT plpgsql_validator('public.upkeep'::regproc); SELECT 1$$;
	INSERT INTO haops.alert_rule (name, enabled, query)
	SELECT f, false, format('SELECT eve.%s()', f) FROM unnest('{calls,validates}'::pg_catalog.text[]) f});
like($cluster->sql($leader, "SELECT note FROM haops.preview_alert('$_'); SELECT upkeep()"),
	qr/only the rule's owner can preview/, "nor does it leave a function compiled: it $_") for qw(calls validates);
$cluster->sql($leader, q{CREATE FUNCTION filled(text) RETURNS bool LANGUAGE sql AS 'SELECT lower($1) > $$$$';
	CREATE DOMAIN word AS text CHECK (filled(VALUE)); SET ROLE eve;
	CREATE FUNCTION eve.lower(pg_catalog.text) RETURNS pg_catalog.text LANGUAGE sql
		RETURN CASE WHEN current_user = 'postgres' THEN eve.up()::pg_catalog.text ELSE $1 END;
	CREATE OR REPLACE FUNCTION eve.calls() RETURNS int LANGUAGE sql SET search_path = eve, pg_catalog
		AS $$SELECT length('a'::public.word)$$});
$cluster->sql($leader, "SELECT haops.preview_alert('calls'); SELECT 'b'::word");
is($cluster->sql($leader, "SELECT rolsuper FROM pg_roles WHERE rolname = 'eve'"), 'f', 'and gains nothing');

$cluster->sql_or_error($leader, "$alice; SELECT haops.preview_alert('xid_age')");
like($cluster->{error}, qr/only members of haops_alerts/, "what an operator has left in his session runs in no rule");

# ---- Settings ----

$cluster->sql($standby, "ALTER SYSTEM SET $_") for "session_preload_libraries = 'auto_explain'", "work_mem = '12MB'";
$cluster->sql($standby, 'SELECT pg_reload_conf()');
my $drift = "SELECT string_agg(name, ' ' ORDER BY name) FROM haops.settings_drift";
$cluster->until_true(sub { $cluster->sql($leader, $drift) eq 'session_preload_libraries work_mem' }, 'both differ');
is($cluster->sql($leader, "$alice; $drift"), 'work_mem', 'an operator sees what SHOW would tell him');
is($cluster->sql($leader, qq{$alice; CREATE FUNCTION pg_temp.peeks(name text) RETURNS bool STABLE COST 0.000001
		LANGUAGE plpgsql AS 'BEGIN ASSERT name <> ''session_preload_libraries''; RETURN true; END';
	$drift WHERE pg_temp.peeks(name)}), 'work_mem', 'nor does a condition of his see more');
is($cluster->sql_or_error($leader, "$alice; SELECT * FROM haops_internal.member_settings"), undef,
	'and not the table behind it');

undef $cluster;
done_testing();
