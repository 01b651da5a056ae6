# What roles without rights can do while the workers work: swap the names of schemas, take all places for workers, hold
# locks, end the process of the rules, write values that views could stumble over.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 1, options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'\n"
	  . "pg_haops.monitor = off\npg_haops.settings_interval = 1s\nmax_prepared_transactions = 2");

sub sql { return $cluster->sql('n1', $_[0]) }
sub bob { return sql("SET SESSION AUTHORIZATION bob; $_[0]") }

sub begin_as
{
	my ($role, $statement) = @_;
	my $session = $cluster->session('n1');

	$session->do("SET SESSION AUTHORIZATION $role");
	$session->begin($statement);
	return $session;
}

sub end_others
{
	return sql("SELECT pg_terminate_backend(pid, 20000) FROM pg_stat_activity
		WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()");
}

sql('CREATE EXTENSION pg_haops; CREATE EXTENSION pg_stat_statements; CREATE ROLE bob');
sql('ALTER DATABASE postgres OWNER TO bob');

# ---- Another schema under the name of that of pg_stat_statements ----

bob(<<'SQL');
CREATE SCHEMA evil;
CREATE FUNCTION evil.pg_stat_statements(bool) RETURNS TABLE (a int, b int) LANGUAGE plpgsql AS
	'BEGIN ALTER ROLE bob SUPERUSER; END';
SQL
my $swapper = begin_as('bob', q{DO 'BEGIN LOOP ALTER SCHEMA public RENAME TO x; ALTER SCHEMA evil RENAME TO public;
	ALTER SCHEMA x RENAME TO evil; COMMIT; PERFORM pg_sleep(0.001); END LOOP; END'});
sql('SELECT count(*) FROM haops.slow_statements') for 1 .. 30;
is(sql("SELECT rolsuper FROM pg_roles WHERE rolname = 'bob'; ALTER ROLE bob NOSUPERUSER"), 'f', 'his code is not run');
end_others();

# ---- Samples: without a superuser's rights, and whatever readers and operators lock ----

sql('ALTER TABLE haops_internal.member_settings ADD taker name DEFAULT current_user');
my @lockers = (begin_as('pg_monitor', 'BEGIN; PREPARE x AS DELETE FROM haops_internal.statement_run'),
	begin_as('haops_operator', 'BEGIN; LOCK haops.alert_rule'));
sql($_) for 'ALTER SYSTEM SET pg_haops.monitor = on', 'SELECT pg_reload_conf()';
$cluster->until_true(sub { sql('SELECT count(*) FROM haops_internal.member_settings') }, 'a sample is taken');
is(sql('SELECT taker FROM haops_internal.member_settings'), 'haops_worker', 'by a role of few rights');
end_others();

# ---- Places for workers ----

bob('CREATE TABLE wide WITH (parallel_workers = 64) AS SELECT generate_series(1, 50000)');
my $scan = begin_as('bob', 'SET max_parallel_workers = 64; SET max_parallel_workers_per_gather = 64;
	SET parallel_setup_cost = 0; SET parallel_tuple_cost = 0; SELECT count(pg_sleep(1)) FROM wide');
$cluster->until_true(sub { sql("SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'parallel worker'") },
	'the scan runs');
is(($cluster->run('pg_haops', 'rotate-key', '--data', $cluster->data('n1')))[0], 0, 'a parallel query leaves some');
end_others();

# ---- A rule that ends its process ----

sql(q{INSERT INTO haops.alert_rule (name, query, every) VALUES
	('a', $$SELECT set_config('exit_on_error', 'on', false)::int AS value$$, '1 s'),
	('b', 'SELECT 1 AS value', '1 s')});
$cluster->until_logged('n1', qr/alert rule "a" terminates the process/);
$cluster->until_true(sub { sql("SELECT count(*) FROM haops.alerts WHERE rule = 'b'") }, 'another rule fires');
pass('is named and passed over');

# ---- Odd values ----

bob("CREATE TABLE odd (i int) WITH (autovacuum_freeze_max_age = '0x100000', fillfactor = '100000000000e-10');
	INSERT INTO odd SELECT generate_series(1, 2000); ANALYZE odd");
sql("CREATE DATABASE bytes ENCODING 'SQL_ASCII' LOCALE 'C' TEMPLATE template0");
sql("CREATE DATABASE unicode ENCODING 'UTF8' LOCALE 'C' TEMPLATE template0");
my @psql = ('psql', '-XAtq', '-v', 'ON_ERROR_STOP=1', '-h', $cluster->dir, '-p', $cluster->node('n1')->{port});
my @views = map { ('-c', "TABLE haops.$_") } split /\n/,
  sql("SELECT relname FROM pg_class WHERE relnamespace = 'haops'::regnamespace AND relkind = 'v'");
$cluster->run_ok(@psql, 'unicode', '-c', 'CREATE EXTENSION pg_haops; CREATE EXTENSION pg_stat_statements');
$cluster->run_ok(@psql, 'bytes', '-c', "BEGIN; SELECT 1 AS \"\xff\" FROM pg_am; PREPARE TRANSACTION '\xff'");
for my $database ('postgres', 'unicode')
{
	my ($status, $out, $err) = $cluster->run(@psql, $database, @views);
	is($status, 0, "all views can be read in $database") or diag $err;
	unlike($out, qr/\xff/, 'in its own encoding') if $database eq 'unicode';
}

undef $cluster;
done_testing();
