# VA12: a server that has been in use for long: its oldest transactions and multixacts are more than a billion back.
# Every view, every check of the inspection and every rule of alerts gives an answer all the same.
use strict;
use warnings;
use HaOps;
use Test::More;

# The first ones on a page of pg_xact and of pg_multixact/offsets: no page before them is read.
use constant XID => 45_000 * 32_768;
use constant MULTIXACT => 600_000 * 2048;

my $server = HaOps->plain(options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'\nfsync = off\n" .
	"autovacuum = off\nautovacuum_freeze_max_age = 2000000000\nautovacuum_multixact_freeze_max_age = 2000000000");

sub sql { return $server->sql('n1', $_[0]) }

# What fails of these queries, a line each.
sub failures
{
	return join '', map { defined $server->sql_or_error('n1', $_) ? () : "$_: $server->{error}" } split /\n/, $_[0];
}

sql('CREATE EXTENSION pg_haops; CREATE EXTENSION pg_stat_statements; CREATE TABLE t (i int)');
sql('ALTER DATABASE postgres CONNECTION LIMIT 2147483647');
$server->stop('n1');
$server->run_ok('pg_resetwal', '-D', $server->data('n1'), '-x', XID, '-m', MULTIXACT . ',1',
	'-l', '000000010000000500000001');
$server->start('n1');

sql($_) for "ALTER SYSTEM SET max_slot_wal_keep_size = '1GB'", 'SELECT pg_reload_conf()',
  "SELECT pg_create_physical_replication_slot('never')";
$server->until_true(sub { sql('SHOW max_slot_wal_keep_size') eq '1GB' }, 'the limit');
is(sql('SELECT state FROM haops.replication_slots'), 'unused', 'a slot that keeps no WAL loses none');
sql("SELECT pg_drop_replication_slot('never')");

is(sql("SELECT concat_ws('|', xid_age > 1000000000, mxid_age > 1000000000, xid_percent, mxid_percent,
		forced_vacuum_percent) FROM haops.wraparound WHERE database = 'postgres'"),
	't|t|68.76|57.30|73.7', 'VA12 how far a database is, in percent');
is(sql("SELECT concat_ws('|', severity, left(finding, 43)) FROM haops.inspect()
		WHERE \"check\" = 'wraparound' AND object = 'database postgres'"),
	'critical|68.76 percent of the transaction IDs and 57', 'VA12 ... and the inspection says it');
is(failures(sql("SELECT string_agg('SELECT count(v) FROM (SELECT * FROM haops.' || relname || ' OFFSET 0) AS v', E'\\n')
		FROM pg_class WHERE relnamespace = 'haops'::regnamespace AND relkind = 'v'")), '', 'VA12 every view answers');
is(sql("SELECT string_agg(\"check\" || ': ' || finding, ' ') FROM haops.inspect()
		WHERE severity = 'not checked' AND \"check\" <> 'recovery_conflicts'"), '', 'VA12 ... every check is made');
is(failures(sql("SELECT string_agg(replace(query, E'\\n', ' '), E'\\n') FROM haops.alert_rule")),
	'', 'VA12 ... every rule, too');
is(sql("SET vacuum_freeze_table_age = 2000000000;
	SELECT fix FROM haops.inspect() WHERE \"check\" = 'wraparound' AND object = 'database postgres'"),
	'VACUUM (FREEZE, TRUNCATE false)', 'where a plain VACUUM would leave the age as it is, the fix freezes');
done_testing();
