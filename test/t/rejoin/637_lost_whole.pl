# A lost transaction returns whole or not at all, also after pruning and beside writers. SEED chooses other transfers.
use strict;
use warnings;
use Test::More;
use HaBackup;
use HaRows;

my $cluster = HaOps->new(nodes => 3, sync => 0, options => $HaBackup::QUICK . 'pg_haops.max_failover_loss = -1');
my $backup = HaBackup->new($cluster);
my $rows = HaRows->new($cluster, $backup);
my $seed = $ENV{SEED} // 1;
my $long = "(SELECT string_agg(md5(id || '.' || i), '') FROM generate_series(1, 300) i)";

# The tables are written in both orders, so a load that waits for them one by one would run into deadlocks.
my $transfer = <<'SQL';
\set a random(1, 1999)
\set b random(:a + 1, 2000)
\set amount random(1, 9)
BEGIN;
\if :amount % 2 = 0
INSERT INTO ledger (account, amount) VALUES (:a, -:amount), (:b, :amount);
\endif
UPDATE account SET balance = balance - :amount WHERE id = :a;
UPDATE account SET balance = balance + :amount WHERE id = :b;
\if :amount % 2 = 1
INSERT INTO ledger (account, amount) VALUES (:a, -:amount), (:b, :amount);
\endif
COMMIT;
SQL

sub transfer { return $cluster->run_ok($rows->pgbench($transfer, '-c', 4, '-t', $_[0], "--random-seed=$_[1]")) }

$rows->sql('CREATE DATABASE shop');
$rows->sql(<<'SQL');
CREATE TABLE account (id int PRIMARY KEY, balance int); INSERT INTO account SELECT generate_series(1, 2000), 1000;
CREATE TABLE ledger (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), account int REFERENCES account, amount int);
SQL
$rows->use_database('shop');
$rows->sql(<<"SQL");
CREATE TABLE wallet (id int PRIMARY KEY, coins int); INSERT INTO wallet SELECT generate_series(1, 5), 100;
CREATE SEQUENCE numbers START 7000; CREATE SEQUENCE by_program INCREMENT -1;
CREATE TABLE purchase (id int PRIMARY KEY DEFAULT nextval('numbers'), customer text);
CREATE TABLE item (id serial PRIMARY KEY, purchase int, customer text); CREATE TABLE outbox (job jsonb);
CREATE TABLE profile (id int PRIMARY KEY, email text, photo text);
INSERT INTO profile SELECT id, 'old', $long FROM generate_series(1, 40) id;
CREATE TABLE task (id int PRIMARY KEY); INSERT INTO task VALUES (1); CREATE TABLE done (id int);
CREATE TABLE sale (id bigserial, day int, PRIMARY KEY (id, day)) PARTITION BY LIST (day);
CREATE TABLE sales PARTITION OF sale DEFAULT; SELECT setval('sale_id_seq', 30000);
CREATE TABLE job (id int GENERATED ALWAYS AS IDENTITY (START 40000 CYCLE) PRIMARY KEY);
CREATE TABLE login (name text); CREATE UNIQUE INDEX ON login (lower(name));
CREATE TABLE mention (by_text text, by_number numeric(10, 2), by_slip serial);
CREATE TABLE price (id int PRIMARY KEY, amount int); INSERT INTO price VALUES (50000, 5);
CREATE TABLE fee (LIKE price INCLUDING ALL); CREATE TABLE tax (LIKE price INCLUDING ALL);
CREATE SEQUENCE tickets START 60000; CREATE TABLE ticket (id int, day int, PRIMARY KEY (id, day));
CHECKPOINT;
SQL
$cluster->run_ok(qw(pg_haops status --wait 90 --data), $cluster->data('n1'));

my $small_commits = join "\n",
	map { "UPDATE profile SET email = 'new' WHERE id = $_; DELETE FROM profile WHERE id = 20 + $_;" } 1 .. 20;
my $old = $rows->lose(
	sub {
		$rows->sql(<<"SQL");
BEGIN; UPDATE wallet SET coins = coins - 10 WHERE id = 1; UPDATE wallet SET coins = coins + 10 WHERE id = 2; COMMIT;
BEGIN; UPDATE wallet SET coins = coins - 1 WHERE id = 1; UPDATE wallet SET coins = coins + 1 WHERE id = 4; COMMIT;
UPDATE wallet SET coins = 50 WHERE id = 5; UPDATE wallet SET coins = 60 WHERE id = 5;
INSERT INTO purchase (customer) VALUES ('lost'); INSERT INTO item (purchase, customer) VALUES (7000, 'lost');
INSERT INTO outbox VALUES ('{"mail about": 7000}');
INSERT INTO purchase (customer) VALUES ('back'); INSERT INTO item (purchase, customer) VALUES (7001, 'back');
SELECT nextval('by_program') FROM generate_series(1, 50);
BEGIN; DELETE FROM task; INSERT INTO done VALUES (1); COMMIT;
BEGIN; CREATE INDEX ON done (id); INSERT INTO done VALUES (2); COMMIT;
BEGIN; CREATE TEMP TABLE scratch (id int); INSERT INTO done VALUES (3); COMMIT;
INSERT INTO sale (day) VALUES (111), (111); INSERT INTO job DEFAULT VALUES; INSERT INTO login VALUES ('Sam');
INSERT INTO mention VALUES ('30001', 0, 0); INSERT INTO mention VALUES ('job 40000', 0, 0);
INSERT INTO mention VALUES ('sam', 0, 0); INSERT INTO mention VALUES ('ORD007000', 0, 0);
INSERT INTO mention VALUES ('', 7000, 0); INSERT INTO mention VALUES ('', 0, 7000);
INSERT INTO mention VALUES ('nothing', 0, 0); INSERT INTO job DEFAULT VALUES;
BEGIN; ALTER TABLE price ADD CHECK (amount > 0); UPDATE price SET amount = amount * 100; COMMIT;
INSERT INTO price VALUES (50001, 900);
INSERT INTO fee VALUES (50002, 8); ALTER TABLE fee ADD cents int; ALTER TABLE fee DROP amount;
ALTER TABLE fee RENAME cents TO amount; INSERT INTO fee VALUES (50003, 900);
DROP TABLE tax; CREATE TABLE tax (id int PRIMARY KEY, amount int); INSERT INTO tax VALUES (50004, 900);
INSERT INTO ticket VALUES (nextval('tickets'), 111); INSERT INTO mention VALUES ('ticket 60000', 0, 0);
$small_commits
UPDATE profile SET photo = reverse($long) WHERE id = 1; UPDATE profile SET photo = 'short' WHERE id = 1;
VACUUM profile, wallet;
SQL
		$rows->use_database('postgres');
		transfer(40, $seed);
		$rows->sql('VACUUM account; INSERT INTO t DEFAULT VALUES');
	});
