# No alert is lost before the queue, and "resolved" is true. The numbers are those of "Telling the truth" in
# docs/internals/alerts.md.
use strict;
use warnings;
use utf8;
use Test::More;
use HaAlerts;
use HaBackup;

my $story = HaAlerts->new(nodes => 3, receiver => { no_limits => 1 });
my ($cluster, $receiver) = ($story->cluster, $story->receiver);

sub told { return scalar $receiver->taken('feishu:ops', $_[0]) }
sub comes { my ($pattern, $what) = @_; $story->until_taken('feishu:ops', $pattern); return pass($what) }
sub said { $cluster->sql_or_error($story->leader, $_[0]); return $cluster->{error} }
sub program { return join '', ($cluster->run('pg_haops', @_, '--data', $cluster->data('n1')))[ 1, 2 ] }

sub until_state
{
	my ($rule, $state) = @_;

	return $story->until_sql("SELECT count(*) FROM haops.alerts WHERE rule = '$rule' AND state = '$state'",
		"$rule is $state");
}

# ---- Channels ----

$story->rule('early', summary_zh => '{thing} 已达 {value}', unit => 'bytes');
$story->wrong('early', a => 95e6);
until_state('early', 'firing');
is($story->sql('SELECT notified_at IS NULL FROM haops.alerts'), 't', '1 without a channel nobody was told');
$story->sql("UPDATE haops.alert_rule SET every = '1 h' WHERE name = 'early'");
$story->channel(ops => 'feishu');
comes(qr/warning: a is at 91 MB/, '1 a new channel gets what fires');
$story->channel(zh => [ 'feishu', 'language = zh' ]);
ok($story->until_taken('feishu:zh', qr/警告：a 已达 91 MB/), '1 and the next one, in its own language');
is(told(qr/a is at/), 1, '1 but not the first one again');
$story->wrong('early', a => 12);
$story->sql("UPDATE haops.alert_rule SET every = '1 s' WHERE name = 'early'");
comes(qr/resolved: a is at 91 MB.*It lasted \d+ s.*The value is now 12 B/s, 'every counts at once; the end says all');
like(said("UPDATE haops.alert_rule SET channels = '{ops,opps}' WHERE name = 'early'"), qr/no channel "opps"/,
	'1 an unknown channel is refused');

my $conf = $cluster->data('n2') . '/postgresql.auto.conf';
$cluster->run_ok('sh', '-c', "echo pg_haops.channel_directory = nowhere >>$conf");
$cluster->$_('n2') for qw(stop start);
$cluster->until_true(sub { program('doctor') =~ /n2 does not have the channel ops, which n1 has/ },
	'doctor sees it');
pass('1 doctor compares the channels');
$cluster->run_ok('sed', '-i', '/nowhere/d', $conf);
$cluster->$_('n2') for qw(stop start);

