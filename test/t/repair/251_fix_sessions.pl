# alerts, fix and silence on a cluster: each acts on exactly its session, from any member, and says who did it.
use strict;
use warnings;
use HaAlerts;
use JSON::PP qw(decode_json);
use Test::More;

my $story = HaAlerts->new(nodes => 2, witnesses => 1, receiver => { no_limits => 1 },
	channels => { ops => 'feishu', chief => [ 'feishu', 'escalate_after = 6s' ] },
	options => "max_prepared_transactions = 2\nmax_connections = 40\nmax_standby_streaming_delay = -1\n");
my $c = $story->cluster;
$c->trust_socket($_) for qw(n1 n2);
local $ENV{SUDO_USER} = 'lin';

sub enable
{
	my ($rule, $threshold) = @_;

	return $story->sql("UPDATE haops.alert_rule SET enabled = (name = '$rule'), every = '1 s', pending_for = '0',
		keep_firing_for = '0', threshold = CASE name WHEN '$rule' THEN $threshold ELSE threshold END
		WHERE enabled OR name = '$rule'");
}

sub number_of
{
	my ($repair) = @_;

	return $story->until_sql("SELECT max(number) FROM haops.alerts WHERE repair = '$repair' AND state = 'firing'",
		"an alert has the repair $repair");
}

# Returns the exit code, and all that the command has said.
sub program
{
	my ($node, @words) = @_;
	my ($status, @said) = $c->run('pg_haops', @words, '--data', $c->data($node));

	return "$status: " . join '', @said;
}

sub lives { return $c->sql($_[0], 'SELECT count(*) FROM pg_stat_activity WHERE pid = ' . $_[1]->pid) }

$story->sql('CREATE TABLE orders (id int); CREATE ROLE watcher LOGIN IN ROLE pg_monitor;
	CREATE ROLE duty LOGIN IN ROLE haops_operator, haops_alerts; CREATE ROLE app LOGIN CONNECTION LIMIT 6');
is(program('n2', 'alerts'), "0: no alert is firing\n", 'nothing fires at first');

subtest 'a blocker' => sub {
	my ($holder, $waiter) = map { $c->session('n1', application_name => $_) } "it\\'s", 'web';

	enable('lock_wait', 2);
	$holder->do('BEGIN; LOCK orders');
	$waiter->begin('TABLE orders');
	my ($card) = $story->until_taken('feishu:ops', qr/holds a lock/);
	my ($number) = $card->{text} =~ /To end the blocker: pg_haops fix (\d+)\s+To silence: pg_haops silence \1 --for 2h/;
	ok($number, 'its card has two short commands') or diag($card->{text});
	like(program('n2', 'alerts'), qr/^0: $number +warning, lock_wait.*holds a lock.*pg_haops fix $number/s,
		'a standby lists it');
	is(decode_json(program('n2', qw(alerts --json)) =~ s/^0: //r)->[0]{repair}, 'blocker', 'also as JSON');
	like(program('n2', 'fix', $number), qr/^1: .*pg_terminate_backend.*cannot be undone.*no terminal.*--yes/s,
		'fix shows what it would do, and needs a confirmation');
	like(program('n2', 'fix', $number, qw(--dry-run --language zh)), qr/^0: .*终止阻塞者: 会话 \d+.*无法撤销/s,
		'also in Chinese');
	like($c->session('n1', user => 'watcher')->error("SELECT haops_internal.repair_begin($number, '', 'lin')"),
		qr/only superusers and members of haops_operator/, 'a monitor may not repair');
	like($c->session('n2')->error("SELECT haops.fix($number)"), qr/must be repaired on member n1/,
		'SQL names the right member');
	$c->sql('n1', "SELECT haops_internal.repair_begin($number, 'another', NULL)");
	like($story->until_sql('SELECT max(error) FROM haops.repairs', 'it fails'), qr/has changed since it was shown/,
		'only the plan that was shown runs');
	is(lives('n1', $holder), 1, 'nothing has been touched so far');

	like(program('n2', 'fix', $number, '--yes'), qr/^0: .*the repair is done\nit has helped/s, 'with --yes it acts');
	is(eval { $waiter->finish; 'free' }, 'free', 'and the waiter goes on');
	like(($story->until_taken('feishu:ops', qr/was repaired/))[0]{text}, qr/alert $number is done, by lin/,
		'the channel hears who did it');
	like($story->sql('SELECT string_agg(message, $$;$$) FROM haops.events'), qr/repair blocker .* by lin: session/,
		'and so does haops.events');
	like(program('n1', 'fix', $number, '--yes'), qr/^1: .*alert $number has already ended/, 'then it has ended');
	like(program('n1', qw(fix 999 --yes)), qr/^1: .*there is no alert 999/, 'an unknown number');
	like(program('n1', qw(fix x)), qr/^2: /, 'and a word are refused');
};

subtest 'an idle transaction on a standby' => sub {
	my $idle = $c->session('n2');

	$idle->do('BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE orders');
	enable('idle_in_transaction', 1);
	my $number = number_of('idle');
	$story->sql(q{UPDATE haops.alert_rule SET keep_firing_for = '1 h' WHERE enabled});
	$idle->do('COMMIT; BEGIN');
	like(program('n1', 'fix', $number, '--yes'), qr/^1: .*no longer holds, so nothing was done/,
		'a later transaction of the same pid is spared');
	$idle->do('COMMIT; BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE orders');

	# Replay now waits for this session, so the standby's own table never learns of the new transaction.
	$story->sql('TRUNCATE orders');
	$c->until_true(sub { program('n1', 'fix', $number, '--dry-run') =~ /^0/ }, 'the alert is about the new one');
	like(program('n1', 'fix', $number, qw(--yes --no-wait)), qr/^0: /, 'the command goes to that member');
	is(lives('n2', $idle), 0, 'and ends it there');
};

subtest 'a prepared transaction' => sub {
	my $duty = $c->session('n1', user => 'duty');

	enable('prepared_transaction', 0);
	$story->sql(q{CREATE DATABASE "商 店"});
	$c->session('n1', dbname => '商 店')->do(q{BEGIN; CREATE TABLE t (); PREPARE TRANSACTION 'pay''; roll'});
	like(program('n1', 'fix', number_of('prepared'), '--dry-run'), qr/商 店/, 'English output keeps a Chinese name');
	like($duty->do('SELECT statements, risk FROM haops.fix(' . number_of('prepared') . ')'),
		qr/^ROLLBACK PREPARED 'pay''; roll'.*lost permanently/, 'an operator repairs it from another database');
	ok($story->until_sql('SELECT count(*) = 0 FROM pg_prepared_xacts', 'it is gone'), 'whatever its name');
	is($story->until_sql(q{SELECT max(started_by) FROM haops.repairs WHERE repair = 'prepared'}, 'a row'), 'duty',
		'under his own name');
};

subtest 'a slot' => sub {
	my $alert = q{FROM haops.alerts WHERE labels ->> 'slot' = 'nightly' AND state = 'firing'};
	my $abandon = sub {
		my $long_ago = time - 27 * 3600;

		$story->sql('CHECKPOINT');
		utime($long_ago, $long_ago, $c->data('n1') . "/pg_replslot/$_[0]/state") or die "$_[0]: $!";
	};

	enable('slot_unread', 1);
	$story->sql(q{UPDATE haops.alert_rule SET keep_firing_for = '1 h' WHERE enabled});
	$story->sql(q{SELECT pg_create_physical_replication_slot('nightly', true)});
	my $number = $story->until_sql("SELECT max(number) $alert", 'it fires');
	like(program('n1', 'fix', $number, '--yes'), qr/^1: .*has no repair/, 'one that was read today is spared');
	$abandon->('nightly');
	$story->until_sql("SELECT max(repair) $alert", 'it is taken for abandoned');
	$story->sql(q{SELECT pg_replication_slot_advance('nightly', pg_current_wal_flush_lsn())});
	like(program('n1', 'fix', $number, '--yes'), qr/^1: .*(?:no longer holds|has no repair)/, 'so is one that returns');
	$story->sql('INSERT INTO orders VALUES (1); CHECKPOINT');
	ok($story->until_sql("SELECT bool_and(repair IS NULL) $alert", 'it is withdrawn'), 'which loses its repair');
	$story->sql(q{UPDATE haops.alert_rule SET keep_firing_for = '0' WHERE enabled});
	$abandon->('nightly');
	$story->until_sql("SELECT max(repair) $alert", 'it is abandoned again');
	like(program('n2', 'fix', $number, '--yes'), qr/^0: .*copy everything again.*has helped/s,
		'an abandoned one is dropped');
};

subtest 'a rule cannot smuggle a repair in' => sub {
	my ($duty, $victim) = map { $c->session('n1', user => $_) } qw(duty postgres);
	$victim->do('BEGIN; SELECT txid_current()');
	my $label = $story->sql("SELECT haops_internal.session_repair('idle', " . $victim->pid . ')');

	$story->sql('UPDATE haops.alert_rule SET enabled = false');
	$duty->do("INSERT INTO haops.alert_rule (name, query, every, summary)
		VALUES ('own', \$\$SELECT '$label' AS repair\$\$, '1 s', 'by its query');
		UPDATE haops.alert_rule SET enabled = true, every = '1 s', pending_for = '0', threshold = 0,
			labels = '{\"repair\": \"$label\"}' WHERE name = 'connections_over_200';
		UPDATE haops.alert_rule SET enabled = true, every = '1 s', query = \$\$SELECT 1e9 AS value, 'd' AS database,
			'u' AS username, '$label' AS repair\$\$ WHERE name = 'long_transaction'");
	$story->until_sql("SELECT count(DISTINCT rule) = 3 FROM haops.alerts WHERE number > 0 AND labels ? 'repair'",
		'all three fire');
	is($story->sql('SELECT count(repair) FROM haops.alerts'), 0, 'none has a repair');
	like($duty->error('SELECT haops.fix(max(number)) FROM haops.alerts'), qr/has no repair/, 'and none runs');
	$story->sql('UPDATE haops.alert_rule SET enabled = false');
};

subtest 'silence and escalation' => sub {
	$story->rule('queue');
	$story->wrong('queue', '!a*' => 95, '!ab' => 95, 'night' => 96);
	my $number = $story->until_sql(q{SELECT max(number) FROM haops.alerts WHERE labels ->> 'thing' = '!a*'},
		'it fires');
	like(program('n2', 'silence', $number, qw(--for 30min)), qr/^0: alert $number is silenced until/, 'on a standby');
	is($story->sql('SELECT created_by, ends_at - starts_at FROM haops.alert_silence'), 'lin|00:30:00', 'it is stored');
	like(($story->until_taken('feishu:ops', qr/was silenced/))[0]{text}, qr/by lin/, 'the channel hears who did it');
	$story->until_taken('feishu:chief', qr/night is at/);
	is($story->sql(q{SELECT string_agg(labels ->> 'thing', ',') FROM haops.alerts WHERE suppressed_by > ''}), '!a*',
		'it covers only its alert');
	ok($story->sql(q{SELECT bool_and(n.created_at >= a.fired_at + '6 s') FROM haops.alert_notification n
		JOIN haops.alert_history a USING (alert_id) WHERE channel = 'chief'}) eq 't', 'an escalation comes late');
	is(scalar(() = $story->receiver->taken('feishu:chief', qr/a\* is at|was silenced|was repaired/)), 0,
		'and gets neither a silenced alert nor an event');
};

subtest 'leaked connections' => sub {
	my @leaked = map { $c->session('n1', user => 'app', application_name => "mail\\'er") } 1 .. 4;
	my ($busy, $web) = map { $c->session('n1', user => 'app', application_name => $_) } "mail\\'er", 'web';

	local $HaOps::DEADLINE = 120;
	$busy->do('BEGIN');
	enable('connection_limit', 80);
	like(program('n1', 'fix', number_of('connections'), '--yes'), qr/^0: .*\d connections of user app.*helped/s,
		'are closed');
	is(join('', map { lives('n1', $_) } $leaked[0], $busy, $web), '011',
		'but no transaction, and no other application');
};

done_testing();
