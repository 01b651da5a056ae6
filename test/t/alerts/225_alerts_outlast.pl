# A trouble outlasts the name, the statistics and the leader by which it was seen; and a short crash is no good news.
use strict;
use warnings;
use Test::More;
use HaAlerts;
use HaBackup;

my $story = HaAlerts->new(nodes => 2, receiver => { no_limits => 1 }, channels => { ops => 'feishu' },
	options => "autovacuum = off\n");
my ($cluster, $receiver) = ($story->cluster, $story->receiver);

sub comes { my ($pattern, $what) = @_; $story->until_taken('feishu:ops', $pattern); return pass($what) }
sub program { return $cluster->run_ok('pg_haops', @_, '--data', $cluster->data('n1')) }

sub enable
{
	return $story->sql("UPDATE haops.alert_rule SET enabled = true, every = '1 s', pending_for = '0',
		keep_firing_for = '0', $_[1] WHERE name = '$_[0]'");
}

# ---- Roles ----

$story->sql("CREATE ROLE vault LOGIN PASSWORD 'pw'");
my $session = $cluster->spawn('vault', qw(env PGPASSWORD=pw psql -X -U vault -d postgres -h 127.0.0.1 -p),
	$cluster->node('n1')->{port}, '-c', 'SELECT pg_sleep(600)');
enable('long_transaction', 'threshold = 1');
comes(qr/transaction open.*user vault/s, 'a long transaction');
is($story->sql("BEGIN; UPDATE haops_internal.alert SET labels = labels || jsonb_build_object('username', current_user);
	SELECT count(*) FROM haops_internal.alert_user WHERE username = 'vault'; ROLLBACK"), 1,
	'who gets the pid of an alert does not get its user');
for my $change ('ALTER ROLE vault RENAME TO other', 'DROP ROLE other')
{
	$story->sql($change);
	is($story->sql("SELECT labels ->> 'username' FROM haops.preview_alert('long_transaction')"), 'vault',
		"is the same after $change");
}
$story->sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE query = 'SELECT pg_sleep(600)'");
waitpid $session, 0;
comes(qr/resolved: .*transaction open/, 'until it ends');
$story->sql("UPDATE haops.alert_rule SET enabled = false");

# ---- Databases ----

$story->sql('CREATE DATABASE shop OID 99999 STRATEGY file_copy');
HaBackup::flip_byte($cluster->data('n1') . '/base/99999/2609', 8000);
$cluster->run(qw(psql -X -d shop -h), $cluster->dir, '-p', $cluster->node('n1')->{port}, '-c', 'TABLE pg_description');
enable('checksum_failure', 'threshold = 0');
comes(qr/damaged page was read in database shop/, 'a damaged page');
$story->sql('ALTER DATABASE shop RENAME TO store');
$story->until_sql("SELECT count(*) FROM haops.alerts WHERE summary ~ 'database store'", 'it has the new name');
is($story->sql("SELECT count(*) FROM haops.alert_history WHERE rule = 'checksum_failure'"), 1, 'which mends nothing');
$story->sql(q{UPDATE haops.alert_rule SET query = replace(query, 'pg_catalog.pg_stat_database c', '(
	SELECT datid, datname, checksum_failures, checksum_last_failure, stats_reset FROM pg_stat_database
	UNION ALL SELECT i, i::name, 0, NULL, NULL FROM generate_series(100, 300) i) c') WHERE name = 'checksum_failure'});
$cluster->pass_time(8);    # the rules are read again
$story->sql('DROP DATABASE store');
comes(qr/closed: .*damaged page/, 'but ends with its database, among hundreds');

# ---- Statistics ----

$story->sql($_) for 'CREATE TABLE b AS SELECT generate_series(1, 1000) AS i', 'ANALYZE b',
  "UPDATE pg_class SET relpages = 200000 WHERE oid = 'b'::regclass";
enable('table_bloat', 'threshold = 30');
comes(qr/public.b in database postgres is bloat/, 'bloat');
$story->sql('ALTER TABLE b ADD COLUMN note text');
ok($story->until_sql("SELECT count(*) FROM haops.alerts WHERE rule = 'table_bloat' AND state = 'unknown'", 'unknown'),
	'is not mended by a new column');

# ---- Causes of causes, in one round ----

for my $rule ([ root => '{}' ], [ cause => '{root}' ], map { [ "effect_$_" => '{cause}' ] } 1 .. 12)
{
	$story->rule($rule->[0], inhibited_by => $rule->[1], summary => '{rule} begins',
		query => "SELECT 99 AS value WHERE '$rule->[0]' <> 'root' AND EXISTS (TABLE public.trouble)", enabled => 'f');
}
$story->sql("INSERT INTO trouble VALUES ('all', 'a', 0);
	UPDATE haops.alert_rule SET enabled = true WHERE summary = '{rule} begins'");
comes(qr/cause begins/, 'a cause that has a cause of its own');
is($story->sql("SELECT count(*) FROM haops.alerts WHERE rule ~ '^effect' AND notified_at IS NOT NULL"), 0,
	'hides what begins with it');
$story->sql("DELETE FROM haops.alert_rule WHERE summary = '{rule} begins'");

# ---- A crash ----

program('pause');
kill 'KILL', $cluster->maintenance_worker('n1');
comes(qr/warning: n1 crashed, and is the leader again/, 'a crash after which the same member leads');
program('resume');
$cluster->until_streaming('n2', 'n1');

# ---- A channel that the next leader lacks ----

my $fewer = File::Temp::tempdir('channels_XXXXXX', TMPDIR => 1, CLEANUP => 1);
$cluster->run_ok('cp', '-p', "$story->{channels}/ops.conf", $fewer);
$cluster->stop('n2');
$cluster->run_ok('sed', '-i', "\$a pg_haops.channel_directory = '$fewer'", $cluster->data('n2') . '/postgresql.conf');
$cluster->start('n2');
$cluster->until_writable(30, 'n1');
$cluster->until_streaming('n2', 'n1');
$story->channel($_ => [ 'webhook', 'url = http://127.0.0.1:1/' ]) for qw(old pager);
enable('channel_failing', 'threshold = 0');
$story->rule('any');
$story->wrong('any', a => 95);
comes(qr/messages to channel pager are not being delivered/, 'a channel fails');
comes(qr/messages to channel old are not being delivered/, 'and another one');
unlink "$story->{channels}/old.conf" or die $!;
comes(qr/closed: .*channel old.*channel's file no longer exists/s, 'which is not called mended when it is deleted');
enable('slot_lost', "query = regexp_replace(query, 'haops_internal.slot_repair.*',
	\$\$'cdc' AS slot FROM haops.cluster WHERE this_server AND member = 'n1'\$\$)");
comes(qr/slot cdc is lost/, 'a slot that only this leader finds');
program(qw(switchover --to n2));
comes(qr/closed: [^\n]*slot cdc/, 'is not called mended by the next one');
comes(qr/closed: .*channel pager/, 'and is not called mended by a leader that lacks it');
$cluster->until_streaming('n1', 'n2');
is($cluster->sql('n1', "SELECT count(*) FROM haops.events WHERE message ~ 'crashed as a primary'"), 1,
	'a switchover is no crash');
done_testing();
