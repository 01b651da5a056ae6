# The history of errors, plans, connections and table sizes: what it has, what it must not have, and who sees it.
use strict;
use warnings;
use HaBackup;
use HaOps;
use Test::More;

HaOps::shorten(HISTORY_FLUSH => 1000, DATABASE_SCAN => 500);
my $server = HaOps->plain(options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'\nfsync = off\n"
	  . "autovacuum = off\npg_haops.statements_interval = 1s\npg_haops.health_interval = 1s\ndeadlock_timeout = 100ms\n"
	  . "log_min_error_statement = panic\n");
my $dba = $server->session('n1');

$dba->do('CREATE EXTENSION pg_haops; CREATE ROLE app LOGIN; CREATE ROLE operator IN ROLE haops_operator');
$dba->do('CREATE DATABASE shop OWNER app');
$dba->do('GRANT app TO CURRENT_USER');
my %as_app = (dbname => 'shop', options => '-c role=app');
my $app = $server->session('n1', %as_app, application_name => '<b>till</b>');

sub eventually
{
	my ($query) = @_;

	return $server->until_true(sub { $dba->do($query) }, $query);
}

sub history_has
{
	my ($text) = @_;

	return system('grep', '-rqaF', $text, $server->data('n1') . '/pg_haops_history') == 0;
}

