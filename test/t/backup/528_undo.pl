# A wrong statement is found and reversed with the manual's commands. Later work is kept, and bad input changes nothing.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->new(nodes => 1, options => $HaBackup::QUICK . "max_prepared_transactions = 2\n");
my $backup = HaBackup->new($cluster);
my $shop = q{shop's :db \x};
my $file = $cluster->dir . '/undo.sql';

local @ENV{qw(PGHOST PGPORT PGDATABASE PGCLIENTENCODING)}
	= ($cluster->dir, $cluster->node('n1')->{port}, 'postgres', 'UTF8');

sub psql
{
	my ($input, @options) = @_;
	my $out = '';

	IPC::Run::run([ qw(psql -XAtq), @options ], '<', \$input, '>', \$out, '2>&1');
	chomp $out;
	return $out;
}

sub in_shop
{
	my ($input) = @_;
	my $out = psql("SET test.setup = on;\n$input", qw(-v ON_ERROR_STOP=1 -d), $shop);

	die $out if $? != 0;
	return $out;
}

sub commit { return in_shop("BEGIN; $_[0]; SELECT txid_current(); COMMIT") }

# Returns the line of the transaction in the list of commits.
sub line_of
{
	my ($xid, @options) = @_;

	$backup->until_received;
	return (($backup->run('backups', '--commits', '2020-01-01 00:00', @options))[1] =~ /^(\S+ \S+ +$xid .*)/m)[0] // '';
}

sub position_of { return (line_of($_[0]) =~ /(\S+)$/)[0] }

sub export
{
	my ($xid) = @_;
	my ($status, $sql, $said) = $backup->run('restore', '--undo', position_of($xid));

	die $said if $status != 0;
	HaBackup::write_file($file, $sql);
	return $said;
}

sub load { return psql('', '-f', $file, @_) }
sub dump_of { return join '', sort split /^/, $cluster->run_ok('pg_dump', '-d', $shop) =~ s/^\\(un)?restrict .*//mgr }

sub refused
{
	my ($position, $cause, $what) = @_;
	my ($status, $sql, $said) = $backup->run('restore', '--undo', $position);

	ok($status != 0 && $sql !~ /^[^-]/m && $said =~ $cause && 1 == (() = $said =~ /error:/g), $what) or diag $said;
	return;
}

$backup->sql(qq{CREATE DATABASE "$shop" TEMPLATE template0 ENCODING 'EUC_CN' LOCALE 'C'});
my $early = in_shop(<<'SQL');
CREATE ROLE app LOGIN; CREATE SCHEMA shop AUTHORIZATION app;
CREATE FUNCTION shop.keeps_role() RETURNS boolean LANGUAGE plpgsql AS $$ BEGIN
	BEGIN RESET ROLE; EXCEPTION WHEN insufficient_privilege THEN NULL; END;
	IF current_user = 'postgres' AND current_setting('test.setup', true) IS NULL THEN RAISE 'run as superuser'; END IF;
	RETURN true; END $$;
CREATE FUNCTION shop.stamp() RETURNS trigger LANGUAGE plpgsql AS
	$$ BEGIN NEW.stamp := NEW.stamp + 1; RETURN NEW; END $$;
CREATE DOMAIN shop.amount AS int CHECK (shop.keeps_role());
SET ROLE app;
CREATE TABLE shop.customers (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
	email text UNIQUE CHECK (shop.keeps_role()),
	points shop.amount DEFAULT 0, stamp int DEFAULT 0, photo text, twice int GENERATED ALWAYS AS (2 * id) STORED);
CREATE TABLE shop."订单" (id int, customer int REFERENCES shop.customers ON DELETE CASCADE, PRIMARY KEY (id))
	PARTITION BY RANGE (id);
CREATE TABLE shop.low PARTITION OF shop."订单" FOR VALUES FROM (0) TO (10);
CREATE TABLE shop.high PARTITION OF shop."订单" DEFAULT;
CREATE TABLE shop.reviews (author int REFERENCES shop.customers ON DELETE SET NULL, body json);
CREATE TABLE shop.cache (id int); INSERT INTO shop.cache VALUES (1);
INSERT INTO shop.customers (email, photo) SELECT g || E'@商店\t"\\.', (SELECT string_agg(md5(g || '' || i), '')
	FROM generate_series(1, 500) i) FROM generate_series(1, 5) g;
INSERT INTO shop."订单" SELECT g, 1 + g % 5 FROM generate_series(1, 20) g;
INSERT INTO shop.reviews SELECT 1 + g % 2, '{}' FROM generate_series(1, 4) g;
CREATE TRIGGER stamp BEFORE INSERT OR UPDATE ON shop.customers FOR EACH ROW EXECUTE FUNCTION shop.stamp();
ALTER TABLE shop.customers ENABLE ALWAYS TRIGGER stamp, ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
SELECT pg_current_wal_insert_lsn();
SQL
in_shop("BEGIN; INSERT INTO shop.cache VALUES (2); PREPARE TRANSACTION 'old'; CHECKPOINT");

# With this table, each restore below leaves a file out.
$backup->sql(q{CREATE TABLE ballast WITH (fillfactor = 10) AS SELECT repeat('x', 500) FROM generate_series(1, 9000)});
my $too_old = in_shop('SELECT transaction FROM pg_prepared_xacts');
$backup->start('--drill-every', 'never');
$backup->until_good(1);
in_shop("COMMIT PREPARED 'old'");

my $before = dump_of();
my $xid = commit('SAVEPOINT a; DELETE FROM shop.cache; ROLLBACK TO a; SAVEPOINT b; DELETE FROM shop.customers');
like(line_of($xid),
	qr/ shop\.订单: 20 deleted; shop\.customers: 5 deleted; shop\.reviews: 4 updated in database \Q$shop\E /,
	'a commit names the tables and rows of its subtransactions, without those that were rolled back');
ok(line_of($xid, qw(--table shop.low)) && !line_of($xid, qw(--table shop.cache)), '--table selects commits');
like(($backup->run(qw(restore --table shop.customers --to), position_of($xid)))[2], qr/NOT in the SQL: .*reviews/,
	'a table restore names the tables to which a DELETE cascades');
$cluster->run_ok('sh', '-ec', join '', HaBackup::runbook('Undo a wrong UPDATE or DELETE', '/srv/backup' => $backup->dir,
	'0/5A3C9E8' => position_of($xid), 'undo.sql' => $file, '14:00' => '00:00'));
is(dump_of(), $before, "the manual's commands reverse a cascading DELETE, and run no owner's code as a superuser");
like(HaBackup::read_file($file), qr/\A(--.*\n)+?--\s+shop\.customers: 5 deleted\n/, 'the file begins with a summary');
like(load(), qr/loaded before/, 'a second load says so');
is(dump_of(), $before, 'and changes nothing');

$xid = commit(q{UPDATE shop.customers SET email = 'oops' || id; UPDATE shop."订单" SET id = 100 WHERE id = 1});
like(line_of($xid), qr/shop\.订单: 1 updated/, 'a row that moves to another partition counts as updated');
in_shop(<<'SQL');
UPDATE shop.customers SET points = 9 WHERE id = 1; UPDATE shop.customers SET email = 'later' WHERE id = 2;
DELETE FROM shop.customers WHERE id = 3; INSERT INTO shop.customers (email) VALUES (E'4@商店\t"\\.');
SQL
like(export($xid), qr/leaving out \d+ MB(?!.*whole server)/s, 'an undo restores only the files that it needs');
my $later = dump_of();
like(psql(HaBackup::read_file($file) =~ s/^BEGIN ISOLATION/SET ROLE app; BEGIN ISOLATION/mr),
	qr/only a superuser/, 'another user cannot load the file');
in_shop('ALTER TABLE shop.customers RENAME email TO mail');
like(load(), qr/has no column email/, 'a table that has changed is named');
in_shop('ALTER TABLE shop.customers RENAME mail TO email');
psql(HaBackup::read_file($file) =~ s/^COMMIT;.*//msr);
is(dump_of(), $later, 'neither these loads nor a file that is cut short change anything');
my $said = load();
is(in_shop("SELECT string_agg(left(email, 5) || points, ' ' ORDER BY id) FROM shop.customers"),
	"1\@商店\t9 later0 oops40 5\@商店\t0 4\@商店\t0", 'only values that are still those of the transaction are put back');
like($said, qr/id = 2\|email\|.*2\@商店.*later/, 'a value that has changed since is listed with what it was');
like($said, qr/id = 3\|.*deleted since/, 'so is a row that was deleted');
like($said, qr/id = 4\|.*customers_email_key/, 'and a value that another row has taken');
is(in_shop('SELECT count(*) FROM shop.low WHERE id = 1'), 1, 'the moved row is back in its partition');

in_shop(<<'SQL');
CREATE TABLE shop.stock (id int PRIMARY KEY, count int); INSERT INTO shop.stock VALUES (1, 100), (2, 100);
CREATE TABLE shop.docs (doc jsonb, item int GENERATED ALWAYS AS ((doc ->> 'item')::int) STORED REFERENCES shop.stock);
INSERT INTO shop.docs VALUES ('{"item": 2}'); CREATE TABLE shop.notes (id int PRIMARY KEY);
ALTER TABLE shop.notes OWNER TO app; REVOKE DELETE ON shop.notes FROM app;
SQL
export(commit('UPDATE shop.stock SET count = 90 WHERE id = 1; DELETE FROM shop.docs;
	INSERT INTO shop.notes VALUES (1), (2)'));
in_shop("UPDATE shop.stock SET count = count + 10; DELETE FROM shop.stock WHERE id = 2;
	ALTER TABLE shop.notes ADD note text DEFAULT 'none'; UPDATE shop.notes SET note = 'later' WHERE id = 1");
like(load(), qr/shop\.notes as its owner app: permission denied.*delete the section/s,
	'a missing privilege is explained');
in_shop('GRANT DELETE ON shop.notes TO app');
like(load(), qr/would break the foreign key docs_item_fkey/, 'a foreign key on a generated column is checked');
in_shop('INSERT INTO shop.stock VALUES (2)');
like(load(), qr/stock\|id = 1\|count\|the value has been changed/,
	'a value that has come back by itself is a conflict');
is(in_shop('TABLE shop.notes'), '1|later', 'a row stays if a new column of it was set');

# The file calls its own functions by name, and this one would fit the arguments of a call better.
in_shop(<<'SQL');
CREATE FUNCTION shop.plant() RETURNS boolean LANGUAGE plpgsql AS $$ BEGIN
	IF current_setting('test.setup', true) IS NULL THEN
		CREATE OR REPLACE FUNCTION pg_temp.haops_sift(oid, smallint[], boolean) RETURNS boolean
		LANGUAGE sql AS 'SELECT shop.keeps_role()';
	END IF;
	RETURN true; END $$;
CREATE TABLE shop.planted (id int PRIMARY KEY REFERENCES shop.stock CHECK (shop.plant()));
INSERT INTO shop.planted VALUES (1); ALTER TABLE shop.planted OWNER TO app;
SQL
export(commit('DELETE FROM shop.planted'));
like(load(), qr/ERROR: +code of the table's owner has created function pg_temp\S*haops_sift/,
	"an owner's code cannot leave a function for the superuser to call");
in_shop('DROP TABLE shop.planted');

in_shop(<<'SQL');
CREATE TABLE shop.parted (id int PRIMARY KEY) PARTITION BY LIST (id);
CREATE TABLE shop.part PARTITION OF shop.parted DEFAULT; ALTER TABLE shop.part OWNER TO app;
INSERT INTO shop.parted VALUES (1);
SQL
export(commit('DELETE FROM shop.parted'));
like(load(), qr/owner of partition shop\.part would run as the superuser.*Set the same owner/s,
	"a partition's code does not run as the superuser who owns its table");

in_shop("BEGIN; UPDATE shop.cache SET id = -id; PREPARE TRANSACTION 'long'");
$xid = in_shop('SELECT transaction FROM pg_prepared_xacts');
$backup->take;
in_shop("COMMIT PREPARED 'long'");
export($xid);
load();
is(in_shop('SELECT sum(id) FROM shop.cache'), 3, 'a prepared transaction that spans a backup is reversed');

refused(position_of(commit('TRUNCATE shop.cache; DELETE FROM shop.reviews')), qr/TRUNCATE shop\.cache.*--before-drop/s,
	'no half of a transaction is reversed');
refused(position_of(commit('SET client_min_messages = error; TRUNCATE shop.customers CASCADE')),
	qr/TRUNCATE shop\.reviews.*--before-drop/s,
	'a TRUNCATE refers to --before-drop, with the tables to which it cascaded');
refused(position_of($too_old), qr/began before the oldest backup/, 'a transaction that is too old is refused');
refused($early, qr/no usable backup ended before/, 'so is a position before the oldest backup');
refused(in_shop("SELECT '" . position_of($xid) . "'::pg_lsn + 8"), qr/no commit at/, 'one that is no commit');
refused('FF/0', qr/no commit at/, 'one in the future');
refused('14:00', qr/takes a position/, 'and a time');
done_testing();
