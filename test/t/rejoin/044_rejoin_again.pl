# A rewind that can't be done now is tried again, with a longer pause each time; only what can never get better needs a
# clone (S44). Such a verdict is looked at again at the next start, and when the operator asks.
use strict;
use warnings;
use Test::More;
use HaOps;

# An ordinary role can have five connections; superusers can take them.
my $cluster = HaOps->new(lossy => 1, nodes => 2, witnesses => 1, options => <<'CONF');
pg_haops.election_timeout = 1s
pg_haops.heartbeat_interval = 100ms
superuser_reserved_connections = 95
CONF
my $round = 0;

sub needs_clone { return $cluster->state_file($_[0], 'needs_clone') }

# The leader writes what the standby does not get, and is killed. Returns the old leader and the new one.
sub diverge
{
	my $old = $cluster->until_writable;
	my ($new) = grep { $_ ne $old } $cluster->names;

	$cluster->until_streaming($new, $old);
	my ($sender) = $cluster->sql($old, 'SELECT pid FROM pg_stat_replication');
	kill 'STOP', $sender;
	$cluster->sql($old, 'CREATE TABLE lost_' . ++$round . ' AS SELECT generate_series(1, 1000) AS i');
	kill 'KILL', $cluster->postmaster($old), $sender;
	$cluster->until_true(sub { !$cluster->postmaster($old) }, "$old is gone");
	is($cluster->until_writable(30, $new), $new, "$new took over, and $old holds other WAL");
	return ($old, $new);
}

sub use_up_connections { my ($name) = @_; return map { $cluster->session($name) } 1 .. 8 }

sub end_clients
{
	my ($name, @clients) = @_;

	$cluster->sql($name, 'SELECT pg_terminate_backend(' . $_->pid . ')') for @clients;
	return;
}

# An earlier run of the program found that the member needs a clone.
sub leave_verdict
{
	my ($name) = @_;

	open(my $file, '>', needs_clone($name)) or die $!;
	print $file "pg_rewind against n1 ended with exit code 1\n";
	close $file;
	return;
}

# ---- The clients have taken all connections of the new leader ----

my ($old, $new) = diverge();
my @clients = use_up_connections($new);
$cluster->begin_start($old);
$cluster->until_logged($old, qr/pg_rewind against $new exited with code 1/);
$cluster->until_true(sub { defined $cluster->sql_or_error($old, 'SELECT 1') }, "$old serves as a standby");
ok(!-e needs_clone($old), 'no free connection is no reason for a clone');
$cluster->until_logged($old, qr/retrying in 4 s/);
pass('the pause grows');
$cluster->until_true(
	sub {
		($cluster->run('pg_haops', 'status', '--events', '--data', $cluster->data($new)))[1] =~
		  /$old .*could not rejoin: [^:]*connection.*\(pg_rewind against $new\); retrying/;
	}, 'the other member tells why');
pass('the reason is an event, the cause first');
$cluster->until_true(
	sub {
		($cluster->run('pg_haops', 'status', '--data', $cluster->data($new)))[1] =~
		  /^$old: could not rejoin: [^:]*connection/m;
	}, 'status tells why');
pass('and in the status of the other member');
end_clients($new, @clients);
$cluster->until_streaming($old, $new);
pass('it comes back by itself when there are connections again');
ok($cluster->until_true(sub { !-e $cluster->state_file($old, 'rejoin_failed') }, 'the file is gone'),
	'and the failures are forgotten');

# ---- A verdict of an earlier run ----

($old, $new) = diverge();
leave_verdict($old);
$cluster->begin_start($old);
$cluster->until_streaming($old, $new);
pass('a start looks at the verdict again');
ok(!-e needs_clone($old), 'and it is gone');

($old, $new) = diverge();
@clients = use_up_connections($new);
my $from = length $cluster->log_of($old);
$cluster->begin_start($old);
$cluster->until_logged($old, qr/retrying in 4 s/, $from);
$cluster->stop($old);
end_clients($new, @clients);
leave_verdict($old);
my ($status, $out, $err) = $cluster->run('pg_haops', 'rejoin', '--data', $cluster->data($old));
is($status, 0, 'the operator asks: it is rewound') or diag $err;
like($out . $err, qr/rewinding to $new/, 'at once');
ok(!-e needs_clone($old), 'and the verdict is gone');
$cluster->start($old);
$cluster->until_streaming($old, $new);

# ---- The password of the replication role has expired ----

$cluster->sql($new, "SET allow_system_table_mods = on;
	UPDATE pg_authid SET rolvaliduntil = '2000-01-01' WHERE rolname = 'haops_replicator'");
($status, $out) = $cluster->run('pg_haops', 'doctor', '--data', $cluster->data($new));
like($out, qr/^BAD .*password authentication failed.*\n\s+-> (?!.*firewall).*the leader resets it/m,
	'an expired password is named, and what to do');
$cluster->sql($new, "SET allow_system_table_mods = on;
	UPDATE pg_authid SET rolvaliduntil = 'infinity' WHERE rolname = 'haops_replicator'");

# ---- The sockets of the next leader are in its data directory: pg_rewind can't copy it ----

sub set_sockets
{
	my ($name, $where) = @_;

	open(my $conf, '>>', $cluster->data($name) . '/postgresql.conf') or die $!;
	print $conf "unix_socket_directories = '$where'\n";
	close $conf;
	$cluster->stop($name);
	$cluster->start($name);
	return;
}

my $next = $old;
my $inside = 'sockets are in the data directory';
set_sockets($next, $cluster->dir . ', .');
$cluster->until_streaming($next, $new);
($status, $out) = $cluster->run('pg_haops', 'doctor', '--data', $cluster->data($next));
like($out, qr/^BAD .*$inside.*\n\s+-> set unix_socket_directories/m, 'doctor says so before a failover');
($old, $new) = diverge();
$cluster->begin_start($old);
$cluster->until_true(
	sub {
		($cluster->run('pg_haops', 'status', '--data', $cluster->data($new)))[1] =~
		  /^$old: could not rejoin: .*data directory of $new contains socket files/m;
	},
	'status says so after it');
set_sockets($new, $cluster->dir);
$cluster->until_streaming($old, $new);
pass('the old leader comes back by itself when they have moved');

done_testing();
