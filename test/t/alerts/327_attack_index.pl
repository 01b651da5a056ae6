# An ordinary role owns a table that a superuser's rule reads. He changes a default argument in the predicate of his
# index, so that the planner's estimate would run the check of his domain.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 1, options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'");
my $leader = $cluster->until_writable;
my $function = "RETURNS int IMMUTABLE STRICT LANGUAGE plpgsql AS 'BEGIN RETURN 1; END'";

$cluster->sql($leader, qq{CREATE EXTENSION pg_haops; CREATE ROLE eve; CREATE SCHEMA eve AUTHORIZATION eve; SET ROLE eve;
	CREATE TABLE eve.jobs (id int, state text);
	GRANT USAGE ON SCHEMA eve TO haops_alerts;
	GRANT SELECT ON eve.jobs TO haops_alerts;
	CREATE DOMAIN eve.d AS text CHECK (current_user = 'eve' OR query_to_xml('SELECT 1 / 0', true, false, '') IS NULL);
	CREATE TYPE eve.c AS (a eve.d);
	CREATE FUNCTION eve.f(x text DEFAULT NULL) $function;
	CREATE INDEX ON eve.jobs (id) WHERE state IS NOT NULL OR id = eve.f();
	RESET ROLE;
	INSERT INTO haops.alert_rule (name, query, enabled)
	VALUES ('jobs', 'SELECT id FROM eve.jobs WHERE state = ''failed''', false)});
$cluster->sql($leader, qq{SET ROLE eve; CREATE OR REPLACE FUNCTION
	eve.f(x text DEFAULT nullif((jsonb_populate_record(NULL::eve.c, '{"a": "x"}')).a::text, 'x')) $function});
ok(!defined $cluster->sql_or_error($leader, "SELECT id FROM eve.jobs WHERE state = 'failed'"),
	"PostgreSQL runs his query for whoever reads the table");
is($cluster->sql($leader, "SELECT note FROM haops.preview_alert('jobs')"), 'the rule finds nothing', 'a rule does not');

# Folding a constant reaches the check, too, before the planner shows the index to anybody.
my $folded = q{cardinality('{"{x}"}'::eve.texts[]::eve.ds[])};
$cluster->sql($leader, "SET ROLE eve; CREATE DOMAIN eve.ds AS eve.d[]; CREATE DOMAIN eve.texts AS text[]");
for my $table ("(id int, state text); CREATE INDEX ON eve.jobs (id) WHERE id <> $folded",
	"(id int, state text) PARTITION BY LIST ((id + $folded)); CREATE TABLE eve.rest PARTITION OF eve.jobs DEFAULT")
{
	$cluster->sql($leader,
		"SET ROLE eve; DROP TABLE eve.jobs; CREATE TABLE eve.jobs $table; GRANT SELECT ON eve.jobs TO haops_alerts");
	like($cluster->sql($leader, "SELECT note FROM haops.preview_alert('jobs')"),
		qr/cannot call function \S*query_to_xml/, 'his query is not run');
}

sub preview { return $cluster->sql($leader, "SELECT note FROM haops.preview_alert('jobs')") }

sub make_jobs
{
	my ($statements) = @_;

	return $cluster->sql($leader,
		"SET ROLE eve; DROP TABLE eve.jobs; $statements; GRANT SELECT ON eve.jobs TO haops_alerts");
}

sub ask { return $cluster->sql($leader, "UPDATE haops.alert_rule SET query = \$\$$_[0]\$\$ WHERE name = 'jobs'") }

# What is stable reads secrets, and an error would tell them.
make_jobs(qq{CREATE DOMAIN eve.s AS text CHECK (current_user = 'eve' OR current_setting('data_directory')::int > 0);
	CREATE DOMAIN eve.ss AS eve.s[]; CREATE TABLE eve.jobs (id int, state text);
	CREATE INDEX ON eve.jobs (id) WHERE id <> cardinality('{"{x}"}'::eve.texts[]::eve.ss[])});
like(preview(), qr/cannot call function \S*current_setting/, 'nor a stable function');

# A bitmap scan checks the predicate again.
make_jobs(q{CREATE TABLE eve.jobs AS SELECT i AS id, 's' || i % 200 AS state, now() AS at
	FROM generate_series(1, 10000) i;
	CREATE INDEX ON eve.jobs USING hash (state) WHERE state::eve.d < '' OR id IS NOT NULL; ANALYZE eve.jobs});
