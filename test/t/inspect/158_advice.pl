# Findings that were false or missing on real schemas; and the fixes of the inspection, run while clients write.
use strict;
use warnings;
use HaBackup;
use HaOps;
use Test::More;
use Time::HiRes qw(time);

my $server = HaOps->plain(options => "shared_preload_libraries = 'pg_stat_statements'\nfsync = off\nautovacuum = off\n"
	  . "wal_level = logical\nmax_parallel_workers_per_gather = 0");
my $dir = $server->dir;
my @to = ('-h', $dir, '-p', $server->node('n1')->{port});

sub sql { return $server->sql('n1', $_[0]) }
sub found { return sql("SELECT $_[1] FROM haops.inspect() WHERE \"check\" = '$_[0]'") }

# As psql does with what is pasted: one statement at a time.
sub paste
{
	HaBackup::write_file("$dir/pasted.sql", $_[0]);
	return ($server->run('psql', '-Xq', @to, '-d', 'postgres', '-f', "$dir/pasted.sql"))[2];
}

sql($_) for 'CREATE EXTENSION pg_haops; CREATE EXTENSION pg_stat_statements', 'CREATE DATABASE other';

# ---- Who keeps which rows ----

sql("SELECT pg_create_logical_replication_slot('feed', 'pgoutput')");
my $elsewhere = $server->spawn('elsewhere', 'psql', @to, '-d', 'other', '-c', 'SELECT txid_current(), pg_sleep(600)');
$server->until_true(sub { sql("SELECT count(*) FROM haops.horizon WHERE database = 'other'") }, 'it runs');
my $here = $server->session('n1');
$here->do('BEGIN; SELECT txid_current()');
is(sql("SELECT string_agg(concat_ws(' ', kind, keeps, is_oldest), ', ' ORDER BY keeps) FROM haops.horizon"),
	'slot catalogs f, session rows t, session rows of another database f', 'only one of three holds these tables');
$here->do('COMMIT');
sql("SELECT pg_terminate_backend(pid), pg_drop_replication_slot('feed') FROM pg_stat_activity WHERE datname = 'other'");

sql('CREATE TABLE slow AS SELECT generate_series(1, 100000) AS i; DELETE FROM slow');
$here->do('SET vacuum_cost_delay = 100; SET vacuum_cost_limit = 1');
$here->begin('VACUUM slow');
$server->until_true(sub { sql('SELECT count(*) FROM pg_stat_progress_vacuum') }, 'VACUUM runs');
is(sql('SELECT holds_horizon FROM haops.long_transactions WHERE pid = ' . $here->pid), 'f', 'VACUUM keeps no rows');
$server->spawn('second', 'psql', @to, '-d', 'postgres', '-c', 'VACUUM slow');
$server->until_true(sub { sql("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'relation'") }, 'one waits');
is(sql("SELECT count(*) FROM haops.horizon JOIN pg_stat_activity a USING (pid) WHERE a.query = 'VACUUM slow'"), 0,
	'nor does one that waits for its lock');
$server->spawn('copy', 'psql', @to, '-d', 'dbname=other replication=database', '-c', 'SELECT pg_sleep(600)');
my $copies = "SELECT kind, keeps, remedy_note FROM haops.horizon WHERE database = 'other'";
$server->until_true(sub { sql($copies) }, 'a subscriber has a snapshot');
like(sql($copies), qr/^session\|rows of another database\|a subscriber is copying/, 'and is no standby');
sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'other' OR wait_event = 'relation'");
sql('SELECT pg_terminate_backend(' . $here->pid . ')');

# ---- Partitions ----

