# Health checks and metrics say what a server is, also without a free connection, the lease, or its ha worker.
use strict;
use warnings;
use HaWeb;
use IO::Uncompress::Gunzip 'gunzip';
use JSON::PP;
use Test::More;

my $cluster = HaWeb->new(nodes => 3, sync => 1, options => "pg_haops.election_timeout = 1s\n"
	  . "pg_haops.heartbeat_interval = 100ms\nmax_connections = 10\npg_haops.web_tags = 'dc=east'");
my $leader = $cluster->until_writable;
my ($standby, $third) = $cluster->others($leader);
my @paths = qw(/ /primary /leader /read-write /replica /replica?lag=1MB /synchronous /asynchronous /read-only /health
  /liveness /readiness /standby-leader);

sub yes { my ($name, $method) = @_; return join ' ', grep { $cluster->code($name, $_, $method) == 200 } @paths }
sub page { open(my $file, '<', $_[0]) or die $!; local $/; return <$file> }

$cluster->until_code($standby, '/synchronous', 200);
for my $method (qw(GET HEAD OPTIONS))
{
	is(yes($leader, $method), '/ /primary /leader /read-write /read-only /health /liveness /readiness',
		"$method, leader");
	is(yes($standby, $method), '/replica /replica?lag=1MB /synchronous /read-only /health /liveness /readiness',
		"$method, standby");
}
is($cluster->code($standby, '/primary'), 503, 'no is 503');
is($cluster->code($standby, '/replica?lag=soon'), 400, 'a lag that is no size');
is(join(' ', map { $cluster->code($standby, "/replica?lag=&tag_dc=$_") } qw(east west)), '200 503', 'tags select');
is($cluster->code($leader, '/primary/?tag_dc=west'), 200, 'but not the leader');
$cluster->set($standby, "pg_haops.web_tags = 'dc=east, noloadbalance=true'");
$cluster->until_true(sub { $cluster->code($standby, '/replica') == 503 }, 'noloadbalance counts');
is(join(' ', map { $cluster->code($standby, $_) } qw(/read-only /health)), '503 200', 'that standby gets no readers');
$cluster->set($standby, "pg_haops.web_tags = 'dc=east'");
$cluster->until_true(sub { $cluster->code($standby, '/replica') == 200 }, 'it gets readers again');
is(join(' ', map { $cluster->ask($standby, '/', 'GET', Accept => "text/html,$_")->{status} } '*/*',
	'application/xhtml+xml'), '503 200', 'a checker that accepts HTML does not take a standby for the leader');
my $body = decode_json($cluster->ask($standby, '/replica')->{content});
like("$body->{patroni}{name} $body->{replication_state} $body->{xlog}{replayed_location}",
	qr/^$standby streaming [1-9]/, "the body has Patroni's keys");
is($cluster->code($leader, '/switchover', 'POST'), 405, 'nothing is changed by HTTP');
is(join(' ', sort map { "$_->{role}:$_->{state}" } @{ decode_json($cluster->ask($leader,
	'/cluster')->{content})->{members} }),
	'leader:running quorum_standby:streaming quorum_standby:streaming', '/cluster');
is(decode_json($cluster->ask($leader, '/history')->{content})->[0][0], 1, '/history');

# ---- Metrics ----

my $zipped = $cluster->ask($leader, '/metrics', 'GET', 'Accept-Encoding' => 'gzip')->{content};
ok(gunzip(\$zipped, \my $text, Transparent => 0), 'metrics come by gzip');
like($text, qr/^haops_member_well\{member="$standby"\} 1$/m, 'and name the members');
SKIP:
{
	skip 'no promtool', 1 if !`sh -c 'command -v promtool'`;
	ok(IPC::Run::run([qw(promtool check metrics)], '<', \$text, '>&', \my $said), 'promtool has no objection') or
		diag $text;
}
is(join(' ', map { $cluster->metric($_, 'haops_leader') } $leader, $standby), '1 0', 'haops_leader');

# ---- A standby that is behind ----

$cluster->sql($standby, 'SELECT pg_wal_replay_pause()');
$cluster->sql($leader, 'CREATE TABLE t AS SELECT generate_series(1, 100000) AS i');
$cluster->until_code($standby, '/replica?lag=1MB', 503);
is($cluster->code($standby, '/replica?lag=1GB'), 200, 'the lag is that of replay');
cmp_ok($cluster->metric($standby, 'haops_replay_lag_bytes'), '>', 1e6, 'as in the metric');
$cluster->sql($standby, 'SELECT pg_wal_replay_resume()');

# ---- No connection is free, and a catalog is locked ----

{
	my @sessions = map { $cluster->session($leader) } 1 .. 10;
	$_->do('SELECT 1') for @sessions;
	$sessions[0]->do('BEGIN; LOCK t, pg_class IN ACCESS EXCLUSIVE MODE');
	is($cluster->sql_or_error($leader, 'SELECT 1'), undef, 'no client gets in');
	is($cluster->code($leader, $_), 200, "$_ answers") for '/primary', '/metrics';
	$sessions[0]->do('ROLLBACK');
}

# ---- The web process is killed ----

my $postmaster = $cluster->postmaster($leader);
my $process = $cluster->web_process($leader);
unlike(page("/proc/$process/maps"), qr/ rw-s /, 'it can write no shared memory');
ok(!eval { open(my $board, '+<', "/proc/$process/fd/0") or die; syswrite($board, 'x') or die }, 'nor its board');
kill 'KILL', $process;
$cluster->until_logged($leader, qr/pg_haops serve was terminated by signal 9/);
$cluster->until_code($leader, '/primary', 200);
is($cluster->postmaster($leader), $postmaster, 'it is started again, and the server goes on');

# ---- The ha worker stands still: the lease runs out by itself ----

kill 'STOP', my $worker = $cluster->ha_worker($leader);
my $new = $cluster->until_writable(20, $standby, $third);
is($cluster->code($leader, '/primary'), 503, 'the old leader says no before the new one writes');
is($cluster->metric($leader, 'haops_fenced'), 1, 'haops_fenced');
$cluster->until_code($leader, '/liveness', 503);
is($cluster->metric($leader, 'haops_term'), undef, 'old figures are not told');
kill 'CONT', $worker;
ok($cluster->until_code($leader, '/readiness', 200), 'it answers again as a standby');

# ---- A copy does not take its source's address along ----

$cluster->{without} = 'n4';
$cluster->join_node('n4');
is($cluster->sql('n4', 'SHOW pg_haops.web_address'), '', 'a join without --web');
$cluster->set('n4', "pg_haops.web_address = '" . $cluster->web($new) . "'");
ok($cluster->until_logged('n4', qr/could not listen on port \d+ of \S+: Address already in use/),
	'a port that is taken is named');
$cluster->set('n4', "pg_haops.web_address = '" . $cluster->web('n4') . "'");
ok($cluster->until_code('n4', '/replica', 200), 'a reload is enough');

undef $cluster;
done_testing();