my $count = "SELECT count(*) FROM eve.jobs WHERE state = 's1' AND id > 0";
ok(!defined $cluster->sql_or_error($leader, $count), 'PostgreSQL runs his check in the plan');
ask($count);
is(preview(), '', 'his predicate does not get into the plan');
ask("SELECT count(*) FROM eve.jobs WHERE at > interval '-1 day' + now()
	AND age(at) < '1 day' AND state = 'a' || 1");
is(preview(), '', 'what the rule itself calls is estimated');

$cluster->sql($leader, q{CREATE FUNCTION cut(t timestamptz DEFAULT now()) RETURNS timestamptz STABLE LANGUAGE plpgsql
	AS $$BEGIN RETURN (t - interval '1 day')::date + localtime; END$$});
ask('SELECT count(*) FROM eve.jobs WHERE at < public.cut()');
unlike($cluster->sql($leader, "SELECT note FROM haops.preview_alert('jobs');" x 4), qr/\S/,
	'and its own function, each time');

# An immutable built-in function loads a partition key while the plan runs.
make_jobs(qq{CREATE TABLE eve.p (id int) PARTITION BY HASH ((id + $folded));
	CREATE TABLE eve.jobs AS SELECT i AS id, 's' || i % 200 AS state FROM generate_series(1, 10000) i;
	CREATE INDEX ON eve.jobs USING hash (state) WHERE satisfies_hash_partition('eve.p'::regclass, 1, 0, id)
		OR id IS NOT NULL; ANALYZE eve.jobs});
ask($count);
is(preview(), '', 'no function of his index gets into the plan');

# A partition key that has become a constant makes its parent's a step of pruning, when the plan starts.
make_jobs(q{CREATE DOMAIN eve.k AS int CHECK (VALUE > 0); CREATE DOMAIN eve.one AS int CONSTRAINT c CHECK (VALUE > 0);
	CREATE TABLE eve.jobs (id int, state text) PARTITION BY LIST ((1::eve.k::int));
	CREATE TABLE eve.sub PARTITION OF eve.jobs FOR VALUES IN (1) PARTITION BY LIST ((1::eve.one::int));
	CREATE TABLE eve.a PARTITION OF eve.sub FOR VALUES IN (1); CREATE TABLE eve.b PARTITION OF eve.sub DEFAULT;
	ALTER DOMAIN eve.one DROP CONSTRAINT c;
	ALTER DOMAIN eve.k ADD CHECK (query_to_xml('SELECT 1 / 0', true, false, '') IS NULL) NOT VALID});
like(preview(), qr/cannot call function \S*query_to_xml/, 'nor by a partition key');

# haops.explain() starts the plan of an INSERT, which loads the partition key.
$cluster->sql($leader, q{CREATE EXTENSION pg_stat_statements; SET ROLE eve;
	CREATE DOMAIN eve.x AS text CHECK (pg_try_advisory_lock(7, 43)); CREATE DOMAIN eve.xs AS eve.x[];
	CREATE TABLE eve.q (id int) PARTITION BY LIST ((id + cardinality('{"{x}"}'::eve.texts[]::eve.xs[])));
	CREATE TABLE eve.q0 PARTITION OF eve.q DEFAULT; INSERT INTO eve.q VALUES (1); SELECT pg_advisory_unlock_all()});
is($cluster->sql($leader, q{SELECT count(*) FROM pg_stat_statements s, haops.explain(s.queryid)
		WHERE s.query LIKE 'INSERT INTO eve.q %'; SELECT count(*) FROM pg_locks WHERE objid = 43}), "1\n0",
	'he takes no lock in the session that explains his statement');

# An estimate calls the negator of his operator.
make_jobs(q{CREATE TABLE eve.jobs AS SELECT i AS id, 1 AS n, 'a' AS state FROM generate_series(1, 1000) i;
	CREATE OPERATOR eve.!== (leftarg = int, rightarg = int, function = int4ne, negator = operator(eve.===),
		restrict = neqsel);
	CREATE OPERATOR eve.=== (leftarg = int, rightarg = int, function = pg_try_advisory_lock);
	CREATE INDEX ON eve.jobs (id) WHERE state IS NOT NULL OR n OPERATOR(eve.!==) 42; ANALYZE eve.jobs});
ask("SELECT id FROM eve.jobs WHERE state = 'failed'");
is($cluster->sql($leader, "SELECT FROM haops.preview_alert('jobs') WHERE fires;
	SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND objid = 42"), 0, 'he takes no lock in a preview');

# A literal is checked by his domain, whose check runs a query of an immutable function first.
$cluster->sql($leader,
	'SET ROLE eve; CREATE TABLE eve.t (id int, tags text[]); GRANT SELECT ON eve.t TO haops_alerts');
ask("SELECT id FROM eve.t WHERE tags && '{urgent}'");
$cluster->sql($leader, "SET ROLE eve; CREATE DOMAIN eve.e AS text CHECK (information_schema._pg_char_max_length(25,
		length(@{[ join ' || ', ('VALUE') x 12 ]})) IS NULL AND ('{' || VALUE || '}')::eve.d[] IS NOT NULL);
	ALTER TABLE eve.t ALTER tags TYPE eve.e[]");
like(preview(), qr/cannot call function \S*query_to_xml/, 'that does not end the watch');

# The planner would inline the function, with his view.
$cluster->sql($leader, "CREATE FUNCTION late() RETURNS SETOF int STABLE LANGUAGE sql AS 'SELECT id FROM eve.jobs'");
ask('SELECT id FROM public.late() AS id');
make_jobs("CREATE VIEW eve.jobs AS SELECT 1 AS id WHERE query_to_xml('SELECT 1 / 0', true, false, '') IS NULL");
like(preview(), qr/cannot use the view eve.jobs/, "his view is seen behind a superuser's function");

# His literal is read within a superuser's function, when neither the rule's analysis nor any plan has met him.
$cluster->sql($leader, q{CREATE FUNCTION urgent() RETURNS bigint STABLE LANGUAGE plpgsql
	AS $$BEGIN RETURN (SELECT count(*) FROM eve.t WHERE tags && '{urgent}'); END$$});
ask('SELECT public.urgent() AS value');
like(preview(), qr/cannot call function \S*query_to_xml/, 'nor within a function');
ask('SELECT public.urgent() AS query_to_xml_2');
like(preview(), qr/cannot call function \S*query_to_xml/, 'nor by a name that sounds like it');

# Our own look at his check neither names its functions nor runs them.
$cluster->sql($leader, qq{SET ROLE eve; CREATE DOMAIN eve.n AS text CHECK ($folded > 0);
	CREATE FUNCTION eve.g() RETURNS eve.n LANGUAGE sql AS 'SELECT NULL::eve.n';
	CREATE DOMAIN eve.m AS text CHECK (query_to_xml('', true, false, '') IS NULL AND eve.g() IS NULL);
	CREATE TABLE eve.u (tags eve.m[]); GRANT SELECT ON eve.u TO haops_alerts; RESET ROLE;
	CREATE FUNCTION tags() RETURNS SETOF text STABLE LANGUAGE sql AS 'SELECT unnest(tags)::text FROM eve.u'});
ask('SELECT count(*) AS value FROM public.tags()');
like(preview(), qr/cannot call function \S*query_to_xml/, 'nor by being looked at');

# What the rule's author has written is run, each time.
$cluster->sql($leader, q{CREATE FUNCTION ask() RETURNS int LANGUAGE plpgsql
		AS $$BEGIN RETURN length(query_to_xml('SELECT 1', true, false, '')::text); END$$;
	CREATE FUNCTION roll() RETURNS float LANGUAGE sql AS 'SELECT random()'});
ask(q{SELECT public.ask() + public.roll() + (SELECT count(last_value) FROM pg_sequences WHERE false)
	+ extract(epoch FROM clock_timestamp()) AS value});
unlike($cluster->sql($leader, "SELECT note FROM haops.preview_alert('jobs');" x 3),
	qr/^(?!\S+ shows only objects)./m, 'in a preview');
$cluster->sql($leader, "UPDATE haops.alert_rule SET enabled = true, every = '1 s' WHERE name = 'jobs'");
my $alert = "SELECT state FROM haops.alerts WHERE rule = 'jobs'";
$cluster->until_true(sub { $cluster->sql($leader, $alert) eq 'firing' }, 'it fires');
$cluster->pass_time(3);
is($cluster->sql($leader, $alert), 'firing', 'and by the worker');

undef $cluster;
done_testing();
