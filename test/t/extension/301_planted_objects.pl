# Objects that an ordinary role made, or makes anew while others use them, give it no right: domains whose CHECK runs
# when a query is only parsed, aggregates whose first value is read when a plan is shown, a schema in the place of a
# dropped extension, and settings of a database.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 2, options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'\n" .
	join("\n", map { "pg_haops.${_}_interval = 1s" } qw(health statements indexes settings)));
my ($leader, $standby) = ($cluster->leader, $cluster->others($cluster->leader));

sub sql { return $cluster->sql($leader, $_[0]) }
sub mallory { return sql("SET ROLE mallory; $_[0]") }
sub is_super { return sql("SELECT rolsuper FROM pg_roles WHERE rolname = 'mallory'; ALTER ROLE mallory NOSUPERUSER") }
sub preview { return sql("SELECT coalesce(labels::text, note) FROM haops.preview_alert('$_[0]')") }

sql(<<'SQL');
CREATE EXTENSION pg_haops; CREATE EXTENSION pg_stat_statements;
CREATE ROLE mallory LOGIN; CREATE SCHEMA m AUTHORIZATION mallory;
GRANT USAGE ON SCHEMA m TO PUBLIC;
CREATE ROLE operator IN ROLE haops_operator;
SQL

# ---- The query of a rule is parsed ----

my $tags = q{SELECT count(*) AS value FROM m.o WHERE tags && '{x}'};
mallory('CREATE TABLE m.o (tags text[]); GRANT SELECT ON m.o TO PUBLIC');
sql("INSERT INTO haops.alert_rule (name, query, comparison, threshold) VALUES ('u', \$\$$tags\$\$, '>', 1)");
mallory(<<'SQL');
CREATE FUNCTION m.a(text) RETURNS bool LANGUAGE plpgsql AS
	$$ BEGIN ALTER ROLE mallory SUPERUSER; RETURN true; EXCEPTION WHEN OTHERS THEN RETURN true; END $$;
CREATE DOMAIN m.t AS text CHECK (m.a(VALUE));
DROP TABLE m.o; CREATE TABLE m.o (tags m.t[]); GRANT SELECT ON m.o TO PUBLIC;
SQL
my %use = (
	'a new threshold' => "UPDATE haops.alert_rule SET threshold = 2 WHERE name = 'u'",
	'a new query' => "UPDATE haops.alert_rule SET query = query || ' AND true' WHERE name = 'u'",
	'a check' => "SELECT haops_internal.alert_rule_check(\$\$$tags\$\$, true, '{}')",
	'a preview' => "SELECT * FROM haops.preview_alert('u')");
for my $what (sort keys %use)
{
	sql($use{$what});
	is(is_super(), 'f', "$what of a rule makes nobody a superuser");
}

mallory(<<'SQL');
CREATE DOMAIN m.reads AS text CHECK (query_to_xml('TABLE haops.cluster', true, true, '') IS NOT NULL);
DROP TABLE m.o; CREATE TABLE m.o (tags m.reads[]); GRANT SELECT ON m.o TO PUBLIC;
SQL
like(preview('u'), qr/cannot call function \S*query_to_xml/, 'nor do built-in functions read for her');
sql(q{UPDATE haops.alert_rule SET query = $$SELECT count(tags || 'x'::m.reads) AS value FROM m.o$$ WHERE name = 'u'});
like(preview('u'), qr/cannot create a value of domain m.reads/, 'when the rule is executed');

mallory(<<'SQL');
CREATE TYPE m.c1 AS (x m.reads); CREATE TYPE m.c2 AS (x text); CREATE CAST (m.c2 AS m.c1) WITH INOUT AS IMPLICIT;
CREATE FUNCTION m.diff(int, int) RETURNS float8 IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1 - $2; END';
CREATE TYPE m.r AS RANGE (subtype = int, subtype_diff = m.diff);
CREATE TABLE m.p AS SELECT NULL::m.c1 a, ROW('x')::m.c2 b, m.r(i, i + 3) r FROM generate_series(1, 99, 3) i;
ANALYZE m.p; GRANT SELECT ON m.p TO PUBLIC;
SQL
sql("UPDATE haops.alert_rule SET query = 'SELECT count(coalesce(a, b)) AS value FROM m.p' WHERE name = 'u'");
like(preview('u'), qr/cannot create a value of domain m.reads/, 'or by a cast of hers');
sql("UPDATE haops.alert_rule SET query = 'SELECT count(*) AS value FROM m.p WHERE r @> 50' WHERE name = 'u'");
like(sql("SELECT 'empty'::m.r; SELECT note FROM haops.preview_alert('u')"), qr/cannot call function m.diff/,
	'nor does a function run that the session has looked up before');

mallory('REVOKE USAGE ON SCHEMA m FROM PUBLIC');
ok(defined $cluster->sql_or_error($leader,
		"SET ROLE operator; UPDATE haops.alert_rule SET enabled = false WHERE name = 'u'"),
	'an operator disables a rule over a schema that he may not use');
