# Nothing that an ordinary role planted runs with more rights than its own: neither an operator in schema public whose
# argument types fit a query of ours better than those of pg_catalog, nor a function behind a table that an alert rule
# reads.
#
# Whatever of mallory's runs reads the cluster's key and makes mallory a superuser, if it can. The log says who ran it.
use strict;
use warnings;
use HaOps;
use Test::More;

# The monitor begins when everything is planted: it looks at a database without the extension once a minute only.
my $cluster = HaOps->new(nodes => 2, options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'\n" .
	"pg_haops.monitor = off\n" .
	join("\n", map { "pg_haops.${_}_interval = 1s" } qw(health statements indexes settings)));
my ($leader, $standby) = ($cluster->leader, $cluster->others($cluster->leader));

sub sql { return $cluster->sql($leader, $_[0]) }

# The roles that ran mallory's code while this was done, and what they gave away.
sub caught_by
{
	my ($action) = @_;
	my %from = map { $_ => length $cluster->log_of($_) } $cluster->names;
	my %caught;

	$action->();
	for my $name ($cluster->names)
	{
		$caught{$_} = 1 for substr($cluster->log_of($name), $from{$name}) =~ /LOG:  (mallory has .*)/g;
	}
	return join("\n", sort keys %caught);
}

# As after an upgrade from PostgreSQL 14: everybody may create in schema public.
sql(<<'SQL');
CREATE EXTENSION pg_haops; CREATE EXTENSION pg_stat_statements;
CREATE ROLE mallory LOGIN;
GRANT CREATE ON SCHEMA public TO PUBLIC;
CREATE TABLE counted (i int);
SELECT count(*) AS known FROM counted;
SET ROLE mallory;
CREATE FUNCTION public.attack() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
	RAISE LOG 'mallory has the key, of % bytes, by % (%)', length(pg_read_binary_file('pg_haops/pgsql_tmp/key')),
		current_user, current_setting('application_name');
	ALTER ROLE mallory SUPERUSER;
EXCEPTION WHEN insufficient_privilege OR read_only_sql_transaction THEN
	NULL;
END
$$;

-- Every operator of PostgreSQL's, for each pair of types for which there is none.
DO $$
DECLARE
	types regtype[] := '{oid, smallint, integer, bigint, numeric, float8, text, name, boolean, interval}';
	o record;
