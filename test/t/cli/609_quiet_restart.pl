# A standby that restarts while nothing is written is well; also when its command line names files by relative paths.
use strict;
use warnings;
use Test::More;
use Time::HiRes qw(time);
use HaBackup;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => "${HaBackup::QUICK}autovacuum = off\n");
my $dir = $cluster->dir;

sub run { return $cluster->run('pg_haops', @_, '--data', $cluster->data('n1')) }
sub told { return join '', (run(@_))[ 1, 2 ] }

# PostgreSQL writes a last record within 15 s after the last transaction.
sub until_quiet
{
	my ($lsn, $since) = ('', time);

	return $cluster->until_true(sub
		{
			my $now = $cluster->sql('n1', 'SELECT pg_current_wal_insert_lsn()');

			($lsn, $since) = ($now, time) if $now ne $lsn;
			return time - $since > 17;
		}, 'it is quiet', 120);
}

run(qw(status --wait 60));
until_quiet();
$cluster->stop('n2');
$cluster->run_ok('sh', '-c', 'cd "$0" && pg_ctl -D n2 -l n2.log -o "-c config_file=n2/postgresql.conf" start', $dir);
run(qw(status --wait 60));
like(told(qw(restart --member n2 --wait 30)), qr/n2 is back/, 'a relative config_file is found again');
run(qw(status --wait 60));
until_quiet();
unlike(told('status'), qr/receives no WAL|NOT ready/, 'a standby that has all WAL does not miss any');

$cluster->sql('n2', "ALTER SYSTEM SET log_directory = '/gone/log'");
like(told(qw(config set logging_collector=on)), qr/could not write to log_directory/, 'a log that could not be
	opened');

# As on a machine with another C library.
$cluster->sql('n1', 'CREATE EXTENSION pg_haops; CREATE TABLE t (a int, b int); CREATE INDEX ON t (a);
	CREATE INDEX ON t (a, b); INSERT INTO t SELECT i, i FROM generate_series(1, 60000) i');
$cluster->sql('n1', "CREATE DATABASE sorted TEMPLATE template0 ENCODING UTF8 LOCALE_PROVIDER icu ICU_LOCALE en
	COLLATION_VERSION '1.0'");
$cluster->until_true(sub { $cluster->sql('n2', "SELECT 1 FROM pg_database WHERE datname = 'sorted'") }, 'it is there');
like(told('doctor'), qr/collation version on n2 differs .* sorted/, 'doctor compares the libraries with the indexes');
is($cluster->sql('n2', "SELECT count(*) FILTER (WHERE finding ~ 'same operating system'),
	count(*) FILTER (WHERE finding ~ 'first (run )?REINDEX') FROM haops.inspect() WHERE \"check\" ~ 'collation'"),
	'1|0', 'a standby does not send the DBA to a REINDEX that may not help');
like($cluster->sql('n1', "SELECT finding FROM haops.inspect() WHERE \"check\" = 'redundant_indexes'"),
	qr/long query .* on a standby/, 'the drop of an index says what it does to standbys');

$cluster->until_true(sub { $cluster->sql('n2', 'SELECT count(*) = 60000 FROM t') eq 't' }, 'n2 has the rows');
$cluster->sql('n2', 'SELECT pg_wal_replay_pause()');
$cluster->sql('n1', 'DROP INDEX t_a_b_idx; CREATE TABLE keyed (a int UNIQUE NOT NULL); CREATE TABLE whole (a int)
	PARTITION BY LIST (a); CREATE TABLE part PARTITION OF whole DEFAULT; CREATE PUBLICATION p FOR TABLE keyed, whole');
# The report may list the DROP INDEX above among the statements that ran, which is no advice.
unlike(told(qw(report --format json)), qr/DROP INDEX(?! t_a_b_idx")|same key as|"check" *: *"redundant_indexes"/,
	"a standby's old catalog gives no advice");
is($cluster->sql('n1', "SELECT string_agg(object, ' ' ORDER BY object) FROM haops.inspect()
	WHERE finding ~ 'UPDATE or DELETE fails'"),
	'public.keyed public.part', "published tables that can't be updated");
$cluster->run_ok('pg_ctl', '-D', $cluster->data('n2'), 'stop');
done_testing();
