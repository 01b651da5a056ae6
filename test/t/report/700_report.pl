# The inspection report: over all members, with the views' figures, harmless whatever things are named, and compared
# with the last one. HA_REPORT=FOLDER keeps the pages.
use strict;
use warnings;
use HaAlerts;
use HaBackup;
use JSON::PP;
use Test::More;

my $cluster = HaOps->new(nodes => 3, options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'\n"
	  . "pg_haops.health_interval = 1s\ncluster_name = 'prod'");
my $file = $cluster->dir . '/report.html';

sub sql { return $cluster->sql($cluster->likely_leader, $_[0]) }
sub report { return $cluster->run_ok(qw(pg_haops report --data), $cluster->data('n2'), @_) }

sub page
{
	report('--output', $file, @_);
	return HaBackup::read_file($file);
}

sql(q{CREATE EXTENSION pg_haops; CREATE EXTENSION pg_stat_statements;
	CREATE TABLE "<script>--></script>|x" (i int); CREATE UNLOGGED TABLE cart (i int PRIMARY KEY)});
$cluster->run_ok('pgbench', '-h', $cluster->dir, '-p', $cluster->node('n1')->{port}, @$_, 'postgres')
  for [qw(-iq -s 2)], [qw(-c 2 -R 100 -T 8)];
sql('CREATE INDEX twin ON pgbench_accounts (aid); CREATE ROLE app; GRANT SELECT ON pgbench_accounts TO app');
$cluster->run_ok(qw(pg_haops switchover --to n2 --data), $cluster->data('n2'));
$cluster->run_ok(qw(pg_haops status --wait 60 --data), $cluster->data('n2'));
$cluster->until_true(sub {
		$cluster->run_ok('pgbench', '-h', $cluster->dir, '-p', $cluster->node('n2')->{port},
			qw(-n -c 2 -R 100 -t 50 postgres));
		sql('SET ROLE app; SELECT count(*) FROM pgbench_accounts WHERE bid = 1');
		return sql("SELECT bool_or(over > '8 s') FROM haops.cache_hit") eq 't';
	}, 'there are samples');

my $json = decode_json(report(qw(--format json)));
my %rows = map { ($_->{title} => $_->{rows}) } @{ $json->{sections} };
is(join(' ', map { $_->{member} } @{ $rows{Connections} }), 'n1 n2 n3', 'all members are asked');
like(join('', map { $_->{message} } @{ $rows{'Leader changes and failures'} }),
	qr/switchover: .*leader of term 2/,
	'a change of the leader is listed');
is($rows{'The largest tables'}[0]{size}, sql('SELECT pg_size_pretty(max(total_bytes)) FROM haops.table_stats'),
	'a figure is that of the view');
like(join('', map { $_->{plan} } @{ $rows{'Generic plans of these statements'} }), qr/cost=/,
	'statements have their plans');
