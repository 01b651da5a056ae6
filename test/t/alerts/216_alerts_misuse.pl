# What a newcomer gets wrong is said; what others can name does not get out of its quotes; old news says that it is old.
use strict;
use warnings;
use Test::More;
use HaAlerts;

my $story = HaAlerts->new(alone => 1, options => "shared_preload_libraries = 'pg_haops'",
	receiver => { no_limits => 1 }, channels => { ops => 'feishu', 'dba.team' => 'feishu' });

ok($story->until_sql("SELECT count(*) FROM haops.alert_channel WHERE state = 'unusable'
	AND answer ~ 'rename file \"dba.team'",
	'listed'),
	'a file with a name that is none is shown');

$story->rule('quoted', query => 'SELECT quote_literal(thing) AS q, value FROM public.trouble', summary => 'at {value}',
	remedy => 'SELECT {q};', repeat_every => '3 s');
$story->wrong('quoted', short => 95);
like(($story->until_taken('feishu:ops', qr/at 95/))[0]{text}, qr/SELECT 'short';/, 'a remedy');
$story->sql('UPDATE trouble SET value = NULL');
ok($story->until_taken('feishu:ops', qr/state unknown; last seen: at 95/), 'a reminder says that it is unknown');
$story->wrong('quoted', 'x' x 130 => 96);
unlike(($story->until_taken('feishu:ops', qr/at 96/))[0]{text}, qr/SELECT 'x/, 'none with a label that was cut');

my %spoiled = (cut => "repeat('a', 130)", broken => 'chr(10)');
for (sort keys %spoiled)
{
	$story->rule($_, query => "SELECT $spoiled{$_} AS value", comparison => undef, threshold => undef,
		summary => "it is $_", remedy => "SELECT '{value}';");
	$story->until_taken('feishu:ops', qr/it is $_/);
	is($story->sql("SELECT count(*) FROM haops.alert_notification n WHERE n::text ~ 'SELECT ''[a\\\\]'"), 0,
		"nor with a value that is $_");
	$story->sql("DELETE FROM haops.alert_rule WHERE name = '$_'");
}
$story->rule('zoned', query => "SELECT timestamptz '2026-12-30 10:00+02' AS after, 1 AS value", threshold => 0,
	summary => 'zoned', description => 'Run: it');
is($story->sql("SELECT description FROM haops.preview_alert('zoned')"), 'Run, it', 'no text passes for the remedy');
like($story->sql("SET timezone = 'Asia/Shanghai'; SELECT labels FROM haops.preview_alert('zoned')"), qr/08:00:00 UTC/,
	'a time that identifies an alert has no zone of the server');
$story->until_taken('feishu:ops', qr/zoned/);
$story->sql("DELETE FROM haops.alert_rule WHERE name = 'zoned'");
$story->until_taken('feishu:ops', qr/closed: zoned/);

my $cluster = $story->cluster;
$story->channel(ops => [ 'feishu', 'mistyped = 1' ]);
$cluster->stop('n1');
$cluster->start('n1');
$story->right('quoted', 'short');
$story->until_sql("SELECT count(*) = 1 FROM haops.alerts", 'one has ended');
$story->channel(ops => 'feishu');
ok($story->until_taken('feishu:ops', qr/resolved: [^\n]*at 95/),
	'a channel that was unusable at the start gets the end');

like(($cluster->run(qw(psql -d postgres -h), $cluster->dir, '-p', $cluster->node('n1')->{port}, '-c',
	q{SELECT haops.silence('1 min', 'typo', '{"regoin": "!eu"}')}))[2], qr/no rule has the label/,
		'a negation');

$story->sql('SELECT haops.unsilence(id) FROM haops.alert_silence');
my @psql = (qw(psql -X -d postgres -h), $cluster->dir, '-p', $cluster->node('n1')->{port});
my @testers = map { $cluster->spawn("tester$_", @psql, ('-c', "SELECT haops.test_alert('ops')") x 500) } 1 .. 4;
$story->until_taken('feishu:ops', qr/this is a test/);
$story->wrong('quoted', tested => 97);
ok($story->until_taken('feishu:ops', qr/at 97/), 'tests without end hold up no alert');
kill 'TERM', @testers;

$story->sql('TRUNCATE trouble');
$story->until_sql('SELECT count(*) = 0 FROM haops.alerts', 'all has ended');
$story->channel(chat => 'wecom');
$story->rule('exact', query => 'SELECT 99 AS value', remedy => "SELECT 'keep.*';", summary => 'star');
ok($story->until_taken('wecom:chat', qr/Run.*cannot show the command unchanged/),
	'no statement is sent that would be altered');
$story->drop_channel('chat');

$story->rule('webs', query => "SELECT * FROM (VALUES ('web1', 95), ('web2', 96)) a (node, value)",
	identified_by => '{node}', evaluate_on => 'every node', summary => '{exported_node}', enabled => 'false');
is($story->sql("SELECT summary FROM haops.preview_alert('webs') ORDER BY 1"), "web1\nweb2", 'a column node is kept');

$story->sql('CREATE TABLE orders AS SELECT generate_series(1, 200); GRANT SELECT ON orders TO haops_alerts');
$story->rule('empty', query => 'SELECT count(*) AS value FROM public.orders', comparison => '<', threshold => 1,
	summary => 'no orders');
$story->sql(q{DO $$BEGIN TRUNCATE orders; INSERT INTO orders SELECT generate_series(1, 200);
	WHILE NOT EXISTS (SELECT FROM pg_locks WHERE relation = 'orders'::regclass AND NOT granted) LOOP END LOOP; END$$});
$cluster->pass_time(3);
is($story->sql("SELECT count(*) FROM haops.alert_history WHERE rule = 'empty'"), 0,
	'a table that is filled anew while its rule waits is not empty');

$story->sql("CREATE TABLE job AS SELECT now() + '8 s' AS due; GRANT SELECT ON job TO haops_alerts");
$story->rule('late', query => "SELECT 99 AS value FROM public.job WHERE due < 'now'", summary => 'late');
ok($story->until_sql("SELECT count(*) FROM haops.alerts WHERE rule = 'late'", 'it fires', 25), "'now' moves on");
$story->sql("DELETE FROM haops.alert_rule WHERE name = 'late'");

$story->rule('named', summary => 'named',
	query => "SELECT 99 AS value FROM pg_class WHERE oid = ANY ('{public.job}'::regclass[]) AND relnatts = 2");
$cluster->pass_time(7);
$story->sql('DROP TABLE job; CREATE TABLE job (a int, b int)');
ok($story->until_taken('feishu:ops', qr/named/), 'a name in a constant follows the object that is made anew');

$story->sql('CREATE TABLE divisor AS SELECT 0 AS d; GRANT SELECT ON divisor TO haops_alerts');
$story->rule('rare', query => 'SELECT 99 / d AS value FROM public.divisor', every => '1 h', summary => 'rare');
$cluster->pass_time(7);
$story->sql('UPDATE divisor SET d = 1');
ok($story->until_sql("SELECT count(*) FROM haops.alerts WHERE rule = 'rare'", 'it fires', 60),
	'an evaluation that has failed is tried again before the hour is over');
$story->sql("DELETE FROM haops.alert_rule WHERE name IN ('named', 'rare')");

$story->channel(prometheusalert => 'webhook');
$story->sql("INSERT INTO trouble SELECT 'quoted', 'split' || i, 98 FROM generate_series(1, 3) i");
$story->until_taken('webhook:prometheusalert', qr/'split$_'/) for 1 .. 3;
is(scalar $story->receiver->taken('webhook:prometheusalert', qr/split(\d).*split(?!\1)\d/s), 0,
	'a relay that answers only for the last alert gets one at a time');
$story->drop_channel('prometheusalert');
$story->sql('TRUNCATE trouble');

$story->sql($_) for 'DROP EXTENSION pg_haops', 'CREATE ROLE app',
  (map { "ALTER DEFAULT PRIVILEGES GRANT ALL ON $_ TO app" } qw(TABLES FUNCTIONS SCHEMAS)), 'CREATE EXTENSION pg_haops';
is($story->sql("SELECT has_table_privilege('app', 'haops.alert_rule', 'TRIGGER, INSERT, UPDATE, DELETE'),
	has_function_privilege('app', 'haops.pause'::regproc, 'EXECUTE'), has_schema_privilege('app', 'haops', 'CREATE')"),
	'f|f|f', 'default privileges give nobody a hold on it');

$story->sql($_) for 'DROP EXTENSION pg_haops', 'CREATE ROLE alice SUPERUSER',
  'SET SESSION AUTHORIZATION alice; CREATE EXTENSION pg_haops';
is($story->sql("SELECT count(*) FROM haops.alert_rule WHERE owner = 'alice'"), 0,
	'no rule leaves with who has made it');
$story->sql("UPDATE haops.alert_rule SET every = '1 s', owner = 'app' WHERE name = 'rule_not_evaluated'");
ok($story->until_taken('feishu:ops', qr/critical: .*cannot evaluate alert rules/), 'the rule that watches is watched');

$story->sql($_) for 'CREATE PUBLICATION later FOR ALL TABLES', 'DELETE FROM haops_internal.backup_server';
pass('a publication of all tables leaves ours writable');
$story->receiver->control({ channel => 'webhook', what => 'answer', status => 200, body => '"template: :3: failed"' });
$story->channel(relay => [ 'webhook', 'severity = none' ]);
$story->until_sql("SELECT count(*) FROM haops.alert_channel WHERE name = 'relay'", 'it is read');
like($story->sql("SELECT * FROM haops.test_alert('relay')"), qr/^f\|.*template/, "a relay's own error is a failure");
$story->receiver->control({ channel => 'webhook', what => 'answer', status => 200,
	body => '"{\\"status\\":1111,\\"wait\\":5,\\"punish\\":\\"deny\\"}"' });
like($story->sql("SELECT * FROM haops.test_alert('relay')"), qr/^f\|.*punish/, "and so is a robot's punishment");

$story->sql('CREATE DATABASE shop');
my @shop = ('psql', '-X', '-h', $story->cluster->dir, '-p', $story->cluster->node('n1')->{port}, '-d', 'shop');
like(($story->cluster->run(@shop, '-c', 'CREATE EXTENSION pg_haops', '-c', "SELECT haops.silence('1 h', 'x')"))[2],
	qr/ERROR: +silences take effect only in database "postgres"/, 'a silence in another database is refused');
is($story->sql("SET statement_timeout = '5 s';
	SELECT haops_internal.silence_fits('*' || repeat('a', 40000) || 'b', repeat('a', 120000))"), 'f', 'a huge pattern');

is($story->sql("CREATE SEQUENCE wide AS int START 100000; SELECT nextval('wide') WHERE nextval('wide') < 0;
	CREATE DOMAIN pg_temp.d AS smallint DEFAULT nextval('wide'); CREATE TEMP TABLE narrow (a pg_temp.d);
	SELECT max(percent) < 1 FROM haops.sequences WHERE sequence = 'wide'"), 't', 'a temporary table ends no sequence');
is($story->sql("ALTER SEQUENCE wide MINVALUE -2147483648 RESTART -100000; SELECT WHERE nextval('wide') > 0;
	CREATE TABLE small (a smallint DEFAULT nextval('wide'));
	SELECT percent FROM haops.sequences WHERE sequence = 'wide'"), 100, 'a value below the range of its column');
$story->sql("INSERT INTO haops.alert_rule (name, query, identified_by, comparison, threshold, summary)
	VALUES ('long', 'SELECT i, i AS value FROM pg_catalog.generate_series(1, 20000) i', '{i}', '>', 19000, 'x')");

# Without pending_for, the time before a new rule's first evaluation would be reported instead.
$story->until_sql("SELECT count(*) FROM haops.alert_evaluation e WHERE e::text ~ 'first 10000 rows'", 'evaluated');
$story->sql("UPDATE haops.alert_rule SET owner = current_user, pending_for = '0', enabled = true
	WHERE name = 'rule_not_evaluated'");
ok($story->until_taken('feishu:ops', qr/: could not evaluate alert rules: .*long.*first 10000 rows/s),
	'rows that are not read are told');
done_testing();
