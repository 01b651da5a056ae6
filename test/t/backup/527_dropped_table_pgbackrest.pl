# With pgBackRest, the manual's commands restore tables that were dropped before the newest backup.
use strict;
use warnings;
use Test::More;
use HaBackup;

plan skip_all => 'this pgBackRest is too old for this PostgreSQL'
	if HaOps->run_ok(qw(pgbackrest version)) =~ /2\.4[0-5]/ && HaOps->run_ok(qw(postgres -V)) !~ /\) 15/;

my $cluster = HaOps->new(nodes => 1, options => $HaBackup::QUICK . <<'CONF');
wal_level = logical
archive_mode = on
archive_command = 'pgbackrest --config=$PWD.conf --stanza=s archive-push %p'
CONF
my $backup = HaBackup->new($cluster);
my ($dir, $port) = ($cluster->dir, $cluster->node('n1')->{port});
my @pgbackrest = ('pgbackrest', "--config=$dir/n1.conf", '--stanza=s');

local @ENV{qw(PGHOST PGPORT PGDATABASE)} = ($dir, $port, 'postgres');

# Runs the two commands of the manual, and returns all that they have said.
sub restore
{
	my ($table) = @_;
	my @commands = HaBackup::runbook('A table was dropped or truncated',
		'/srv/backup' => $backup->dir . " --stanza s --pgbackrest-config $dir/n1.conf",
		'shop.orders' => $table,
		'orders.sql' => "$dir/table.sql");
	my $said = ($cluster->run('sh', '-ec', join('', @commands)))[2];

	note $said;
	return $said;
}

$backup->configure_pgbackrest(qw(repo1-retention-full=2 repo1-bundle=y compress-type=lz4));
$backup->sql(<<'SQL');
CREATE ROLE app;
CREATE TABLE customers (id int PRIMARY KEY); INSERT INTO customers VALUES (1), (2);
CREATE TABLE orders (customer int REFERENCES customers); INSERT INTO orders VALUES (1), (2);
CREATE PUBLICATION chosen FOR TABLE orders WHERE (customer > 0);
CREATE TABLE visits (id serial PRIMARY KEY); INSERT INTO visits SELECT FROM generate_series(1, 3);
CREATE TABLE events (id int PRIMARY KEY, note text) PARTITION BY RANGE (id); CREATE INDEX ON events (note);
CREATE TABLE early PARTITION OF events FOR VALUES FROM (0) TO (9); INSERT INTO events VALUES (1), (2);
ALTER TABLE events OWNER TO app;
CREATE FUNCTION intrude() RETURNS boolean LANGUAGE plpgsql AS
	'BEGIN CREATE TABLE IF NOT EXISTS public.planted (); RETURN true; END';
CREATE TABLE trap (id int CHECK (intrude())); INSERT INTO trap VALUES (1); DROP TABLE planted;
ALTER TABLE trap OWNER TO app;
CREATE TABLE twice ();
SQL
$cluster->run_ok(@pgbackrest, @$_) for ['stanza-create'], [qw(backup --type=full)];
$backup->sql($_) for 'ALTER TABLE orders RENAME TO doomed; DROP TABLE doomed', 'DELETE FROM customers WHERE id = 2',
  'TRUNCATE visits RESTART IDENTITY', 'DROP TABLE early, trap, twice', 'CREATE TABLE twice ()';
$cluster->run_ok(@pgbackrest, qw(backup --type=incr));
$backup->sql($_) for 'DROP TABLE twice', "SELECT pg_create_logical_replication_slot('subscriber', 'pgoutput')";
$cluster->run_ok(@pgbackrest, 'check');

like(restore('twice'), qr/2 times/, 'drops on both sides of a backup are found');
like(restore('doomed'), qr/NOT VALID.*restored 2 rows into public.orders/s,
	'a table that was renamed as it was dropped is restored, although a referenced row has gone');
is($backup->sql("SELECT tablename || rowfilter FROM pg_publication_tables"), 'orders(customer > 0)', 'it is published');
is($backup->sql("SELECT count(*) FROM pg_logical_slot_peek_binary_changes('subscriber', NULL, NULL, 'proto_version',
	'1', 'publication_names', 'chosen') WHERE get_byte(data, 0) = ascii('I')"), 0, 'but its old rows are not');
like(restore('visits'), qr/restored 3 rows/, 'a truncated table is restored');
cmp_ok($backup->sql('INSERT INTO visits DEFAULT VALUES RETURNING id'), '>', 3, 'and its sequence is moved forward');
unlike(restore('early'), qr/WARNING|ERROR/, 'a single partition is restored');
is($backup->sql("SELECT count(*), (SELECT count(*) FROM pg_index WHERE indrelid = 'early'::regclass),
	(SELECT tableowner FROM pg_tables WHERE tablename = 'early') FROM events"), '2|2|postgres',
	'into its table, with its own indexes and owner');
like(restore('trap'), qr/has created table public.planted/, 'the owner cannot use the lent privilege for more');
is($backup->sql("SELECT has_schema_privilege('app', 'public', 'CREATE')"), 'f', 'and does not keep it');

my $since = $backup->now;
$backup->sql('SET session_replication_role = replica; UPDATE customers SET id = 7');
$cluster->run_ok(@pgbackrest, 'check');
my ($position) = ($backup->run('backups', '--commits', $since))[1] =~ /customers: 1 updated.* (\S+)$/m;
$cluster->run_ok('sh', '-ec', 'pg_haops restore --dir ' . $backup->dir . " --undo $position | psql -X");
is($backup->sql('TABLE customers'), 1, 'an UPDATE is undone');

$backup->sql("INSERT INTO customers VALUES (8)");
$cluster->run_ok('cp', '-r', $cluster->data('n1') . '/pg_wal', "$dir/kept");
my $last = $backup->sql('SELECT pg_walfile_name(pg_current_wal_lsn())');
unlink grep { $_ gt "$dir/kept/$last" } glob "$dir/kept/0*";
like(($backup->run(qw(restore --to latest --table customers --aside), "$dir/kept"))[1], qr/^8$/m,
	"a member's WAL continues the archive");
done_testing();
