# Nobody keeps the ha worker in a handshake: not who listens in a stopped member's place, and not who calls.
use strict;
use warnings;
use HaOps;
use IO::Socket::INET;
use Test::More;

my $cluster = HaOps->new(nodes => 3);
$SIG{PIPE} = 'IGNORE';

sub in_records { return join '', map { "\x16\3\3\0\1$_" } split //, $_[0] }

$cluster->stop('n3');
my $listener = IO::Socket::INET->new(LocalAddr => $cluster->place('n3', 'peer'), Listen => 5, ReuseAddr => 1) or die $!;
my ($socket, $requests, $until) = (scalar $listener->accept, in_records("\0" x 40000), time + 10);
1 while time < $until && syswrite($socket, $requests);
cmp_ok(time, '<', $until, 'endless requests for a hello are cut off');

$socket = IO::Socket::INET->new($cluster->place('n1', 'peer')) or die $!;
syswrite($socket, in_records("\1\2\0\0" . "\3" x 2000));
ok(eval { $cluster->until_logged('n1', qr/before authentication: the peer does not use/) },
	'and so is a hello that is too long');
unlike($cluster->log_of('n1'), qr/lease has expired/, 'the lease is kept');

undef $cluster;
done_testing();
