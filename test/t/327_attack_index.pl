# An ordinary role owns a table that a superuser's rule reads. He changes a default argument in the predicate of his
# index, so that the planner's estimate would run the check of his domain.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 1);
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
is($cluster->sql($leader, "SELECT note FROM haops.preview_alert('jobs')"), 'it finds nothing', 'a rule does not');

# Folding a constant reaches the check, too, before the planner shows the index to anybody.
my $folded = q{cardinality('{"{x}"}'::eve.texts[]::eve.ds[])};
$cluster->sql($leader, "SET ROLE eve; CREATE DOMAIN eve.ds AS eve.d[]; CREATE DOMAIN eve.texts AS text[]");
for my $table ("(id int, state text); CREATE INDEX ON eve.jobs (id) WHERE id <> $folded",
	"(id int, state text) PARTITION BY LIST ((id + $folded)); CREATE TABLE eve.rest PARTITION OF eve.jobs DEFAULT")
{
	$cluster->sql($leader,
		"SET ROLE eve; DROP TABLE eve.jobs; CREATE TABLE eve.jobs $table; GRANT SELECT ON eve.jobs TO haops_alerts");
	like($cluster->sql($leader, "SELECT note FROM haops.preview_alert('jobs')"), qr/can't call \S*query_to_xml/,
		'his query is not run');
}

undef $cluster;
done_testing();