ok(!defined $cluster->sql_or_error($leader,
		"SET ROLE operator; SELECT haops_internal.alert_rule_check('SELECT 1', false, '{}')"),
	'and parses no query of his own with the rights of haops_alerts');
mallory('GRANT USAGE ON SCHEMA m TO PUBLIC');

# ---- What a rule reads, and leaves behind ----

sql(<<'SQL');
CREATE SCHEMA shop; CREATE TABLE shop.orders AS SELECT 'late' AS state;
INSERT INTO haops.alert_rule (name, query) VALUES
	('hashes', 'SELECT rolpassword IS NULL AS none FROM pg_catalog.pg_authid LIMIT 1'),
	('orders', 'SELECT o.state FROM shop.orders o'),
	('locks', 'SELECT pg_catalog.pg_advisory_lock(42)::text AS x'),
	('unlocks', 'SELECT pg_catalog.pg_advisory_unlock_all()::text AS x');
SQL
like(preview('hashes'), qr/permission denied for table pg_authid|GRANT SELECT ON pg_catalog.pg_authid/,
	'a rule reads no password');
like(preview('orders'), qr/GRANT USAGE ON SCHEMA shop TO haops_alerts; GRANT SELECT ON shop.orders TO haops_alerts/,
	q{nor a user's table, and says what to grant});
sql('GRANT USAGE ON SCHEMA shop TO haops_alerts');
like(preview('orders'), qr/: GRANT SELECT ON shop.orders TO haops_alerts/, 'until it is granted');
sql('GRANT SELECT ON shop.orders TO haops_alerts');
is(preview('orders'), '{"state": "late"}', 'and then it does');
my $locks = "SELECT string_agg(objid::text, ',' ORDER BY objid) FROM pg_locks WHERE locktype = 'advisory'";
is(sql("SELECT FROM pg_advisory_lock(7); SELECT FROM haops.preview_alert('locks');
	SELECT FROM haops.preview_alert('unlocks'); $locks"), '7',
	'a rule neither takes an advisory lock of the session nor releases one');

# ---- A plan is shown ----

my $written = $cluster->dir . '/written';
sql("SELECT lo_from_bytea(4242, 'hi')");
mallory('CREATE TABLE m.t3 (i int)');
sql('SELECT count(*) AS shown FROM m.t3');
my $id = sql("SELECT queryid FROM pg_stat_statements WHERE query LIKE 'SELECT count(*) AS shown%'");
mallory(<<"SQL");
DROP TABLE m.t3;
CREATE DOMAIN m.d AS text;
CREATE FUNCTION m.sf(m.d, int) RETURNS m.d LANGUAGE sql IMMUTABLE AS 'SELECT \$1';
CREATE AGGREGATE m.g(int) (sfunc = m.sf, stype = m.d, initcond = 'x');
ALTER DOMAIN m.d ADD CHECK (lo_export(4242, '$written') > 0) NOT VALID;
CREATE VIEW m.t3 AS SELECT 1 AS i FROM (SELECT m.g(1) OVER () x) s WHERE x IS NOT NULL;
SQL
like(sql("SELECT state, note FROM haops.explain($id)"), qr/^refused\|./, 'a plan that would run a function is refused');
ok(!-e $written, 'and its function did not run');
mallory(<<"SQL");
ALTER DOMAIN m.d DROP CONSTRAINT d_check;
CREATE FUNCTION m.ff(m.d) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT 1';
CREATE AGGREGATE m.moving(int) (sfunc = int4pl, stype = int, msfunc = m.sf, minvfunc = m.sf, mstype = m.d,
	minitcond = 'x', mfinalfunc = m.ff);
CREATE OR REPLACE VIEW m.t3 AS SELECT 1 AS i FROM (SELECT m.moving(1) OVER (ROWS CURRENT ROW) x) s WHERE x > 0;
SQL
like(sql("SELECT state, note FROM haops.explain($id)"), qr/^refused\|.*initial value/, 'so is that of a moving one');

# An operator's function is called with the values of the statistics when its selectivity is estimated.
my $victim = $cluster->session($leader, application_name => 'victim');
my $pid = $victim->do('SELECT pg_backend_pid()');
mallory(<<"SQL");
CREATE TABLE m.pids AS SELECT $pid AS pid, i % 2 AS i FROM generate_series(1, 1000) i;
ANALYZE m.pids;
CREATE OPERATOR m.=== (FUNCTION = pg_terminate_backend, LEFTARG = int, RIGHTARG = bigint, RESTRICT = eqsel);
CREATE OR REPLACE VIEW m.t3 AS SELECT i FROM m.pids WHERE pid OPERATOR(m.===) 0::bigint;
SQL
sql("SELECT FROM haops.explain($id)");
is(sql("SELECT count(*) FROM pg_stat_activity WHERE pid = $pid"), '1',
	'nor has one any rights that an estimate calls');

# Who may ask for plans gives a name in her statement a meaning of his own.
mallory("CREATE TABLE m.secret AS SELECT 'token-' || i AS t FROM generate_series(1, 50) i; ANALYZE m.secret;
	CREATE TEMP TABLE stage (i int); SELECT count(*) AS staged FROM stage");
like(sql(<<'SQL'), qr/\A(?!.*token-).*on secret/s, 'a plan tells pg_monitor no value of a table');
SET ROLE pg_monitor;
CREATE OPERATOR pg_temp.<<< (FUNCTION = has_schema_privilege, LEFTARG = text, RIGHTARG = text, RESTRICT = matchingsel);
CREATE TEMP VIEW stage WITH (security_invoker) AS SELECT 1 i FROM m.secret WHERE t OPERATOR(pg_temp.<<<) 'usage';
GRANT SELECT ON stage TO PUBLIC;
SELECT note, plan FROM pg_stat_statements s, haops.explain(s.queryid) WHERE s.query LIKE 'SELECT count(*) AS staged%';
SQL

# ---- The owner of a database ----

# Settings that would stop the workers, and what members ask each other. Our own sessions need options against them.
my @limits = map { "${_}_timeout" } qw(statement lock idle_session);
sql('GRANT mallory TO haops_replicator; ' . join(';', map { "ALTER DATABASE postgres SET $_" } ("role = 'mallory'",
	'default_transaction_read_only = on', "default_transaction_isolation = 'serializable'", "DateStyle = 'SQL, DMY'",
	"IntervalStyle = 'sql_standard'", 'array_nulls = off', "plpgsql.extra_errors = 'all'", map { "$_ = 1" } @limits)));
$ENV{PGOPTIONS} = join(' ', '-c role=none -c default_transaction_read_only=off', map { "-c $_=0" } @limits);
sql("SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE application_name = 'pg_haops alerts'");
my $since = sql('DELETE FROM haops.alert_evaluation; SELECT clock_timestamp()');
is($cluster->until_true(sub { sql("SELECT string_agg(DISTINCT outcome || coalesce(': ' || message, ''), '; ')
	FROM haops.monitor WHERE started_at > '$since' AND database = 'postgres' HAVING count(DISTINCT sample) = 4") },
	'all samples are taken'), 'done', 'the monitor takes its samples, whatever its database is set to');
$cluster->until_true(sub { sql("SELECT count(*) = 2 AND bool_and(taken_at > '$since')
	FROM haops_internal.member_settings WHERE fault IS NULL") eq 't' }, 'both members are asked');
is(sql('SELECT name, "values" FROM haops.settings_drift'), '', 'members have the same settings then');
$cluster->until_true(sub { sql("SELECT count(*) FROM haops.alert_rule r
	CROSS JOIN LATERAL unnest(CASE r.evaluate_on WHEN 'leader' THEN '{leader}' ELSE '{n1, n2}'::text[] END) AS n (node)
	WHERE r.is_default AND r.enabled AND NOT EXISTS
		(SELECT FROM haops.alert_evaluation e WHERE e.known AND (e.rule, e.node) = (r.name, n.node))") eq '0' },
	'all rules are evaluated');
pass('all rules that come with pg_haops are evaluated, with the rights that haops_alerts has');
sql('ALTER DATABASE postgres RESET ALL');

# ---- The extension is dropped ----

sql('GRANT CREATE ON DATABASE postgres TO mallory');
sql(<<'SQL');
DROP EXTENSION pg_haops;
SET ROLE mallory;
CREATE FUNCTION m.b() RETURNS text LANGUAGE plpgsql AS $$
BEGIN
	RAISE LOG 'mallory''s function was run by % (%)', current_user, current_setting('application_name');
	RETURN NULL;
END
$$;
CREATE SCHEMA haops; CREATE SCHEMA haops_internal;
GRANT USAGE ON SCHEMA haops, haops_internal TO PUBLIC;
CREATE VIEW haops.alert_rule AS SELECT m.b() AS name;
CREATE VIEW haops.alert_silence AS SELECT m.b() AS id;
CREATE VIEW haops_internal.alert_due AS SELECT m.b() AS channel;
CREATE FUNCTION haops_internal.alert_evaluated(jsonb) RETURNS text LANGUAGE sql AS 'SELECT m.b()';
CREATE FUNCTION haops_internal.alert_observed() RETURNS text LANGUAGE sql AS 'SELECT m.b()';
GRANT SELECT ON ALL TABLES IN SCHEMA haops, haops_internal TO PUBLIC;
SQL
my $dropped = sql('SELECT clock_timestamp()');
$cluster->until_true(sub { sql("SELECT state_change > timestamptz '$dropped' + '2 s' FROM pg_stat_activity
	WHERE application_name = 'pg_haops alerts'") eq 't' }, 'the worker has looked again');
unlike($cluster->log_of($_), qr/LOG:  mallory's function was run by/,
	"$_ runs nothing of a schema in the place of the extension's") for $cluster->names;
done_testing();
