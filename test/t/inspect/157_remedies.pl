# RM1-RM8: a statement that is offered as a remedy does no harm when somebody pastes it in the middle of the night.
use strict;
use warnings;
use HaOps;
use Test::More;

my $server = HaOps->plain(initdb => [ '--locale-provider=icu', '--icu-locale=en' ], options => "fsync = off\n" .
	"autovacuum = off\nwal_level = logical\nmax_slot_wal_keep_size = 64MB\nsynchronous_standby_names = ''");

sub sql { return $server->sql('n1', $_[0]) }

# What a check of the inspection finds when a second is long for a transaction.
sub found
{
	my ($check, $columns) = @_;
	my $query = sql("SELECT regexp_replace(query, 'interval ''[^'']+''|10000(000)?', '''0''', 'g')
		FROM haops_internal.inspect_checks() WHERE \"check\" = '$check'");
	return sql("SET search_path = pg_catalog; SELECT $columns
		FROM (SELECT haops_internal.format_message(to_jsonb(object)) AS object, fix, undo, severity,
		haops_internal.format_message(to_jsonb(finding)) AS finding FROM ($query) AS f) AS f");
}

sql("CREATE EXTENSION pg_haops; CREATE TABLE t (i int PRIMARY KEY, n text COLLATE \"de-x-icu\" UNIQUE);
	INSERT INTO t VALUES (1, 'a'), (2, 'b')");

# ---- RM1: a COMMIT that waits for its standby ----

sql("ALTER SYSTEM SET synchronous_standby_names = 'away'");
sql('SELECT pg_reload_conf()');
$server->until_true(sub { sql('SHOW synchronous_standby_names') eq 'away' }, 'commits wait');
my $commit = $server->session('n1');
my $behind = $server->session('n1');
$commit->begin('UPDATE t SET i = 3 WHERE i = 1');
$commit->until_waiting('SyncRep');
$behind->begin('SET synchronous_commit = local; UPDATE t SET i = 4 WHERE i = 1');
$behind->until_waiting;
my $pid = $commit->pid;
is(sql("SELECT concat_ws('|', pid, coalesce(remedy, 'none')) FROM haops.blockers"), "$pid|none",
	'RM1 in the way of others: its wait is not to be ended');
is(sql("SELECT coalesce(remedy, 'none') FROM haops.horizon WHERE pid = $pid"), 'none', 'RM1 ... holds the horizon');
is(found($_, "count(*) FILTER (WHERE object LIKE '%$pid%') || '|' || count(fix) FILTER (WHERE object LIKE '%$pid%')"),
	'1|0', "RM1 ... in the inspection: $_") for qw(blockers long_transactions horizon);
sql("ALTER SYSTEM RESET synchronous_standby_names");
sql('SELECT pg_reload_conf()');
$_->finish for $commit, $behind;

# ---- A lock that is an application's mutex; a key that a unique index serves ----

sql('CREATE TABLE head (i int PRIMARY KEY); CREATE TABLE line (i int REFERENCES head); INSERT INTO head VALUES (1)');
my $guard = $server->session('n1');
for (['SELECT FROM t FOR UPDATE', 'f'], ['LOCK t', 'f'], ["UPDATE t SET n = n", 't'],
	[ 'LOCK t; UPDATE t SET n = n', 'f' ], [ 'SELECT FROM t FOR UPDATE', 'f', 'UPDATE t SET n = n' ],
	[ 'SELECT txid_current(), count(*) FROM t', 'f' ], [ 'INSERT INTO line VALUES (1)', 't' ],
	[ 'SELECT ' . 'n, ' x 400 . 'n FROM t FOR UPDATE', 'f' ])
{
	$guard->do($_) for "BEGIN; $_->[0]", $_->[2] // ();
	is(sql("SELECT statement IS NOT NULL FROM haops_internal.remedy('client backend', " . $guard->pid .
				", NULL, 'idle in transaction', NULL, '1 h')"), $_->[1], 'ended after ' . substr($_->[0], 0, 30));
	$guard->do('ROLLBACK');
}
my @leaks = map { $server->session('n1') } 1 .. 3;
$_->do('BEGIN; INSERT INTO line VALUES (1)') for @leaks;
my $rule = sql("SELECT query FROM haops.alert_rule WHERE name = 'idle_in_transaction'");
is(sql("SELECT count(*) FROM ($rule) r"), 1, 'of a pool that leaks, the locks of only one session are read');
$_->close for @leaks;
sql('CREATE TABLE p (tenant int, id int, PRIMARY KEY (tenant, id));
	CREATE TABLE ch (id int PRIMARY KEY, tenant int, FOREIGN KEY (tenant, id) REFERENCES p)');
is(sql('SELECT count(*) FROM haops.unindexed_foreign_keys WHERE "table" = \'ch\''), 0, 'no second index is advised');
sql('DROP TABLE ch, p');

# ---- RM2: a prepared transaction, whose outcome only its transaction manager knows ----

sql("BEGIN; UPDATE t SET i = 5 WHERE i = 2; PREPARE TRANSACTION 'paid'");
is(sql("SELECT coalesce(remedy, 'none') FROM haops.horizon WHERE name = 'paid'"), 'none',
	'RM2 prepared: not rolled back');
is(found('prepared_transactions', "coalesce(fix, 'none')"), 'none', 'RM2 ... nor by the inspection');
sql("COMMIT PREPARED 'paid'");

# ---- RM3: a slot ----

sql("SELECT pg_create_logical_replication_slot('feed', 'pgoutput')");
sql("SELECT pg_logical_emit_message(false, '', ''), pg_switch_wal()") for 1 .. 4;
sql("SELECT pg_logical_emit_message(true, '', '')");
is(sql("SELECT state FROM haops.replication_slots WHERE slot = 'feed'"), 'near', 'a slot that keeps much');
is(found('replication_slots', "coalesce(fix, 'none')"), 'none',
	'RM3 it is not to be dropped for the WAL that it keeps');
like(found('replication_slots', 'finding'), qr/consumer/, 'RM3 ... its consumer is to read');
is(sql("SELECT coalesce(remedy, 'none') FROM haops.horizon WHERE name = 'feed'"), 'none', 'RM3 ... nor for rows');
sql("SELECT pg_logical_emit_message(false, '', ''), pg_switch_wal()") for 1 .. 4;
sql('CHECKPOINT');
is(sql("SELECT state FROM haops.replication_slots WHERE slot = 'feed'"), 'lost', 'a slot that has lost its WAL');
like(found('replication_slots', "concat(fix, '|', finding)"), qr/^\|.*has missed changes/,
	'RM3 ... is not dropped: its consumer would make it anew, and go on with a gap');
is(sql("SELECT count(*) FROM haops.horizon WHERE name = 'feed'"), 0, 'RM3 ... and keeps no rows any more');
sql($_) for 'CREATE TABLE passing ()', 'DROP TABLE passing', 'VACUUM FREEZE pg_class';
is(sql("SELECT age(relfrozenxid) < age(catalog_xmin) FROM pg_class, pg_replication_slots
	WHERE relname = 'pg_class' AND slot_name = 'feed'"), 't', 'RM3 ... as VACUUM shows');

# ---- RM4: text that sorts otherwise ----

sql("UPDATE pg_collation SET collversion = '1' WHERE collname = 'de-x-icu'");
sql("UPDATE pg_database SET datcollversion = '1' WHERE datname = 'postgres'");
is(found('collation_versions', "string_agg(fix, ' ' ORDER BY object)"),
	'REINDEX INDEX CONCURRENTLY public.t_n_key REINDEX DATABASE CONCURRENTLY postgres', 'RM4 first the indexes');
is(sql("BEGIN; CREATE INDEX sound ON t (n); SELECT warnings::text ~ 'only intact index' FROM haops.redundant_indexes
	WHERE index = 'sound'; ROLLBACK"), 't', 'RM4 ... and none is dropped for one that may be damaged');
my @then = found('collation_versions', "string_agg(finding, ' ' ORDER BY object)") =~ /then (ALTER .*? VERSION)\b/g;
is("@then", 'ALTER COLLATION pg_catalog."de-x-icu" REFRESH VERSION ALTER DATABASE postgres REFRESH COLLATION VERSION',
	'RM4 ... then the version');
sql($_) for 'REINDEX DATABASE CONCURRENTLY postgres', @then;
is(found('collation_versions', 'count(*)'), '0', 'RM4 ... and all is well');

# A disk without room: nothing is offered that writes an index anew.
sql("UPDATE pg_collation SET collversion = '1' WHERE collname = 'de-x-icu'");
is(sql("SELECT haops_internal.lack_of_space(1) IS NULL,
	haops_internal.format_message(haops_internal.lack_of_space(1e15))
	LIKE 'the new table or index, its WAL and the sort need up to 2728 TB%'"), 't|t',
	'RM4 room is looked for');
is(sql("BEGIN; CREATE OR REPLACE FUNCTION haops_internal.lack_of_space(bytes numeric) RETURNS jsonb LANGUAGE sql
		AS \$\$ SELECT to_jsonb(text 'full') \$\$;
		SELECT concat_ws('|', count(*), count(fix), bool_and(finding LIKE '%; full'))
		FROM haops.inspect() WHERE \"check\" = 'collation_versions'; ROLLBACK"), '1|0|t',
	'RM4 ... without it there is no fix');

# The size of an index that is not there yet: never less than it turns out to be, and by the width of its key.
sql("CREATE TABLE wide WITH (autovacuum_enabled = off) AS
	SELECT i, md5(i::text) || md5(i || 'x') AS sha, repeat('x', 200) AS rest FROM generate_series(1, 30000) i");
is(sql("SELECT haops_internal.index_bytes_to_come('wide'::regclass, '{sha}') = pg_relation_size('wide')"), 't',
	'RM4 without statistics an index counts as much as its table');
sql('ANALYZE wide; CREATE INDEX wide_i ON wide (i); CREATE INDEX wide_sha ON wide (sha)');
is(sql("SELECT haops_internal.index_bytes_to_come('wide'::regclass, '{$_}') / pg_relation_size('wide_$_')
	BETWEEN 0.99 AND 1.3"), 't', "RM4 ... with them as much as it will take ($_)") for 'i', 'sha';
sql("DROP INDEX wide_i, wide_sha; CREATE INDEX failed ON wide (i) WHERE false; UPDATE pg_index SET indpred = NULL,
	indisvalid = false, indisready = false WHERE indexrelid = 'failed'::regclass");
is(sql("BEGIN; CREATE OR REPLACE FUNCTION haops_internal.lack_of_space(bytes numeric) RETURNS jsonb LANGUAGE sql
		AS \$\$ SELECT to_jsonb(text 'full') WHERE bytes > 100000 \$\$; SELECT concat_ws('|', count(*), count(fix))
		FROM haops.inspect() WHERE object = 'public.failed'; ROLLBACK"), '1|0',
	'RM4 ... also when it has failed before it wrote anything');
sql('DROP TABLE wide');

# ---- RM5: an index that can't be built CONCURRENTLY ----

sql('CREATE TABLE parts (i int REFERENCES t) PARTITION BY LIST (i); CREATE TABLE part PARTITION OF parts DEFAULT;
	INSERT INTO parts SELECT i FROM t; ANALYZE parts');
is(found('unindexed_foreign_keys',
		"count(*) || '|' || bool_and(fix ~ '^CREATE INDEX CONCURRENTLY .* ON public.part .*lock_timeout')"),
	'1|true', 'RM5 no statement that keeps all writers of a partitioned table waiting');

# ---- RM6: work that takes long ----

my $dump = $server->session('n1');
$dump->begin('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*), pg_sleep(600) FROM t');
$pid = $dump->pid;
$server->until_true(sub { sql("SELECT count(*) FROM haops.horizon WHERE pid = $pid") eq '1' }, 'it holds the horizon');
like(sql("SELECT concat_ws('|', coalesce(remedy, 'none'), remedy_note) FROM haops.horizon WHERE pid = $pid"),
	qr/^none\|the session is active: .* dump/, 'RM6 a dump is not canceled for the rows that it keeps');
is(found('long_transactions', "count(*) FILTER (WHERE object LIKE '%$pid%') || '|' || count(fix)"), '1|0',
	'RM6 ... nor for its age');
$dump->close;

# ---- RM7: what somebody may have wanted so ----

sql("CREATE FUNCTION book() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
	CREATE TRIGGER book BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION book();
	ALTER TABLE t DISABLE TRIGGER book;
	CREATE ROLE app; CREATE SCHEMA staging; GRANT CREATE ON SCHEMA staging TO PUBLIC;
	GRANT USAGE ON SCHEMA staging TO app; SET ROLE app; CREATE TABLE staging.loaded (i int)");
is(found('disabled_triggers', "count(*) || '|' || count(fix)"), '1|0', 'RM7 a trigger is not enabled again');
is(found('open_schemas', "count(fix) || '|' || bool_or(finding LIKE '%are owned by app')"), '0|true',
	'RM7 a schema is not closed to those who work in it');

# ---- RM8: a table that was loaded just now ----

sql("CREATE UNLOGGED TABLE rushed AS SELECT repeat('x', 1000) AS t FROM generate_series(1, 110000)");
is(sql("SELECT relpages FROM pg_class WHERE relname = 'rushed'"), '0', 'its size is not in the catalog');
is(found('unlogged_tables', "count(fix) || '|' || max(object)"), '0|public.rushed',
	'RM8 ... but known: it is not rewritten');
done_testing();
