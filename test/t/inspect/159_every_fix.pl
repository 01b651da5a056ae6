# Every kind of statement that is offered is pasted while clients write: it does what it says, its undo takes that back,
# and no client fails or waits for long. 158_advice.pl has the other kinds. And the brief views fit a terminal.
use strict;
use warnings;
use HaBackup;
use Test::More;

my $server = HaOps->plain(initdb => [ '--locale-provider=icu', '--icu-locale=en' ],
	options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'\nfsync = off\nautovacuum_naptime = 1d\n"
	  . "wal_level = logical\nmax_slot_wal_keep_size = 16MB\nmin_wal_size = 32MB\nmax_wal_size = 32MB\n"
	  . "pg_haops.unused_index_after = 1s\nautovacuum_freeze_max_age = 100000000");
my $dir = $server->dir;
my @to = ('-h', $dir, '-p', $server->node('n1')->{port});
my $long = 'long_name_' x 6;
my $chinese = "\xe5\xae\xbd" x 99;
my %tried = map { $_ => 1 } qw(invalid_indexes redundant_indexes unindexed_foreign_keys);
$tried{prepared_transactions} = 'its remedy is never a statement: 157_remedies.pl';

sub sql { return $server->sql('n1', $_[0]) }

sub paste
{
	HaBackup::write_file("$dir/pasted.sql", $_[0]);
	return ($server->run('psql', '-Xq', @to, '-d', 'postgres', '-f',
		"$dir/pasted.sql"))[2] =~ s/^(?!.*(ERROR|FATAL)).*\n//mgr;
}

# What a check finds of the object, when its thresholds are those of a small test.
sub found
{
	my ($check, $object, $column) = @_;
	my $query = sql("SELECT query FROM haops_internal.inspect_checks() WHERE \"check\" = '$check'");

	$query =~ s/interval '[^']+'/interval '0'/g;
	$query =~ s/> (?:450000000|500000000|10000000|125)\b/>= 0/g;
	$query =~ s/TABLE haops_internal.table_left_alone/0/g;
	$query =~ s/enough_to_judge AND by_wal_percent > 50/true/;
	return sql("SET search_path = pg_catalog; SET pg_haops.min_bloat_size = 0; SELECT $column
		FROM (SELECT haops_internal.format_message(to_jsonb(object)) AS object, fix, undo, severity,
		haops_internal.format_message(to_jsonb(finding)) AS finding FROM ($query) AS f) f
		WHERE object ~ '$object' LIMIT 1");
}

# `state` is a query whose answer the fix changes, and the undo brings back.
sub mends
{
	my ($check, $object, $state) = @_;
	my ($fix, $undo) = map { found($check, $object, $_) } qw(fix undo);
	my $before = sql($state);

	$tried{$check} = 1;
	ok($fix ne '' && paste($fix) eq '' && sql($state) ne $before, "$check: $fix");
	ok(paste($undo) eq '' && sql($state) eq $before, "$check: $undo") if $undo ne '';
	return;
}

sub in_files { return "SELECT setting FROM pg_file_settings WHERE name = '$_[0]' ORDER BY seqno DESC LIMIT 1" }

sql(qq{CREATE EXTENSION pg_haops; CREATE EXTENSION pg_stat_statements; CREATE SCHEMA $long;
	CREATE TABLE t (i int PRIMARY KEY, k int, n text COLLATE "de-x-icu") WITH (autovacuum_enabled = off);
	INSERT INTO t SELECT i, i, i FROM generate_series(1, 200000) i; CREATE INDEX idle ON t (n);
	DELETE FROM t WHERE i > 60000; CREATE TABLE held AS SELECT 1 AS i;
	CREATE TABLE parts (i int) PARTITION BY LIST (i); CREATE TABLE part PARTITION OF parts DEFAULT;
	INSERT INTO parts SELECT generate_series(1, 1000);
	CREATE TABLE $long.$long (id serial, $long int REFERENCES t); CREATE INDEX ON $long.$long (id);
	CREATE INDEX ON $long.$long (id)});
