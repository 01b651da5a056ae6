# While all servers run, no outage of etcd refuses a write or prevents a switchover.
use strict;
use warnings;
use Test::More;
use HaBackup;
use HaEtcd;
use HaWriter;

my $dir = File::Temp::tempdir(CLEANUP => 1);
my $etcd = HaEtcd->new(dir => $dir, ports => [ map { HaOps::free_port() } 1 .. 6 ],
	options => ['--quota-backend-bytes=2000000']);
my $cluster = HaOps->new(nodes => 2, sync => 1, create => [ '--etcd', $etcd->endpoints ]);
my $writer = HaWriter->new($cluster);
my @outages = (
	[ stopped => sub { $etcd->stop } ],
	[ frozen => sub { kill 'STOP', $etcd->pids } ],
	[ 'without a quorum' => sub { $etcd->stop(0, 1) } ],
	[ full => sub { 1 while eval { $etcd->ctl(qw(put filler), 'x' x 100_000) } } ]);

for my $outage (@outages)
{
	my ($name, $begin) = @$outage;
	my $leader = $cluster->until_writable;

	$cluster->until_ready($leader);
	$writer->lap;
	$begin->();
	$cluster->pass_time(15) for 1 .. HaOps::amount(1, 40);
	is($writer->lap->{refused}, 0, "etcd is $name: no write is refused");
	$cluster->run_ok(qw(pg_haops switchover --data), $cluster->data($leader));
	isnt($cluster->until_writable, $leader, 'and a switchover works');
	HaOps::time_limit($writer->lap->{gap}, 3, 'its gap');
	kill 'CONT', $etcd->pids;
	$etcd->start;
}
is($writer->lost, 0, 'no row is lost');
done_testing();
