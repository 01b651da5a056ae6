# The page does not forget an outage or a member, and does not take alerts that it can't read for none.
use strict;
use warnings;
use HaWeb;
use JSON::PP;
use Test::More;

my $cluster = HaWeb->new(nodes => 3, sync => 0,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms");

sub document { return eval { decode_json($cluster->ask($_[0], $_[1] // '/now.json')->{content}) } // {} }
sub verdict { return document($_[0])->{verdict}{code} // '' }
sub until_verdict { my ($name, $code) = @_; return $cluster->until_true(sub { verdict($name) eq $code }, $code, 90) }
sub leaders { return join ', ', map { $_->[1] // '-' } @{ document($_[0], '/history.json')->{leaders} } }
sub order { return $cluster->run_ok('pg_haops', @_, '--data', $cluster->data('n1')) }

$cluster->sql('n1', 'CREATE EXTENSION pg_haops; UPDATE haops.alert_rule SET enabled = false');
until_verdict($_, 'well') for $cluster->names;

# ---- A standby that lets nobody in ----

my $conf = $cluster->data('n3') . '/postgresql.conf';
$cluster->stop('n3');
$cluster->run_ok('sed', '-i', '$a hot_standby = off', $conf);
$cluster->begin_start('n3');
$cluster->until_code('n3', '/health', 200);
is(join(' ', map { $cluster->code('n3', $_) } qw(/replica /read-only /readiness)), '503 503 503', 'calls no client');
$cluster->run_ok('sed', '-i', '$d', $conf);
$cluster->stop('n3');
$cluster->start('n3');
until_verdict($_, 'well') for $cluster->names;
order('pause');

# ---- The same leader, after a crash ----

$cluster->power_off('n1');
$cluster->until_true(sub { verdict('n2') ne 'paused' }, 'it is missed');
isnt(verdict('n2'), 'failover', 'while failover is paused, none is announced');
$cluster->start('n1');
$cluster->until_writable(20, 'n1');
my $again = $cluster->until_true(sub { (grep { $_->{code} eq 'again' } @{ document('n2')->{changes} })[0] }, 'again');
is("$again->{member} $again->{cause}", 'n1 silent', 'a leader that leads again, and why');
cmp_ok($again->{took_ms}, '>=', 1000, 'with the time without writes');
like(leaders('n2'), qr/n1, -, n1$/, 'which stays in the line of leaders');
is(document('n2', '/history.json')->{states}{n1}[-2][1], 'gone', 'and in its own');
order('resume');

# ---- A leader that is back at once, or by a rewind ----

for my $round (1 .. 2)
{
	my $old = $cluster->until_writable;

	if ($round == 1) { kill 'KILL', $cluster->session($old)->pid, $cluster->ha_worker($old) }
	else
	{
		# The others keep confirming its lease, however long the write takes.
		kill 'STOP', split /\n/, $cluster->sql($old, 'SELECT pid FROM pg_stat_replication');
		$cluster->sql($old, "SELECT pg_logical_emit_message(false, '', repeat('x', 20000000)), pg_switch_wal()");
		$cluster->power_off($old);
		$cluster->until_writable(20, $cluster->others($old));
		$cluster->start($old);
	}
	$cluster->until_true(sub { document($old)->{cluster}{leader} }, 'a leader');
	until_verdict($_, 'well') for $cluster->names;
	$cluster->pass_time(2);
	my $last = document($old, '/history.json')->{states}{$old}[-1];
	ok($last->[1] eq 'there' && $last->[0] < time - 1, "its absence has ended ($round)");
}
order('switchover', '--to', 'n1') if $cluster->until_writable ne 'n1';
until_verdict('n1', 'well');

# ---- A leader that is removed ----

order('switchover', '--to', 'n3');
until_verdict('n1', 'well');
$cluster->power_off('n3');
my $leader = $cluster->until_writable(20, qw(n1 n2));
order('leave', '--member', 'n3');
$cluster->until_true(sub { @{ document($leader)->{members} } == 2 }, 'it is removed');
like(leaders($leader), qr/n1, -, former member \d+, -, $leader$/, 'nobody else gets the time of a removed leader');

# ---- A fence that ends ----

my ($other) = grep { $_ ne $leader } qw(n1 n2);
$cluster->freeze($other);
until_verdict($leader, 'fenced');
$cluster->thaw($other);
$leader = $cluster->until_writable(20, qw(n1 n2));
$cluster->until_true(sub { document($leader)->{cluster}{leader} }, 'it is seen');
like(leaders($leader), qr/former member \d+, -, n\d, -, (n\d, -, )*$leader$/, 'a fence stays in the line, too');

# ---- Locks ----

my ($holder, $waiter) = map { $cluster->session($leader) } 1 .. 2;
$holder->do('BEGIN; SELECT pg_advisory_xact_lock(4111111111111111)');
$waiter->begin('SELECT pg_advisory_lock(4111111111111111)');
$cluster->until_true(sub { grep { ($_->{on} // '') =~ /advisory/ } @{ document($leader)->{locks} } }, 'a lock');
unlike(encode_json(document($leader)), qr/411111111111/, 'its key is not shown without a password');
$holder->do('ROLLBACK');
$waiter->finish;

my $single = HaWeb->new(nodes => 1);
undef $cluster;
$cluster = $single;
$cluster->sql('n1', 'CREATE EXTENSION pg_haops; UPDATE haops.alert_rule SET enabled = false');
$holder = $cluster->session('n1');
$holder->do('BEGIN; LOCK haops.alerts');
ok(until_verdict('n1', 'alerts_unknown'), "alerts that can't be read are not taken for none");
$holder->do('ROLLBACK');
ok(until_verdict('n1', 'single'), 'until they can');

undef $_ for $single, $cluster;
done_testing();
