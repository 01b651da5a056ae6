# S17, S24: clients that know all servers leave a leader that has lost its lease, though they can reach it: those that
# come are told that they can't write there, those that were there are ended once there may be another leader. When the
# lease is back, nobody has to leave.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 3, options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\n"
	  . 'pg_haops.fence_wait = 200ms');
my $old = $cluster->until_writable;
my @others = $cluster->others($old);

$cluster->sql($old, 'CREATE EXTENSION pg_haops; CREATE TABLE t (who text)');
$cluster->until_streaming($_, $old) for @others;

# What an unchanged client does with the names of all servers: the old leader stands first.
sub ask_anywhere
{
	my ($wanted, $query, @nodes) = @_;
	my $servers = 'host=' . join(',', map { $cluster->dir } @nodes) . ' port=' .
	  join(',', map { $cluster->node($_)->{port} } @nodes) . " dbname=postgres target_session_attrs=$wanted";
	my ($status) = $cluster->run('psql', '-XAtq', '-v', 'ON_ERROR_STOP=1', '-d', $servers, '-c', $query);

	return $status == 0;
}

sub write_anywhere { return ask_anywhere('read-write', "INSERT INTO t VALUES ('$_[0]')", $old, @others) }
sub says_read_only { return ask_anywhere('read-only', 'SELECT 1', $_[0]) }

ok(write_anywhere('first'), 'a client writes on the leader');
ok(!says_read_only($old), 'which says that one can');

# ---- The lease comes back ----

$cluster->freeze($_) for @others;
$cluster->until_true(sub { says_read_only($old) }, 'the lease is out');
my $came = $cluster->session($old);
is($came->do("SHOW $_"), 'on', "a driver that asks for $_ is told, too")
  for 'transaction_read_only', 'default_transaction_read_only';
like($came->error("INSERT INTO t VALUES ('came')"), qr/refused: this server does not hold the lease of the leader/,
	'a write is refused with the reason');
$cluster->thaw($_) for @others;
my $leader = $cluster->until_writable;
if ($leader eq $old)
{
	is($came->do("INSERT INTO t VALUES ('came') RETURNING who"), 'came', 'the session writes when the lease is back');
	is($came->do('SHOW default_transaction_read_only'), 'off', 'no setting was changed');
}
else
{
	pass('the others were quicker');
	$cluster->until_streaming($old, $leader);
	($old, @others) = ($leader, $cluster->others($leader));
}
$cluster->until_streaming($_, $old) for @others;

# ---- There is another leader, and clients reach both ----

my $stays = $cluster->client($old, 'SELECT pg_sleep(60)');
$cluster->until_true(
	sub { $cluster->sql($old, "SELECT count(*) FROM pg_stat_activity WHERE query = 'SELECT pg_sleep(60)'") },
	'a session is there');
my $worker = $cluster->ha_worker($old);
kill 'STOP', $worker;
my $new = $cluster->until_writable(20, @others);
my $began = Time::HiRes::time();
$cluster->until_true(sub { write_anywhere('second') }, 'a client finds the new leader');
cmp_ok(Time::HiRes::time() - $began, '<', 5, 'at once');
is($cluster->sql($new, "SELECT count(*) FROM t WHERE who = 'second'"), '1', 'where its row is');
$stays->{run}->finish;
like($stays->{err}, qr/terminating connection/, 'the session on the old one was ended');
cmp_ok(Time::HiRes::time() - $began, '<', 10, 'soon');
$cluster->sql($old, $_) for "ALTER SYSTEM SET pg_haops.fence_wait = '1s'", 'SELECT pg_reload_conf()';
$cluster->until_true(sub { $cluster->sql($old, 'SHOW pg_haops.fence_wait') eq '1s' }, 'commits wait longer');
my $late = $cluster->session($old);
$began = Time::HiRes::time();
like($late->error("INSERT INTO t VALUES ('late')"), qr/does not hold the lease/, 'a client of a pooler comes late');
cmp_ok(Time::HiRes::time() - $began, '<', 1, 'and does not wait for a lease that has long been out');
kill 'CONT', $worker;
$cluster->until_streaming($old, $new);

undef $cluster;
done_testing();
