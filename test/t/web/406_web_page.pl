# The page in Chromium: of a cluster that is well, with alerts and hostile names, in a failover, with a member gone.
use strict;
use warnings;
use utf8;
use HaWeb;
use JSON::PP;
use MIME::Base64;
use Test::More;

plan skip_all => 'no Playwright: test/setup monitoring' if !-d 'node_modules/playwright-core';
my $pictures = $ENV{PG_HAOPS_PICTURES};
HaOps::shorten(HISTORY_FLUSH => 1000) if !$pictures;
my $cluster = HaWeb->new(nodes => 3, sync => 1, options => ($pictures ? "pg_haops.statements_interval = 10s\n" : '')
	  . "cluster_name = 'shop'\npg_haops.hook_timeout = 60s\n"
	  . "shared_preload_libraries = 'pg_haops, pg_stat_statements'");
my $dir = $cluster->dir;
local $ENV{HOME} = $dir;
$HaOps::DEADLINE = 60;

sub look
{
	my ($name, $what, $pattern, $query, $width, $action) = @_;
	my ($status, $out, $error) = $cluster->run('node', 'test/page/look.js',
		'http://' . $cluster->web($name) . '/' . ($query // ''), $pattern,
		$pictures && $what !~ / / ? "$pictures/$what.png" : '', $width // '', $action // ());
	my $seen = eval { decode_json($out) } // die "no answer from the browser: $error";

	like($seen->{text}, qr/$pattern/s, "$what: it says so");
	is("@{ $seen->{errors} }", '', "$what: nothing in the console");
	ok(!$seen->{too_wide} && $seen->{bytes} <= 200_000,
		"$what: it fits, has $seen->{bytes} bytes, is first painted after $seen->{first_paint_ms} ms, "
		  . "with its figures after $seen->{drawn_ms} ms");
	return $seen;
}

sub put { open(my $file, '>', $_[0]) or die $!; print $file $_[1]; chmod 0700, $_[0]; return }

put("$dir/passwords", 'anna:' . crypt('secret', '$6$salt$') . "\n");
chmod 0600, "$dir/passwords";
put("$dir/opening", "#!/bin/sh\nexec flock $dir/held true\n");
$cluster->set($_, "pg_haops.web_password_file = '$dir/passwords'\npg_haops.on_opening = '$dir/opening'")
  for $cluster->names;
$cluster->until_code($_, '/now.json', 401) for $cluster->names;
$cluster->sql('n1', 'CREATE EXTENSION pg_haops; CREATE EXTENSION pg_stat_statements;
	UPDATE haops.alert_rule SET enabled = false; CREATE TABLE orders (i int)');
$cluster->run_ok('pg_haops', 'switchover', '--to', 'n2', '--data', $cluster->data('n1'));
if ($pictures)
{
	my @at = ('-h', $dir, '-p', $cluster->node('n2')->{port}, 'postgres');
	$cluster->run_ok(qw(pgbench -i -s 2), @at);
	$cluster->spawn('pgbench', qw(pgbench -N -c 8 -R 120 -T 600), @at);
	$cluster->pass_time(40) for 1 .. 2;
}
look('n2', 'well', 'All is well.*n1 or n3 would take over without data loss.*Transactions.*Switchover from n1 to n2');
look('n3', 'on a phone, in Chinese', 'n2.*n1.*n3', '?lang=zh&theme=dark', 390);

my @session = map { $cluster->session('n2') } 1 .. 3;
$session[0]->do("SET application_name = 'nightly-export'; BEGIN");
$session[0]->do('SELECT count(*) FROM orders');
$session[1]->do("SET application_name = 'migration'");
$session[1]->begin('ALTER TABLE orders ADD note text');
$cluster->sql('n2', q{INSERT INTO haops.alert_rule (name, query, severity, summary, description, pending_for)
	VALUES ('orders', 'SELECT 1 AS value', 'warning', 'Orders wait for their payment for more than an hour',
		'The payment provider does not answer. Look at its status first.', '0')});
look('n2', 'alerts', 'Running, with.*Orders wait.*nightly-export.*migration.*orders');
my $waiter = $pictures ? 'checkout' : '<img src=x onerror=alert(1)>';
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
$cluster->pass_time(20) if $pictures;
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
$cluster->pass_time(15) if $pictures;

# A hook keeps the next leader from taking writes, for as long as the browser needs.
open(my $held, '>', "$dir/held") or die $!;
flock($held, 2);
$cluster->power_off('n2');
my $next = $cluster->until_true(sub { (grep { $cluster->sql($_, 'SELECT pg_is_in_recovery()') eq 'f' } qw(n1 n3))[0] },
	'a promotion');
look($next, 'failover', '(Failover in progress.*n2 is no longer the leader|No leader).*taking over');
close $held;
my $gone = "Running without n2.*writes would stop.*$next took over from n2, which stopped responding";
look($next, 'gone', $gone, '?theme=dark') if $pictures;

my $blocker = qr/nightly-export.*public\.orders.*n2 . pid \d+.*count\(\*\) FROM orders.*migration.*ALTER TABLE/s;
my $seen = look($next, 'blocker', $gone, '', '', 'blocker');
like($seen->{blocker}, $blocker, 'two clicks lead from the chart to the blocker on the lost leader');
like($seen->{text}, qr/Waits\s+Lock . relation.*ran or waited.*ALTER TABLE orders/s, 'with waits and statements');
like($seen->{url}, qr/pick=\d{4}-/, 'the URL has the period');
is($seen->{refusal}, 'The period must start before it ends.', 'a reversed period is refused');
$seen = look($next, 'blocker_zh', 'nightly-export', '?lang=zh&last=15min', '', 'blocker');
like($seen->{text}, qr/阻塞者.*$blocker/s, 'and so in Chinese');

undef $cluster;
done_testing();
