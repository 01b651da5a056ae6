# A stranger opens thousands of connections a second to the leader's peer port: silent ones, and ones that repeat a
# member's recorded ClientHello, which costs the most. The lease is kept, and members and operators get in.
use strict;
use warnings;
use HaOps;
use IO::Socket::INET;
use Socket;
use Test::More;
use Time::HiRes qw(time);

use constant PER_SECOND => 2400;

my $cluster = HaOps->new(nodes => 3);
my $leader = $cluster->until_writable;
my ($one, $other) = $cluster->others($leader);
my $term = $cluster->status($leader)->{term};

# What members say first to who listens in the place of a stopped one.
$cluster->stop($one);
my $listener = IO::Socket::INET->new(LocalAddr => $cluster->place($one, 'peer'), Listen => 5, ReuseAddr => 1) or die $!;
sysread($listener->accept, my $hello, 4096) or die 'no ClientHello';
close $listener;

my $flood = open(my $report, '-|') // die $!;
END { kill 'KILL', $flood if $flood }
if (!$flood)
{
	my ($began, $count, @open) = (time, 0);

	$SIG{TERM} = sub { syswrite STDOUT, int($count / (time - $began)); POSIX::_exit(0) };
	$SIG{PIPE} = 'IGNORE';
	while (1)
	{
		socket(my $socket, PF_INET, SOCK_STREAM | Socket::SOCK_NONBLOCK, 0) or next;
		setsockopt($socket, SOL_SOCKET, SO_LINGER, pack('ii', 1, 0));
		bind($socket, pack_sockaddr_in(0, inet_aton('127.0.0.2')));
		connect($socket, pack_sockaddr_in($cluster->node($leader)->{peer}, inet_aton('127.0.0.1')));
		syswrite($socket, $hello) if $count % 2;
		$open[ $count++ % 500 ] = $socket;
		select(undef, undef, undef, 0.005) if $count > PER_SECOND * (time - $began);
	}
}
$cluster->until_logged($leader, qr/are waiting for authentication: closed the connection from 127\.0\.0\.2/);

my @ask = ('pg_haops', 'status', '--key', $cluster->key, '--through', $cluster->place($leader, 'peer'));
$cluster->start($one);
$cluster->until_streaming($one, $leader);
$cluster->run_ok(@ask, '--wait', 60);
is(scalar(grep { ($cluster->run(@ask))[0] == 0 } 1 .. 15), 15, 'each new connection with the key gets in');

# The lease rests on the member that has connected during the flood.
$cluster->stop($other);
my $client = $cluster->client($leader, 'DO $$ BEGIN CREATE TABLE t (); FOR i IN 1 .. 400 LOOP
	INSERT INTO t DEFAULT VALUES; COMMIT; PERFORM pg_sleep(0.01); END LOOP; END $$');
$client->{run}->finish;
is($client->{err}, '', 'no commit is refused, for longer than a lease');
is($cluster->status($leader)->{term}, $term, 'in the same term');
unlike($cluster->log_of($leader), qr/lease has expired/, 'the lease is kept');

kill 'TERM', $flood;
my $rate = <$report>;
undef $flood;
cmp_ok($rate, '>', PER_SECOND / 2, "under $rate connections a second");

undef $cluster;
done_testing();
