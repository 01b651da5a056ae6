# The views of statements on one server, with each version of pg_stat_statements that it has, from 1.8 on.
use strict;
use warnings;
use HaOps;
use Test::More;

my $server = HaOps->plain(options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'\n" .
	"fsync = off\nautovacuum = off\npg_haops.monitor = off\npg_stat_statements.max = 100\n");

sub sql { return $server->sql('n1', $_[0]) }

sub run_counted { sql('SELECT count(*) FROM counted') for 1 .. $_[0]; return }

sql('CREATE EXTENSION pg_haops; CREATE ROLE watcher LOGIN IN ROLE pg_monitor; CREATE TABLE counted AS SELECT 1 AS i;
	CREATE FUNCTION calls_it() RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN
		RETURN (SELECT count(*) FROM counted WHERE i = 1); END $$');
sql('CREATE TABLE planted_ran (i int);
	CREATE FUNCTION pg_stat_statements_info(OUT dealloc bigint,
		OUT stats_reset timestamptz)
	LANGUAGE sql AS $$ INSERT INTO planted_ran VALUES (1); SELECT 0::bigint, now() $$');
my @versions = grep { $_ ne '' } split /\n/, sql(q{SELECT version FROM pg_available_extension_versions
	WHERE name = 'pg_stat_statements' AND version IN ('1.8', '1.9', '1.10', '1.11', '1.12')
	ORDER BY string_to_array(version, '.')::int[]});
for my $version (@versions)
{
	sql('DROP FUNCTION pg_stat_statements_info()') if $version eq '1.9';
	sql("CREATE EXTENSION pg_stat_statements VERSION '$version'");
	run_counted(1);
	is(sql(q{SELECT count(*) >= 1 AND bool_and(calls > 0 AND mean_ms >= 0) FROM haops.slow_statements
		WHERE query LIKE 'SELECT count(*) FROM counted%'}), 't', "ST12 slow_statements with version $version");
	is(
		sql('SET ROLE watcher; SELECT count(*) > 0 FROM haops.slow_statements'), 't', "ST12 for a monitor, $version");
	is(sql('SELECT count(*) FROM planted_ran'), '0',
		"ST5 a function planted beside the extension does not run, $version");
	sql('DROP EXTENSION pg_stat_statements');
}

sql('CREATE EXTENSION pg_stat_statements; SET pg_stat_statements.track = none; SELECT pg_stat_statements_reset()');
sql("SET pg_stat_statements.track = 'all'; SELECT calls_it(); SELECT count(*) FROM counted WHERE i = 1");
is(sql(q{SELECT count(DISTINCT toplevel) FROM haops.slow_statements WHERE query LIKE '%counted WHERE i = %'
	AND query NOT LIKE '%slow_statements%'}), '2', 'ST3 toplevel and not are two rows');

sql('CREATE ROLE stranger LOGIN; GRANT haops_operator TO stranger');
is(sql('SET ROLE stranger; SELECT count(*) > 1 FROM haops.slow_statements WHERE queryid IS NULL'), 't',
	'ST4 rows without a queryid are all there');

sql('CREATE TABLE rows AS SELECT i FROM generate_series(1, 20000) i; ANALYZE rows');
is(sql('SET parallel_setup_cost = 0; SET parallel_tuple_cost = 0; SET min_parallel_table_scan_size = 0;
	SELECT count(*) FROM rows WHERE i = 5 AND EXISTS (SELECT FROM haops.slow_statements)'), '1',
	'ST12 beside a parallel plan, which may catch no error');

done_testing();