sql('CREATE ROLE one; CREATE ROLE all_of; CREATE TABLE owned AS SELECT generate_series(1, 200000) AS i;
	GRANT SELECT ON owned TO one, all_of; ALTER TABLE owned ENABLE ROW LEVEL SECURITY;
	CREATE POLICY one ON owned TO one USING (i = 7); CREATE POLICY all_of ON owned TO all_of USING (true)');
sql("SET ROLE $_; SELECT max(i) FROM owned") for qw(one all_of);
like(report(qw(--format markdown)), qr/^> .*\n\n {4}\S.*cost=/m, 'in Markdown they keep their lines');
my ($plans) = grep { $_->{title} =~ /^Generic plans/ } @{ decode_json(report(qw(--format json)))->{sections} };
is(join(' ', sort map { $_->{plan} =~ /i = \?/ ? 'one' : 'all' } grep { $_->{statement} =~ /FROM owned/ }
	@{ $plans->{rows} }), 'all one', 'each role has its own');
sql('DROP TABLE owned');
is(join(' ', map { $_->{members} } grep { $_->{object} =~ /script/ } @{ $json->{findings} }), 'n2',
	'what the catalog says is asked of the leader');
$cluster->run_ok(qw(pg_haops config set ignore_checksum_failure=on --data), $cluster->data('n2'));
is(join(' ', map { $_->{members} } grep { $_->{object} eq 'ignore_checksum_failure' }
	@{ decode_json(report(qw(--format json)))->{findings} }), 'n1, n2, n3', 'what all have is one finding');
$cluster->run_ok(qw(pg_haops config undo --data), $cluster->data('n2'));
like(join(' ', sort map { $_->{name} } @{ $json->{not_checked} }), qr/^client_authentication( unused_indexes)?$/,
	'what is not checked is said')
  or diag(explain($json->{not_checked}));

like(sql(q{SELECT haops.report('markdown', 'en', haops_internal.report_write('[{"member": "n2", "error": "none"}]',
	'{"time": "2020-01-01", "findings": []}', 'markdown', 'en'))}), qr/switchover: /,
	'events that a report could not read are in the next one');
is(sql(q{SELECT haops_internal.without_values('/* a */ SET "app.key" TO "x"', true)}), 'SET "app.key" TO ?',
	'so may a setting');
like(sql(q{SET timezone = 'XXX-99'; SELECT haops.report('json')::json ->> 'time'}), qr/\+00$/,
	'a time that can be read');
is(sql(q{SELECT haops_internal.without_secret('archive_command', 'sshpass -p x')
	|| haops_internal.without_secret('work_mem', '4MB')}), '...4MB', 'a command may hold a password');
sql(q{INSERT INTO haops.alert_rule (name, severity, query, summary, every, pending_for, keep_firing_for)
	VALUES ('own', 'critical', 'SELECT 1 AS one', 'all is lost', '1 s', '0', '0')});
$cluster->until_true(sub { sql("SELECT count(fired_at) FROM haops.alerts WHERE rule = 'own'") }, 'a rule fires');
like(report(qw(--format markdown)), qr/needs attention now.*critical\*\* alert own .*all is lost/s,
	'an alert that fires is a finding');
sql("DELETE FROM haops.alert_rule WHERE name = 'own'; CREATE SEQUENCE spent AS int; SELECT setval('spent', 2100000000);
	UPDATE haops.alert_rule SET every = '1 s' WHERE name = 'sequence_ends'");
$cluster->until_true(sub { sql("SELECT count(fired_at) FROM haops.alerts WHERE rule = 'sequence_ends'") }, 'another');
is(scalar(() = sql("SELECT haops.report('markdown')") =~ /critical\*\*.*spent/g), 1, 'but not beside the same finding');
like(sql("SELECT haops_internal.report_alert(alert_id, summary) ->> 'zh' FROM haops.alerts WHERE rule ~ '^seq'"),
	qr/[^[:ascii:]]/, 'an alert that went to no channel has its Chinese summary');
sql("DROP SEQUENCE spent");
$cluster->until_true(sub { !sql("SELECT count(*) FROM haops.alerts WHERE rule IN ('own', 'sequence_ends')") },
	'they have ended');
sql("UPDATE haops.alert_rule SET every = '30 min' WHERE name = 'sequence_ends'");
my $page = page();
unlike($page, qr/<script|<link|<img|url\(|https?:/, 'the page runs nothing, and needs nothing');
ok($page =~ /<h1>.*<svg.*class="new-leader" d=.*DROP INDEX.*CREATE INDEX/s, 'verdict, chart, fix and undo');
sql('ALTER TABLE cart SET LOGGED; CREATE UNLOGGED TABLE session (i int PRIMARY KEY)');
$page = page();
like($page, qr/public.session<\/b> <small>[^<]*new.*Gone since.*public.cart/s, 'the next one says what has changed');
HaBackup::write_file("$ENV{HA_REPORT}/report.html", $page) if $ENV{HA_REPORT};
$page = page(qw(--language zh));
like($page, qr/巡检报告/, 'in Chinese');
my @english = grep { /\b[a-z]+ [a-z]+ [a-z]+\b/ } $page =~ /<div class="finding">.*?<p>(.*?)<\/p><p
	class="soft">(.*?)</g;
is("@english", '', 'its findings, too');
is(sql(q{SELECT string_agg(why, ' ') FROM haops_internal.inspect_checks()
	WHERE haops_internal.format_message(haops_internal.msg('why.' || "check"), true) ~ '[a-z][ .][a-z]'}),
	'', 'and the reasons of all checks');
HaBackup::write_file("$ENV{HA_REPORT}/report_zh.html", $page) if $ENV{HA_REPORT};
like(report(qw(--format markdown)),
	qr/&lt;script&gt;--&gt;&lt;\/script&gt;\\\|x.*^\| n1 \| standby \|/ms, 'as Markdown');
like(($cluster->run(qw(pg_haops report --data), $cluster->data('n2'), '--output',
	$cluster->data('n2') . '/PG_VERSION'))[2],
	qr/is not a pg_haops report/, 'another file is not overwritten');

my $post = bless { keyword => 'pg_haops', channels => $cluster->dir,
	receiver => HaReceiver->new(secret_feishu => 'feishu-secret', keyword => 'pg_haops') }, 'HaAlerts';
$post->channel(boss => [ 'mail', 'to = boss@example.com' ]);
$post->channel(team => 'feishu');
for my $channel (qw(boss team))
{
	$cluster->run_ok(qw(pg_haops report --on-leader --data), $cluster->data($_), '--send', $cluster->dir
		. "/$channel.conf")
	  for qw(n1 n2 n3);
}
my ($mail, $card, @more) = $post->receiver->taken;
like($mail->{text}, qr/attached report.html: <!doctype html>.*public.session.*<\/html>/s, 'a mail has it attached');
like($card->{text}, qr/warning: Inspection report: Running, with warnings \(\d+ warning.*all is lost.*public.session/s,
	'a robot gets the verdict, the summary and the findings');
is(scalar @more, 0, 'and of a timer on every node only the leader\'s sends');

my ($new, $temporary) = split /\|/, sql(q{BEGIN; CREATE TABLE twice (i int); CREATE TEMP TABLE kept (report text);
	ALTER TABLE twice ADD CONSTRAINT mended CHECK (i > 0) NOT VALID; INSERT INTO kept SELECT haops.report('markdown');
	ALTER TABLE twice DROP CONSTRAINT mended, ADD CONSTRAINT fresh CHECK (i > 0) NOT VALID;
	SELECT f ->> 'new', count(*) FILTER (WHERE o ->> 'object' ~ 'pg_temp')
	FROM kept, coalesce(haops.report('json', 'en', report)::jsonb) r, jsonb_array_elements(r -> 'findings') f,
		jsonb_array_elements(r -> 'findings') o WHERE f ->> 'about' = 'fresh' GROUP BY 1; ROLLBACK});
is("$new $temporary", 'true 0', 'another finding of the same table is new; a temporary schema is open to nobody');

sql("CREATE DATABASE app TEMPLATE template0 ENCODING 'UTF8'");
$cluster->run_ok('psql', '-h', $cluster->dir, '-p', $cluster->node('n2')->{port}, '-c', 'CREATE EXTENSION pg_haops',
	'app');
like(report(qw(--format markdown)), qr/databases postgres, app$/m, 'another database is covered');
like(sql("SELECT haops.report('markdown')"),
	qr/Not checked.*other.?_databases \| tables, indexes and sequences in app were not checked/s,
	'or else not called well');
$cluster->until_true(sub {
		$cluster->run_ok('psql', '-h', $cluster->dir, '-p', $cluster->node('n2')->{port}, '-c', 'TABLE pg_am', 'app');
		sql("SELECT bool_or(database = 'app') FROM haops.statement_activity(now() - interval '1 h', now())") eq 't';
	}, 'the history has a statement of that database', 150);
$json = decode_json(report(qw(--format json --database app)));
is(join(', ', sort grep { /^(?!Settings)[A-Z]/ } map { $_->{name} // "" } @{ $json->{not_checked} }), '',
	'on its own it has the alerts, backups and statements');
my $chinese = report(qw(--format markdown --language zh --database app));
like($chinese, qr/计划切换：.*^\| n2 \| [^a-z|]+ \| [^a-z|]+ \|/ms, 'roles, states and the history of failovers');
unlike($chinese =~ s/^\d+\. [^\n]*|^## 已触发的告警.*^## 未能检查的项目|pg\\_haops report|permission denied[^|]*|<!--.*//msgr,
	qr/\b[a-z]+ [a-z]+ [a-z]+\b/, 'no English but an error of PostgreSQL');
is(sql(q{BEGIN; DELETE FROM haops_internal.member_settings;
	SELECT severity FROM haops.inspect() WHERE "check" = 'settings_drift'; ROLLBACK}), 'not checked',
	'settings that nobody has compared');
like(($cluster->run(qw(pg_haops report --database app --data), $cluster->data('n2'), '--output', $file))[2],
	qr/previous report is for database "postgres"/, 'and is not compared with the first');

sql("CREATE DATABASE western TEMPLATE template0 ENCODING 'WIN1252'");
$cluster->run_ok(qw(psql -X -d western -c), 'CREATE EXTENSION pg_haops', '-h', $cluster->dir, '-p',
	$cluster->node($cluster->leader)->{port});
sql(qq{CREATE ROLE "\xe6\x9d\x8e" LOGIN SUPERUSER;
	INSERT INTO haops.alert_rule (name, query, summary, every, pending_for)
	VALUES ('eastern', 'SELECT 1 AS one', 'caf\xc3\xa9 \xe8\xae\xa2', '1 s', '0')});
$cluster->until_true(sub { sql("SELECT count(fired_at) FROM haops.alerts WHERE rule = 'eastern'") }, 'it fires');
like(report(qw(--format markdown --database western)), qr/caf\xc3\xa9 \?\?\?/,
	'what an encoding lacks stops no report');
sql("DELETE FROM haops.alert_rule WHERE name = 'eastern'");

sql(join ';', map { "CREATE TABLE keyless$_ (i int)" } 11 .. 40);
sql("CREATE TABLE last_one AS SELECT haops.report('markdown') AS r");
my $later = sql("DROP TABLE keyless11, keyless12; SELECT haops.report('markdown', 'en', (TABLE last_one))");
ok($later !~ /keyless.*, new\)/ && $later =~ /primary.?_key \| the list of findings was truncated/,
	'a list that was cut makes nothing new');
sql('CREATE TABLE filled AS SELECT i, NULL::text AS t FROM generate_series(1, 30000) i; ANALYZE filled');
sql($_) for "UPDATE filled SET t = repeat('y', 300)", 'VACUUM filled',
  "SELECT pg_stat_reset_single_table_counters('filled'::regclass)";
unlike(sql("SELECT haops.report('markdown')"), qr/filled.*bloated/, 'rows that have grown are no bloat');
sql($_) for "CREATE TABLE docs (i int, t text); ALTER TABLE docs ALTER t SET STORAGE EXTERNAL;
	INSERT INTO docs SELECT i, repeat('x', 20000) FROM generate_series(1, 200) i; DELETE FROM docs WHERE i < 190";
$cluster->until_true(sub { sql('VACUUM ANALYZE docs'); sql("SELECT verdict FROM haops.table_bloat
	WHERE \"table\" = 'docs'") eq 'bloated' }, 'the view has it');
like(sql("SELECT haops.report('markdown')"), qr/docs \(TOAST\).*bloated/, 'bloat in a TOAST table is');

like(sql("SELECT haops.report('markdown')"), qr/queries the other members/,
	'the function says that it knows one server');
$cluster->stop('n3');
like(report(qw(--format markdown)), qr/^\| n3 \|  \| the member did not answer/m,
	'a member that is down is a line in it');
$cluster->stop('n2');
$cluster->until_true(sub { $cluster->sql('n1', 'SELECT verdict FROM haops.readiness') eq 'no_majority' }, 'no leader');
like(report(qw(--format markdown)), qr/^1\. No member accepts writes now.*the leader was not queried/ms,
	'an outage is its first sentence');
done_testing();