transfer(10, $seed + 1);
$rows->use_database('shop');
$rows->sql(<<'SQL');
UPDATE wallet SET coins = coins - 5 WHERE id = 2; UPDATE wallet SET coins = coins + 5 WHERE id = 3;
INSERT INTO purchase (customer) VALUES ('new'); DELETE FROM task; INSERT INTO done VALUES (1);
INSERT INTO sale (day) VALUES (222); INSERT INTO job DEFAULT VALUES; DELETE FROM job; INSERT INTO login VALUES ('SAM');
INSERT INTO ticket VALUES (nextval('tickets'), 222);
SQL
$cluster->start($old);
my $file = $cluster->until_true(sub { (glob $cluster->state_file($old, 'lost/*/rows.sql'))[0] }, 'the rows are saved');
my $script = HaBackup::read_file($file);

$rows->load($script, qw(-v dry_run=on));
is($rows->sql('SELECT last_value, (SELECT count(*) FROM profile) FROM numbers'), '7000|40',
	'a dry run changes no row and no sequence');
like(($rows->load($script =~ s/^-- public\.done\n.*?^\\\.\n//msr, qw(-v dry_run=on)))[0],
	qr/\|a section with rows of its transaction was deleted/, 'a deleted section leaves no half of a transaction');

my ($list, $told);
$rows->use_database('postgres');
is($rows->beside_writers($transfer, sub { ($list, $told) = $rows->load($script) }), '', 'the load fails no writer');
is($rows->sql('SELECT sum(balance) FROM account'), 2000 * 1000, "seed $seed: the accounts add up") or diag $told;
is($rows->sql('SELECT count(*) FROM account a LEFT JOIN (SELECT account, sum(amount) FROM ledger GROUP BY 1) l
	ON account = id WHERE balance <> 1000 + coalesce(sum, 0)'), 0, 'and each agrees with the ledger');
my @lost = $script =~ /^\d+\t0\t\d+\t\\N\t\{"([-\w]{36})"/mg;
my %is_listed = map { $_ => 1 } $list =~ /^public\.ledger\|id = ([-\w]+)/mg;
is(scalar @lost, 2 * 160, 'the file has every lost row of the ledger');
is($rows->sql("SELECT string_agg(id::text, ' ' ORDER BY id) FROM ledger WHERE id = ANY ('{${\ join ',', @lost }}')"),
	join(' ', sort grep { !$is_listed{$_} } @lost), 'each is either loaded or listed');
ok(0 < keys %is_listed && keys %is_listed < @lost, 'and there are some of both');

$rows->use_database('shop');
is($rows->sql("SELECT string_agg(coins::text, ' ' ORDER BY id) FROM wallet"), '100 95 105 100 60',
	'a transfer with a conflict stays out, and so does the next one from the same wallet');
like($list, qr/wallet\|id = 1\|\|another row of its transaction.*"90".*"100".*\|update\|.*"100".*\|\d+\|20/,
	'its other row is listed with the values before and after, the xid and the time');
is($rows->sql("SELECT string_agg(p.customer || i.customer, ' '), (SELECT count(*) FROM outbox)
	FROM item i JOIN purchase p ON p.id = purchase"), 'backback|0',
	'nothing that names a reused id is loaded, although no foreign key tells of it');
like($list, qr/^public\.outbox\|.*may depend on transaction \d+ .* 7000 of public\.purchase/m, 'the list says why');
is($rows->sql('INSERT INTO job DEFAULT VALUES; SELECT (SELECT count(*) FROM sale), min(id), count(*) FROM job'),
	'1|40001|2', 'a number that was given out again stays out, whatever the key, and also if its row is gone');
is($rows->sql("SELECT string_agg(by_text, ' ') FROM mention"), 'nothing', 'other keys and spellings are found too');
is($rows->sql('SELECT count(*) FROM (TABLE price UNION TABLE fee UNION TABLE tax) t'), 1,
	'rows whose meaning a migration may have changed stay out with it');
is($rows->sql('TABLE ticket'), '60000|222', 'so does a number that the application has taken from the sequence again');
is($rows->sql("SELECT string_agg(id::text, ' ' ORDER BY id) FROM done"), '1 3',
	'a task is not done twice, and DDL keeps its transaction out, unless it was temporary');
is($rows->sql("SELECT count(*), min(email), max(email), min(length(photo)) FROM profile"), '20|new|new|5',
	'updates and deletes return although their old versions were vacuumed');
is($rows->sql("SELECT nextval('numbers') > 7001 AND nextval('by_program') < -50"), 't',
	'sequences that no column owns are beyond the lost values');
done_testing();
