# No trouble hides behind another: not the next session of a pool, nor an alert beside one that the receiver refuses.
use strict;
use warnings;
use Test::More;
use HaAlerts;

my $story = HaAlerts->new(receiver => { no_limits => 1 }, channels => { ops => 'feishu' },
	options => 'max_prepared_transactions = 1');
my ($cluster, $receiver) = ($story->cluster, $story->receiver);

sub comes { my ($pattern, $what) = @_; $story->until_taken('feishu:ops', $pattern, 1, 150); return pass($what) }

sub waits_for
{
	my ($table) = @_;

	return $cluster->spawn($table, qw(psql -X -d postgres -h), $cluster->dir, '-p', $cluster->node('n1')->{port}, '-c',
		"TABLE $table");
}

$story->sql("CREATE TABLE a (); CREATE TABLE b (); UPDATE haops.alert_rule SET enabled = true, every = '1 s',
	keep_firing_for = '20 s', threshold = 1 WHERE name = 'lock_wait'");
my $holder = $cluster->session('n1');
$holder->do('BEGIN; LOCK a');
waits_for('a');
comes(qr/warning: n1: session \d+ holds a lock.*pg_haops fix \d+/s, 'a session that blocks is told');
$story->sql("BEGIN; LOCK b; PREPARE TRANSACTION 'left'");
waits_for('b');
$holder->do('COMMIT');
comes(qr/still warning: n1: prepared transaction left holds a lock/, 'and the next holder of the same user');
$story->sql("UPDATE haops.alert_rule SET enabled = true, every = '1 s', threshold = 1
	WHERE name IN ('prepared_transaction', 'long_transaction'); CREATE TABLE c AS SELECT generate_series(1, 500000)");
my $vacuum = $cluster->spawn('vacuum', qw(psql -X -d postgres -h), $cluster->dir, '-p', $cluster->node('n1')->{port},
	'-c', 'SET vacuum_cost_delay = 100; SET vacuum_cost_limit = 1', '-c', 'VACUUM c');
$cluster->pass_time(10);
is(scalar $receiver->taken('feishu:ops', qr/holds a lock/), 2, 'once');
is(scalar $receiver->taken('feishu:ops', qr/left in postgres has been open/), 0, 'and not by the other rule, too');
is($story->sql("SELECT count(*) || ' ' || count(a.rule) FROM pg_stat_progress_vacuum v LEFT JOIN haops.alerts a
	ON a.labels ->> 'session' = v.pid::text WHERE relid = 'c'::regclass"), '1 0', 'a VACUUM is no long transaction');
$story->sql('SELECT pg_cancel_backend(pid) FROM pg_stat_progress_vacuum');
waitpid $vacuum, 0;
$story->sql($_) for "ROLLBACK PREPARED 'left'", 'UPDATE haops.alert_rule SET enabled = false';
comes(qr/closed|resolved/, 'it ends');

$story->sql("CREATE TABLE ra (value int); CREATE TABLE rb (value int); GRANT SELECT ON ra, rb TO haops_alerts;
	UPDATE haops.alert_rule SET enabled = true, every = '1 s', pending_for = '0' WHERE name = 'rule_not_evaluated'");
for (qw(ra rb))
{
	$story->rule($_, query => "TABLE public.$_", summary => 'never');
	$story->sql("DROP TABLE $_");
	comes(qr/n1: could not evaluate alert rules: .*$_/, "that the rule $_ is blind is told");
}

$story->sql("CREATE SEQUENCE s AS int; SELECT setval('s', 2100000000); UPDATE haops.alert_rule
	SET enabled = (name = 'sequence_ends'), every = '1 s'; CREATE SEQUENCE harmless; SELECT nextval('harmless')");
my $query = $story->sql("SELECT query FROM haops.alert_rule WHERE name = 'sequence_ends'");
is($story->sql("SELECT sequence FROM ($query) q"), 's', 'harmless rows do not fill what a rule may return');
comes(qr/public.s in database postgres has used/, 'the other one is told');
$story->sql('ALTER SEQUENCE s AS bigint');
comes(qr/resolved: .*public.s in database postgres has used/, 'and its end');

$story->sql("UPDATE haops.alert_rule SET enabled = (name = 'lag_bytes'), threshold = CASE name WHEN 'lag_bytes' THEN 1
	ELSE threshold END, pending_for = '0', keep_firing_for = '0'");
my $copy = $cluster->dir . '/copy';
$cluster->run_ok(qw(pg_basebackup -R -c fast --no-sync -h), $cluster->dir, '-p', $cluster->node('n1')->{port},
	'-D', $copy);
my $standby = $cluster->spawn('copy', 'postgres', '-D', $copy, '-p', HaOps::free_port(), '-k', $cluster->dir,
	qw(-c shared_preload_libraries= -c cluster_name=n1 -c recovery_min_apply_delay=1h -c ssl=off));
$story->until_sql("CREATE TEMP TABLE t (); SELECT count(*) FROM haops.alerts WHERE rule = 'lag_bytes'", 'it lags');
comes(qr/of WAL behind/, 'a standby that is no member lags');
$query = $story->sql("SELECT query FROM haops.alert_rule WHERE name = 'standby_needs_clone'");
is($story->sql("SELECT node, remedy FROM ($query) q"), 'n1 (not the member)|TABLE haops_brief.replication_lag;',
	'it passes for no member, and its name gets into no command');
kill 'QUIT', $standby;
waitpid $standby, 0;
comes(qr/closed: .*of WAL behind.*no longer connected/s, 'and its death is not called resolved');

$story->rule('r');
$receiver->control({ channel => 'feishu:ops', what => 'answer', status => 403, containing => 'banned', times => 1000 });
$story->sql("INSERT INTO trouble VALUES ('r', 'banned', 99), ('r', 'innocent', 95)");
comes(qr/innocent is at 95/, 'words that a receiver refuses hold up no other alert');
comes(qr/warning: an alert of rule r.*its text is omitted/s, 'and that one comes without them');
$story->until_sql("SELECT count(*) = 0 FROM haops.alert_notification WHERE state NOT IN ('sent', 'merged')",
	'all is sent');

$receiver->control({ channel => 'webhook', what => 'answer', status => 200, body => '{"errcode":430101}',
		containing => 'banned', times => 1000 });
$story->channel(relay => 'webhook');
ok($story->until_taken('webhook:relay', qr/its text is omitted/), 'also when a relay passes the refusal on');

$receiver->control({ channel => 'webhook:relay', what => 'answer', status => 404, times => 3 });
$receiver->control({ channel => 'feishu:ops', what => 'code', code => 19001, containing => 'harmless', times => 3 });
$story->sql("INSERT INTO trouble VALUES ('r', 'harmless', 95)");
ok($story->until_taken($_, qr/harmless is at 95/, 1, 150), 'a wrong address costs an alert no words')
  for 'webhook:relay', 'feishu:ops';

$receiver->control({ channel => 'webhook:relay', what => 'answer', status => 200, body => '{"errcode":130101}',
		containing => 'hasty', times => 3 });
$story->sql("INSERT INTO trouble VALUES ('r', 'hasty', 95)");
ok($story->until_taken('webhook:relay', qr/hasty is at 95/, 1, 150), 'nor does a rate limit behind a relay');
done_testing();
