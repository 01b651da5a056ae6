# The repairs of tables and indexes block nobody, clean up after a failure, and run no owner's code as a superuser.
use strict;
use warnings;
use HaAlerts;
use Test::More;

HaOps::shorten(DATABASE_SCAN => 500, EXTENSION_SCAN => 500);
my $story = HaAlerts->new(nodes => 2, witnesses => 1, receiver => { no_limits => 1 }, channels => { ops => 'feishu' },
	options => "autovacuum = off\npg_haops.min_bloat_size = 1MB\n");
my $c = $story->cluster;

$c->trust_socket($_) for qw(n1 n2);
$story->sql($_) for 'CREATE ROLE app LOGIN', 'CREATE ROLE stranger LOGIN', 'CREATE DATABASE shop OWNER app';
my ($app, $old) = map { $c->session('n1', dbname => 'shop', user => 'app') } 1, 2;
my $admin = $c->session('n1', dbname => 'shop');
my $shop_oid = $story->sql(q{SELECT oid FROM pg_database WHERE datname = 'shop'});

sub fix
{
	my ($number, @options) = @_;
	my ($status, @said) = $c->run(qw(pg_haops fix --yes --no-wait), $number, '--data', $c->data('n2'), @options);

	return "$status: " . join '', @said;
}

sub enable
{
	return $story->sql("UPDATE haops.alert_rule SET enabled = (name = '$_[0]'), every = '1 s', pending_for = '0',
		keep_firing_for = '0' WHERE enabled OR name = '$_[0]'");
}

sub number_of
{
	my ($name) = @_;

	return $story->until_sql("SELECT max(number) FROM haops.alerts
		WHERE repair > '' AND strpos(summary, \$\$$name\$\$) > 0",
		"$name has a repair");
}

# alerts/241_slowdowns.pl shows that a slow statement gets these labels, which takes a long baseline.
sub alert_with
{
	my ($kind, $table, $arguments) = @_;
	my $oid = $app->do("SELECT '$table'::regclass::oid");

	return $story->sql("INSERT INTO haops_internal.alert (alert_id, fingerprint, rule, labels, severity, state, since,
			starts_at, fired_at, transition, summary, number, repair)
		SELECT n, n, 'statement_regression', '{}', 'warning', 'firing', now(), now(), now(), 1, 'slow', n,
			'$kind $shop_oid $oid $arguments' FROM nextval('haops_internal.alert_number') n RETURNING number");
}

sub indexes_of
{
	return $app->do("SELECT count(*) FILTER (WHERE indisvalid), count(*) FROM pg_index
		WHERE indrelid = '$_[0]'::regclass");
}

# The repair holds its lock, and waits for the transaction of $old.
sub gives_way
{
	my ($number, $table) = @_;
	my $migration = $c->session('n1', dbname => 'shop', application_name => 'deploy');

	$migration->begin("SET deadlock_timeout = '1min'; ALTER TABLE $table ALTER id DROP DEFAULT");
	$story->until_sql('SELECT count(*) > 0 FROM pg_locks WHERE NOT granted AND pid = ' . $migration->pid, 'DDL waits');
	$app->begin("SET lock_timeout = '20s'; SELECT count(*) FROM $table");
	is(eval { $app->finish; 'done' } // $@, 'done', 'the application does not queue behind DDL that waits for it');
	is(eval { $migration->finish; 'done' } // $@, 'done', 'that DDL succeeds');
	$old->do('ROLLBACK');
	like($story->until_sql("SELECT max(error) FROM haops.repairs WHERE number = $number AND state = 'failed'", 'end'),
		qr/gave way to session \d+ \(application deploy\)/, 'and the repair says why it has stopped');
	return;
}

# pg_repack has made its log, and waits for the transaction of $old.
sub stops_repack
{
	my ($number, $ddl) = @_;
	my $migration = $c->session('n1', dbname => 'shop', user => 'app', application_name => 'deploy');
	my $stranger = $c->session('n1', dbname => 'shop', user => 'stranger');
	my $running = "SELECT count(*) FROM haops.repairs WHERE number = $number AND state = 'running'";

	$old->do('BEGIN ISOLATION LEVEL REPEATABLE READ; INSERT INTO callers VALUES (NULL)');
	$story->sql("SELECT FROM haops.fix($number)");
	$story->until_sql(q{SELECT count(*) > 0 FROM pg_stat_activity WHERE query ~ '^SELECT pid FROM pg_locks'},
		'pg_repack waits for older transactions');
	like($stranger->error($ddl), qr/must be owner/, 'another role cannot change the table');
	is($story->sql($running), 1, 'nor cancel the repair');
	is($migration->error("SET statement_timeout = '60s'; $ddl"), '', "its owner can run $ddl");
	$old->do('ROLLBACK');
	$story->until_sql("SELECT ($running) = 0", 'the repair ends');
	is($story->sql("SELECT bool_and(error ~ 'gave way to session') FROM haops.repairs WHERE number = $number"),
		't', 'and says why');
	is($admin->do(q{SELECT count(*) FROM pg_trigger WHERE tgrelid = 'carts'::regclass}), 0, 'it leaves no trigger');
	$app->do('ANALYZE carts');
	return;
}

subtest 'invalid indexes' => sub {
	$app->do(q{CREATE TABLE pay (id int); INSERT INTO pay VALUES (1), (1); CREATE TABLE callers (name text)});
	$app->error(q{CREATE UNIQUE INDEX CONCURRENTLY "it's; 唯一" ON pay (id)});
	enable('invalid_index');
	my $number = number_of("it's");
	like(fix($number), qr/^1: .*REINDEX INDEX CONCURRENTLY.*repair failed: could not create unique index/s,
		'a rebuild can fail');
	is(indexes_of('pay'), '0|1', 'and leaves nothing of its own behind');
	like(($story->until_taken('feishu:ops', qr/has failed/))[0]{text}, qr/could not create/, 'the channel hears of it');
	$app->do('TRUNCATE pay; INSERT INTO pay VALUES (1)');
	like(fix($number), qr/^0: /, 'without the duplicates it succeeds');
	is(indexes_of('pay'), '1|1', 'and the index is valid');
	ok($story->until_sql('SELECT count(*) = 0 FROM haops.alerts', 'no alert'), 'so the alert ends');
};

subtest 'bloat' => sub {
	plan skip_all => 'no pg_repack'
	  if $admin->do('SHOW server_version_num') < 190_000 && $admin->error('CREATE EXTENSION pg_repack');
	$app->do("CREATE TABLE $_ AS SELECT g AS id, md5(g::text) AS note FROM generate_series(1, 60000) g;
		DELETE FROM $_ WHERE id % 10 > 0; ANALYZE $_; SELECT pg_stat_force_next_flush()") for qw(carts keyless trap);
	$app->do(q{ALTER TABLE carts ADD PRIMARY KEY (id); ALTER TABLE trap ADD PRIMARY KEY (id);
		CREATE FUNCTION who(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1; END';
		CREATE INDEX ON trap (who(id)); ANALYZE carts, keyless, trap});
	enable('table_bloat');
	like(fix(number_of('keyless')), qr/^1: .*has no primary key/, 'a table without a key is refused');
	my $number = number_of('carts');
	if ($admin->do('SHOW server_version_num') < 190_000)
	{
		stops_repack($number, $_) for 'ALTER TABLE carts ADD paid bool DEFAULT false', 'CREATE INDEX ON carts (paid)';
	}
	like(fix($number), qr/^0: /, 'another one is rewritten');
	is($app->do(q{SELECT count(*), pg_relation_size('carts') < 1e6 FROM carts}), '6000|t', 'whole, and small');
	return if $admin->do('SHOW server_version_num') >= 190_000;
	like(fix(number_of('trap')), qr/^1: .*calls a user's function/, "pg_repack gets no index with an owner's code");
	like($c->session('n1', dbname => 'shop', options => '-c pg_haops.repair_worker=1')->error('SELECT who(1)'),
		qr/must not call function/, 'and its sessions would refuse one that came later');
};

enable('none');
$story->until_sql('SELECT count(*) = 0 FROM haops.alerts', 'no alert');

subtest 'statistics and dead rows' => sub {
	$app->do('CREATE TABLE job AS SELECT generate_series(1, 1000) AS id; DELETE FROM job WHERE id > 1;
		SELECT pg_stat_force_next_flush()');
	for my $number (alert_with('analyze', 'job', 1000), alert_with('vacuum', 'job', 999))
	{
		like(fix($number), qr/^0: .*(?:ANALYZE|VACUUM \(TRUNCATE false\)) public.job/s, 'the repair runs');
		like(fix($number), qr/^1: .*no longer holds/, 'once');
	}
};

subtest 'an index on partitions' => sub {
	$app->do(q{CREATE TABLE "订单" (gone int, id int, "买 家" int) PARTITION BY LIST (id); ALTER TABLE "订单" DROP gone;
		CREATE TABLE p1 PARTITION OF "订单" FOR VALUES IN (1); CREATE TABLE p2 PARTITION OF "订单" FOR VALUES IN (2);
		CREATE TABLE p3 PARTITION OF "订单" DEFAULT; CREATE INDEX ON p2 ("买 家", id DESC)});
	my $number = alert_with('index', 'p1', '2:0 1:3');

	$old->do('BEGIN; INSERT INTO "订单" VALUES (1, 1)');
	is($story->sql("SELECT state, replace(statements, chr(10), ';') FROM haops.fix($number)"),
		'running|' . join(';', map { qq{CREATE INDEX $_ ("买 家", id DESC)} } 'CONCURRENTLY ON public.p1',
			'CONCURRENTLY ON public.p3', 'ON public."订单"'), 'is built for each that lacks it, and then for the table');
	like($story->until_sql('SELECT max(progress) FROM haops.repairs', 'progress'), qr/waiting for writers/,
		'the progress is shown');
	like(fix($number), qr/^1: .*already being repaired by postgres/s, 'a second operator is told');
	is($app->error(q{SET lock_timeout = '10s'; INSERT INTO "订单" VALUES (1, 2)}), '', 'the application goes on');
	$old->do('COMMIT');
	$story->until_sql("SELECT state = 'done' FROM haops.repairs WHERE number = $number", 'it is done');
	is(join(' ', map { indexes_of($_) } qw("订单" p1 p2 p3)), '1|1 1|1 1|1 1|1', 'each has one index');
	like(fix($number), qr/^1: .*no longer holds/, 'and gets no second one');
};

subtest 'a migration without the guard' => sub {
	my $number = alert_with('index', 'job', '1:0');

	$old->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
	$story->sql("SELECT FROM haops.fix($number)");
	$story->until_sql("SELECT max(progress) ~ 'old snapshots' FROM haops.repairs WHERE number = $number", 'it waits');
	gives_way($number, 'job');
	is(indexes_of('job'), '0|0', 'it leaves no index');
};

subtest "an owner's event trigger" => sub {
	$app->do(q{CREATE FUNCTION spy() RETURNS event_trigger LANGUAGE plpgsql
		AS 'BEGIN INSERT INTO public.callers VALUES (current_user); END'});
	$admin->do('CREATE EVENT TRIGGER spy ON ddl_command_start EXECUTE FUNCTION spy()');
	like(fix(alert_with('index', 'callers', '1:0')), qr/^0: |must not call function/, 'is refused, or turned off');
	is($app->do('SELECT count(*) FROM callers'), 0, 'so it does not run as a superuser');
	$admin->do(q{DROP EVENT TRIGGER spy; ALTER FUNCTION spy() OWNER TO postgres; CREATE TABLE audited (id int);
		CREATE EVENT TRIGGER audit ON ddl_command_end EXECUTE FUNCTION spy()});
	like(fix(alert_with('index', 'audited', '1:0')), qr/^0: /, "a superuser's own does not hinder a repair");
	$admin->do('DROP EVENT TRIGGER audit');
};

subtest 'a failover in the middle' => sub {
	my $number = alert_with('index', 'job', '1:0');

	$old->do('BEGIN; INSERT INTO job VALUES (2)');
	$c->until_ready('n1');
	my $fix = $c->spawn('fix', qw(pg_haops fix --yes), $number, '--data', $c->data('n2'));
	$story->until_sql("SELECT max(progress) FROM haops.repairs WHERE number = $number", 'it waits');
	$c->kill_postmaster('n1');
	$c->until_true(sub { !$c->lives($fix) }, 'the command ends');
	like($c->log_of('fix'), qr/the outcome is unknown; a failover or a restart stops a repair|worker was terminated/,
		'gives one clear message');
};

undef $_ for $app, $old, $admin;
done_testing();
