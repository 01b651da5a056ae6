# What is remembered gives nothing away: no password in the texts of statements, no rule to a later role of its owner's
# name, and no way round the trigger that says who owns a rule.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 1, options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'\n"
	  . 'pg_haops.statements_interval = 1s');
my $leader = $cluster->leader;

sub sql { return $cluster->sql($leader, $_[0]) }

sql('CREATE EXTENSION pg_haops; CREATE EXTENSION pg_stat_statements; SELECT pg_stat_statements_reset()');

# ---- Texts of statements ----

sub until_sampled
{
	my ($word) = @_;

	return $cluster->until_true(sub { sql("SELECT count(*) FROM haops.statement_activity() WHERE query ~ '$word'") },
		'a sample');
}

until_sampled('');
sql($_) for "CREATE ROLE bob PASSWORD 'hunter2'", "/* for bob */ ALTER ROLE bob PASSWORD 'hunter2'",
	"/* /* */ select */ ALTER USER bob PASSWORD 'hunter2'", "-- \rALTER ROLE bob PASSWORD 'hunter2' /*\nselect */",
	"SELECT 'hunter2' AS c INTO TEMP z", 'CREATE TABLE kept (i int)', 'INSERT INTO kept VALUES (1)',
	"DO 'BEGIN PERFORM ''hunter2''; END'", "SET application_name = 'hunter2'",
	"/* a query */ -- and more\n (SELECT 'hunter2' AS found)", "SELECT '" . 'x' x 10 . "', 2 AS " . 'long' x 10 .
	' /*' . 'y' x 100_000 . '*/';
until_sampled('longlong');
is(sql("SELECT count(*) FROM pg_stat_statements WHERE query LIKE '%hunter2%'") > 0 ? 1 : 0, 1,
	'pg_stat_statements itself shows passwords');
is(sql("SELECT count(*) FROM haops.statement_activity() WHERE query LIKE '%hunter2%'"), '0', 'none is kept');
is(sql("SELECT count(*) FROM haops.statement_activity() WHERE query = 'CREATE ROLE bob PASSWORD ?'"), '1',
	'what it was can be read');
is(sql("SELECT count(*) FROM haops.statement_activity() WHERE query ~ 'AS found|INTO kept VAL'"), '2',
	'queries are kept, without their constants');
is(sql('SELECT max(length(query)) <= 4000 FROM haops.statement_activity()'), 't', 'none is longer than 4000');

# ---- The owner of a rule ----

sql('CREATE ROLE alice IN ROLE haops_alerts, haops_operator; CREATE ROLE mallory IN ROLE haops_operator;
	GRANT SET ON PARAMETER session_replication_role TO mallory');
sql("SET ROLE alice; INSERT INTO haops.alert_rule (name, query) VALUES ('of_alice', 'SELECT 1')");
like(sql("SELECT note FROM haops.preview_alert('of_alice')"), qr/log in as "alice"/, 'Alice owns her rule');
sub evaluated { return sql("SELECT count(*) FROM haops.alert_evaluation WHERE rule = 'of_alice' AND $_[0]") }
sql("UPDATE haops.alert_rule SET every = '1 s' WHERE name = 'of_alice'");
ok($cluster->until_true(sub { evaluated('known') }, 'it is evaluated'), 'a rule of Alice is evaluated');
sql('REVOKE haops_alerts FROM alice');
ok($cluster->until_true(sub { evaluated("why ~ 'not a member'") }, 'it is refused'), 'but only while she is a member');
sql('DROP ROLE alice; CREATE ROLE alice IN ROLE haops_alerts');
like(sql("SELECT note FROM haops.preview_alert('of_alice')"), qr/the rule's owner no longer exists/,
	'another Alice does not own it');
ok(!defined $cluster->sql_or_error($leader, "SET ROLE mallory; SET session_replication_role = replica;
	INSERT INTO haops.alert_rule (name, query, owner) VALUES ('of_mallory', 'SELECT 2', 'postgres')"),
	'the trigger is not gone round by session_replication_role');
like($cluster->{error}, qr/only members of haops_alerts can write the query of a rule/, 'and says what is missing');

undef $cluster;
done_testing();