sql(q{CREATE TABLE customer (id int PRIMARY KEY); INSERT INTO customer SELECT generate_series(1, 1000);
	CREATE TABLE orders (id serial, customer int REFERENCES customer) PARTITION BY HASH (customer);
	CREATE TABLE orders_0 PARTITION OF orders FOR VALUES WITH (modulus 3, remainder 0);
	CREATE TABLE orders_1 PARTITION OF orders FOR VALUES WITH (modulus 3, remainder 1);
	CREATE TABLE orders_2 PARTITION OF orders FOR VALUES WITH (modulus 3, remainder 2);
	CREATE INDEX ON orders_1 (customer); INSERT INTO orders (customer) SELECT 1 + i % 1000 FROM generate_series(1,
		30000) i;
	UPDATE customer SET id = id; CREATE TABLE keyed (k int NOT NULL UNIQUE); CREATE TABLE loose (k int UNIQUE)});
is(found('unindexed_foreign_keys', 'severity, object'), 'info|public.orders',
	'a key is found without ANALYZE, and updates that keep the key are no warning');
is(sql('SELECT count(*) FROM haops.sequences WHERE sequence = \'orders_id_seq\''), 1, 'one sequence is one row');
sql('ANALYZE orders');
is(found('no_primary_key', "string_agg(object || (finding ~ '-'), ' ' ORDER BY object)"),
	'public.loosefalse public.ordersfalse public.slowfalse', 'a unique key without NULLs will do; no size is negative');

# ---- What is no trouble ----

sql('CHECKPOINT') for 1 .. 12;
is(found('checkpoints', 'count(*)'), 0, 'checkpoints that WAL has not caused are no reason for more max_wal_size');
sql("CREATE TABLE reloaded AS SELECT i, 'x' AS t FROM generate_series(1, 20000) i; ANALYZE reloaded");
sql("TRUNCATE reloaded; INSERT INTO reloaded SELECT i, repeat('x', 200) FROM generate_series(1, 20000) i");
sql('VACUUM reloaded');
like(sql("SELECT verdict, note FROM haops.table_bloat WHERE \"table\" = 'reloaded'"), qr/^uncertain.*ANALYZE/,
	'old statistics are no bloat');
sql($_) for "CREATE TABLE jobs AS SELECT i, repeat('x', 1900) AS t FROM generate_series(1, 8000) i",
  'ALTER TABLE jobs ALTER t SET STORAGE plain', "UPDATE jobs SET t = t || ''", 'DELETE FROM jobs WHERE i % 80 <> 0',
  'VACUUM ANALYZE jobs', ('UPDATE jobs SET i = i') x 11;
is(sql("SELECT verdict FROM haops.table_bloat WHERE \"table\" = 'jobs'"), 'bloated', 'but more pages than rows are');
sql('DROP TABLE jobs');
sql($_) for 'CREATE TABLE sparse AS SELECT CASE WHEN i % 4 = 0 THEN repeat(md5(i::text), 14) END AS url
	FROM generate_series(1, 40000) i', 'CREATE INDEX sparse_url ON sparse (url) WHERE url IS NOT NULL',
  'VACUUM ANALYZE sparse';
my $check = sql(q{SELECT query FROM haops_internal.inspect_checks() WHERE "check" = 'index_bloat'}) =~ s/> floor/> 0/r;
is(sql("SELECT count(*) FROM ($check) f WHERE object ~ 'sparse'"), 0, 'a new partial index is not to be rebuilt');
sql('DROP TABLE sparse');

sql(q{CREATE TABLE again (i int, t text) PARTITION BY LIST (i); CREATE TABLE again_1 PARTITION OF again DEFAULT;
	CREATE INDEX ON again (t); INSERT INTO again SELECT i, i FROM generate_series(1, 20000) i; ANALYZE again});
sql("TRUNCATE again; INSERT INTO again SELECT i, lpad(i::text, 200, '0') FROM generate_series(1, 20000) i");
sql($_) for 'REINDEX TABLE again_1', 'VACUUM again';
is(sql(q{SELECT verdict FROM haops.table_bloat WHERE "table" = 'again'
	UNION ALL SELECT verdict FROM haops.index_bloat WHERE "table" = 'again_1'}), "uncertain\nuncertain",
	'nor of a partitioned table, or an index');