subtest errors => sub {
	my $errors = 'SELECT sum(errors), message, application, query FROM haops.error_history() WHERE sqlstate';
	my $other = $server->session('n1', %as_app);

	$app->do('CREATE TABLE card (id int PRIMARY KEY, a int, b int); INSERT INTO card VALUES (4242424), (2)');
	$app->error('INSERT INTO card VALUES (4242424)') for 1 .. 3;
	like(eventually("$errors = '23505' GROUP BY 2, 3, 4 HAVING sum(errors) = 3"),
		qr/^3\|duplicate key .* "card_pkey"\|<b>till<\/b>\|INSERT INTO card VALUES/, 'equal errors are one row');
	$app->error("SELECT 'hunter2'::int");
	is(eventually("$errors = '22P02' GROUP BY 2, 3, 4"),
		'1|invalid input syntax for type ?: "?"|<b>till</b>|SELECT ?::int',
		'a message that may have values loses them');
	$app->error("DO \$\$BEGIN RAISE unique_violation USING MESSAGE = repeat('hunter2 ', 131072); END\$\$");
	is(eventually("$errors = '23505' AND query ^@ 'DO' GROUP BY 2, 3, 4"), '1||<b>till</b>|DO ?',
		'a megabyte of an application\'s own words is not kept');
	$app->error($_) for q{INSERT INTO card VALUES ('O'Brien', 'hunter2', 'x'y')}, 'ALTER ROLE app PASSWORD hunter2';
	is(eventually("SELECT string_agg(message || ': ' || query, '|' ORDER BY query) FROM haops.error_history()
		WHERE sqlstate = '42601' HAVING count(*) = 2"),
		'syntax error: ALTER ROLE app PASSWORD ...|syntax error: INSERT INTO card VALUES ...',
		'a syntax error keeps only the start of its statement');
	$server->sql('n1', 'SELECT 1 AS previous_session') for 1 .. 3;
	$server->run('psql', '-XAw', '-h', $server->dir, '-p', $server->node('n1')->{port}, '-U', 'hunter2', '-d', 'shop');
	is(eventually(q{SELECT database, "user", query FROM haops.error_history() WHERE sqlstate ^@ '28'}), 'shop||',
		'a failed login has neither the unknown name nor the statement of an earlier session');

	$app->do('BEGIN; UPDATE card SET a = 1 WHERE id = 2');
	$other->do('BEGIN; UPDATE card SET a = 1 WHERE id = 4242424');
	$other->begin('UPDATE card SET b = 1 WHERE id = 2');
	eventually("SELECT pid FROM pg_locks WHERE waitstart < clock_timestamp() - interval '0.5 s'");
	$app->error('DELETE FROM card WHERE id = 4242424');
	$other->finish;
	$_->do('ROLLBACK') for $app, $other;
	like(eventually("SELECT query, other_query FROM haops.error_history() WHERE sqlstate = '40P01'"),
		qr/^DELETE FROM card WHERE id = \S+\|UPDATE card SET b = \? WHERE id = \?/, 'a deadlock has both statements');
	ok(!history_has($_), "the files do not have the constant $_") for qw(hunter2 4242424);

	$dba->error('TABLE missing_here');
	eventually("SELECT errors FROM haops.error_history() WHERE sqlstate = '42P01'");
	is($dba->do('SET ROLE operator; SELECT DISTINCT database, query FROM haops.error_history(); RESET ROLE'),
		'postgres|', 'an operator sees this database, without statements');
};

subtest 'a flood of different errors' => sub {
	my $from = $dba->do('SELECT now()');
	my $count = 3000;

	HaBackup::write_file($server->dir . '/flood.sql', join('', map { "TABLE missing_$_;\n" } 1 .. $count));
	$server->run('psql', '-Xq', '-h', $server->dir, '-p', $server->node('n1')->{port}, '-d', 'shop', '-f',
		$server->dir . '/flood.sql');
	my $flood = "FROM haops.error_history('$from') WHERE last_at >= '$from'";
	ok(eventually("SELECT true $flood HAVING sum(errors) = $count"), 'all are counted');
	cmp_ok($dba->do("SELECT count(*) / (2 + extract(epoch FROM max(last_at) - min(first_at))) $flood"), '<=', 31,
		'an interval has a limited number of rows');
	is($dba->do("SELECT DISTINCT missing FROM haops.history_gaps('$from', 'now')"), 'details of errors',
		'the others are a marked gap');
};

# Calls the statement until the query on the recorded plans of its text has an answer.
sub planned
{
	my ($statement, $columns, $condition) = @_;
	my $start = substr($statement, 0, 28);

	return $server->until_true(sub {
			$app->do("$statement;" x 3);
			$dba->do("SELECT $columns FROM haops.plan_history() WHERE query ^@ '$start' AND ($condition)");
		}, "a plan of $start with $condition");
}

subtest plans => sub {
	my $lookup = 'SELECT max(note) FROM rental WHERE customer = 7';
	my $scan = 'Bitmap Index Scan using good on rental';

	$app->do('CREATE TABLE rental AS SELECT g % 2000 AS customer, md5(g::text) AS note FROM generate_series(1, 30000) g;
		CREATE INDEX good ON rental (customer); ANALYZE rental');
	like(planned($lookup, 'changed, plan', 'true'), qr/^f\|Aggregate.*Index Scan on good.*customer = \$1/s,
		'a database without the extension has its plans recorded');
	$app->do('DROP INDEX good; BEGIN; ALTER TABLE rental ADD rolled_back int; ROLLBACK;
		CREATE TEMP TABLE scratch (); DROP TABLE scratch');
	is(planned($lookup, 'old_steps, new_steps, ddl, advice', 'changed'),
		"$scan|Seq Scan on rental|DROP INDEX good|"
		  . "CREATE INDEX CONCURRENTLY rental_customer_idx ON public.rental (customer)",
		'a change has the steps, the DDL and the missing index');
	is($dba->do("SELECT count(*) FROM haops_internal.history('ddl', '-infinity', 'infinity')
		WHERE query ~ 'rolled_back|scratch'"),
		0, 'DDL that was rolled back, or concerns a temporary table, is not recorded');
	$app->do('CREATE INDEX good ON rental (customer)');
	planned($lookup, 'true', "until IS NULL AND new_steps = '$scan'");
	is($dba->do("SELECT count(*) FROM haops.plan_history() WHERE query ~ 'max.note'"), 3,
		'a plan that returns is listed again, and an unchanged one once');

	$app->do('UPDATE rental SET customer = 7; ANALYZE rental');
	is(planned($lookup, 'ddl', "until IS NULL AND new_steps ^@ 'Seq'"), 'ANALYZE rental',
		'DDL from before the old plan is not blamed');

	my $by_id = 'SELECT min(note) FROM payment WHERE id = 7';
	$app->do('CREATE TABLE payment AS SELECT g AS id, md5(g::text) AS note FROM generate_series(1, 60000) g;
		CREATE INDEX by_id ON payment (id); ANALYZE payment');
	planned($by_id, 'true', 'true');
	$app->do("$by_id;" x 15 . "DROP INDEX by_id; $by_id");
	is(eventually("SELECT advice FROM haops.plan_history() WHERE query ~ 'payment' AND changed"),
		'CREATE INDEX CONCURRENTLY payment_id_idx ON public.payment (id)',
		'the cheap calls of the old plan do not weaken the advice for the new one');
	$app->do('DROP TABLE payment');

	like(planned("SELECT count(*) FROM rental GROUP BY note || 'hunter2' LIMIT 1", 'plan', 'true'),
		qr/Group Key: \(note \|\| (\?|\$\d)/, 'a plan has no constants');
	ok(!history_has('hunter2'), 'nor have the files');
	$app->do('CREATE TEMP TABLE mine AS TABLE rental');
	like(planned('SELECT min(r.note) FROM mine JOIN rental r USING (customer) WHERE customer = 1',
			'plan, note', 'true'),
		qr/^\|relation "mine" does not exist/, 'a statement without a plan has the reason');

	$app->do('CREATE TABLE parts (LIKE rental) PARTITION BY HASH (note);
		CREATE TABLE parts_0 PARTITION OF parts FOR VALUES WITH (MODULUS 1, REMAINDER 0);
		INSERT INTO parts SELECT g, md5(g::text) FROM generate_series(1, 30000) g; ANALYZE parts');
	like(planned('SELECT min(note) FROM parts WHERE customer = 1', 'advice', 'true'),
		qr/^CREATE INDEX CONCURRENTLY \w+ ON public.parts_0 \(customer\)\n.*ON public.parts \(customer\)\z/s,
		'a partitioned table gets the statements for its partitions');

	$app->do('CREATE TABLE wide (id int PRIMARY KEY) PARTITION BY HASH (id)');
	$app->do(join(';',
		map { "CREATE TABLE wide_$_ PARTITION OF wide FOR VALUES WITH (MODULUS 260, REMAINDER $_)" } 0 .. 259));
	$app->do('INSERT INTO wide VALUES (1)');
	like(planned('SELECT count(id) FROM wide WHERE id = 1', 'note', 'true'), qr/would lock more than 500/,
		'planning does not fill the lock table');

	$dba->do('CREATE TABLE here AS SELECT 1 AS id');
	$server->until_true(
		sub { $dba->do("SELECT FROM here; SELECT plan FROM haops.plan_history() WHERE query ~ 'FROM here'") =~ /Scan/ },
		'a plan of this database');
	is($dba->do("SELECT plan FROM haops.plan_history() WHERE query ~ 'FROM here'"), 'Seq Scan on here',
		'the plan of a superuser has no estimates');
	is($dba->do('SET ROLE operator; SELECT DISTINCT database, plan, new_steps, advice, query FROM haops.plan_history();
		RESET ROLE'), 'postgres||||', 'an operator sees this database, without plans');
};

subtest 'connections and growth' => sub {
	my @pool = map { $server->session('n1', %as_app, application_name => 'pool') } 1 .. 4;
	my $growth = q{SELECT bytes / 1000000 FROM haops.table_growth() WHERE "table" ~ '^log'};

	$pool[0]->do('BEGIN');
	is(eventually("SELECT peak, database, idle_in_transaction > 0 FROM haops.connection_history(now() - interval '1 s')
		WHERE application = 'pool' AND idle_in_transaction > 0"), '4|shop|t', 'connections are counted by application');
	$app->do("CREATE TABLE log (part int, body text) PARTITION BY LIST (part);
		CREATE TABLE log_1 PARTITION OF log FOR VALUES IN (1); CREATE TABLE log_2 PARTITION OF log FOR VALUES IN (2);
		INSERT INTO log SELECT 1 + g % 2, repeat('x', 1000) FROM generate_series(1, 5600) g");
	is(eventually("$growth AND growth_bytes > 6e6"), 6, 'a new table has grown from nothing, with all its partitions');
	$app->do('DROP TABLE log; SELECT pg_stat_force_next_flush()');
	is(eventually("SELECT true FROM ($growth AND bytes = 0) g"), 't', 'a dropped table has the size 0');
};

done_testing();
