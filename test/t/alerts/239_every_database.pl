# Rules and table metrics cover every database, with the extension or without, and their jobs are in nobody's way.
use strict;
use warnings;
use Test::More;
use HaAlerts;
use HaWeb;

my $story = HaAlerts->new(class => 'HaWeb', channels => { ops => 'webhook' },
	options => 'pg_haops.health_interval = 1s');
my $cluster = $story->cluster;

sub sql_in
{
	my ($database, @statements) = @_;

	return $cluster->run_ok(qw(psql -XAtq -v ON_ERROR_STOP=1 -h), $cluster->dir, '-p', $cluster->node('n1')->{port},
		'-d', $database, map { ('-c', $_) } @statements);
}

sub until_row { my ($from, $what) = @_; return ok($story->until_sql("SELECT count(*) FROM $from", $what), $what) }

sub until_alert
{
	my ($rule, $database, $state) = @_;

	return until_row("haops.alerts WHERE (rule, labels ->> 'database', state) = ('$rule', '$database', '$state')",
		"$rule in $database is $state");
}

sub until_metrics
{
	my ($test, $what) = @_;

	return ok($cluster->until_true(sub { local $_ = $cluster->ask('n1', '/metrics')->{content}; $test->() }, $what),
		$what);
}

sub enable
{
	my ($rule, @changes) = @_;

	return $story->sql('UPDATE haops.alert_rule SET '
		  . join(', ', "enabled = true, pending_for = '0'", @changes) . " WHERE name = '$rule'");
}

sub drop_rules { return $story->sql('DELETE FROM haops.alert_rule WHERE NOT is_default') }

sql_in('postgres', 'CREATE ROLE app CREATEDB; CREATE ROLE author IN ROLE haops_operator, haops_alerts',
	'CREATE DATABASE shop OWNER app', "CREATE DATABASE latin ENCODING LATIN1 LOCALE 'C' TEMPLATE template0");
sql_in($_, 'SET client_encoding = UTF8',
	q{CREATE TABLE orders AS SELECT 95 AS value; GRANT SELECT ON orders TO PUBLIC;
	CREATE SEQUENCE "café" AS int; SELECT setval('café', 900000000)}) for qw(postgres shop latin);
sql_in('latin', 'CREATE EXTENSION pg_haops');

subtest 'a database is watched from its creation on' => sub {
	until_row("haops.databases WHERE database = 'shop' AND state = 'watched' AND watched", 'the view');
	until_metrics(sub { /^haops_database_watched\{database="shop"\} 1$/m }, 'the metric');
	enable('sequence_ends', 'threshold = 40');
	until_alert('sequence_ends', $_, 'firing') for qw(postgres shop latin);
	is($story->sql(q{SELECT count(*) FROM haops.alerts WHERE labels ->> 'sequence' = 'café'}), 3,
		'one alert each, in our encoding');
	until_row("haops.alert_notification WHERE content ->> 'remedy' = 'TABLE haops_brief.sequences; -- psql -d latin'",
		'the remedy says where to run it');
	until_row("haops.alert_notification WHERE content ->> 'remedy' ~ '^-- .* pg_haops report --database shop\$'",
		'and needs no view where there is none');
	until_metrics(sub { /^pg_stat_user_tables_n_tup_ins\{datname="shop",database="shop",.*"orders"\} 1$/m },
		'its tables have metrics');
	unlike($cluster->ask('n1', '/metrics')->{content}, qr/schemaname="haops|^pg_exporter_last_scrape_error 1/m,
		'ours have none, and no sample fails');
};