sql('DROP TABLE again');

# ---- Plans ----

sql('CREATE TABLE item (id int, kind int, day int, owner int);
	INSERT INTO item SELECT i, i % 5, i, i % 20000 FROM generate_series(1, 100000) i; ANALYZE item, customer');
for ([ 'SELECT * FROM item WHERE kind = 1 ORDER BY day DESC LIMIT 5', qr/ON public.item \(kind, day\)$/m, 'an order' ],
	[ 'SELECT * FROM item i JOIN customer c ON c.id = i.owner WHERE c.id BETWEEN 1 AND 3', qr/item \(owner\)$/m,
		'a join' ],
	[ 'SELECT * FROM item WHERE owner = length(current_user)', qr/item \(owner\)$/m, 'current_user' ],
	[ 'SELECT kind % 2, sum(day) FROM item WHERE owner = 7 GROUP BY id, kind % 2 ORDER BY kind % 2',
		qr/item \(owner\)$/m,
		'GROUP BY an expression with a constant' ],
	[ 'SELECT day / 7 FROM item GROUP BY item.day / 7', qr/replaced constants with parameters/, 'else it says why' ])
{
	sql('SELECT pg_stat_statements_reset()');
	sql($_->[0]);
	like(sql("SELECT coalesce(f.statement, f.figure) FROM pg_stat_statements s, haops.explain_findings(s.queryid) f
		WHERE s.query ~ 'FROM item'"), $_->[1], $_->[2]);
}

sql('CREATE TABLE post (id bigint PRIMARY KEY, usr int, body text);
	INSERT INTO post SELECT i, i / 200, i FROM generate_series(1, 200000) i; ANALYZE post');
for my $query ('* FROM post WHERE usr = 5 ORDER BY id DESC LIMIT 10',
	'* FROM post WHERE usr = 5 AND id > 7 ORDER BY id LIMIT 10')
{
	sql('SELECT pg_stat_statements_reset()');
	sql("SELECT $query");
	is(sql("SET enable_seqscan = off; SELECT f.statement FROM pg_stat_statements s, haops.explain_findings(s.queryid) f
		WHERE s.query ~ 'FROM post WHERE usr'"), 'CREATE INDEX CONCURRENTLY post_usr_id_idx ON public.post (usr, id)',
			$query);
}

sql("SELECT pg_stat_statements_reset(); ALTER TABLE item ADD name text");
sql('SELECT * FROM item ORDER BY name COLLATE "POSIX" LIMIT 5; SELECT * FROM item ORDER BY name USING ~<~ LIMIT 5');
is(sql("SELECT count(f.statement) FROM pg_stat_statements s, haops.explain_findings(s.queryid) f
	WHERE s.query ~ '^SELECT . FROM item' AND f.finding =
		'missing index'"), 0, 'no index for another order');

# ---- The fixes, under load ----

sql(q{CREATE UNLOGGED TABLE cache AS SELECT 1 AS i; CREATE INDEX twin_1 ON item (id); CREATE INDEX twin_2 ON item (id);
	ALTER TABLE keyed ADD FOREIGN KEY (k) REFERENCES customer NOT VALID});
$server->sql_or_error('n1', 'CREATE UNIQUE INDEX CONCURRENTLY twice ON reloaded (t)');
is(found('invalid_indexes', 'count(*), count(fix)'), '1|0', 'no REINDEX that would fail on the same rows');
sql('DROP INDEX twice; CREATE INDEX failed ON reloaded (i)');
sql("UPDATE pg_index SET indisvalid = false, indisready = false WHERE indexrelid = 'failed'::regclass");
HaBackup::write_file("$dir/load.sql", "INSERT INTO orders (customer) VALUES (1), (2), (3);\nUPDATE cache SET i = i;\n"
	  . "INSERT INTO item VALUES (1, 1, 1, 1);\n");
my $load = $server->spawn('load', 'pgbench', @to, qw(-n -c 2 -R 50 -T 600 -f), "$dir/load.sql", 'postgres');
my $reader = $server->session('n1');
sql('CREATE TABLE split (i int PRIMARY KEY) PARTITION BY RANGE (i); CREATE TABLE split_1 PARTITION OF split DEFAULT;
	CREATE INDEX split_twin ON split (i)');
$reader->do('BEGIN; TABLE split');
my $began = time;
like(paste(sql("SELECT drop_statement FROM haops.redundant_indexes WHERE index = 'split_twin'")),
	qr/lock timeout/, 'a fix gives way to a long transaction');
cmp_ok(time - $began, '<', 10, 'soon');
$reader->do('DROP TABLE split; COMMIT');
for my $check (qw(invalid_indexes redundant_indexes unindexed_foreign_keys))
{
	my ($fix, $undo) = map { found($check, $_) } qw(fix undo);

	ok($fix ne '' && paste($fix) eq '' && found($check, 'count(*)') == 0, "$check: its fix mends it") or diag($fix);
	ok(paste($undo) eq '' && found($check, 'count(*)') == 1, "$check: its undo takes that back") if $undo ne '';
}
is(sql("SELECT count(*) FROM pg_index WHERE indrelid::regclass::text ~ '^orders'"), 4, 'no partition got two indexes');
ok($server->lives($load) && $server->log_of('load') !~ /error/i, 'no client has failed');
kill 'TERM', $load;

# ---- Advice that would do harm ----

is(found('unlogged_tables', 'count(*), count(fix)'), '1|0', 'no SET LOGGED: its readers would find the table empty');
sql(q{CREATE TABLE note AS SELECT i::text AS t, to_jsonb(i) AS j, (i % 2)::text AS state, i::varchar(20) AS code
	FROM generate_series(1, 200000) i; ANALYZE note});

sub offered
{
	sql("SELECT pg_stat_statements_reset(); SELECT * FROM note WHERE " . $_[0] =~ s/\$\d/'1'/gr);
	return sql(q{SELECT coalesce(f.statement, '-') FROM pg_stat_statements s, haops.explain_findings(s.queryid) f
		WHERE s.query LIKE 'SELECT * FROM note%' AND f.finding = 'missing index'});
}
is(offered('code = $1'), 'CREATE INDEX CONCURRENTLY note_code_idx ON public.note (code)',
	'a btree index for short values');
is(offered('t = $1 AND state = $2'), '-', 'none that could refuse a value');
is(offered('j = $1'), '-', 'nor a hash index: long values that look unique may be all the same');
sql("CREATE INDEX ON note (t) WHERE state = '1'");
is(offered('t = $1 AND state = $2'), '', 'and none where a partial one may fit');
sql(q{DROP TABLE note; CREATE TABLE amount (n numeric PRIMARY KEY, t text UNIQUE);
	CREATE TABLE paid (n int REFERENCES amount, t varchar(5) REFERENCES amount (t))});
is(sql(q{SELECT count(*), min(create_statement) FROM haops.unindexed_foreign_keys WHERE "table" = 'paid'}),
	'2|CREATE INDEX CONCURRENTLY paid_t_idx ON public.paid (t)', 'an index is offered where it serves');
is(sql(q{SELECT count(create_statement) FROM haops.unindexed_foreign_keys WHERE "table" = 'paid'}), 1, 'only there');
sql(q{CREATE SEQUENCE wide MINVALUE -9223372036854775808 START 1; CREATE SEQUENCE turn START 100000;
	CREATE TABLE numbered (i int DEFAULT nextval('wide'), shard smallint DEFAULT nextval('turn') % 16);
	INSERT INTO numbered DEFAULT VALUES});
is(found('sequences', 'count(*)'), 0, 'sequences that are far from their end are no finding');
sql('CREATE INDEX second ON orders (customer)');
like(sql(q{SELECT drop_statement FROM haops.redundant_indexes WHERE "table" = 'orders'}), qr/lock_timeout.*DROP INDEX/,
	'a partitioned index is dropped without a long wait');
sql(q{CREATE TABLE remarked (i int PRIMARY KEY); CREATE INDEX again ON remarked (i);
	COMMENT ON INDEX again IS 'it''s'});
is(paste(sql(q{SELECT drop_statement || ';' || create_statement FROM haops.redundant_indexes WHERE index = 'again'}))
	  . sql("SELECT obj_description('again'::regclass)"), "it's", 'an undo restores the comment');
sql("INSERT INTO loose VALUES (1), (3)");
$server->sql_or_error('n1', $_)
  for 'CREATE UNIQUE INDEX CONCURRENTLY odd ON loose ((k % 2))', 'REINDEX INDEX CONCURRENTLY odd';
is(sql("SELECT string_agg(state, ' ' ORDER BY index) FROM haops.invalid_indexes"), 'failed leftover',
	'a repair that fails is not repaired itself');
is(sql(q{SELECT haops_internal.without_values(s, false) FROM (VALUES ($$ALTER ROLE a PASSWORD 'x'$$), ('DO $a$ x $a$'),
	('SELECT $1,$2')) v (s)}), "ALTER ROLE a PASSWORD ?\nDO ?\nSELECT \$1,\$2", 'a report has no strings');

# ---- What others name or write runs nowhere ----

sql(q{ALTER TABLE item ADD CHECK (query_to_xml('SELECT 1', true, true, '') IS NOT NULL) NOT VALID;
	CREATE TABLE U&"\0015\005C! touch x" (i int); CREATE SEQUENCE ending MAXVALUE 100});
is(found('constraints_not_valid', 'count(*), count(fix)'), '2|0', 'no fix runs the code of a constraint');
sql(q{ALTER TABLE U&"\0015\005C! touch x" ADD FOREIGN KEY (i) REFERENCES customer NOT VALID});
sql(q{CREATE ROLE eve; CREATE SCHEMA AUTHORIZATION eve; SET ROLE eve; CREATE DOMAIN eve.d AS int;
	CREATE TABLE eve.t (i int PRIMARY KEY, z eve.d[]); ALTER TABLE eve.t ADD FOREIGN KEY (i) REFERENCES eve.t NOT VALID;
	CREATE INDEX e1 ON eve.t (i) WHERE z <> '{1}'; CREATE INDEX e2 ON eve.t (i) WHERE z <> '{1}'});
is(sql(q{SELECT count(*), count(create_statement) FROM haops.redundant_indexes WHERE schema = 'eve'}), '1|0',
	'no undo reads a constant of his type');
is(sql(q{SELECT count(*), count(create_statement) FROM haops.unindexed_foreign_keys WHERE "table" ~ 'touch'}), '1|0',
	'no view has a statement that edits the line');
sql(q{CREATE TABLE dated (d date, z int[]); CREATE INDEX d1 ON dated (d) WHERE d > '2026-03-04' AND cardinality(z) > 0;
	CREATE INDEX d2 ON dated (d) WHERE d > '2026-03-04' AND cardinality(z) > 0});
my $undo = sql(q{SET datestyle = 'SQL, DMY';
	SELECT drop_statement || ';' || create_statement FROM haops.redundant_indexes WHERE "table" = 'dated'});
sql(q{CREATE FUNCTION public.cardinality(int[]) RETURNS int IMMUTABLE RETURN 1});
is(paste($undo) . sql(q{SELECT count(*) FROM haops.redundant_indexes WHERE "table" = 'dated'}), 1,
	'an undo means the same in another session, whatever has been planted since');
sql(q{CREATE FUNCTION eve.f(int) RETURNS bool IMMUTABLE RETURN true; CREATE TABLE eve.u (i int, t text)});
sql("CREATE INDEX ON eve.u (i) WHERE $_") for ('eve.f(i)', q{t <> '\\'}) x 2;
is(sql(q{SELECT count(*), count(create_statement) FROM haops.redundant_indexes WHERE "table" = 'u'}), '2|0',
	'no undo has a function of his, or a backslash');
$reader->do('BEGIN; DROP SEQUENCE ending');
is(found('sequences', 'severity, object'), 'not checked|public.ending', 'what is locked is not called well');
sql(q{CREATE SEQUENCE from_oracle RESTART WITH 990000;
	CREATE TABLE moved (id numeric(6) DEFAULT nextval('from_oracle'))});
is(sql(q{SELECT "limit" || ' ' || round(percent) FROM haops.sequences WHERE "sequence" = 'from_oracle'}), '999999 99',
	'a sequence ends with the digits of its column, and is as far as RESTART says');
sql(q{CREATE SEQUENCE low; CREATE TABLE cut (id int) PARTITION BY LIST (id); CREATE TABLE cut1 PARTITION OF cut DEFAULT;
	ALTER TABLE cut1 ALTER id SET DEFAULT nextval('low'); CREATE TABLE heir () INHERITS (moved)});
is(sql(q{SELECT string_agg("column", ' ' ORDER BY "column") FROM haops.sequences
	WHERE "sequence" IN ('low', 'from_oracle')}), 'public.cut1.id public.moved.id',
	'a child is listed when its parent does not stand for it');
sql(q{CREATE SEQUENCE broad; CREATE TABLE g1 (id bigint PRIMARY KEY DEFAULT nextval('broad'));
	CREATE TABLE g2 (g int REFERENCES g1); SELECT setval('broad', 2147483647)});
is(sql(q{SELECT max(percent) FROM haops.sequences WHERE "sequence" = 'broad'}), '100.00', 'a narrower key ends first');
sql(q{CREATE TABLE spent (id serial); ALTER SEQUENCE spent_id_seq MINVALUE -2147483648 RESTART -214748365});
is(sql(q{SELECT "limit" || ' ' || round(percent) FROM haops.sequences WHERE "sequence" = 'spent_id_seq'}), '0 90',
	'one that was restarted below zero ends where it once began');
sql('CREATE DATABASE source');
like(($server->run(qw(psql -X -d source), @to,
	'-c', 'CREATE PUBLICATION p FOR ALL TABLES', '-c', 'CREATE EXTENSION pg_haops'))[2],
	qr/would include the tables of pg_haops/, 'the extension stops no subscriber');

sql(q{CREATE TABLE two_ids (a int, b int, PRIMARY KEY (a, b), UNIQUE (b, a)); CREATE TABLE one_id (i int PRIMARY KEY);
	CREATE TABLE three_keys (a int, b int, a_b int REFERENCES one_id, FOREIGN KEY (a, b) REFERENCES two_ids,
		FOREIGN KEY (b, a) REFERENCES two_ids (b, a));
	INSERT INTO three_keys SELECT FROM generate_series(1, 20000); ANALYZE three_keys});
my @fixes = grep { / ON public.three_keys / } split /\n/, found('unindexed_foreign_keys', 'fix');
is(scalar(@fixes), 2, 'keys with the same columns in another order get one index');
is(paste(join("\n", map { "$_;" } @fixes)), '', 'and a_b gets another name than a and b');

my %published = (by_key => 'WHERE (i > 0)', by_other => 'WHERE (j > 0)', with_key => '(i)', without_key => '(j)');
sql("CREATE TABLE $_ (i int PRIMARY KEY, j int); CREATE PUBLICATION $_ FOR TABLE $_ $published{$_}")
  for keys %published;
is(join(' ', sort map { /^public.(\w+).*does not match/ } split /\n/, found('no_primary_key', 'object, finding')),
	join(' ', sort grep { paste("UPDATE $_ SET j = 1") =~ /cannot update/ } keys %published),
	'a publication of some rows or columns is found exactly where UPDATE fails');

sql(q{CREATE TABLE yen (a int); CREATE INDEX ON yen (a); CREATE INDEX yen_twice ON yen (a);
	COMMENT ON INDEX yen_twice IS U&'\00A5'});
is(join(' ', map { sql("SET client_encoding = $_; SELECT count(create_statement) FROM haops.redundant_indexes
	WHERE index = 'yen_twice'") } qw(UTF8 SJIS)), '1 0', 'no statement whose letter becomes a backslash on its way');

sql(q{CREATE TABLE years (i int) PARTITION BY RANGE (i);
	CREATE TABLE past PARTITION OF years FOR VALUES FROM (0) TO (5000);
	CREATE TABLE coming PARTITION OF years DEFAULT; INSERT INTO years SELECT generate_series(0, 4999); ANALYZE past;
	SELECT pg_stat_force_next_flush()});
like(found('autovacuum', 'object, finding, fix'), qr/^public.years.*as almost empty\|$/m,
	'no ANALYZE of a partition to come');
sql("SELECT pg_stat_reset_single_table_counters('past'::regclass)");
is(paste(found('statistics_lost', 'fix')) . sql("SELECT reltuples FROM pg_class WHERE relname = 'coming'"), -1,
	'nor with the tables whose counters are lost');

sql('CREATE INDEX by_b ON three_keys (b); DROP INDEX ' . sql("SELECT indexrelid::regclass FROM pg_index
	WHERE indrelid = 'three_keys'::regclass AND indnatts = 2"));
like(found('unindexed_foreign_keys', 'severity, object, finding, fix'), qr/^info.public.three_keys.*by_b may be.*\|$/m,
	'no second index beside one that may be enough');
sql("CREATE TABLE $_ (id serial PRIMARY KEY); SELECT setval('${_}_id_seq', 2140000000)") for qw(cured shifted kept_on);
sql(q{ALTER TABLE cured ALTER id DROP DEFAULT, ALTER id TYPE bigint;
	ALTER TABLE cured ALTER id ADD GENERATED BY DEFAULT AS IDENTITY (START 2140000001); CREATE SEQUENCE anew;
	ALTER TABLE shifted ALTER id TYPE bigint, ALTER id SET DEFAULT nextval('anew');
	ALTER TABLE kept_on ALTER id DROP DEFAULT});
is(join(' ', found('sequences', 'object') =~ /\b(cured|shifted|kept)/g), 'kept', 'a retired sequence ends nothing');
sql("ALTER TABLE kept_on ALTER id SET DEFAULT nextval('kept_on_id_seq'::text)");
like(found('sequences', 'object'), qr/kept_on/, 'one that is named by a text is not retired');

sql(q{CREATE ROLE own IN ROLE pg_monitor; CREATE SCHEMA his AUTHORIZATION own});
is(sql(q{SET ROLE own; SELECT haops_internal.is_trusted('own'::regrole, 'his'::regnamespace)}), 'f',
	'a role that was only set is not trusted');
sql('CREATE TABLE spots AS SELECT point(i, i) p FROM generate_series(1, 40000) i;
	CREATE INDEX ON spots USING spgist (p)');
isnt(sql("SELECT verdict FROM haops.relation_bloat('spots_p_idx')"), 'bloated', 'a new index of ordered keys is not');

sql(q{CREATE EXTENSION btree_gin; CREATE TABLE by_gin (i int REFERENCES one_id); CREATE INDEX ON by_gin USING gin (i)});
is(sql(q{SELECT count(*) FROM haops.unindexed_foreign_keys WHERE "table" = 'by_gin'}), 0, 'a GIN index serves a key');
done_testing();
