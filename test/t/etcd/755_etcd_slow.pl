# Neither a slow disk of etcd nor a clock that differs from etcd's refuses a write or changes the leader.
use strict;
use warnings;
use Test::More;
use HaBackup;
use HaEtcd;
use HaWriter;

my $dir = File::Temp::tempdir(CLEANUP => 1);
my $etcd = HaEtcd->new(dir => $dir, ports => [ map { HaOps::free_port() } 1 .. 6 ]);
my $cluster = HaOps->new(nodes => 2, sync => 1, create => [ '--etcd', $etcd->endpoints ]);

# etcd reads the time without the C library, so it is the servers' clock that moves.
sub set_clock
{
	my ($seconds) = @_;

	open(my $out, -e "$dir/clock" ? '+<' : '>', "$dir/clock") or die $!;
	syswrite $out, pack('q', $seconds);
	return close $out;
}

set_clock(0);
$cluster->run_ok(qw(cc -shared -fPIC -o), "$dir/clock.so", File::Basename::dirname(__FILE__) . '/../wall_clock.c');
for my $name (qw(n2 n1))
{
	local @ENV{qw(LD_PRELOAD WALL_CLOCK)} = (HaOps::preload("$dir/clock.so"), "$dir/clock");
	$cluster->stop($name);
	$cluster->start($name);
	$cluster->until_ready($cluster->until_writable);
}
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);
my $term = $cluster->status($leader)->{term};
my $writer = HaWriter->new($cluster);

$cluster->stop($standby);
for my $seconds (3600, -3600, 0)
{
	set_clock($seconds);
	$cluster->pass_time(8);
	cmp_ok(abs($cluster->sql($leader, 'SELECT extract(epoch FROM now())') - time - $seconds), '<', 60, 'the clock');
	is($writer->lap->{refused}, 0, "is off by $seconds s while the lease depends on etcd: no write is refused");
}
$cluster->start($standby);
$cluster->until_ready($leader);

sub slow_down
{
	my ($ms) = @_;

	$etcd->stop;
	{
		local $etcd->{prefix} =
			[ qw(strace -Df --seccomp-bpf -o /dev/null -e fdatasync -e), "inject=all:delay_enter=${ms}ms" ];
		$etcd->spawn($_) for 0 .. 2;
	}
	$cluster->until_true(sub { eval { $etcd->ctl(qw(put x 1)) } }, 'etcd is back');
	my $began = Time::HiRes::time();
	$etcd->ctl(qw(put x 2));
	return cmp_ok(Time::HiRes::time() - $began, '>', $ms / 1000, "etcd's disk takes $ms ms");
}

slow_down(500);
$cluster->pass_time(15) for 1 .. HaOps::amount(1, 8);
is($writer->lap->{refused}, 0, 'no write is refused');
is($cluster->status($leader)->{term}, $term, 'the leader has not changed');

for my $ms (200, 500)
{
	slow_down($ms);
	$cluster->start($leader);
	$leader = $cluster->until_writable;
	$cluster->until_ready($leader);
	$cluster->until_synchronous($cluster->others($leader));
	$writer->lap;
	$cluster->power_off($leader);
	note('failover with that disk: ' . $writer->lap->{gap} . ' s');
}
is($writer->lost, 0, 'failovers lose no row');
done_testing();
