# Figures and advice where PostgreSQL keeps a thing in another place or state than usual. Each is held against what
# PostgreSQL then does.
use strict;
use warnings;
use HaOps;
use Test::More;

my $server = HaOps->plain(options => "shared_preload_libraries = 'pg_stat_statements'\nfsync = off\nautovacuum = off\n"
	  . "archive_mode = on\narchive_command = '/bin/true'\nwal_level = logical\nmax_parallel_workers_per_gather = 0");
my @to = ('-h', $server->dir, '-p', $server->node('n1')->{port});

sub sql { return $server->sql('n1', $_[0]) }
sub until_sql { my ($query, $what) = @_; return $server->until_true(sub { sql($query) }, $what) }

# Of a SELECT that is run first.
sub findings
{
	my ($query, $columns, $function) = (@_, 'explain_findings');

	sql($_) for 'SELECT pg_stat_statements_reset()', $query;
	return sql("SELECT $columns FROM pg_stat_statements s, haops.$function(s.queryid) f
		WHERE s.query !~ 'pg_stat_statements'");
}

sql($_) for 'CREATE EXTENSION pg_haops; CREATE EXTENSION pg_stat_statements', 'CREATE DATABASE other';
my $session = $server->session('n1');

# ---- Plans ----

sql(q{CREATE TABLE task AS SELECT i AS id, i % 5 AS state, i * 7919 % 100000 AS due, i % 50 = 0 AS done,
		NULL::date AS deleted FROM generate_series(1, 100000) i;
	CREATE TABLE person AS SELECT generate_series(1, 2000) AS id; ALTER TABLE person ADD PRIMARY KEY (id); ANALYZE});
my %columns = ('1 = 1' => '(state, due)', 'NOT done' => '(state, done, due)', 'deleted IS NULL' => '');
is(findings("SELECT due, id FROM task WHERE $_ AND state = 1 ORDER BY due LIMIT 5", 'f.statement') =~ s/.* \(/(/r,
	$columns{$_}, "an index for an order leaves no condition out: $_") for sort keys %columns;
sql(q{CREATE TABLE job AS SELECT id, state, due, id < 90000 AS done, repeat('x', 100) FROM task;
	CREATE INDEX ON job (id) WHERE NOT done; ANALYZE job});
is(findings('SELECT * FROM job WHERE NOT done ORDER BY due LIMIT 5', 'f.statement'), '', 'nor that of a partial index');
for my $condition ('done = true', 'state = 1 AND done')
{
	sql("CREATE INDEX part ON job (due) WHERE $condition");
	is(findings("SELECT * FROM job WHERE $condition AND due = 1", 'f.severity'), 'not checked', "one on $condition");
	sql('DROP INDEX part');
}
sql('CREATE TABLE event AS SELECT id, id % 120 AS who, id AS at FROM task; CREATE INDEX ON event (who, at);
	ALTER TABLE event ADD PRIMARY KEY (id); ANALYZE event');
is(findings('SELECT * FROM event WHERE who = 3 AND at > 95000 ORDER BY id LIMIT 15',
		'count(f.statement)'), 0, 'nor a range');
is(findings('SELECT * FROM event WHERE id = coalesce(5, id)', 'f.severity'), 'not checked', 'a scan that no call made');
sql(q{CREATE TABLE sale AS SELECT id, id / 500 AS who, due AS at, state, repeat('x', 100),
		CASE WHEN done THEN id END AS gone FROM task;
	CREATE INDEX ON sale (at); CREATE INDEX ON sale (id) WHERE gone IS NULL;
	CREATE INDEX one ON sale (id) WHERE state = 1;
	CREATE INDEX ON sale (who, at, id) WHERE repeat IS NULL; ANALYZE sale});
for ([ 'gone IS NULL AND abs(id) = 5', '' ], [ 'gone IS NULL AND who = 5', '(who, gone)' ],
	[ 'who = 199 AND id < 99999 AND id > state ORDER BY id LIMIT 1', '(who)' ],
	[ 'who = 5 ORDER BY at, id LIMIT 400', '(who, at, id)' ])
{
	is(findings("SELECT * FROM sale WHERE $_->[0]", 'max(f.statement)') =~ s/.* \(/(/r, $_->[1], $_->[0]);
}
like(findings('SELECT * FROM sale WHERE state = 2 ORDER BY who LIMIT 5', 'f.severity, f.advice'),
	qr/^not checked.*public.one.*\(state, who\)/, 'an index that may fit is named, for an order too');
is(findings('SELECT s.* FROM sale s JOIN person p ON p.id = s.state WHERE s.id BETWEEN 1 AND 90000
		ORDER BY s.id LIMIT 5',
		"count(*) FILTER (WHERE f.statement ~ '[(]id')"), 0, 'no order in which a join may refuse most rows');
sql('CREATE TABLE post AS SELECT id, id / 5000 AS who FROM task; CREATE INDEX ON post (id); ANALYZE post');
like(findings("SELECT * FROM post WHERE who = $_->[0] ORDER BY id DESC LIMIT 20", 'f.advice'), $_->[1], $_->[2])
  for [ 1, qr/post \(who, id/, 'rows at the far end of an index' ], [ 19, qr/^$/, 'and at the near one' ];
sql(q{CREATE VIEW mine AS SELECT * FROM sale WHERE state = current_setting('app.state', true)::int});
like(findings('SELECT count(*) FROM mine', 'f.plan', 'explain'), qr/rows=20000 /, 'a setting is an unknown value');
is(findings($_, 'f.state', 'explain'), 'planned', $_)
  for 'SELECT extract(month FROM deleted) FROM task GROUP BY extract(month FROM deleted)',
  "SELECT FROM task WHERE id::text = 'a' AND deleted::date > current_date - 7",
  "SELECT id / 9999, sum(CASE WHEN id::text = 'a' THEN 1 ELSE 0 END), avg(CASE WHEN done THEN 1 END) FROM task
	GROUP BY id / 9999",
  'SELECT id / 9999, state FROM task GROUP BY ROLLUP (state, id / 9999)',
  'SELECT id / 9999 FROM task GROUP BY GROUPING SETS ((state, id / 9999), ())',
  'SELECT id / 9999 FROM task GROUP BY (id / 9999)', 'SELECT DISTINCT ON (abs(state)) 1 FROM task',
  map { "SELECT $_ FROM task GROUP BY $_" } 'coalesce(state, -1)', 'state * .5', "state || E'\\t'";
like(findings('SELECT due > 9, count(*) FROM task WHERE due > 99990 GROUP BY due > 9', 'f.plan', 'explain'),
	qr/Filter: \((task.)?due > \$/, 'a WHERE does not get the constants of GROUP BY');
sql('CREATE ROLE app; GRANT SELECT ON task TO app; SET ROLE app; SELECT FROM task WHERE done');
like(sql("SET ROLE pg_monitor; SELECT e.plan FROM pg_stat_statements s, haops.explain(s.queryid) e
	WHERE s.query = 'SELECT FROM task WHERE done'"), qr/rows=\d{4} /, 'a plan knows how rare a flag is');
sql('CREATE TABLE heap AS TABLE person; CREATE TABLE few AS SELECT id, id / 20 AS k FROM task; ANALYZE heap, few');
unlike(findings('SELECT count(*) FROM heap h, few f WHERE f.k = 5 AND h.id < f.id', 'f.finding'), qr/nested loop/,
	'a table that is read once is not read in each loop');
like(findings('SELECT FROM person WHERE id = 5.0', 'f.note', 'explain'), qr/5.0 would not use an index/,
	'a plan says that it does not know the type of a value');
sql("/* Dao.find */ SELECT count(*) FROM few WHERE k = 1");
ok(sql('SELECT haops.report()') =~ /Seq Scan on few/, 'the report has the plan of a text that begins with a comment');

# ---- Space ----

sql(q{CREATE TABLE doc (id int, kept text, body text);
	ALTER TABLE doc ALTER kept SET STORAGE external, ALTER body SET STORAGE external;
	INSERT INTO doc SELECT i, repeat('x', 3000), repeat('x', 9000) FROM generate_series(1, 1000) i;
	ALTER TABLE doc DROP body});
my $toast = "SELECT %s FROM haops.relation_bloat('doc') WHERE part = 'toast'";
my ($before, $promised) = split /\|/, sql(sprintf $toast, 'bytes, reclaimable_bytes');
sql('VACUUM FULL doc');
cmp_ok(abs($before - sql(sprintf $toast, 'bytes') - $promised), '<', $before / 10, 'a dropped column in TOAST');
sql(q{CREATE TABLE mail (head char(900), file text) WITH (fillfactor = 10);
	ALTER TABLE mail ALTER file SET STORAGE external; INSERT INTO mail SELECT '', NULL FROM generate_series(1, 4000);
	INSERT INTO mail VALUES ('', repeat('x', 4000000)); ALTER TABLE mail DROP file;
	CREATE INDEX sparse ON task USING hash (deleted)});
is(sql("SELECT count(*) FROM generate_series(1, 10) i, haops.relation_bloat(rpad('mail', 4 + i)::regclass)
	WHERE part = 'toast' AND verdict = 'ok'"), 0, 'a large value that the sample misses is not called sound');
is(sql("SELECT verdict FROM haops.relation_bloat('sparse')"), 'ok', 'a new hash index with few entries is');
sql("SELECT lo_from_bytea(0, 'x')");
is(sql(q{SELECT "table" FROM haops.table_stats WHERE schema = 'pg_catalog'}), 'pg_largeobject', 'large objects count');

$session->do("SET max_parallel_workers_per_gather = 1; SET parallel_setup_cost = 0; SET work_mem = '64kB';
	SET min_parallel_table_scan_size = 0; SET enable_mergejoin = off");
$session->begin('SELECT count(pg_sleep(600)) FROM task JOIN few USING (id)');
until_sql("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'", 'the join has spilled');
is(sql('SELECT sum(bytes) > 100000, (SELECT count(*) FROM pg_ls_tmpdir()) FROM haops.temp_files'), 't|0',
	'the files of a parallel query');
is(sql('SELECT pid FROM haops.long_transactions'), $session->pid, 'which is one transaction');
sql('SELECT pg_terminate_backend(' . $session->pid . ', 60000)');

# ---- An old snapshot in another database, which then writes ----

$session = $server->session('n1');
$server->spawn('etl', 'psql', @to, '-d', 'other', '-c', q{BEGIN ISOLATION LEVEL REPEATABLE READ;
	DO $$BEGIN WHILE NOT EXISTS (SELECT FROM pg_locks WHERE locktype = 'advisory') LOOP END LOOP; END$$;
	SELECT txid_current(), pg_sleep(600)});
until_sql("SELECT count(*) FROM pg_stat_activity WHERE datname = 'other' AND query ~ 'BEGIN' AND backend_xmin <> '0'",
	'it has a snapshot');
sql('SELECT txid_current()');
$session->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT');
sql('SELECT txid_current()');
$session->do('SELECT pg_advisory_xact_lock(1)');
until_sql("SELECT count(backend_xid) FROM pg_stat_activity WHERE datname = 'other'", 'it has written');
my $later = $server->session('n1');
$later->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT');
is(sql('SELECT pid FROM haops.horizon WHERE is_oldest'), $session->pid, 'is not the oldest here');
$_->do('COMMIT') for $session, $later;
sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'other'");

# ---- Counters that were lost before the first ANALYZE ----

sql("$_; SELECT pg_stat_force_next_flush()") for 'CREATE TABLE loaded AS TABLE task; CREATE TABLE failed (LIKE task)',
  'BEGIN; INSERT INTO failed TABLE task; ROLLBACK';
is(sql(q{SELECT count(*), count(fix) FROM haops.inspect() WHERE object = 'public.failed' AND "check" = 'autovacuum'}),
	'1|0', 'no fix teaches the planner that pages hold no rows');
sql("SELECT pg_stat_reset_single_table_counters('$_'::regclass)") for qw(loaded failed);
sql('INSERT INTO loaded TABLE task LIMIT 1; SELECT pg_stat_force_next_flush()');
is(sql(q{SELECT fix FROM haops.inspect() WHERE finding ~ 'no statistics'}), 'ANALYZE public.loaded', 'its file tells');
sql("$_; SELECT pg_stat_force_next_flush()") for 'CREATE TABLE staged (who int REFERENCES person)',
  'INSERT INTO staged SELECT id % 2000 + 1 FROM task LIMIT 40000', 'ANALYZE staged', 'DELETE FROM staged',
  join ';', map { "CREATE TABLE one_of_many_with_a_long_name_$_ AS SELECT 1; ANALYZE one_of_many_with_a_long_name_$_" }
  1 .. 30;
is(sql("SELECT count(*), count(fix) FROM haops.inspect() WHERE finding ~ 'staged_who_fkey'"), '1|0',
	'no index is built on a table between two loads');
is(findings('SELECT FROM staged WHERE who = 1', 'count(f.statement), count(*)'), '0|2', 'not for a statement either');
sql("$_; SELECT pg_stat_force_next_flush()") for q{CREATE TABLE batch (body text) PARTITION BY LIST (body);
	ALTER TABLE batch ALTER body SET STORAGE external; CREATE TABLE batch_1 PARTITION OF batch DEFAULT;
	INSERT INTO batch SELECT repeat('x', 3000) FROM person}, 'ANALYZE batch_1', 'DELETE FROM batch';
$session->do('BEGIN; INSERT INTO staged SELECT id FROM person; INSERT INTO batch SELECT id FROM person');
is(sql(q{SELECT count(*), count(fix) FROM haops.inspect(rows_limit => 99) WHERE object ~ 'batch'
	AND "check" = 'autovacuum'}), '3|0', 'a partition that is being loaded, its table and its TOAST table are spared');
sql('SELECT pg_stat_reset()');
like(sql("SELECT fix FROM haops.inspect() WHERE finding ~ 'number of dead rows is not known for'"),
	qr/^ANALYZE (?!.*staged).*public.task/,
	'nor is it analyzed with the others, of which the largest come first');
$session->do('ROLLBACK');
sql("$_; SELECT pg_stat_force_next_flush()") for 'INSERT INTO staged SELECT id FROM person', 'TRUNCATE staged',
  'INSERT INTO batch SELECT id FROM person', 'TRUNCATE batch; INSERT INTO batch SELECT 1',
  'CREATE TABLE queue AS TABLE task; DELETE FROM queue WHERE id < 99650';
is(sql("SELECT string_agg(t, ' ') FROM unnest('{staged,batch,queue}'::text[]) t
	WHERE haops_internal.seems_emptied(t::regclass)"), 'staged batch', 'TRUNCATE and an early row count; a queue not');
sql('DELETE FROM heap WHERE id > 1');
$session->do('BEGIN; LOCK queue');
is(sql("SELECT haops_internal.seems_emptied('$_'::regclass)"), 't', "one row left, or a lock: $_") for qw(heap queue);
$session->do('ROLLBACK');
sql('CREATE INDEX short ON few (id); CREATE INDEX ON few (id, k)');
is(sql("SELECT count(*), count(fix) FROM haops.inspect() WHERE object = 'public.short'"), '1|0',
	'the shorter one of two indexes is not dropped blindly');

sql(q{CREATE TABLE held (i int) PARTITION BY LIST (i);
	CREATE TABLE held_1 PARTITION OF held DEFAULT WITH (autovacuum_enabled = off);
	INSERT INTO held SELECT id FROM task; SELECT pg_stat_force_next_flush()});
is(sql(q{SELECT count(*), count(fix) FROM haops.inspect(rows_limit => 99) WHERE object ~ 'held'
	AND "check" = 'autovacuum'}), '2|0', 'no ANALYZE reaches a partition that is kept from autovacuum');

# ---- Two unique indexes that have failed, of which the second refuses duplicates ----

sql(q{CREATE TABLE once (i int); CREATE UNIQUE INDEX try_1 ON once (i); CREATE UNIQUE INDEX try_2 ON once (i);
	CREATE UNIQUE INDEX try_1_ccnew ON once (i);
	UPDATE pg_index SET indisvalid = false, indisready = indexrelid <> 'try_1'::regclass
	WHERE indrelid = 'once'::regclass});
for my $index (qw(try_2 try_1_ccnew))
{
	is(sql("SELECT count(*), count(fix) FROM haops.inspect() WHERE object = 'public.$index'"), '1|0', "$index stays");
	sql("DROP INDEX $index");
}

# ---- An index that is newer than the snapshot ----

my $twin = "CREATE INDEX ON his (i) WHERE a IS DISTINCT FROM '{1}'::checked[]";
sql("CREATE DOMAIN checked AS int; ALTER DOMAIN checked OWNER TO app; CREATE TABLE his (i int, a checked[]); $twin");
$session->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT');
sql($twin);
is($session->do(q{SELECT count(*), count(create_statement) FROM haops.redundant_indexes WHERE "table" = 'his'}), '1|0',
	"has no statement that would run its owner's code");
$session->do('ROLLBACK; DROP TABLE his');

# ---- A login that has not ended ----

sql('ALTER DATABASE other CONNECTION LIMIT 1');
$server->spawn('slow', 'psql', @to, '-d', "dbname=other options='-c post_auth_delay=10'", '-c', '');
ok(until_sql("SELECT count(*) FROM haops.connections WHERE name = 'other' AND percent = 100 AND active + idle = 0",
		'it is counted'), 'counts against the limit of its database');

# ---- Keys ----

sql(q{CREATE SEQUENCE far START 2140000000; SELECT nextval('far');
	CREATE TABLE k1 (id numeric PRIMARY KEY DEFAULT nextval('far'));
	CREATE TABLE k2 (id numeric PRIMARY KEY REFERENCES k1); CREATE TABLE k3 (id int REFERENCES k2);
	ALTER TABLE k1 ADD FOREIGN KEY (id) REFERENCES k2});
is(sql('SELECT "column" FROM haops.sequences WHERE percent > 99'), 'public.k3.id', 'a narrow column, two keys away');

# ---- Partitions ----

sql(q{CREATE TABLE log (id int PRIMARY KEY, who int REFERENCES person) PARTITION BY RANGE (id);
	CREATE TABLE past PARTITION OF log FOR VALUES FROM (0) TO (100001);
	CREATE TABLE coming PARTITION OF log FOR VALUES FROM (100001) TO (maxvalue);
	INSERT INTO log SELECT id, id % 2000 + 1 FROM task LIMIT 40000; CREATE INDEX ON log (abs(id));
	CREATE INDEX ON log (abs(id)); ANALYZE past;
	CREATE PUBLICATION p FOR TABLE log WHERE (who = 1) WITH (publish_via_partition_root)});
is(join(' ', sql('SELECT create_statement FROM haops.redundant_indexes') =~ /ANALYZE ([\w.]+)/g), 'public.past',
	'no undo analyzes a partition to come');
ok(!defined $server->sql_or_error('n1', 'UPDATE log SET who = 1')
	  && sql("SELECT count(*) FROM haops.inspect() WHERE object = 'public.log' AND finding ~ 'does not match'"),
	'a filter on the whole table that makes UPDATE fail');

$session->do('BEGIN; SELECT count(*) FROM log');
$later->begin('ALTER TABLE log DETACH PARTITION past CONCURRENTLY');
until_sql('SELECT count(*) FROM pg_inherits WHERE inhdetachpending', 'it is being detached');
unlike(sql('SELECT create_statement FROM haops.unindexed_foreign_keys'), qr/past/, 'no index for one that leaves');
is(findings('SELECT FROM past WHERE who = 5', 'DISTINCT f.object'), 'public.past', 'and it has findings of its own');
is(sql("SELECT object FROM haops.inspect() WHERE finding ~ 'archives nothing'"), 'archive_command', 'no archive');

sql("CREATE UNLOGGED SEQUENCE fleeting; CREATE TABLE lasting (id int DEFAULT nextval('fleeting'))");
is(sql("SELECT object FROM haops.inspect() WHERE finding ~ 'same values again'"), 'public.fleeting',
	'an unlogged sequence of a logged table');
is(sql("SELECT haops_internal.without_values('begin; set local a.b = secret', false)"), 'begin; set local a.b = ?',
	'a setting in a later statement');
is(sql("SET statement_timeout = '20 s'; SELECT haops_internal.without_values(repeat('$_', 300000)
	|| E'\\nset a.b=1', false) > ''"), 't', "a long text of '$_' takes no long time") for ';--', '; ', ' ';

subtest 'an application takes its keys from a sequence' => sub {
	my $used = "SELECT \"column\", round(percent) FROM haops.sequences WHERE sequence = 'own_hand'";

	sql("CREATE SEQUENCE own_hand; SELECT setval('own_hand', 2104000000)");
	sql('CREATE TABLE entity (id int PRIMARY KEY); CREATE TABLE wide_entity (id bigint PRIMARY KEY)');
	is(sql($used), '|98', 'an integer key without a default may be the one');
	sql("INSERT INTO wide_entity VALUES (nextval('own_hand'))");
	is(sql($used), '|0', 'unless a wider key has its values');
	sql("INSERT INTO entity VALUES (nextval('own_hand'))");
	is(sql($used), 'public.entity.id|98', 'a key that has them is named');
	is(sql("SELECT severity FROM haops.inspect() WHERE object = 'public.entity.id'"), 'critical', 'and is a finding');
};
sql('CREATE INDEX ON lasting USING brin (id)') for 1, 2;
like(sql(q{SELECT warnings FROM haops.redundant_indexes WHERE "table" = 'lasting'}), qr/may have degraded/,
	'twins of BRIN');
sql('CREATE TABLE kept (id int PRIMARY KEY);
	CREATE TABLE emptied (who int CONSTRAINT k REFERENCES kept); ANALYZE emptied');
my $gone = q{SELECT json_array_length(haops_internal.report_merge(
	'[{"member": "n1", "leads": true, "findings": []}]', '{"findings":
	[{"check": "unindexed_foreign_keys", "object": "public.emptied", "about": "k"}]}') -> 'gone')};
is(sql("$gone; CREATE INDEX ON emptied (who); $gone"), "0\n1", 'a finding is gone with its index, not with its rows');
sql("CREATE TABLE old_copy (id serial); CREATE TABLE wider (id bigint DEFAULT nextval('old_copy_id_seq'));
	ALTER SEQUENCE old_copy_id_seq AS bigint OWNED BY wider.id; SELECT setval('old_copy_id_seq', 3000000000)");
like(sql("SELECT finding FROM haops.inspect() WHERE object = 'public.old_copy.id'"), qr/DROP DEFAULT/, 'an old copy');

sql("$_; SELECT pg_stat_force_next_flush()") for 'CREATE TABLE grows (a text) PARTITION BY LIST (a);
	CREATE TABLE grown PARTITION OF grows DEFAULT; INSERT INTO grows SELECT 1 FROM generate_series(1, 50000)',
  'ANALYZE grows', "INSERT INTO grows SELECT repeat('x', 1500) FROM generate_series(1, 4000)";
sql('VACUUM grows');
is(sql(q{SELECT verdict, haops_internal.is_measured_sound(relation, 'table') FROM haops.table_bloat
	WHERE "table" = 'grows'}), 'uncertain|t', 'wider rows in a partition are no bloat');
sql('CREATE TABLE named AS SELECT i % 10 AS a, md5(i::text) AS s FROM generate_series(1, 200000) i;
	CREATE INDEX ON named (a, s text_pattern_ops); ANALYZE named');
like(findings('SELECT * FROM named WHERE a = 5 ORDER BY s LIMIT 10', 'f'), qr/missing index/,
	'an index for patterns gives no order');
sql("CREATE TABLE q (id bigserial PRIMARY KEY) PARTITION BY RANGE (id); CREATE TABLE q1 PARTITION OF q DEFAULT;
	CREATE TABLE of_q1 (x int REFERENCES q1); SELECT setval('q_id_seq', 2147483647)");
is(sql(q{SELECT "column", round(percent) FROM haops.sequences WHERE sequence = 'q_id_seq'}),
	"public.of_q1.x|100\npublic.q.id|0", 'a narrow key to a partition');

# ---- Statements as applications write them ----

sql(q{CREATE SCHEMA sales AUTHORIZATION app; CREATE SCHEMA closed; CREATE TABLE closed.rental (customer int);
	SET ROLE app; SET search_path = sales; CREATE TYPE mood AS ENUM ('good');
	CREATE TABLE rental AS SELECT i::bigint AS id, i % 9000 AS customer, md5(i::text)::uuid AS token, now() AS at,
		md5(i::text)::varchar AS note FROM generate_series(1, 30000) i;
	CREATE TABLE line (id bigint PRIMARY KEY, gone int, token uuid, mood mood);
	ALTER TABLE line DROP gone; ANALYZE rental});
sql('SELECT pg_stat_statements_reset()');
sql("SET ROLE app; SET search_path = sales; $_") for 'SELECT max(at) FROM rental WHERE customer = 7',
  "/*controller='rentals',route='%2Fa%3Bb'*/ SELECT min(at) FROM rental WHERE customer = 7 /*action='index'*/";
my @ids = split /\n/, sql("SELECT queryid FROM pg_stat_statements WHERE query ~ 'FROM rental'");
my $advice = "SELECT statement, advice FROM haops.explain_findings(%s) WHERE finding = 'missing index'";
is(scalar @ids, 2, 'a statement with tags, and one without');
like(sql(sprintf $advice, $_), qr/^CREATE INDEX.* sales.rental \(customer\)/,
	'the only usable schema is found') for @ids;
like(sql("SELECT search_path, note FROM haops.explain($ids[0])"), qr/^sales, .*assumed to have schema "sales"/,
	'and named');
sql('CREATE SCHEMA a_tenant AUTHORIZATION app; SET ROLE app; CREATE TABLE a_tenant.rental (LIKE sales.rental)');
like(sql("SELECT note FROM haops.explain($ids[0])"), qr/schema "sales", one of 2/, 'of several, a large one is taken');
like(sql(sprintf $advice, $ids[0]), qr/^\|other schemas have.*sales.rental/, 'and the advice has a condition');

sql(q{SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity
	WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()});
sql("SET lock_timeout = '10 s'; DROP SCHEMA public CASCADE");
like(sql("SET ROLE pg_monitor; SELECT plan FROM haops.explain($ids[0])"), qr/Seq Scan on rental/,
	'a plan needs neither the schema public nor the extension pg_stat_statements');

# A driver declares the types of its parameters, which psql cannot do. So these texts are put in place of the counters.
sql(q{CREATE SCHEMA public; CREATE EXTENSION pg_stat_statements; CREATE TABLE texts (queryid bigint, query text);
	CREATE OR REPLACE FUNCTION haops_internal.statement_counters(texts boolean, OUT counters jsonb) RETURNS SETOF jsonb
	LANGUAGE sql AS $$SELECT to_jsonb(t) || jsonb_build_object('userid', 'app'::regrole::oid, 'dbid', d.oid)
		FROM public.texts t, pg_database d WHERE d.datname = current_database()$$});
my @statements = split /\n/, <<'SQL';
SELECT * FROM rental WHERE id = ANY($1)
SELECT * FROM rental WHERE token IN (SELECT unnest($1)) AND customer = $2
SELECT * FROM rental WHERE (id, token) IN (SELECT * FROM unnest($1, $2))
SELECT r.* FROM unnest($1) WITH ORDINALITY AS u(token, n) JOIN rental r USING (token) ORDER BY n
SELECT * FROM unnest($1, $2)
INSERT INTO line SELECT * FROM unnest($1, $2, $3) ON CONFLICT (id) DO UPDATE SET token = excluded.token
INSERT INTO line (token, id) SELECT unnest($1), unnest($2) RETURNING id
UPDATE rental r SET at = u.at FROM unnest($1, $2) AS u(token, at) WHERE r.token = u.token
WITH wanted AS (SELECT unnest($1) AS token) DELETE FROM line l USING wanted w WHERE l.token = w.token
UPDATE rental SET at = v.at FROM (VALUES ($1, $2), ($3, $4)) AS v(token, at) WHERE rental.token = v.token
UPDATE rental SET at = CASE id WHEN $1 THEN $2 WHEN $3 THEN $4 END WHERE id IN ($5, $6)
SELECT * FROM rental WHERE token = ANY(ARRAY[$1, $2])
SELECT * FROM rental WHERE (cardinality($1) = $3 OR token = ANY($1)) AND ($2 IS NULL OR at > $2)
SELECT * FROM rental WHERE ($1 IS NULL OR customer = $1) ORDER BY array_position($2, token)
select r1_0.id from rental r1_0 where ($1 is null or r1_0.customer=$2) fetch first $3 rows only
select r1_0.id from rental r1_0 where upper(r1_0.note) like upper($1) escape $2
SELECT * FROM rental WHERE $3=$4 AND note LIKE concat($5, $1, $6) AND at >= to_date($2, $7)
SELECT $2 AS one FROM "rental" WHERE "rental"."customer" = $1 LIMIT $3 FOR UPDATE OF "rental" /*application='Shop'*/
UPDATE "rental" SET "customer" = (CASE WHEN ("rental"."id" = $1) THEN $2 ELSE $3 END)::integer WHERE "id" IN ($4)
SELECT "sales"."line"."id" FROM "sales"."line" WHERE ("mood" = CAST($1::text AS "mood") AND $4=$5) LIMIT $2 OFFSET $3
WITH rental AS (SELECT * FROM rental WHERE at > now() - $1::interval) SELECT date_trunc($2, at) FROM rental GROUP BY 1
SQL
while (my ($id, $text) = each @statements)
{
	is(sql("INSERT INTO texts VALUES ($id, \$q\$$text\$q\$);
		SELECT CASE state WHEN 'planned' THEN state ELSE note END FROM haops.explain($id)"), 'planned', $text);
}
like(sql('SELECT note FROM haops.explain(1)'), qr/\$1 is assumed to be of type uuid\[\]/, 'an assumed type is noted');
done_testing();
