# The page in Chromium: of a cluster that is well, with alerts and hostile names, in a failover, with a member gone.
# A card's link leads to the statement and its plans, also after the failover.
use strict;
use warnings;
use utf8;
use HaAlerts;
use HaWeb;
use JSON::PP;
use MIME::Base64;
use Test::More;

plan skip_all => 'no Playwright: test/setup monitoring' if !-d 'node_modules/playwright-core';
HaOps::shorten(UPKEEP => 60000, HISTORY_FLUSH => 1000);
my $story = HaAlerts->new(class => 'HaWeb', nodes => 3, sync => 1, receiver => { no_limits => 1 },
	channels => { ops => 'feishu' },
	options => "cluster_name = 'shop'\npg_haops.hook_timeout = 60s\npg_haops.statements_interval = 1s\n"
	  . "pg_haops.health_interval = 1s\npg_haops.min_bloat_size = 1MB\npg_haops.min_index_size = 8kB\n"
	  . "autovacuum = off\nshared_preload_libraries = 'pg_haops, pg_stat_statements'");
my $cluster = $story->cluster;
my $dir = $cluster->dir;
local $ENV{HOME} = $dir;
$HaOps::DEADLINE = 60;

sub look
{
	my ($name, $what, $pattern, $query, $width, $action) = @_;
	my $folder = $ENV{PG_HAOPS_SCREENSHOTS};
	my ($status, $out, $error) = $cluster->run('node', 'test/page/look.js',
		'http://' . $cluster->web($name) . '/' . ($query // ''), $pattern,
		$folder && $what !~ / / ? "$folder/$what.png" : '', $width // '', $action // ());
	my $seen = eval { decode_json($out) } // die "no answer from the browser: $error";

	like($seen->{text}, qr/$pattern/s, "$what: it says so") if !$seen->{views};
	is("@{ $seen->{errors} }" . ($seen->{markup} || ''), '', "$what: nothing in the console, no name as markup");
	ok(!$seen->{too_wide} && $seen->{bytes} <= ($seen->{views} ? 400_000 : 250_000),
		"$what: it fits, has $seen->{bytes} bytes, is first painted after $seen->{first_paint_ms} ms, "
		  . "with its figures after $seen->{drawn_ms} ms");
	return $seen;
}

sub document
{
	my ($name, $path) = @_;

	return decode_json(
		$cluster->ask($name, $path, 'GET', Authorization => 'Basic ' . encode_base64('anna:secret', ''))->{content});
}

sub put
{
	my ($path, $content) = @_;

	open(my $file, '>', $path) or die $!;
	print $file $content;
	close $file;
	chmod 0700, $path;
	return;
}

put("$dir/passwords", 'anna:' . crypt('secret', '$6$salt$') . "\n");
chmod 0600, "$dir/passwords";
put("$dir/opening", "#!/bin/sh\nexec flock $dir/held true\n");
$cluster->set($_, "pg_haops.web_password_file = '$dir/passwords'\npg_haops.on_opening = '$dir/opening'")
  for $cluster->names;
$cluster->until_code($_, '/now.json', 401) for $cluster->names;
$cluster->sql('n1', q{CREATE EXTENSION pg_stat_statements; CREATE TABLE orders (i int);
	CREATE TABLE "<u>rental" AS SELECT g % 30000 AS customer, md5(g::text) AS note FROM generate_series(1, 60000) g;
	CREATE INDEX good ON "<u>rental" (customer); CREATE TABLE log AS SELECT g AS i FROM generate_series(1, 60000) g;
	DELETE FROM log WHERE i % 10 > 0; CREATE INDEX one ON log (i); CREATE INDEX two ON log (i); ANALYZE});
$cluster->run_ok('pg_haops', 'switchover', '--to', 'n2', '--data', $cluster->data('n1'));
put("$dir/reader.sql", qq{SELECT 1 / 0;\nSELECT max(note) FROM "<u>rental" WHERE customer = 7 \\watch 0.05\n});
my $reader = $cluster->spawn('reader', 'env', 'PGAPPNAME=<u>till', qw(psql -Xq -d postgres -h), $dir, '-p',
	$cluster->node('n2')->{port}, '-f', "$dir/reader.sql");
$story->sql("UPDATE haops.alert_rule SET enabled = true, every = '1 s', pending_for = '4 s', threshold = 0.5
	WHERE name = 'statement_regression'");
look('n2', 'well', 'All is well.*n1 or n3 would take over without data loss.*Transactions.*Switchover from n1 to n2');
look('n3', 'on a phone, in Chinese', 'n2.*n1.*n3', '?lang=zh&theme=dark', 390);

$story->until_sql("SELECT sum(calls) > 10 FROM haops.statement_activity('-infinity', now() - interval '6 s')
	WHERE query ~ 'max.note' AND EXISTS (SELECT FROM haops.plan_history() WHERE query ~ 'max.note')", 'a baseline');
$story->sql('DROP INDEX good');
my ($link) = @{ ($story->until_taken('feishu:ops', qr/times slower/, 1, 60))[0]{buttons} };
my ($view) = $link =~ m{^http://\Q@{[ $cluster->web('n2') ]}\E/(\?from=.*&to=.*&statement=-?\d+&database=postgres)$};
ok($view, "the card links to the statement on its sender's page: $link");
my $alert = $cluster->until_true(sub { document('n2', '/now.json')->{alerts}[0] }, 'the page has the alert');
like($alert->{text_zh}, qr/SELECT max\(note\)/, 'also in Chinese, an alert on the page has its statement');
kill 'TERM', $reader;
$story->sql('UPDATE haops.alert_rule SET enabled = false');

my @session = map { $cluster->session('n2') } 1 .. 3;
$session[0]->do("SET application_name = 'nightly-export'; BEGIN");
$session[0]->do('SELECT count(*) FROM orders');
$session[1]->do("SET application_name = 'migration'");
$session[1]->begin('ALTER TABLE orders ADD note text');
$cluster->sql('n2', q{INSERT INTO haops.alert_rule (name, query, severity, summary, description, pending_for)
	VALUES ('orders', 'SELECT 1 AS value', 'warning', 'Orders wait for their payment for more than an hour',
		'The payment provider does not answer. Look at its status first.', '0')});
look('n2', 'alerts', 'Running, with.*Orders wait.*nightly-export.*migration.*orders');
my $views = look('n1', 'views', 'rental', '', '', 'views')->{views};
like($views->{table}, qr/<u>rental.*rows\s+60,000.*last analyze.*max\(note\)/s,
	'on a standby, two clicks lead to a table');
like($views->{statements}, qr/total time.*WAL\s+temporary files.*max\(note\)/s, 'the statements have their figures');
like($views->{tables}, qr/public.<u>rental/, 'the tables are listed');
like($views->{running}, qr/n2\s+Lock trees.*nightly-export.*pg_terminate_backend.*migration.*ALTER TABLE/s,
	'and so are the sessions of the leader');
$views = look('n2', 'views_zh', 'rental', '?lang=zh', 390, 'views')->{views};
like("@$views{qw(table statements tables running)}", qr/死元组.*总耗时.*大小.*锁等待树/s,
	'also in Chinese, on a phone');
my $waiter = '<img src=x onerror=alert(1)>';
$session[2]->do("SET application_name = '$waiter'");
$session[2]->begin('SELECT FROM orders');
$cluster->sql('n2', q{INSERT INTO haops.alert_rule (name, query, severity, summary, pending_for)
	VALUES ('hostile', 'SELECT 1 AS value', 'warning',
		E'<script>alert(1)</script>\xE2\x80\xAE' || repeat('W', 150), '0')});
$cluster->sql('n2', 'CREATE DATABASE "<i>crm"');
my $locker = $cluster->session('n2', dbname => '<i>crm');
$locker->do('BEGIN; LOCK pg_class');
$cluster->sql('n2', q{INSERT INTO haops.alert_rule (name, query, summary, databases)
	VALUES ('job', 'SELECT 1 WHERE false', 'a job that cannot log in', '{<i>crm}')});
unlike(look('n2', 'hostile names', "Not watched: <i>crm.*<script>alert.*\Q$waiter", '', 390)->{text},
	qr/\x{202E}/, 'they turn nothing');
$locker->close;
$cluster->sql('n2', $_) for "DELETE FROM haops.alert_rule WHERE name = 'job'", 'DROP DATABASE "<i>crm"';
$session[0]->do('ROLLBACK');
for my $name (qw(n1 n3))
{
	$cluster->until_true(sub {
		$cluster->ask($name, '/activity.json', 'GET', Authorization => 'Basic ' . encode_base64('anna:secret', ''))
		  ->{content} =~ /\Q$waiter/
	}, "$name has the pile-up");
}
$cluster->sql('n2', "DELETE FROM haops.alert_rule WHERE enabled");

$cluster->until_true(sub { $cluster->sql($_, 'SELECT count(*) FROM haops.alerts') eq '0' }, 'no alerts') for qw(n1 n3);

# A hook keeps the next leader from taking writes, for as long as the browser needs.
open(my $held, '>', "$dir/held") or die $!;
flock($held, 2);
$cluster->power_off('n2');
my $next = $cluster->until_true(sub { (grep { $cluster->sql($_, 'SELECT pg_is_in_recovery()') eq 'f' } qw(n1 n3))[0] },
	'a promotion');
look($next, 'failover', '(Failover in progress.*n2 is no longer the leader|No leader).*taking over');
close $held;
my $gone = "Running without n2.*writes would stop.*$next took over from n2, which stopped responding";

my $blocker = qr/nightly-export.*public\.orders.*n2 . pid \d+.*count\(\*\) FROM orders.*migration.*ALTER TABLE/s;
my $seen = look($next, 'blocker', $gone, '', '', 'blocker');
like($seen->{blocker}, $blocker, 'two clicks lead from the chart to the blocker on the lost leader');
like($seen->{text}, qr/Waits\s+Lock . relation.*ran or waited.*ALTER TABLE orders/s, 'with waits and statements');
like($seen->{url}, qr/pick=\d{4}-/, 'the URL has the period');
is($seen->{refusal}, 'The period must start before it ends.', 'a reversed period is refused');
$seen = look($next, 'blocker_zh', 'nightly-export', '?lang=zh&last=15min', '', 'blocker');
like($seen->{text}, qr/阻塞者.*$blocker/s, 'and so in Chinese');

like(look($next, 'overview', 'Bloated tables.*public.log.*Redundant indexes.*covered by', '', 390)->{text},
	qr/22012 division by zero.*<u>till.*Connections by application.*<u>till/s, 'errors and connections are listed');

my $change = 'Advice.*CREATE INDEX.*No longer.*using good on "<u>rental".*DROP INDEX good.*generic plans';
$seen = look($next, 'statement', $change, $view, '', 'statement');
like($seen->{plans}[0]{text}, qr/Old plan.*Index Scan/s, 'the new leader has the old plan');
like($seen->{plans}[1]{text}, qr/New plan.*Seq Scan on .*"<u>rental"/s, 'and the new one');
cmp_ok($seen->{plans}[0]{x}, '<', $seen->{plans}[1]{x}, 'side by side');
like($seen->{selected}, qr/^CREATE INDEX CONCURRENTLY .*\(customer\);\s*$/, 'the advice can be copied');
$cluster->start('n2');
$cluster->until_streaming('n2', $next);
$cluster->until_code('n2', '/replica', 200);
$seen = look('n2', 'statement_zh', 'CREATE INDEX.*DROP INDEX good.*Index Scan.*Seq Scan', "$view&lang=zh", 390);
is($seen->{plans}[0]{x}, $seen->{plans}[1]{x}, "the card's own link works after the rejoin; a phone stacks the plans");

$cluster->set($next, "pg_haops.web_password_file = ''");
$cluster->until_code($next, '/now.json', 200);
$seen = look($next, 'without a password', 'need a login.*pg_haops page NAME.*22012', $view, '', 'stay');
unlike($seen->{text}, qr/\d{15}|max\(note|till|division|DROP/, 'the link then reveals nothing');

undef $cluster;
undef $story;
done_testing();
