# S37: a client that does not read: the answers to its commits wait in the server. None leaves when the lease has ended
# and another member has committed; and such a client does not hold up a switchover.
use strict;
use warnings;
use Test::More;
use IO::Socket::UNIX;
use HaOps;
use HaWire;

use constant FIONREAD => 0x541B;

my $cluster = HaOps->new(nodes => 2, witnesses => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 10ms");
my $old = $cluster->until_writable;
my ($new) = $cluster->others($old);

$cluster->sql($old, 'CREATE TABLE t (i int)');
$cluster->until_streaming($new, $old);

# Sends 100 INSERTs with answers of 7 kB and reads none, until the server can't send.
sub slow_client
{
	my ($node) = @_;
	my $user = getpwuid($<);
	my $socket = IO::Socket::UNIX->new(Peer => $cluster->dir . '/.s.PGSQL.' . $cluster->node($node)->{port}) or die $!;
	my $all = '';

	syswrite $socket, message('', pack('N', 196608) . "user\0$user\0database\0postgres\0application_name\0slow\0\0");
	sysread($socket, $all, 65536, length $all) or die $! while $all !~ /Z\x00\x00\x00\x05I$/;
	syswrite $socket, message('Q', "INSERT INTO t VALUES (1) RETURNING repeat('x', 7000)\0") x 100;
	my $waits = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'slow' AND wait_event = 'ClientWrite'";
	$cluster->until_true(sub { $cluster->sql($node, $waits) eq '1' }, 'the server can not send');
	return $socket;
}

my $socket = slow_client($old);
my $worker = $cluster->ha_worker($old);

kill 'STOP', $worker;
is($cluster->until_writable(20, $new), $new, "$new leads and commits");
my $left = pack('L', 0);							# what the kernel holds has left before
ioctl($socket, FIONREAD, $left) or die $!;
$left = unpack('L', $left);
my $all = '';
while (sysread($socket, $all, 65536, length $all)) { }
my $late = () = substr($all, $left) =~ /INSERT 0 1\0/g;
is($late, 0, "nothing that acknowledges leaves $old after that");
kill 'CONT', $worker;
$cluster->until_streaming($old, $new);

$socket = slow_client($new);
my ($status, undef, $error) = $cluster->run('pg_haops', 'switchover', '--data', $cluster->data($new));
is($status, 0, 'a switchover while a client does not read') or diag $error;
is($cluster->until_writable(20, $old), $old, "$old leads again");

# A stop while an error is being sent, which no interrupt ends. One of the two sessions waits in such a one.
$cluster->until_streaming($new, $old);
my @sockets = map { connect_raw($cluster, $old) } 1, 2;
syswrite $sockets[1], message('Q', "SELECT 1\0");
syswrite $_, message('Q', "BEGIN; INSERT INTO t VALUES (2); COMMIT; SELECT 1/0\0") x 400 for @sockets;
$cluster->until_true(
	sub { $cluster->sql($old, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'ClientWrite'") eq '2' },
	'the server can not send');
kill 'INT', $cluster->postmaster($old);
$cluster->until_writable(undef, $new);
for my $waiting (@sockets)
{
	recv($waiting, my $before, 1 << 20, MSG_PEEK);
	is(length read_until($waiting, qr/(?!)/), length $before, 'nothing leaves a server that stops, either');
}

undef $cluster;
done_testing();
