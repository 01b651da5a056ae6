# A change of the key between members that are far apart: to make a connection takes longer than the lease lasts, so
# the new ones must be there before the old ones end.
use strict;
use warnings;
use HaOps;
use Test::More;

my $relay = <<'END';
use IO::Select;
use IO::Socket::INET;
use Socket qw(IPPROTO_TCP TCP_NODELAY);
use Time::HiRes 'time';
$SIG{PIPE} = 'IGNORE';
my ($at, $to, $delay_s) = @ARGV;
my $door = IO::Socket::INET->new(LocalAddr => $at, Listen => 20, ReuseAddr => 1) or die $!;
my $all = IO::Select->new($door);
my (%other, @late);
for (;;)
{
	for my $ready ($all->can_read(@late ? ($late[0][0] > time ? $late[0][0] - time : 0) : undef))
	{
		if ($ready == $door)
		{
			my @ends = (scalar $door->accept, IO::Socket::INET->new($to) // next);
			setsockopt($_, IPPROTO_TCP, TCP_NODELAY, 1) for @ends;
			@other{@ends} = reverse @ends;
			$all->add(@ends);
			next;
		}
		sysread($ready, my $bytes, 65536) or $all->remove($ready);
		push @late, [ time + $delay_s, $other{$ready}, $bytes ];
	}
	while (@late && $late[0][0] <= time)
	{
		my (undef, $end, $bytes) = @{ shift @late };
		length $bytes ? syswrite($end, $bytes) : shutdown($end, 1);
	}
}
END

# The peers' port of each member is 180 ms away.
@Far::ISA = 'HaOps';

sub Far::settle_conf
{
	my ($self, $node) = @_;
	my $real = '127.0.0.2:' . HaOps::free_port();
	local $self->{options} = "pg_haops.election_timeout = '1500ms'\npg_haops.listen_address = '$real'";

	$self->HaOps::settle_conf($node);
	$self->spawn("relay_$node->{name}", 'perl', '-e', $relay, "127.0.0.1:$node->{peer}", $real, 0.18);
	return;
}

my $cluster = Far->new(nodes => 2);
sub lost { return scalar(() = $cluster->log_of('n1') =~ /the lease has expired/g) }

$cluster->until_writable;
$cluster->until_streaming('n2', 'n1');
my $before = lost();
$cluster->run_ok('pg_haops', 'rotate-key', '--data', $cluster->data($_)) for 'n1', 'n2';
$cluster->pass_time(2);
is(lost(), $before, 'no lease is lost');

undef $cluster;
done_testing();
