# A dropped or truncated table comes back with the manual's two commands, and bad input changes nothing.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->new(nodes => 1,
	options => $HaBackup::QUICK . "wal_level = logical\nmax_prepared_transactions = 2\n");
my $backup = HaBackup->new($cluster);
my $dir = $cluster->dir;
my $shop = q{shop's :db \x};
my $odd = q{"商店"."a ""b"" :USER `id` \q $$"};

local @ENV{qw(PGHOST PGPORT PGDATABASE PGCLIENTENCODING)} = ($dir, $cluster->node('n1')->{port}, 'postgres', 'UTF8');

# Runs psql with this input, and returns its status and all that it has printed.
sub psql
{
	my ($input, @options) = @_;
	my $out = '';

	IPC::Run::run([ qw(psql -XAtq), @options ], '<', \$input, '>', \$out, '2>&1');
	chomp $out;
	return ($? >> 8, $out);
}

sub in_shop
{
	my ($input) = @_;
	my ($status, $out) = psql($input, qw(-v ON_ERROR_STOP=1 -d), $shop);

	die $out if $status != 0;
	return $out;
}

sub export
{
	my ($table, @options) = @_;
	my ($status, $sql, $said) = $backup->run('restore', '--table', $table, '--before-drop', @options);

	note $said;
	return ($status == 0 ? $sql : undef, $said);
}

sub refused
{
	my ($cause, $what, @arguments) = @_;
	my ($sql, $said) = export(@arguments);

	ok(!defined $sql && $said =~ $cause && 1 == (() = $said =~ /error:/g), $what) or diag $said;
	return $said;
}

sub dump_of
{
	my @options = @_;
	return $cluster->run_ok('pg_dump', '-d', $shop, @options) =~ s/^\\(un)?restrict .*//mgr;
}

$backup->sql(qq{CREATE DATABASE "$shop" TEMPLATE template0 ENCODING 'EUC_CN' LOCALE 'C'});
in_shop(<<"SQL" . <<'SQL');
CREATE SCHEMA "商店";
CREATE TABLE $odd (id serial, note text DEFAULT '订单', PRIMARY KEY (id)) PARTITION BY RANGE (id);
CREATE TABLE "商店".low PARTITION OF $odd FOR VALUES FROM (0) TO (3);
CREATE TABLE "商店".high PARTITION OF $odd DEFAULT;
INSERT INTO $odd SELECT FROM generate_series(1, 5);
SQL
CREATE ROLE app LOGIN; CREATE ROLE clerk; CREATE SCHEMA shop; GRANT USAGE ON SCHEMA shop TO app;
CREATE FUNCTION shop.is_unprivileged() RETURNS boolean IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN
	IF current_user = 'postgres' AND current_setting('test.setup', true) IS NULL THEN RAISE 'run as superuser'; END IF;
	RETURN true; END $$;
CREATE FUNCTION shop.keeps_role() RETURNS boolean LANGUAGE plpgsql AS $$ BEGIN
	BEGIN RESET ROLE; EXCEPTION WHEN insufficient_privilege THEN NULL; END;
	RETURN shop.is_unprivileged(); END $$;
CREATE FUNCTION shop.stamp() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.note := 'new'; RETURN NEW; END $$;
SET test.setup = on;
CREATE DOMAIN shop.amount AS int CHECK (shop.keeps_role());
CREATE TABLE shop.customers (id int PRIMARY KEY); INSERT INTO shop.customers VALUES (1);
CREATE TABLE shop.orders (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, note text CHECK (shop.keeps_role()),
	customer int DEFAULT 1 REFERENCES shop.customers DEFERRABLE INITIALLY DEFERRED,
	amounts shop.amount[] DEFAULT '{1}', twice int GENERATED ALWAYS AS (2 * id) STORED);
CREATE INDEX ON shop.orders (note) WHERE shop.is_unprivileged();
CREATE STATISTICS shop.pairs ON id, note FROM shop.orders; ALTER STATISTICS shop.pairs OWNER TO app;
INSERT INTO shop.orders (note) VALUES (E'\\.\n\\q'), (NULL), ('订单');
CREATE TABLE shop.payments (id serial PRIMARY KEY, note text CHECK (shop.keeps_role()));
INSERT INTO shop.payments (note) VALUES ('old'), ('old');
CREATE TRIGGER stamp BEFORE INSERT ON shop.orders FOR EACH ROW EXECUTE FUNCTION shop.stamp();
CREATE TRIGGER stamp BEFORE INSERT ON shop.payments FOR EACH ROW EXECUTE FUNCTION shop.stamp();
ALTER TABLE shop.orders OWNER TO app, ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON shop.orders USING (id > 1);
ALTER TABLE shop.payments OWNER TO app, ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
GRANT SELECT, UPDATE (note) ON shop.orders TO clerk; COMMENT ON TABLE shop.orders IS 'it''s :USER';
ALTER DEFAULT PRIVILEGES FOR ROLE app GRANT ALL ON TABLES TO PUBLIC;
CREATE VIEW shop.recent WITH (security_invoker) AS SELECT id FROM shop.orders;
ALTER VIEW shop.recent OWNER TO app; GRANT SELECT, UPDATE (id) ON shop.recent TO clerk;
CREATE VIEW shop.newest AS TABLE shop.recent; CREATE TABLE shop."Big Sales" (); CREATE TABLE "Kept3" ();
CREATE TABLE shop.lines (order_id int REFERENCES shop.orders);
CREATE TABLE twice (); CREATE TABLE twin (); CREATE TABLE kept (); CREATE TABLE early (); DROP TABLE early;
CREATE PUBLICATION everything FOR ALL TABLES;
SQL
$backup->sql('CREATE TABLE twin ()');
$backup->start('--drill-every', 'never');
$backup->until_good(1);

in_shop('SET test.setup = on; INSERT INTO shop.orders DEFAULT VALUES');
my @dumped = ([qw(-t shop.orders -t shop.customers)], [ '-N', 'shop', '-N', 'public' ]);
my @before = map { dump_of(@$_) } @dumped;
my $view = dump_of(qw(-t shop.recent));
in_shop(<<'SQL');
SET test.setup = on;
BEGIN; TRUNCATE shop.orders CASCADE; DROP TABLE shop.orders CASCADE; COMMIT;
TRUNCATE shop.payments; INSERT INTO shop.payments DEFAULT VALUES;
BEGIN; DROP SCHEMA "商店" CASCADE; PREPARE TRANSACTION 'p'; CREATE TABLE between_them (); COMMIT PREPARED 'p';
BEGIN; DROP TABLE kept; ROLLBACK;
BEGIN; DROP TABLE kept; PREPARE TRANSACTION 'p'; ROLLBACK PREPARED 'p';
BEGIN; SAVEPOINT s; SAVEPOINT t; DROP TABLE kept; RELEASE t; ROLLBACK TO s;
CREATE TABLE kept2 (); DROP TABLE kept2; COMMIT;
VACUUM FULL kept; CREATE TEMP TABLE kept (); TRUNCATE kept; DROP TABLE kept;
DROP TABLE twice; CREATE TABLE twice (); DROP TABLE twice; DROP TABLE twin; DROP TABLE shop."Big Sales";
SELECT pg_create_logical_replication_slot('subscriber', 'pgoutput');
SQL
$backup->sql('DROP TABLE twin');
$backup->until_received;

my $commits = ($backup->run('backups', '--commits', '2020-01-01 00:00'))[1];
like($commits, qr/ DROP TABLE shop\.orders\b.* TRUNCATE shop\.payments in database \Q$shop\E /s, 'commits name tables');
unlike($commits, qr/kept/, 'but none that is temporary, new, rewritten or whose drop was rolled back');
like($commits, qr/removed files/, 'other commits that remove files are marked');
like(($backup->run(qw(backups --commits --table 商店.LOW)))[1], qr/\A.*\n.* DROP TABLE 商店\.low .*\n\z/,
	'a table is searched for without a time');
my (undef, $chinese, $remarks) = $backup->run(qw(backups --table 商店.LOW --commits), '2020-01-01 00:00');
my ($heading, $line) = split /\n/, $chinese =~ s/商店/wide/gr;
is(rindex($line, ' '), rindex($heading, ' '), 'a Chinese character takes two columns');
like($remarks, qr/listing the commits since 2020-01-01 00:00:00 ?[-+]\d/, 'the time is repeated with date and zone');

refused(qr/no DROP or TRUNCATE of this table/, 'a table that was never dropped', 'kept');
refused(qr/specify --table 'shop\."Big Sales"' --database 'shop/, "the candidate for $_", $_)
  for 'shop.Big Sales', '"big sales"', 'sales.shop."Big Sales"', 'sales."Big Sales"';
like(($backup->run(qw(backups --commits --table), 'BIG SALES'))[2], qr/"Big Sales"/, 'a list of commits names it too');
like(($backup->run(qw(restore --to latest --table Kept3)))[2], qr/specify --table 'public\."Kept3"'/,
	'and so does an export at a target');
refused(qr/is not the name of a table/, 'a name that resembles nothing', 'a b');
refused(qr/oldest backup/, 'a drop before the oldest backup', 'early');
refused(qr/in both databases.*--database/s, 'the same name in two databases', 'twin');
refused(qr/never overwrites files/, 'a directory in use', 'shop.orders', '--data', $cluster->data('n1'));
my @positions = refused(qr/2 times/, 'a table that was dropped twice', 'twice') =~ m{--to (\w+/\w+)}g;
like((export('twice', '--to', $positions[1], '--dry-run'))[1], qr/found DROP.*up to \Q$positions[1]\E/s,
	'--to chooses');
like((export(qw(twin --database postgres --dry-run)))[1], qr/found DROP TABLE public.twin in database postgres/,
	'and so does --database');

my ($sql, $said) = export('shop.orders');
is(join(', ', $said =~ /warning: (.*) depended/g),
	'constraint lines_order_id_fkey on table shop.lines, view shop.newest, view shop.recent',
	'what CASCADE removed is named');
for my $end ("\n\\.\n", 'DISCARD TEMP')
{
	isnt((psql(substr($sql, 0, index($sql, $end)), '-1', '-f', '-'))[0], 0, 'a file that is cut short fails');
}
is(in_shop("SELECT to_regclass('shop.orders')"), '', 'and loads nothing');
like((psql($sql))[1], qr/\AWARNING: .*"everything"\nDETAIL.*\nHINT.*\nNOTICE:  restored 4 rows.*\z/,
	'the superuser loads it from another database, and runs no code of the owner');
like((psql($sql))[1], qr/shop.orders already exists/, 'a second load is refused');
in_shop(($sql =~ /^-- Not restored: view shop.recent\n((?:--   .*\n)+)/m)[0] =~ s/^--//mgr);
is(dump_of(qw(-t shop.recent)), $view, 'a saved view keeps its options, owner and grants');
like((psql((export($odd))[0]))[1], qr/restored 5 rows/, 'a partitioned table is restored with its schema');

# A sequence is logged 32 values ahead.
s/setval\((.*), \d+, true/setval($1/g for @before, my @after = map { dump_of(@$_) } @dumped;
is($after[$_], $before[$_], "definitions, privileges and rows are as before: @{ $dumped[$_] }") for 0 .. $#dumped;
is(in_shop(qq{SELECT nextval('shop.orders_id_seq') > 4, nextval(pg_get_serial_sequence('$odd', 'id')) > 5}),
	't|t', 'sequences continue');
my $published = "SELECT count(*) FROM pg_logical_slot_peek_binary_changes('subscriber', NULL, NULL, 'proto_version',
	'1', 'publication_names', 'everything') WHERE get_byte(data, 0) = ascii('I')";
is(in_shop($published), 0, 'subscribers do not get the rows twice');

($sql) = export('payments');
in_shop('SET test.setup = on; INSERT INTO shop.payments VALUES (1)');
like((psql($sql))[1], qr/conflicts with a row.*--to \w+\/\w+/s, 'a conflict with a new row is refused');
in_shop("DELETE FROM shop.payments WHERE id = 1; ALTER PUBLICATION everything SET (publish = 'insert')");
like((psql($sql))[1], qr/did not publish the TRUNCATE/, 'and so is a publication whose subscribers have the rows');
in_shop("ALTER PUBLICATION everything SET (publish = 'insert, truncate')");
like((psql($sql, '-d', 'options=-crole=app'))[1], qr/restored 2 rows/, 'the owner loads the rows');
like((psql($sql))[1], qr/already contains all rows/, 'only once');
is(in_shop("SET test.setup = on; INSERT INTO shop.payments DEFAULT VALUES;
	SELECT string_agg(note, ' ' ORDER BY id), (SELECT relforcerowsecurity FROM pg_class WHERE relname = 'payments')
	FROM shop.payments"), 'old old new new|t', 'new rows stay, and triggers fire for new rows only');
is(in_shop($published), 4, 'subscribers get the truncated rows again');

in_shop($_) for <<'SQL', 'DROP SCHEMA hr CASCADE; TRUNCATE dept CASCADE; ALTER TABLE dept ALTER size TYPE int';
CREATE SCHEMA hr; CREATE TABLE hr.pay (id int); ALTER DEFAULT PRIVILEGES GRANT ALL ON SCHEMAS TO clerk;
CREATE TABLE dept (id int PRIMARY KEY, boss int, size numeric); INSERT INTO dept VALUES (1, 1, 1.5);
CREATE TABLE emp (id int PRIMARY KEY, dept int REFERENCES dept); INSERT INTO emp VALUES (1, 1);
ALTER TABLE dept ADD FOREIGN KEY (boss) REFERENCES emp;
SQL
$backup->until_received;
psql((export('hr.pay'))[0]);
is(in_shop("SELECT has_schema_privilege('clerk', 'hr', 'USAGE')"), 'f', 'a restored schema grants nothing new');
like((psql((export('dept'))[0]))[1], qr/part of a cycle.*column size had the type numeric.*restored 1 rows/s,
	'a cycle of foreign keys and a changed type are warnings');

in_shop($_) for <<'SQL', 'DROP TABLE shop.planted';
CREATE FUNCTION shop.plant() RETURNS boolean LANGUAGE plpgsql AS $$ BEGIN
	IF current_user = 'app' THEN CREATE FUNCTION pg_temp.planted() RETURNS int LANGUAGE sql AS 'SELECT 1'; END IF;
	RETURN true; END $$;
CREATE TABLE shop.planted (id int CHECK (shop.plant()));
INSERT INTO shop.planted VALUES (1); ALTER TABLE shop.planted OWNER TO app;
SQL
$backup->until_received;
like((psql((export('shop.planted'))[0]))[1], qr/ERROR: +code of the table's owner has created function \S*planted/,
	"an owner's code cannot leave a temporary object in the superuser's session");

in_shop($_) for <<'SQL', 'DROP TABLE shop.parted';
CREATE TABLE shop.parted (id int PRIMARY KEY) PARTITION BY LIST (id);
CREATE TABLE shop.part PARTITION OF shop.parted DEFAULT; ALTER TABLE shop.part OWNER TO app;
INSERT INTO shop.parted VALUES (1);
SQL
$backup->until_received;
like((psql((export('shop.parted'))[0]))[1], qr/owner of partition shop\.part would run as the superuser.*--to /s,
	"a partition's code does not run as the superuser who owns its table");
is(join('', glob($backup->dir . '/scratch/*')), '', 'the scratch directory is empty');

my $until = $backup->now;
my @segments = map { $backup->fill_segment } 1 .. 3;
$backup->until_received;
HaBackup::flip_byte($backup->dir . "/wal/$segments[-1]", 100);
is(($backup->run('backups', '--commits', $until, '--until', $until))[0], 0, 'WAL long after --until is not read');
done_testing();