subtest 'own rules' => sub {
	sql_in($_, 'ALTER TABLE orders RENAME TO late') for qw(shop latin);
	$story->rule('late', query => 'TABLE public.late', databases => '{!postgres}', summary => '{database}');
	$story->rule('nowhere', databases => '{shopp}');
	sql_in('postgres', 'REVOKE CONNECT ON DATABASE shop FROM PUBLIC', 'SET ROLE author',
		"INSERT INTO haops.alert_rule (name, query, databases) VALUES ('nosy', 'TABLE public.late', '{sh*}')");
	until_alert('late', $_, 'firing') for qw(shop latin);
	until_row("haops.alert_evaluation WHERE rule = 'nowhere' AND NOT known", 'a misspelled database is reported');
	until_row("haops.alert_evaluation WHERE rule = 'nosy' AND why ~ 'CONNECT'", 'the author needs CONNECT');
	like($cluster->session('n1')->error("SET ROLE haops_operator;
		UPDATE haops.alert_rule SET databases = '{*}' WHERE name = 'nowhere'"), qr/only members of haops_alerts/,
		'an operator cannot point a query at other databases');
	is($cluster->session('n1')->error(join ';', 'BEGIN; SET ROLE haops_operator',
		map { "UPDATE haops.alert_rule SET databases = '$_' WHERE name = 'table_bloat'" } '{*,!shop}', '{*}'), '',
		'but can undo an exclusion from a default rule');
	sql_in('shop', 'DROP TABLE late; SET ROLE app; CREATE VIEW late AS SELECT 1 AS value; GRANT ALL ON late TO PUBLIC');
	until_alert('late', 'shop', 'unknown');
	until_row("haops.alert_evaluation WHERE rule = 'late' AND why ~ 'use the view.*database shop'",
		"the owner's code is not run");
	sql_in('latin', 'DELETE FROM late');
	until_row("haops.alert_history WHERE rule = 'late' AND summary = 'latin' AND ended_at < now() AND reason IS NULL",
		'the other database goes on');
	drop_rules();
};

subtest 'a job gives way' => sub {
	my $in_job = sub {
		until_row("pg_stat_activity WHERE datname = '$_[0]' AND wait_event = 'PgSleep'", "a long job runs in $_[0]");
	};

	$story->sql("INSERT INTO haops.alert_rule (name, query, databases)
		SELECT 'slow' || i, 'SELECT 1 AS value FROM pg_sleep(9)', '{shop, store}' FROM generate_series(1, 10) i");
	$in_job->('shop');
	$story->sql('ALTER DATABASE shop RENAME TO store');
	$in_job->('store');
	$story->sql('CREATE DATABASE copy TEMPLATE store');
	$in_job->('store');
	sql_in('postgres', 'SET ROLE app', 'DROP DATABASE store (FORCE)');
	drop_rules();
	until_alert('sequence_ends', 'copy', 'firing');
	$story->sql('DROP DATABASE copy');
	until_row("haops.alert_history WHERE labels ->> 'database' = '$_' AND reason ~ 'database was dropped'",
		"the alert of $_ is closed") for qw(shop copy);
	until_metrics(sub { !/database="(?:shop|store|copy)"/ && /database="latin"/ }, 'their metrics are gone');
};

subtest 'the history keeps the worst' => sub {
	$story->rule('low', comparison => '<', threshold => 50, critical_threshold => 20);
	for my $value (30, 9, 10, 40)
	{
		$story->wrong('low', a => $value);
		until_row("haops.alerts WHERE rule = 'low' AND value = '$value'", "the value is $value");
	}
	is($story->sql("SELECT severity, value, summary, last_severity, last_value FROM haops.alert_history
		WHERE rule = 'low'"), 'critical|9|a is at 9|warning|40', 'and the last');
	drop_rules();
};

subtest 'default rules' => sub {
	my $dump = $cluster->session('n1');
	my $preview = sub { $story->sql("SELECT summary FROM haops.preview_alert('$_[0]')") };

	$dump->do('SET application_name = pg_dump');
	$dump->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
	for my $rule (qw(long_transaction idle_in_transaction))
	{
		$story->sql("UPDATE haops.alert_rule SET threshold = 0 WHERE name = '$rule'");
		until_row("haops.preview_alert('$rule') WHERE summary ~ 'pg_dump session'", "$rule names pg_dump");
	}
	$dump->do('COMMIT');

	sql_in('latin', 'BEGIN; SELECT 1; ROLLBACK;' x 4000);
	until_row("haops.cache_hit WHERE database = 'latin' AND rollbacks >= 4000", 'a pool ends reads with ROLLBACK');
	is($preview->('rollbacks'), '', 'that is no alert');
	sql_in('latin', '\set ON_ERROR_STOP 0', ('SELECT 1/0') x 1000, 'SELECT 1');
	like($preview->('rollbacks'), qr/database latin/, 'errors are');

	sql_in('latin', "CREATE SUBSCRIPTION feed CONNECTION 'host=@{[ $cluster->dir ]} port=1' PUBLICATION p
		WITH (connect = off)");
	is($preview->('subscription_failing'), '', 'a disabled subscription is no alert');
	sql_in('latin', 'ALTER SUBSCRIPTION feed ENABLE');
	like($preview->('subscription_failing'), qr/feed in database latin/, 'one without its publisher is');
};

subtest 'a changed default rule of release 1.0 is renewed' => sub {
	$story->sql(<<'END');
ALTER TABLE haops.alert_rule DISABLE TRIGGER written;
UPDATE haops.alert_rule SET changed_at = NULL WHERE name = 'invalid_index';
ALTER TABLE haops.alert_rule ENABLE ALWAYS TRIGGER written;
INSERT INTO haops.alert_rule (is_default, changed_at, name, pending_for, remedy, query)
VALUES (true, now(), 'invalid_index', '3 h', 'TABLE haops.invalid_indexes;',
	$$SELECT i.schema, i.index, CASE WHEN i.state NOT IN ('building', 'in progress') THEN 1 END AS value
		FROM haops.invalid_indexes i$$)
END
	is($story->sql("SELECT databases, remedy, pending_for FROM haops.alert_rule WHERE name = 'invalid_index'"),
		'{*}|TABLE haops_brief.invalid_indexes;|03:00:00', 'except for what its user changed');
};

unlike($cluster->log_of('n1'), qr/background worker "pg_haops (?:monitor|alerts|sampler)" .* exited/,
	'no worker has failed');
done_testing();
