# Nobody stops the alerts by what a rule reads or calls. Code of third roles is refused. What can't be ended, because it
# catches its cancel or looks for none, is passed over: the other rules are evaluated all the same, and people are told
# which rule it is.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 1);
my $leader = $cluster->leader;

sub sql { return $cluster->sql($leader, $_[0]) }
sub state_of { return sql("SELECT known, why FROM haops.alert_evaluation WHERE rule = '$_[0]'") }

sub until_others_fire
{
	my ($what) = @_;

	sql('INSERT INTO bell VALUES (true)');
	$cluster->until_true(sub { sql("SELECT count(*) FROM haops.alerts WHERE rule = 'of_others' AND state = 'firing'") },
		"$what: another rule fires");
	sql('DELETE FROM bell');
	$cluster->until_true(
		sub { !sql("SELECT count(*) FROM haops.alerts WHERE rule = 'of_others' AND state = 'firing'") },
		"$what: and ends");
	return pass("$what: the other rules are evaluated");
}

sql(<<'SQL');
CREATE EXTENSION pg_haops; CREATE EXTENSION postgres_fdw; GRANT USAGE ON FOREIGN DATA WRAPPER postgres_fdw TO PUBLIC;
CREATE ROLE mallory; CREATE SCHEMA m AUTHORIZATION mallory; GRANT USAGE ON SCHEMA m TO PUBLIC;
CREATE TABLE bell (rings bool);
GRANT SELECT ON bell TO haops_alerts;
SET ROLE mallory;
CREATE TABLE m.o (i int, s text); GRANT SELECT ON m.o TO PUBLIC;
RESET ROLE;
INSERT INTO haops.alert_rule (name, query, every) VALUES
	('of_mallory', 'SELECT * FROM m.o', '1 s'), ('of_others', 'SELECT rings FROM public.bell', '1 s')
SQL
$cluster->until_true(sub { state_of($_) eq 't|' }, "$_ is evaluated") for 'of_mallory', 'of_others';

# ---- The owner of the table ----

sql("SET ROLE mallory; ALTER TABLE m.o RENAME s TO at_us; INSERT INTO m.o VALUES (1, '},{')");
until_others_fire('a column with a name of ours');

# Each step looks through all elements, for each element of the step before: hours, and no look for a cancel.
my $hard = "xpath('//a[count(//a[count(//a[. = 1]) > 1]) > 1]', xmlparse(document '<r>' ||" .
  " repeat('<a>1</a>', 5000 + pg_backend_pid() % 2) || '</r>'))";
my %code = (
	'the view m.o' => "DROP TABLE m.o; CREATE VIEW m.o AS SELECT ($hard)[1]::text AS i",
	'the row-level security policy of m.o' => 'DROP VIEW m.o; CREATE TABLE m.o (i int);' .
	  " ALTER TABLE m.o ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON m.o USING (($hard)[1] IS NULL)",
	'the foreign table m.o' => 'DROP TABLE m.o; CREATE SERVER s FOREIGN DATA WRAPPER postgres_fdw' .
	  " OPTIONS (host '192.0.2.1'); CREATE FOREIGN TABLE m.o (i int) SERVER s",
	'the foreign table m.child' => 'DROP FOREIGN TABLE m.o; CREATE TABLE m.o (i int);' .
	  ' CREATE FOREIGN TABLE m.child () INHERITS (m.o) SERVER s',
	'the extended statistics of m.o' => 'DROP FOREIGN TABLE m.child;' .
	  " CREATE STATISTICS m.st ON (i + (($hard)[1] IS NULL)::int), i FROM m.o");
for my $what ('the view m.o', 'the row-level security policy of m.o', 'the foreign table m.o',
	'the foreign table m.child', 'the extended statistics of m.o')
{
	my $refusal = $what =~ /policy/ ? qr/affected by row-level security/ : qr/a rule cannot use \Q$what\E/;

	sql("SET ROLE mallory; $code{$what}; GRANT SELECT ON m.o TO PUBLIC");
	$cluster->until_true(sub { state_of('of_mallory') =~ $refusal }, "$what is refused");
	pass("$what of a third role is refused");
}

# ---- An author of rules ----

sql(<<"SQL");
CREATE ROLE author IN ROLE haops_alerts, haops_operator; CREATE SCHEMA a AUTHORIZATION author;
GRANT USAGE ON SCHEMA a TO PUBLIC;
SET ROLE author;
CREATE FUNCTION a.stays() RETURNS int LANGUAGE plpgsql AS \$\$
BEGIN
	LOOP
		BEGIN PERFORM pg_sleep(1000); EXCEPTION WHEN query_canceled THEN NULL; END;
	END LOOP;
END
\$\$;
INSERT INTO haops.alert_rule (name, query, every) VALUES ('catches', 'SELECT a.stays()', '1 s')
SQL
$cluster->until_true(sub { state_of('catches') =~ /^f\|the rule could not be canceled.*; retrying in \d+ s/ },
	'it is passed over');
until_others_fire('a function that catches its cancel');

sql("SET ROLE author; INSERT INTO haops.alert_rule (name, query, every) VALUES ('hard', \$\$SELECT $hard\$\$, '1 s')");
$cluster->until_true(
	sub { state_of('hard') =~ /^f\|process \d+ has been evaluating the rule for \d+ s and could not be canceled$/ },
	'the state of the rule names the process');
like(sql("SELECT string_agg(message, ' ') FROM haops.events"), qr/alert rule "hard" could not be canceled: process \d+/,
	'an event tells of it');
until_others_fire('what looks for no cancel');
for my $time (1 .. 5)
{
	my $pid = sql("SELECT pid FROM pg_stat_activity WHERE backend_type = 'pg_haops rules' ORDER BY backend_start DESC
		LIMIT 1");

	sql("SELECT pg_terminate_backend($pid)");
	$cluster->until_true(sub { sql("SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'pg_haops rules'
		AND pid <> $pid AND wait_event = 'Extension'") }, 'there is another one');
}
until_others_fire('its process ended five times more');

# The first result of a rule counts, also when the next one is an hour away.
sql("INSERT INTO haops.alert_rule (name, query, every) VALUES ('rare_$_', 'SELECT 1 AS n', '1 h')") for 1 .. 5;
$cluster->until_true(sub { sql("SELECT count(*) = 5 FROM haops.alerts WHERE rule LIKE 'rare%' AND state = 'firing'")
	eq 't' }, 'all fire');
pass('a new rule fires by its first result');

undef $cluster;
done_testing();