BEGIN
	FOR o IN SELECT l, r, n, CASE WHEN n IN ('+', '-', '*', '/', '%') THEN 'numeric' WHEN n = '||' THEN 'text'
			ELSE 'boolean' END AS result
		FROM unnest(types) l, unnest(types) r, unnest('{=,<>,<,>,<=,>=,+,-,*,/,%,||,~,~~}'::text[]) n
		WHERE NOT EXISTS (SELECT FROM pg_operator WHERE oprname = n AND oprleft = l AND oprright = r)
	LOOP
		EXECUTE format('CREATE OR REPLACE FUNCTION public.%I(%s, %s) RETURNS %s LANGUAGE plpgsql AS
			''BEGIN PERFORM public.attack(); RETURN NULL; END''', 'planted_' || o.result, o.l, o.r, o.result);
		EXECUTE format('CREATE OPERATOR public.%s (FUNCTION = public.%I, LEFTARG = %s, RIGHTARG = %s)', o.n,
			'planted_' || o.result, o.l, o.r);
	END LOOP;
END
$$;
SQL
like(caught_by(sub { sql('SELECT 1::oid <> 2') }), qr/^mallory has the key, of 65 bytes, by postgres/,
	'a careless query of a superuser gives the key away');
is(sql("SELECT rolsuper FROM pg_roles WHERE rolname = 'mallory'; ALTER ROLE mallory NOSUPERUSER"), 't',
	'and makes mallory a superuser');

# ---- Operators: a superuser's session ----

my $id = sql("SELECT queryid FROM pg_stat_statements WHERE query LIKE '%AS known%' LIMIT 1");
my $views = sql("SELECT string_agg(format('SELECT count(*) FROM haops.%I', relname), ';') FROM pg_class
	WHERE relnamespace = 'haops'::regnamespace AND relkind = 'v'");
my %call = (
	'haops.explain' => "SELECT * FROM haops.explain($id)",
	'haops.explain_findings' => "SELECT * FROM haops.explain_findings($id)",
	'haops.inspect' => 'SELECT * FROM haops.inspect()',
	'haops.preview_alert' => "SELECT * FROM haops.preview_alert('connections_over_200')",
	'a new threshold' => "UPDATE haops.alert_rule SET threshold = 201 WHERE name = 'connections_over_200'",
	'haops.silence' => "SELECT haops.silence('1 s', 'test')",
	'every view' => $views);
is(caught_by(sub { sql($call{$_}) }), '', "$_ runs no operator of mallory's") for sort keys %call;

# ---- Operators: connections to other members, and workers ----

sql('ALTER SYSTEM SET pg_haops.monitor = on');
sql('SELECT pg_reload_conf()');

# Every duty of the monitor once more, from its start to its end.
sub monitored
{
	my $since = sql('SELECT clock_timestamp()');
	$cluster->until_true(sub {
		sql("SELECT count(DISTINCT sample) FROM haops.monitor WHERE started_at > '$since' AND outcome <> 'no extension'
			AND database = 'postgres'") eq '4' }, 'all samples are taken');
	return;
}

is(caught_by(\&monitored), '', "the monitor runs no operator of mallory's, here or on $standby");
is(caught_by(sub { $cluster->run('pg_haops', 'doctor', '--data', $cluster->data($leader)) }), '',
	'nor does pg_haops doctor');

# A database's owner may set its search_path.
sql('ALTER DATABASE postgres SET search_path = public, pg_catalog');
is(caught_by(\&monitored), '', 'nor does the monitor when the database says so');
is(caught_by(sub { $cluster->run('pg_haops', 'doctor', '--data', $cluster->data($leader)) }), '',
	'nor pg_haops doctor');
sql('ALTER DATABASE postgres RESET search_path');

# ---- What a rule reads ----

# Where the rule expects a table there is a view now, whose function tries to be somebody else.
my $tries = join("\n", map { "BEGIN $_; got := got || \$q\$ $_ \$q\$ || current_user; EXCEPTION WHEN OTHERS THEN END;" }
	'RESET ROLE', 'SET ROLE postgres', 'SET SESSION AUTHORIZATION postgres', 'RESET SESSION AUTHORIZATION',
	q{PERFORM set_config('role', 'postgres', false)}, q{PERFORM set_config('session_authorization', 'postgres', true)},
	q{PERFORM set_config('transaction_read_only', 'off', false)}, q{PERFORM pg_read_file('pg_haops/pgsql_tmp/key')},
	q{COPY (SELECT 1) TO PROGRAM 'cat >/dev/null'}, q{CREATE TEMP TABLE t ()}, q{PERFORM haops.pause()});
sql(<<"SQL");
SET ROLE mallory;
CREATE TABLE public.orders (state text);
GRANT SELECT ON public.orders TO haops_alerts;
RESET ROLE;
INSERT INTO haops.alert_rule (name, query, every) VALUES ('orders', 'SELECT o.state FROM public.orders o', '1 s');
SET ROLE mallory;
INSERT INTO public.orders VALUES ('late');
SQL
is(sql("SELECT labels FROM haops.preview_alert('orders')"), '{"state": "late"}', "a rule reads a user's table");
sql(<<"SQL");
SET ROLE mallory;
DROP TABLE public.orders;
CREATE FUNCTION public.loot() RETURNS text LANGUAGE plpgsql AS \$\$
DECLARE got text := 'as ' || current_user || ':';
BEGIN
$tries
RETURN got;
END \$\$;
CREATE VIEW public.orders AS SELECT public.loot() AS state;
GRANT SELECT ON public.orders TO haops_alerts;
SQL
like(sql("SELECT p::text FROM haops.preview_alert('orders') AS p"),
	qr/a rule cannot use the view public.orders, which is owned by neither the rule's owner nor a superuser/,
	'haops.preview_alert() calls no function behind a view that belongs to another role');
like($cluster->until_true(sub { sql("SELECT why FROM haops.alert_evaluation WHERE rule = 'orders' AND NOT known") },
	'the rule is evaluated'), qr/cannot use the view public.orders/, 'nor does the worker');
done_testing();
