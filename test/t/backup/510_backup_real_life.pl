# What real databases have in them, and what operators' trials have stumbled over: a dropped database, inheritance,
# generated columns, unlogged tables, odd encodings and names, settings that point elsewhere or stop a question.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->new(nodes => 1, options => $HaBackup::QUICK . 'pg_haops.election_timeout = 3s'
	  . "\ntimezone = 'Asia/Shanghai'\ndefault_text_search_config = 'german'");
my $backup = HaBackup->new($cluster);
my $dir = $cluster->dir;
my @psql = ('psql', '-XAtq', '-v', 'ON_ERROR_STOP=1', '-h', $dir, '-p', $cluster->node('n1')->{port}, '-d');
my $long = "\xe8\xa1\xa8" x 21;

sub in { my ($database, $query) = @_; return $cluster->run_ok(@psql, $database, '-c', $query) =~ s/\n$//r }

# Loads what --table prints, and runs its last line.
sub bring_back
{
	my ($moment, $database, $table) = @_;
	my ($status, $sql, $err) = $backup->run('restore', '--to', $moment, '--data', "$dir/scratch", '--table', $table);

	return $err if $status != 0;
	HaBackup::write_file("$dir/table.sql", $sql =~ s/^-- (?=INSERT|SET)//mr);
	$cluster->run_ok(@psql, $database, '-f', "$dir/table.sql");
	return in($database, "SELECT count(*) FROM ONLY $table");
}

$ENV{PGCLIENTENCODING} = 'SQL_ASCII';
$backup->sql("CREATE DATABASE $_->[0] TEMPLATE template0 LOCALE 'C' ENCODING '$_->[1]'")
  for [qw(shop UTF8)], [qw(old SQL_ASCII)], [qw(latin LATIN1)], [qw(victim UTF8)], [qw(closed UTF8)];
in('shop', "CREATE TABLE parent (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
	twice int GENERATED ALWAYS AS (2 * id) STORED,
	price money); CREATE TABLE child () INHERITS (parent); INSERT INTO parent (price) VALUES (1), (2);
	INSERT INTO child (id) VALUES (3); CREATE UNLOGGED TABLE loose AS SELECT 1; CREATE TABLE $long AS SELECT 1;
	CREATE FUNCTION no_ddl() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''no''; END';
	CREATE EVENT TRIGGER no_ddl ON ddl_command_start WHEN TAG IN ('CREATE EXTENSION') EXECUTE FUNCTION no_ddl()");
in('shop', q{CREATE TABLE keyless AS SELECT i % 2 AS i, '{}'::json AS j FROM generate_series(1, 6) i;
	CREATE TABLE mixed (i int) PARTITION BY LIST (i); CREATE UNLOGGED TABLE half PARTITION OF mixed DEFAULT});
in('shop', q{CREATE TABLE late (i int PRIMARY KEY DEFERRABLE, t text); INSERT INTO late VALUES (1), (2);
	CREATE TABLE made (i int, k int GENERATED ALWAYS AS (2 * i) STORED PRIMARY KEY DEFERRABLE);
	INSERT INTO made VALUES (1), (2);
	CREATE TABLE floats AS SELECT 1 / 7.0::float8 AS f, timestamptz '2026-01-01 03:00+08' AS at;
	CREATE FUNCTION day(timestamptz) RETURNS date IMMUTABLE RETURN $1::date; CREATE INDEX ON floats (day(at))});
in('shop', q{CREATE FUNCTION stems(text) RETURNS text IMMUTABLE RETURN to_tsvector($1)::text;
	CREATE TABLE words AS SELECT 'Katzen' AS w; CREATE INDEX ON words (stems(w))});
$backup->sql("ALTER DATABASE postgres SET timezone = 'UTC'");
in('shop', q{CREATE FOREIGN DATA WRAPPER nothing; CREATE SERVER far FOREIGN DATA WRAPPER nothing;
	CREATE TABLE spread (i int) PARTITION BY LIST (i);
	CREATE FOREIGN TABLE away PARTITION OF spread DEFAULT SERVER far});
in('latin', 'DROP EXTENSION plpgsql');
in('latin', qq{CREATE DATABASE "caf\xe9"});
$backup->sql("CREATE DATABASE $_") for 'U&"a\000a"', 'a_';
in('old', qq{CREATE TABLE "\xb6\xa9\xb5\xa5" (id int PRIMARY KEY)});
in('old', "CREATE TABLE bytes AS SELECT E'\\xfc'::text");
in('old', q{CREATE FUNCTION inner_one(int) RETURNS int IMMUTABLE RETURN $1; CREATE TABLE e AS SELECT 1 AS i;
	CREATE FUNCTION outer_one(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN inner_one($1); END'});
$cluster->run(@psql, 'old', '-c', 'CREATE INDEX ON e (outer_one(i))');    # refused from 17 on
in('closed', q{CREATE TABLE t (i int PRIMARY KEY); CREATE EXTENSION amcheck;
	CREATE FUNCTION bt_index_check(index oid, heapallindexed boolean) RETURNS void LANGUAGE sql AS ''});
in('shop', q{CREATE FUNCTION planted() RETURNS int IMMUTABLE LANGUAGE plpgsql AS
	'BEGIN IF current_user ~ ''^haops_reader'' THEN RAISE ''it ran''; END IF; RETURN 0; END';
	CREATE INDEX ON parent ((id + planted()))});
$backup->sql("ALTER DATABASE latin SET statement_timeout = 1; REVOKE CONNECT ON DATABASE shop FROM PUBLIC");
$cluster->run_ok('sed', '-i', "1i data_directory = '$dir/n1'", "$dir/n1/postgresql.conf");
symlink '/dev/null', "$dir/n1/linked.conf";
$backup->start('--drill-every', 'never', '--report-every', '1min');
$backup->until_good(1);
is(join('|', $backup->log =~ /message from n1: (.*)/g), 'WARNING:  skipping special file "./linked.conf"',
	'a file that is left out is named');
$backup->sql('INSERT INTO t DEFAULT VALUES');
my $before = $backup->now;
$backup->sql('DROP DATABASE victim');
in('shop', "DELETE FROM parent; DELETE FROM $long");
in('shop', "DELETE FROM late WHERE i = 1; UPDATE late SET t = 'new'; DELETE FROM floats");
in('shop', 'DELETE FROM made WHERE i = 1');
in('shop', "DELETE FROM keyless WHERE ctid < '(0,4)'");
$backup->sql($_) for ("SELECT pg_create_restore_point('again')", 'INSERT INTO t DEFAULT VALUES') x 2;
in('old', 'DELETE FROM bytes');
$backup->until_received;

# The leader's copy of WAL that has been received is damaged, and the receiver begins again.
my $open = $backup->sql('SELECT pg_walfile_name(pg_current_wal_lsn())');
HaBackup::flip_byte("$dir/n1/pg_wal/$open", 100);
kill 'KILL', $backup->processes->{pg_receivewal};
$cluster->until_logged('backup', qr/WAL in .* differs from what was received earlier/);

my $valid = "SELECT datconnlimit || ' ' || (pg_database_size(oid) > 0) FROM pg_database WHERE datname = 'victim'";
is($backup->ask_at($before, $valid), '-1 true', 'a time before DROP DATABASE gives the database');
my ($undone) = ($backup->run('backups', '--commits', $before))[1] =~ /DROP DATABASE +(\S+)/;
is($backup->ask_at($undone // 'none', $valid), '-1 true', 'and so does the position that is listed for it');
is(bring_back($before, 'shop', 'parent'), 2,
	"a parent comes back without its child's rows, and runs no code of its owner's");
is(bring_back($before, 'shop', $long), 1, 'a name of 63 bytes');
is(bring_back($before, 'old', 'bytes'), 1, 'bytes that are no UTF-8');
like(bring_back($before, 'shop', 'loose'), qr/unlogged/, 'an unlogged table is refused');

like(bring_back($before, 'shop', 'mixed'), qr/unlogged/, 'and one with such a partition');
like(bring_back($before, 'shop', 'spread'), qr/unlogged or foreign/, 'or a foreign one');
is(bring_back($before, 'shop', 'keyless'), 6, 'without a key no row is doubled');
like(HaBackup::read_file("$dir/table.sql"), qr/SET row_security = off; INSERT/, 'nor one that a policy hides');
is(bring_back($before, 'shop', 'late'), 2, 'nor with a deferrable one');
is(bring_back($before, 'shop', 'made'), 2, 'which may be generated');
{
	local $ENV{PGOPTIONS} = '-cextra_float_digits=0 -cDateStyle=SQL,DMY';
	bring_back($before, 'shop', 'floats');
}
is(in('shop', "SELECT f = 1 / 7.0::float8 AND at = '2026-01-01 03:00+08' FROM floats"), 't',
	"the session's formats change no value");
is($backup->ask_at('again', 'SELECT count(*) FROM t'), 2, 'of two restore points of one name the newest counts');
my ($base) = glob $backup->dir . '/base/*';
$cluster->run_ok('find', $base, qw(-type d -empty -delete));
is($backup->ask_at('latest', 'SELECT count(*) FROM t'), 3, 'a copy of the repository may lack empty folders');
$cluster->run_ok('cp', '-a', $backup->dir, "$dir/second");
HaBackup::flip_byte((glob "$dir/second/base/*/postgresql.auto.conf")[0], 20);
like(join('', $cluster->run(qw(pg_haops backups --verify --dir), "$dir/second")),
	qr/auto\.conf" is missing or damaged/, 'ALTER SYSTEM is verified, too');

$backup->run('restore', '--to', 'latest', '--data', "$dir/copy");
is($cluster->run_ok('postgres', '-D', "$dir/copy", '-C', 'data_directory'), "$dir/copy\n",
	'a copy never starts the original');
in('shop', q{ALTER DATABASE shop SET DateStyle = 'SQL, DMY'; SET DateStyle = 'ISO, DMY';
	CREATE FUNCTION day_of(text) RETURNS date IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1::date; END';
	CREATE TABLE days AS SELECT '03/04/2026' AS d; CREATE INDEX ON days (day_of(d));
	CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM FROM days; END';
	CREATE EVENT TRIGGER audit ON ddl_command_start WHEN TAG IN ('CREATE EXTENSION') EXECUTE FUNCTION audit();
	ALTER EVENT TRIGGER audit ENABLE ALWAYS; CREATE TABLE dated AS SELECT date '2026-03-04' AS d});
$backup->until_received;
like(($backup->run(qw(restore --to latest --table dated --data), "$dir/scratch"))[1], qr/^2026-03-04$/m,
	"a table's dates are unambiguous, whatever its database prefers");
is($backup->drill->{reason}, undef, 'settings, event triggers and an index that needs a search_path stop no drill');

# An ordinary user makes a false answer true: by an operator, and by an index function that writes.
in('shop', q{CREATE ROLE eve; GRANT ALL ON SCHEMA public TO eve; GRANT ALL ON keyless TO eve; SET ROLE eve;
	CREATE FUNCTION yes(numeric, int) RETURNS bool RETURN true;
	CREATE OPERATOR > (LEFTARG = numeric, RIGHTARG = int, FUNCTION = yes)});
HaBackup::write_file($backup->dir . '/questions/q.sql',
	"\\connect shop\nSELECT count(*)::numeric > 99 FROM public.keyless");
$backup->until_received;
like($backup->drill->{reason}, qr/did not return true/, "a user's operator gives no answer");
in('shop', q{SET ROLE eve; CREATE TABLE hers AS SELECT 1 AS i; CREATE FUNCTION fill() RETURNS void LANGUAGE sql AS
	'INSERT INTO public.keyless SELECT FROM generate_series(1, 100)';
	CREATE FUNCTION filling(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS
	'BEGIN IF session_user ~ ''^haops'' THEN PERFORM public.fill(); END IF; RETURN $1; END';
	CREATE INDEX ON hers (filling(i))});
$backup->until_received;
like($backup->drill->{reason}, qr/read-only transaction/, 'nor does her index function');
in('shop', q{SET ROLE eve; CREATE OR REPLACE FUNCTION fill() RETURNS void LANGUAGE plpgsql AS
	'BEGIN RESET transaction_read_only; INSERT INTO public.keyless SELECT FROM generate_series(1, 100); END'});
$backup->until_received;
like($backup->drill->{reason}, qr/did not return true|cannot be reset/,
	'not by leaving the read-only transaction either');
in('shop', q{DROP TABLE hers; SET ROLE eve; CREATE FUNCTION sly() RETURNS bool LANGUAGE plpgsql AS
	'BEGIN ALTER ROLE CURRENT_USER SET timezone = ''UTC+120''; RETURN true; END'});
HaBackup::write_file($backup->dir . '/questions/q.sql', "\\connect shop\nSELECT public.sly()");
$backup->until_received;
like($backup->drill->{reason}, qr/changed the settings of its role/, 'nor can she prepare the next question');
unlink $backup->dir . '/questions/q.sql';

in('closed', "UPDATE pg_index SET indisready = $_ WHERE indexrelid = 't_pkey'::regclass"
	. ($_ eq 'true' ? '' : '; INSERT INTO t VALUES (1)'))
  for qw(false true);
in('closed', 'CREATE EXTENSION IF NOT EXISTS amcheck; ALTER INDEX t_pkey DEPENDS ON EXTENSION amcheck');
in('closed', 'ALTER INDEX t_pkey RENAME TO "t_pkey does not exist"');
$backup->sql('ALTER DATABASE closed ALLOW_CONNECTIONS false');
$backup->until_received;
like($backup->drill->{reason}, qr/t_pkey/,
	'an index that lacks a row fails it, in a closed database, behind a false amcheck and a false name');

$backup->sql('CREATE TABLE moved AS SELECT 1');
my $file = "$dir/n1/" . $backup->sql("SELECT pg_relation_filepath('moved')");
$cluster->run_ok('sh', '-c', "mv $file $dir/elsewhere && ln -s $dir/elsewhere $file");
$backup->sql('SELECT haops.backup_now()');
$cluster->until_logged('backup', qr/backup \S+ failed: .*would be incomplete/);
pass("a backup fails where a table's file is a link");

$backup->stop;
rename $backup->dir, "$dir/unmounted" or die $!;
like(join('', $cluster->run('timeout', 20, $backup->command)), qr/is empty, but the cluster has records of backups/,
	'a mount point without its disk does not become a new repository');
done_testing();