$story->sql("UPDATE haops.alert_rule SET enabled = true, every = '1 s', pending_for = '0', keep_firing_for = '0'
	WHERE name = 'channel_failing'");
$receiver->control({ channel => 'webhook', what => 'answer', status => 200, times => 1000,
		body => '"{\"code\":19021,\"msg\":\"sign match fail\",\"to\":\"/hook/abc-secret\"}"' });
$story->channel(relay => 'webhook');
$story->wrong('early', z => 95e6);
comes(qr/messages to channel relay are not being delivered.*could not forward the message.*19021/s,
	'2 a refusal inside HTTP 200 is told to the others');
is($story->sql("SELECT haops_internal.answer_zh(answer) ~ '^[^a-z]{8,}HTTP 200[^a-z]+\$' FROM haops.alert_channel
	WHERE name = 'relay'"), 't', '2 in Chinese, too');
is(told(qr/abc-secret/), 0, '2 without what could be its address');
$story->drop_channel($_) for qw(relay zh);
$story->right('early', 'z');

# ---- Resolved is true ----

$story->rule('many');
$story->wrong('many', old => 91);
comes(qr/old is at 91/, 'one fires');
$story->sql("INSERT INTO trouble SELECT 'many', 'm' || i, 100 + i FROM generate_series(1, 120) i");
comes(qr/m120 is at 220/, '3 of too many rows the worst count');
until_state('many', 'unknown');
is(told(qr/resolved: old|m1 is at/), 0, '3 and the rest is unknown');
$story->sql("DELETE FROM haops.alert_rule WHERE name = 'many'");
comes(qr/closed: old is at 91/, '3 what ends with its rule is not called resolved');

$story->rule('level', critical_threshold => 95, end_threshold => 80);
$story->wrong('level', b => 91);
comes(qr/warning: b is at 91/, 'a warning');
$story->wrong('level', b => 99);
comes(qr/critical: b is at 99/, '3 becomes critical');
$story->wrong('level', b => 92);
comes(qr/down to warning: b is at 92.*no longer critical, but is still firing/s, '3 and a warning again');
for my $value (85, 91, 86)
{
	$story->wrong('level', b => $value);
	$story->until_sql("SELECT value = '$value' FROM haops.alerts WHERE rule = 'level'", "it is at $value");
}
$story->wrong('level', b => 'NULL');
until_state('level', 'unknown');
is(told(qr/b is at/), 3, '3, 4 neither NULL nor a value around the threshold makes a message');
$story->wrong('level', b => 70);
comes(qr/resolved: b is at 92.*The value is now 70/s, '4 the threshold for the end does');

$story->rule('cause');
$story->rule('effect', severity => 'critical', inhibited_by => '{cause}');
$story->wrong('cause', small => 91);
comes(qr/warning: small/, 'a warning');
$story->wrong('effect', great => 91);
comes(qr/critical: great/, 'hides nothing critical');
$story->sql("UPDATE haops.alert_rule SET threshold = 95 WHERE name IN ('cause', 'effect')");
comes(qr/closed: $_/, '3 a higher threshold mends nothing') for qw(small great);

my $ticking = "SELECT thing, clock_timestamp()::text AS seen, value, now() - interval '3 h' AS since
	FROM public.trouble WHERE rule = 'ticking'";
$story->rule('ticking', query => $ticking, identified_by => '{thing}', pending_for => '2 s');
$story->wrong('ticking', c => 95);
comes(qr/c is at 95.*for 3 h/s, '5 a label that changes does not hold it back; it is told since when the trouble is');
like(said("BEGIN; UPDATE haops.alert_rule SET identified_by = NULL WHERE name = 'ticking';
	SELECT haops.preview_alert('ticking'); ROLLBACK"), qr/WARNING: .*identify its alerts/, '5 the preview warns');
like(said("BEGIN; INSERT INTO haops.alert_rule (name, query) VALUES ('x', 'SELECT now() AS seen'); ROLLBACK"),
	qr/WARNING: +each change of column "seen"/, '5 and so does writing a rule with a time among its labels');
like(said("UPDATE haops.alert_rule SET identified_by = '{think}' WHERE name = 'ticking'"), qr/lists "think"/,
	'5 a column that there is not is refused');

$story->sql('CREATE TABLE hidden AS SELECT 99 AS value; CREATE ROLE shop; ALTER TABLE hidden OWNER TO shop;
	CREATE VIEW shown AS TABLE hidden; GRANT SELECT ON hidden, shown TO haops_alerts');
$story->rule('blind', query => 'SELECT coalesce(max(value), 0) AS value FROM public.hidden', summary => 'blind');
comes(qr/warning: blind/, 'a rule on a table');
$story->sql("ALTER TABLE hidden OWNER TO CURRENT_USER; ALTER TABLE hidden ENABLE ROW LEVEL SECURITY;
	CREATE POLICY own ON hidden USING (current_user = 'shop')");
until_state('blind', 'unknown');
like($story->sql("SELECT why FROM haops.alert_evaluation WHERE rule = 'blind' AND NOT known"),
	qr/row-level security.*read the table through a view/,
	'3 row security ends no alert: the rule says that it is blind');
$story->sql("ALTER TABLE hidden OWNER TO shop;
	UPDATE haops.alert_rule SET query = 'SELECT value FROM public.shown' WHERE name = 'blind'");
is($story->sql("SELECT value FROM haops.preview_alert('blind')"), 99, 'and the way out that it names is one');
for my $view (qw(pg_catalog.pg_stats pg_catalog.pg_sequences information_schema.columns))
{
	like(said("UPDATE haops.alert_rule SET query = 'SELECT count(*) AS value FROM $view' WHERE name = 'blind'"),
		qr/WARNING: .*$view shows only objects/, "a rule on $view is warned of");
	like($story->sql("SELECT note FROM haops.preview_alert('blind')"), qr/$view shows only objects/, 'and says so');
}
like(said(q{UPDATE haops.alert_rule SET query = $$SELECT 99 AS value WHERE current_setting('synchronous_commit') > ''$$
	WHERE name = 'blind'}), qr/WARNING: .*reset_val/, 'and so is one on a setting that the worker changes');
$story->sql("DELETE FROM haops.alert_rule WHERE name = 'blind'");

# ---- Silences ----

like(said(q{SELECT haops.silence('1 s', 'x', '{"rule": "tiking"}')}), qr/nothing: no rule is named/, '6 a misspelling');
like(said(q{SELECT haops.silence('1 s', 'x', '{"node": "n9"}')}), qr/nothing: no node is named/, '6 of a node');
like(said(qq{SELECT haops.silence('1 s', 'x', '$_')}), qr/silences nothing/, "6 $_")
  for '{"rule": "commits_wait", "node": "n1"}', '{"cluster": "story"}', '{"rule": "lock_wait", "user": "app"}';
like(said(q{SELECT haops.silence('1 s', 'x', '{"rule": "*"}')}), qr/silences all/, '6 and one that takes everything');
my ($line) = ($receiver->taken('feishu:ops', qr/c is at 95/))[0]{text} =~ /To silence: (.*)/;
$story->cluster->run_ok(split(' ', $line), '--data', $story->cluster->data($story->sql_node));
my $silence = $story->sql(q{SELECT max(id) FROM haops.alert_silence});
$story->until_sql("SELECT suppressed_by FROM haops.alerts WHERE rule = 'ticking'", 'it is silenced');
$story->sql("SELECT haops.unsilence($silence)");
comes(qr/still warning: c is at 95/, "6 the card's line silences it, and the end of that is told");

unlike(said(qq{SELECT haops.silence('1 h', 'slots', '{"slot": "$_"}')}), qr/failover/, "6 slots $_") for '*', '!a';
$story->rule('slotless');
$story->wrong('slotless', bystander => 97);
comes(qr/warning: bystander is at 97/, '6 a silence for all slots hides nothing that has no slot');

$story->rule('worst', identified_by => '{}');
like(said(q{SELECT haops.silence('1 h', 'known', '{"rule": "worst", "thing": "scratch"}')}),
	qr/does not silence worst/, '6 a silence for one row of an alert says that it does nothing');
$story->wrong('worst', scratch => 99, shop => 95);
comes(qr/warning: scratch is at 99/, '6 and does not hide the other rows');

$story->rule('nodes', identified_by => '{}', summary => 'worst is {node}',
	query => "SELECT thing AS node, value FROM public.trouble WHERE rule = 'nodes'");
like(said(q{SELECT haops.silence('1 h', 'work', '{"rule": "nodes", "node": "n3"}')}), qr/does not silence nodes/,
	'6 nor does one for a node that is only a row');
$story->wrong('nodes', n3 => 99, n2 => 95);
comes(qr/warning: worst is n3/, '6 or it would hide the other nodes');
$story->sql("DELETE FROM haops.alert_rule WHERE name IN ('worst', 'nodes')");

$story->rule('lost');
$silence = $story->sql(q{SELECT haops.silence('1 h', 'work', '{"rule": "lost"}')});
$cluster->pass_time(2);
$story->wrong('lost', page => 95);
until_state('lost', 'firing');
$story->wrong('lost', page => 'NULL');
until_state('lost', 'unknown');
$story->sql(qq{SELECT haops.unsilence($silence), haops.silence('30 s', 'work', '{"node": "n1", "rule": "lost"}')});
comes(qr/warning: state unknown; last seen: page is at 95/,
	'6 what has fired, and is unknown since, is told; it is not about the leader');

is($story->sql("BEGIN; SET LOCAL timezone = 'Europe/Berlin'; INSERT INTO haops.alert_silence (starts_at, ends_at, every,
	comment) VALUES ('2024-10-27 01:00', '2024-10-27 05:00', '1 day', 'autumn');
	SELECT DISTINCT ends_at - starts_at FROM haops.silences WHERE comment = 'autumn'; ROLLBACK"), '05:00:00',
	'6 every window is as long as the first, in which the clocks have changed');
is($story->sql("BEGIN; SET LOCAL timezone = 'UTC';
	SELECT FROM haops.silence('23 h 30 min', 'spring', '{}', '2025-03-29 12:00Z', '1 day');
	SET LOCAL timezone = 'Europe/Berlin';
	SELECT haops.unsilence(id) FROM haops.alert_silence WHERE comment = 'spring'; ROLLBACK") =~ s/^\s+//r, 't',
	'6 and it can be ended from any time zone');
$silence = $story->sql("SELECT haops.silence('1 h', 'nightly',
	starts_at => now() - interval '72 h 1 min', every => '24 h')");
is($story->sql("SELECT count(*) FILTER (WHERE active), count(*) FILTER (WHERE starts_at > now())
	FROM haops.silences WHERE id = $silence"), '1|1', '6 a window that comes again');
$cluster->pass_time(3);    # each node reads the silences every second
program(qw(switchover --to n2));
program(qw(status --wait 60));
$story->sql("SELECT haops.unsilence($silence)");
$cluster->pass_time(2);
program('pause');
comes(qr/failover is paused/, 'an event after the silence');
is(told(qr/handed over/), 0, '6 but none that has happened in it');
program('resume');

# ---- A member leaves ----

$story->rule('everywhere', evaluate_on => 'standbys', query => 'SELECT 99 AS value', summary => 'on {node}');
comes(qr/on n3/, 'an alert of a standby');
$story->sql("UPDATE haops.alert_rule SET enabled = true, every = '1 s', pending_for = '0', keep_firing_for = '0'
	WHERE name = 'replay_paused'");
$cluster->until_true(sub { $cluster->sql('n3',
	"SELECT count(*) FROM haops.alert_rule WHERE name ~ '^replay' AND enabled") },
	'n3 follows');
$cluster->sql('n3', 'SELECT pg_wal_replay_pause()');
comes(qr/n3: replay is paused/, 'and one about it');
$cluster->kill_postmaster('n3');
until_state('replay_paused', 'unknown');
program(qw(leave --member n3));
comes(qr/closed: $_/, '7 end when that has left') for 'on n3', 'n3: replay';
is(told(qr/resolved: (on )?n3/), 0, '7 and neither that nor its silence is called resolved');
$story->until_sql("SELECT count(*) = 0 FROM haops.alert_evaluation WHERE node = 'n3'", 'nothing is left of n3');

# ---- All are stopped, and too few come back ----

$story->sql(q{SELECT haops.silence('1 h', 'work', '{"node": "n1"}')});
$cluster->pass_time(2);
$cluster->kill_postmaster($_) for qw(n1 n2);
$cluster->start('n1');
comes(qr/critical: no leader/, 'that nobody leads is told by a member that has just started, silenced or not');

# ---- The clock was a year behind at the start ----

my $lone = HaAlerts->new(alone => 1, options => "shared_preload_libraries = 'pg_haops'");
my $dir = $lone->cluster->dir;
$cluster->run_ok($ENV{CC} // 'cc', qw(-shared -fPIC -O2 -o), "$dir/wall_clock.so", 'test/t/wall_clock.c');
HaBackup::write_file("$dir/clock", pack('q', -365 * 86400));
$lone->cluster->stop('n1');
{
	local @ENV{qw(LD_PRELOAD WALL_CLOCK)} = (HaOps::preload("$dir/wall_clock.so"), "$dir/clock");
	$lone->cluster->start('n1');
}
$lone->rule('boot');
$lone->wrong('boot', d => 95);
$lone->until_sql('SELECT count(*) FROM haops.alerts', 'it fires');
open(my $clock, '+<', "$dir/clock") or die $!;
syswrite $clock, pack('q', 0);
ok($lone->until_sql("SELECT to_timestamp($^T) < starts_at AND starts_at < now() FROM haops.alerts", 'it is corrected'),
	'8 since when it fires is corrected with the clock');
done_testing();
