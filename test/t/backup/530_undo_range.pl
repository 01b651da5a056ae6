# Many commits are undone at once, beside the application's own. An undo is whole, or it is refused.
use strict;
use warnings;
use Test::More;
use HaBackup;
use HaRows;

my $cluster = HaOps->new(nodes => 1, options => $HaBackup::QUICK);
my $backup = HaBackup->new($cluster);
my $rows = HaRows->new($cluster, $backup);

sub long_text { return "(SELECT string_agg(md5($_[0] || '.' || i), '') FROM generate_series(1, 300) i)" }
sub definitions { return $cluster->run_ok('pg_dump', $rows->connection, qw(-s -n m postgres)) =~ s/^\\.*//mgr }

$rows->sql(<<"SQL");
CREATE ROLE app LOGIN; CREATE ROLE ops LOGIN SUPERUSER;
CREATE TABLE customer (id int PRIMARY KEY, email text, visits int DEFAULT 0, photo text);
INSERT INTO customer SELECT g, g || '\@example.com', 0, ${\ long_text('g') } FROM generate_series(1, 30) g;
GRANT ALL ON customer TO app;
CREATE TABLE reading (at int PRIMARY KEY, value int); CREATE TABLE year () INHERITS (reading);
CREATE TABLE day () INHERITS (year); INSERT INTO day VALUES (1, 1), (2, 2);
CREATE SCHEMA other; CREATE TABLE other.reading (at int);
SQL
$backup->start('--drill-every', 'never');
$backup->until_good(1);

# ---- A script beside the application, with a vacuum and a backup in between ----
my $untouched = "SELECT md5(string_agg(id || email || photo, ' ' ORDER BY id)) FROM customer WHERE id <> 7";
my $all = "SELECT md5(string_agg(c::text, ' ' ORDER BY id)) FROM customer c";
my $before = $rows->sql($untouched);
my $as_script = "SET SESSION AUTHORIZATION ops; SET application_name = 'fix it';";
my $as_shop = "SET SESSION AUTHORIZATION app; SET application_name = 'shop';";
$rows->sql(join "\n", map {
	"$as_script UPDATE customer SET email = NULL, photo = ${\ long_text(-$_) } WHERE id = $_;
	$as_shop UPDATE customer SET visits = visits + 1 WHERE id = $_;"
} 1 .. 30);
$rows->sql("$as_shop UPDATE customer SET email = 'new' WHERE id = 7");
$rows->sql('VACUUM customer');
$backup->take;
$rows->sql(join "\n", $as_script, "UPDATE customer SET email = 'again' WHERE id = 7;",
	map { "DELETE FROM customer WHERE id = $_; VACUUM customer;" } 1 .. 3);

my ($list, $remarks) = $rows->list(qw(--table public.customer));
like($list, qr{ app/shop .* public\.customer: 1 updated}, 'the list names the role and the application');
is(scalar(() = ($rows->list(qw(--role ops --application), 'fix it'))[0] =~ /customer/g), 34, 'both select commits');
my ($options) = $remarks =~ m{31 updated, 3 deleted by ops/fix it in 34 commits.*\n.*?(--undo .*)};
ok($options, 'a survey sums up the like commits') or diag $remarks;
my $script = $cluster->run_ok('sh', '-c', 'pg_haops restore --dir ' . $backup->dir . " $options");
my $wrong = $rows->sql($all);
my ($tried, $told) = $rows->load($script, qw(-v dry_run=on));
like($told, qr/customer: 3 inserted, 27 updated, 0 deleted.*conflicts: 1.*dry run/s, 'a dry run tells the counts');
is($rows->sql($all), $wrong, 'and changes nothing');
like(($rows->load($script, qw(-v dry_run=of_course)))[1], qr/invalid input/, 'an unclear dry_run loads nothing');
isnt(($rows->load($script, qw(-o /dev/full)))[2], 0, 'a load fails if its conflicts cannot be written');
is($rows->sql($all), $wrong, 'and changes nothing either');
is(($rows->load($script))[0], $tried, 'the load has the conflicts of the dry run');
like($tried, qr/\A.*id = 7\|email\|the value has been changed since\|'7\@example.com'\|'new'.*\z/,
	'a value that the application has written in between is the only one');
is($rows->sql($untouched), $before, 'all other values are back, although their versions were vacuumed');
is($rows->sql('SELECT sum(visits) FROM customer'), 30, "and the application's own writes stay");

# ---- Writes that the values do not show ----
$rows->sql(<<'SQL');
CREATE TABLE token (id int PRIMARY KEY, secret text, ok bool); CREATE TABLE tag (name text);
INSERT INTO token SELECT g, 'old', true FROM generate_series(1, 5) g; INSERT INTO tag VALUES ('twin');
GRANT ALL ON token, tag TO app;
SQL
my $begin = $rows->commit("$as_script UPDATE token SET ok = false; INSERT INTO tag VALUES ('twin')");
$rows->sql(<<"SQL");
$as_shop DELETE FROM token WHERE id = 1; INSERT INTO token VALUES (1, 'new', false);
UPDATE token SET ok = true WHERE id = 2; UPDATE token SET ok = false WHERE id = 2;
BEGIN; DELETE FROM token WHERE id = 3; ROLLBACK; UPDATE token SET secret = 'new' WHERE id = 4;
DELETE FROM tag WHERE ctid = (SELECT max(ctid) FROM tag); RESET SESSION AUTHORIZATION; VACUUM token, tag;
SQL
$script = $rows->export("$begin.." . $rows->commit("$as_script DELETE FROM token WHERE id = 5"), qw(--role ops));
$rows->sql('ALTER TABLE token RENAME TO archive; CREATE TABLE token (LIKE archive INCLUDING ALL)');
like(($rows->load($script))[1], qr/public\.token has been renamed to public\.archive/,
	'a table that has only taken the name gets no rows');
$rows->sql('DROP TABLE token; ALTER TABLE archive RENAME TO token');
like(($rows->load($script))[0], qr/id = 1\|ok\|the value looks unchanged.*id = 2\|ok\|the value looks unchanged/s,
	'a row that was replaced, and a value that was changed back, are conflicts');
is($rows->sql("SELECT string_agg(secret || ok, ' ' ORDER BY id), (TABLE tag) FROM token"),
	'newfalse oldfalse oldtrue newtrue oldtrue|twin', 'they stay, and so does an older twin of an inserted row');

# ---- A waiting writer goes on when the load gives way ----
$script = $rows->export($rows->commit("UPDATE token SET secret = 'wrong'; UPDATE customer SET email = 'wrong'"));
my $in_turn = <<'SQL';
BEGIN; SET LOCAL lock_timeout = '20s';
\if :client_id % 2 = 0
UPDATE token SET ok = NOT ok WHERE id = :client_id + 1;
\sleep 20 ms
\endif
UPDATE customer SET visits = visits + 1 WHERE id = :client_id + 1;
\sleep 20 ms
UPDATE token SET ok = NOT ok WHERE id = :client_id + 1;
COMMIT;
\sleep 20 ms
SQL
is($rows->beside_writers($in_turn, sub { $told = ($rows->load($script))[1] }), '', 'writers in both orders go on');
like($told, qr/token: 0 inserted, 5 updated/, 'and the load succeeds');

# ---- Which commits a table selects ----
my $first = $rows->commit('DELETE FROM reading WHERE at = 1');
my $other = $rows->commit('INSERT INTO other.reading VALUES (1)');
like(($rows->list('--table', $_))[0], qr/public\.reading: 1 deleted .*\Q$first\E/, "--table $_ finds its descendants")
	for qw(public.reading year);
like($rows->refusal("$first..$other", qw(--table reading)), qr/more than one table.*--table other\.reading/s,
	'a name that fits two tables is refused');
like($rows->refusal("$first..$other", qw(--role nobody)), qr/select none/, 'so is a selection of nothing');
like($rows->refusal("$other..$first"), qr/begin with the earlier/, 'and a reversed range');
$rows->sql('SET track_counts = off; CREATE TABLE quiet AS SELECT 1 AS id');
my $unnamed = $rows->position_of($rows->sql('SET track_counts = off; DELETE FROM quiet RETURNING txid_current()'));
($list, $remarks) = $rows->list(qw(--table quiet));
ok($list =~ /file \d+: 1 deleted +\Q$unnamed\E/ && $remarks =~ /may not be meant/, 'a commit without names is listed');
like($rows->refusal($unnamed, qw(--table quiet)), qr/cannot tell whether/, 'but an undo does not guess');

# ---- What is no obstacle, and what is one ----
$rows->sql(<<'SQL');
CREATE EXTENSION citext; CREATE TABLE jobs (id int); ALTER EXTENSION citext ADD TABLE jobs; INSERT INTO jobs VALUES (1);
CREATE TRIGGER same BEFORE UPDATE ON customer FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
SQL
$before = $rows->sql($all);
$first = $rows->commit('CREATE TEMP TABLE ids (id serial PRIMARY KEY, note text); INSERT INTO ids VALUES (4);
	ALTER TABLE customer DISABLE TRIGGER same; DELETE FROM customer USING ids WHERE customer.id = ids.id');
$rows->sql('UPDATE jobs SET id = 2');
my $final = $rows->commit('ALTER TABLE customer ENABLE TRIGGER same; UPDATE customer SET visits = 0; ANALYZE customer');
$rows->load($rows->export("$first..$final"));
is($rows->sql($all), $before, 'a temporary table, a trigger that is on again, and statistics are no obstacles');
is($rows->sql('SELECT count(*), (TABLE jobs) FROM customer'), '30|2', "and an extension's own commit stays");
like($rows->refusal($rows->commit('DELETE FROM jobs; DELETE FROM day')),
	qr/public\.jobs, which belongs to an extension.*--to \S+ --data/s, "an extension's table is an obstacle");
like($rows->refusal($rows->commit("CREATE INDEX by_email ON customer (email); SELECT lo_from_bytea(4242, 'x');
	UPDATE customer SET visits = 5")), qr/(?=.*by_email)(?=.*large object 4242)/, 'so are DDL and large objects');

# ---- Dropped columns ----
$rows->sql(<<"SQL");
CREATE SCHEMA m AUTHORIZATION app; SET ROLE app;
CREATE TABLE m.migrations (version int PRIMARY KEY); CREATE TABLE m.land (code text PRIMARY KEY);
INSERT INTO m.land VALUES ('cn'), ('de');
CREATE TABLE m.person (id int PRIMARY KEY, name text, land text COLLATE "C" NOT NULL DEFAULT 'cn' REFERENCES m.land,
	story text CHECK (story <> ''), badge int NOT NULL) PARTITION BY HASH (id);
CREATE TABLE m.even PARTITION OF m.person FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE m.odd PARTITION OF m.person FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE INDEX by_land ON m.person (land, name); COMMENT ON COLUMN m.person.land IS 'where';
COMMENT ON INDEX m.by_land IS 'fast'; CREATE STATISTICS m.alike ON name, land FROM m.even;
ALTER TABLE m.even ALTER land SET (n_distinct = 2), ALTER land SET STATISTICS 7,
	ALTER story SET STORAGE EXTERNAL;
INSERT INTO m.person SELECT g, 'p' || g, 'de', ${\ long_text('g') }, g FROM generate_series(1, 6) g;
SQL
$before = definitions();
my $people = "SELECT string_agg(concat(id, name, land, md5(story), badge), ' ' ORDER BY id) FROM m.person WHERE id < 7";
my $values = $rows->sql($people);
$first = $rows->commit('DELETE FROM m.person WHERE id = 1; ALTER TABLE m.person DROP land, DROP story, DROP badge;
	INSERT INTO m.migrations VALUES (2)');
$final = $rows->commit("INSERT INTO m.person VALUES (7, 'later')");
like($rows->refusal("$first..$final"), qr/dropped a column of m\..*this commit alone/s,
	'a range with a dropped column');
($list, $told) = $rows->load($rows->export($first));
is($rows->sql($people), $values, 'dropped columns come back with their values') or diag $told;
is($rows->sql('SELECT land, (SELECT count(*) FROM m.migrations) FROM m.person WHERE id = 7'), 'cn|0',
	'a later row gets the default, and the migration is no longer recorded');
like($list, qr/contains null values\|ALTER TABLE m\.person ALTER badge SET NOT NULL/,
	'a constraint that the later row breaks is listed');
$rows->sql('DELETE FROM m.person WHERE id = 7; ALTER TABLE m.person ALTER badge SET NOT NULL');
is(definitions(), $before, 'all other definitions are as before');
$rows->sql('CREATE VIEW m.stories AS SELECT story FROM m.person');
like($rows->refusal($rows->commit('SET client_min_messages = error; ALTER TABLE m.person DROP story CASCADE')),
	qr/relation stories/, 'a view that went with a column is an obstacle');

$rows->sql(<<'SQL');
CREATE TABLE seat (id int PRIMARY KEY, guest text, allergy text);
INSERT INTO seat VALUES (1, 'Ann', 'nuts'), (2, 'Bob', 'milk');
CREATE TABLE guest (id serial PRIMARY KEY, name text, allergy text); INSERT INTO guest VALUES (1, 'Ann', 'nuts');
CREATE TABLE visitor (id serial PRIMARY KEY, allergy text); INSERT INTO visitor VALUES (DEFAULT, 'nuts');
SQL
$script = $rows->export($rows->commit(join ';', map { "ALTER TABLE $_ DROP allergy" } qw(seat guest visitor)));
$rows->sql("DELETE FROM seat WHERE id = 1; INSERT INTO seat VALUES (1, 'Dan'); UPDATE guest SET name = 'Anne';
	TRUNCATE visitor RESTART IDENTITY; INSERT INTO visitor DEFAULT VALUES");
is(join(' ', ($rows->load($script))[0] =~ /^public\.(\w+)\|id = 1\|allergy\|.*'nuts'/mg), 'seat visitor',
	'a value is listed if its key may have gone to another row');
is($rows->sql("SELECT string_agg(concat(guest, allergy), ' ' ORDER BY id), (SELECT allergy FROM guest) FROM seat"),
	'Dan Bobmilk|nuts', 'an unchanged row gets its value, and so does one whose key is from a sequence');

# ---- Types ----
$rows->sql("CREATE DATABASE types TEMPLATE template0 ENCODING 'UTF8' LOCALE 'C'");
$rows->use_database('types');
$rows->sql(<<'SQL');
CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE DOMAIN feeling AS mood;
CREATE TEXT SEARCH CONFIGURATION plain (COPY = simple);
CREATE TABLE odd (id feeling PRIMARY KEY, language regconfig, price numeric(10, 4), note text);
INSERT INTO odd VALUES ('sad', 'simple', 1.2345, '订单'), ('glad', 'simple', 2, '');
SQL
$script = $rows->export($rows->commit("UPDATE odd SET language = 'plain', price = 0, note = 'wrong'"));
$rows->sql(q{ALTER TABLE odd ALTER price TYPE numeric(10, 2);
	UPDATE odd SET note = U&'a\+01F600' WHERE id::mood = 'glad'});
like(($rows->load($script))[1], qr/price of table public\.odd is now numeric\(10,2\).*does not fit.*1\.2345/s,
	'a value is not rounded for a narrowed column');
$rows->sql('ALTER TABLE odd ALTER price TYPE numeric(12, 5)');
{
	local $ENV{PGCLIENTENCODING} = 'GBK';

	like(($rows->load($script))[0], qr/\A.*glad\|note\|.*'a\\xF0\\x9F\\x98\\x80'.*\z/,
		"a character that the client's encoding lacks does not end the list");
}
is($rows->sql("SELECT language, price, note FROM odd WHERE id::mood = 'sad'"), 'simple|1.23450|订单',
	'a regconfig, a widened column and a key of a domain over an enum load without a conflict');
done_testing();