HaBackup::write_file("$dir/load.sql", "\\set i random(1, 60000)\nUPDATE t SET k = k + 1 WHERE i = :i;\n"
	  . "INSERT INTO parts VALUES (:i);\n");
my $load = $server->spawn('load', 'env', 'PGOPTIONS=-clock_timeout=2s', 'pgbench', @to, qw(-n -c 2 -R 50 -T 600 -f),
	"$dir/load.sql", 'postgres');

mends('autovacuum', 'public.t$', "SELECT vacuum_count FROM pg_stat_user_tables WHERE relname = 't'");
mends('autovacuum', 'parts', "SELECT reltuples FROM pg_class WHERE relname = 'parts'");
mends('old_tables', 'public.t$', "SELECT vacuum_count FROM pg_stat_user_tables WHERE relname = 't'");
sql("DELETE FROM t WHERE i BETWEEN 10000 AND 20000; ANALYZE t");
is(paste(found('table_bloat', 'public.t$', 'fix') || 'none'), '', $tried{table_bloat} = 'table_bloat: it is measured');
mends('index_bloat', 't_pkey', "SELECT pg_relation_size('t_pkey') < 2500000");
mends('wraparound', 'postgres', 'SELECT sum(vacuum_count) FROM pg_stat_all_tables');
sql("ANALYZE held; SELECT pg_stat_force_next_flush()");
sql("SELECT pg_stat_reset_single_table_counters('held'::regclass)");
mends('statistics_lost', '', "SELECT analyze_count FROM pg_stat_user_tables WHERE relname = 'held'");
mends('checkpoints', '', in_files('max_wal_size'));
mends('unsafe_settings', 'fsync', in_files('fsync'));
sql('CREATE ROLE rescuer; ALTER ROLE rescuer SET zero_damaged_pages = on');
is(found('unsafe_settings', 'zero_damaged', 'severity, fix'), 'critical|', "a role's setting is found, and left");
sql("UPDATE pg_collation SET collversion = '1' WHERE collname = 'de-x-icu'");
mends('collation_versions', 'de-x', "SELECT pg_relation_filenode('idle')");
sql("CREATE INDEX early ON t (i) WHERE n < '2'");
like(found('collation_versions', 'de-x', 'finding'), qr/CONCURRENTLY public.early/, 'a predicate has a collation, too');
sql('CREATE TABLE ranges (n text COLLATE "de-x-icu") PARTITION BY RANGE (n)');
like(found('collation_versions', 'de-x', 'finding'),
	qr/REINDEX does not move rows between partitions: reload the tables partitioned by this collation \(public.ranges/,
	'and a partition');
sql('ALTER COLLATION "de-x-icu" REFRESH VERSION');
sql(q{CREATE TABLE booking (room text COLLATE "fr-x-icu", EXCLUDE (room WITH =));
	UPDATE pg_collation SET collversion = '1' WHERE collname = 'fr-x-icu'});
like(found('collation_versions', 'fr-x', 'fix, finding'), qr/^\|.*blocks all users of the table/, 'no fix that locks');
sql('ALTER COLLATION "fr-x-icu" REFRESH VERSION');
sql(q{CREATE COLLATION "odd; one" (provider = icu, locale = 'de', version = '1');
	CREATE TABLE odd (t text COLLATE "odd; one")});
like(found('collation_versions', 'odd', 'finding'), qr/ALTER COLLATION \.\.\. REFRESH/,
	'nor a hostile name in a finding');
sql('DROP TABLE odd; DROP COLLATION "odd; one"');
is(sql(qq{SELECT string_agg((haops_internal.printable(s) IS NOT NULL)::text, ' ') FROM (VALUES
	('TABLE "$chinese"."; DROP ROLE a; --"'), ('TABLE "$chinese"."a"; TABLE "b";'), ('TABLE "a;b"')) v (s)}),
	'false true false', 'no statement that psql could split in another encoding');
$server->until_true(sub { sql('SELECT haops_internal.index_usage_take()'); found('unused_indexes', 'idle', 'fix') },
	'the index is unused');
sql('CREATE INDEX busy ON t (n, k); SELECT haops_internal.index_usage_take()');
sql("SELECT count(*) FROM t WHERE n = '7' AND k = 7; SELECT pg_stat_force_next_flush()");
$server->until_true(sub { sql("SELECT haops_internal.index_usage_take(); SELECT count(*) FROM haops_internal.index_usage
	WHERE index_relation = 'busy'::regclass") =~ /1/ }, 'another one is used');
is(sql("DROP INDEX busy; SELECT verdict FROM haops.unused_indexes WHERE index = 'idle'"), 'insufficient history',
	'when that goes, the first is watched anew');
$server->until_true(sub { sql('SELECT haops_internal.index_usage_take()'); found('unused_indexes', 'idle', 'fix') },
	'it is unused again');
mends('unused_indexes', 'idle', "SELECT indexdef FROM pg_indexes WHERE indexname = 'idle'");

sql('CREATE INDEX parts_one ON parts (i); CREATE INDEX parts_two ON parts (i, i)');
my ($drop, $undo) = map { sql("SELECT ${_}_statement FROM haops.redundant_indexes WHERE index = 'parts_one'") }
  qw(drop create);
like($undo, qr/^CREATE INDEX CONCURRENTLY \w+ ON public.part /, 'a partitioned index comes back by its partitions');
is(paste($drop) . paste($undo) . sql("SELECT count(*) FROM pg_indexes WHERE tablename ~ '^parts?\$'"), 4, 'and once');
like($undo, qr/COMMIT;$/, 'psql sends its last word when it is pasted');
paste($drop . $undo =~ s/\n.*//sr .
	"\nUPDATE pg_index SET indisvalid = false WHERE indexrelid = 'part_i_idx'::regclass;");
like(paste($undo), qr/a step has failed/, 'an invalid part is not taken over');
sql('DROP INDEX part_i_idx');
sql('CREATE TABLE ev (i int NOT NULL) PARTITION BY LIST (i); CREATE TABLE ev1 PARTITION OF ev DEFAULT;
	CREATE UNIQUE INDEX ev_key ON ev (i); ALTER TABLE ev1 REPLICA IDENTITY USING INDEX ev1_i_idx;
	CREATE UNIQUE INDEX ev_more ON ev (i); ALTER TABLE ev ADD PRIMARY KEY (i)');
is(sql(q{SELECT index FROM haops.redundant_indexes WHERE "table" = 'ev'}), 'ev_more', "a partition's identity stays");
sql("CREATE DOMAIN small AS int; CREATE SEQUENCE spent; CREATE TABLE spends (i small DEFAULT nextval('spent'));
	SELECT setval('spent', 2147483647)");
is(found('sequences', 'spends', 'severity'), 'critical', 'a sequence ends with the domain of its column');

sql("CREATE TABLE wide (i bigserial PRIMARY KEY); CREATE TABLE narrow (i int REFERENCES wide);
	SELECT setval('wide_i_seq', 2147483000)");
is(found('sequences', 'narrow', 'severity'), 'critical', 'or with a column that references it');

sql("CREATE SEQUENCE drawn; CREATE DOMAIN ticket AS int DEFAULT nextval('drawn'); CREATE TABLE tickets (i ticket);
	SELECT setval('drawn', 2147483000)");
is(found('sequences', 'tickets', 'severity'), 'critical', 'or with one that takes its default from a domain');

sql("CREATE DOMAIN smaller AS small; CREATE TABLE child_t_idx (); CREATE TABLE child (t smaller REFERENCES t);
	INSERT INTO child SELECT 1 FROM generate_series(1, 20000); ANALYZE child");
my $of_child = "SELECT count(*) FROM pg_indexes WHERE tablename = 'child'";
mends('unindexed_foreign_keys', 'child', $of_child);
paste((found('unindexed_foreign_keys', 'child', 'fix') . ";\n") x 2);
is(sql($of_child), 1, 'a fix that is pasted twice builds one index');

sql("CREATE TABLE a (b_c int REFERENCES t); CREATE TABLE a_b (c int REFERENCES t);
	CREATE FUNCTION inner_one(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT \$1';
	CREATE FUNCTION outer_one(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT inner_one(\$1)'");
is(paste(sql("SELECT create_statement || ';' FROM haops.unindexed_foreign_keys WHERE \"table\" IN ('a', 'a_b')")), '',
	'two indexes get two names');
if (sql('SHOW server_version_num') < 170000)
{
	sql('CREATE INDEX computed ON a (outer_one(b_c))');
	is(sql("SELECT haops_internal.index_undo('computed'::regclass)"), '', 'no undo that could fail');
}

sql("SELECT pg_create_logical_replication_slot('$long', 'pgoutput')");
sql($_) for ("SELECT pg_logical_emit_message(false, '', ''), pg_switch_wal()") x 4, 'CHECKPOINT';

sql('SELECT * FROM t WHERE k = 7');
my $index = sql("SELECT f.statement FROM pg_stat_statements s, haops.explain_findings(s.queryid) f
	WHERE s.query ~ '^SELECT . FROM t WHERE k'");
ok(paste($index) eq '' && sql('EXPLAIN SELECT * FROM t WHERE k = 7') =~ /Index/, "explain_findings: $index");
$server->sql_or_error('n1', 'CREATE UNIQUE INDEX CONCURRENTLY odd ON t ((i % 2))');

# ---- A session that its client has left; five minutes are none here ----

sql(sql("SELECT replace(pg_get_functiondef('haops_internal.remedy'::regproc), '5 minutes', '0')"));
my ($holder, $waiter) = map { $server->session('n1', application_name => $long) } 1, 2;
$holder->do("BEGIN; UPDATE held SET i = 2 WHERE '$long$long' > ''");
$waiter->begin("UPDATE held SET i = 3 WHERE '$long$long' > ''");
$waiter->until_waiting;
my @brief = split /\n/, sql("SELECT viewname FROM pg_views WHERE schemaname = 'haops_brief'");
my @wide = grep {
	grep { length > 160 } split /\n/, $server->run_ok('psql', '-X', @to, '-d', 'postgres', '-c', "TABLE haops_brief.$_")
} @brief;
is(sql("SELECT length(haops_internal.short('$chinese', 20))"), 11, 'wide letters count twice');
is(@brief ? "@wide" : 'there are none', '', 'the brief views fit 160 columns');

my $lives = 'SELECT count(*) FROM pg_stat_activity WHERE pid = ' . $holder->pid;
my @fixes = map { $tried{$_} = found($_, '\m' . $holder->pid . '\M', 'fix') } qw(blockers long_transactions horizon);
is(join('|', map { length($_) < 128 && $_ eq $fixes[0] && /terminate/ } @fixes), '1|1|1', $fixes[0]);
$holder->do('SELECT 1');
ok(paste($fixes[0]) eq '' && sql($lives), 'it spares a session that has gone on');
paste(sql('SELECT remedy FROM haops.blockers'));
$waiter->finish;
is(sql('TABLE held'), 3, 'and ends one that has not');

for my $sign ('SELECT pg_advisory_xact_lock(1)', 'SET LOCAL application_name = postgres_fdw')
{
	my $other = $server->session('n1');

	$other->do("BEGIN; $sign; UPDATE held SET i = 4");
	is(found('long_transactions', '\m' . $other->pid . '\M', 'fix IS NULL'), 't', "no session is ended after $sign");
	$other->do('COMMIT');
}

is(found('replication_slots', 'long', 'fix IS NULL'), 't', 'a lost slot stays until its consumer is copied anew');
is(paste(sql('SELECT drop_statement FROM haops.invalid_indexes')) . sql('SELECT count(*) FROM haops.invalid_indexes'),
	0,
	'an invalid index is dropped');
ok($server->lives($load) && $server->log_of('load') !~ /error/i, 'no client has failed, or waited for two seconds');
kill 'TERM', $load;
is(join(' ', grep { !$tried{$_} } split /\n/,
	sql(q{SELECT "check" FROM haops_internal.inspect_checks() WHERE query !~ 'NULL\s+AS fix'})), '',
		'no kind is left out');
done_testing();
