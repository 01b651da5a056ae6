# What the page is drawn from: one verdict on all members, changes as data, and a member that is being cloned.
use strict;
use warnings;
use HaWeb;
use JSON::PP;
use Test::More;

my $cluster = HaWeb->new(nodes => 3,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.auto_clone = on\n"
	  . "max_slot_wal_keep_size = 16MB\nwal_keep_size = 0\nmin_wal_size = 32MB\nmax_wal_size = 32MB");
my $dir = $cluster->dir;

sub document { return eval { decode_json($cluster->ask($_[0], $_[1] // '/now.json')->{content}) } // {} }
sub until_now
{
	my ($name, $what, $holds) = @_;
	return $cluster->until_true(sub { local $_ = document($name); $_->{at} && $holds->() && $_ }, "$name: $what");
}

# The page, SQL and the program, on each of these members.
sub all_say
{
	my ($code, @names) = @_;

	for my $name (@names)
	{
		my @said;

		eval { $cluster->until_true(sub {
			@said = map { $_ // '?' } document($name)->{verdict}{code}, ($cluster->status($name) // {})->{verdict},
			  scalar $cluster->sql_or_error($name, 'SELECT verdict FROM haops.readiness');
			"@said" eq "$code $code $code";
		}, 'they agree') } or die "$name says @said, and not $code";
	}
	return pass("$code, on @names");
}

$cluster->sql('n1', 'CREATE EXTENSION pg_haops; UPDATE haops.alert_rule SET enabled = false');
$cluster->until_true(sub { $cluster->sql($_, "SELECT to_regclass('haops.readiness')") }, 'replayed') for qw(n2 n3);
all_say('well', qw(n1 n2 n3));
is($cluster->code('n2', '/'), 503, '/ is a health check');
my $page = $cluster->ask('n2', '/', 'GET', Accept => 'text/html');
like($page->{content} . $page->{headers}{'content-security-policy'}, qr/<html.*default-src 'none'/s,
	'and the page for a browser');
my $now = until_now('n3', 'the pages', sub { 3 == grep { $_->{page} } @{ $_->{members} } });
is($now->{members}[0]{page}, 'http://' . $cluster->web('n1'), 'members know where the pages are');
is("@{ $now->{next}{members} }", 'n2 n3', 'equal standbys are both named');
ok($now->{next}{lossless}, 'and would keep every commit');
$cluster->sql('n1', 'ALTER DATABASE template1 SET synchronous_commit = off');
ok(until_now('n3', 'no promise', sub { !$_->{next}{lossless} && $_->{cluster}{relaxed} }),
	'nobody promises that asynchronous commits are kept');

$cluster->run_ok('pg_haops', 'pause', '--data', $cluster->data('n1'));
all_say('paused', qw(n1 n2));
$cluster->run_ok('pg_haops', 'resume', '--data', $cluster->data('n1'));
$cluster->sql('n3', 'SELECT pg_wal_replay_pause()');
all_say('unwell', qw(n1 n2));
is(document('n2')->{members}[2]{reason}, 'replay paused', 'with the reason');
like(document('n2')->{members}[2]{remedy_zh}, qr/^\P{ASCII}+ SELECT pg_wal_replay_resume/, 'and a Chinese remedy');
is( $cluster->sql('n2', q{SELECT string_agg(p.code || ' ' || b.code, ', ' ORDER BY p.code)
		FROM haops_internal.cluster_problems('zh') p JOIN haops_internal.member_blocks() b USING (member)
		WHERE member = 'n3'}),
	'member_blocked paused_replay', 'SQL has the same diagnosis');
is($cluster->sql('n2', q{SELECT bool_and(code <> 'unknown') FROM haops_internal.localized_events('zh')}),
	't', 'every event has a code');
$cluster->sql('n3', 'SELECT pg_wal_replay_resume()');

# ---- Without a password no texts ----

$cluster->sql('n1', q{INSERT INTO haops.alert_rule (name, query, severity, summary, pending_for)
	VALUES ('mine', 'SELECT 1 AS value', 'critical', 'a secret', '0')});
$now = until_now('n2', 'an alert', sub { $_->{verdict}{code} eq 'alerts' && @{ $_->{alerts} } });
is("$now->{verdict}{level} $now->{alerts}[0]{text}", 'critical mine', 'an alert is shown by its rule');
unlike(encode_json($now), qr/secret/, 'and not by its text');
$cluster->sql('n1', "DELETE FROM haops.alert_rule WHERE name = 'mine'");

# ---- Changes ----

$cluster->run_ok('pg_haops', 'switchover', '--to', 'n2', '--data', $cluster->data('n1'));
all_say('well', qw(n1 n2 n3));
$cluster->power_off('n2');
my $leader = $cluster->until_writable(20, qw(n1 n3));
my ($other) = grep { $_ ne $leader } qw(n1 n3);
all_say('gone', $leader, $other);
my ($failover, $switchover) = grep { $_->{cause} } @{ document($other)->{changes} };
is("@$switchover{qw(code about member cause)}", 'switchover n1 n2 switchover', 'a switchover');
is("@$failover{qw(code about member cause)}", "failover n2 $leader silent", 'a failover, and its cause');
cmp_ok($failover->{at} - $failover->{stopped_at}, '>=', 1000, 'from the last heartbeat on');
my $history = document($other, '/history.json');
is(join(' ', map { $_->[1] // () } @{ $history->{leaders} }), "n1 n2 $leader", 'who led');
is($history->{states}{n2}[-1][1], 'gone', 'and who is away');

$cluster->freeze($other);
all_say('fenced', $leader);
$cluster->thaw($other);
$leader = $cluster->until_writable(20, qw(n1 n3));

# ---- The page lives on while its server is cloned ----

$cluster->sql($leader, $_) for ("SELECT pg_logical_emit_message(true, '', ''), pg_switch_wal()", 'CHECKPOINT') x 6;
$cluster->replace_program('pg_basebackup', '"$real" "$@" -r 4M; exit');
$cluster->begin_start('n2');
$now = until_now('n2', 'the clone', sub { ($_->{members}[1]{reason} // '') =~ /copied \d+ %/ });
is("$now->{members}[1]{state} $now->{cluster}{leader}", "rejoining $leader", 'it tells the progress, and who leads');
is(join(' ', map { $cluster->code('n2', $_) } qw(/replica /primary /health)), '503 503 503', 'and calls no client');
all_say('well', $leader);
ok($cluster->until_code('n2', '/replica', 200), 'then the server has its port again');

undef $cluster;
done_testing();
