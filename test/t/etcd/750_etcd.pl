# Two servers and etcd: failover, an outage and a restore of etcd, and the way back to a plain majority.
use strict;
use warnings;
use Test::More;
use HaBackup;
use HaEtcd;
use HaWriter;

my $dir = File::Temp::tempdir(CLEANUP => 1);
my $etcd = HaEtcd->new(dir => $dir, ports => [ map { HaOps::free_port() } 1 .. 6 ]);
my @etcd = ('--etcd', $etcd->endpoints);
my $cluster = HaOps->new(nodes => 2, sync => 1, create => \@etcd);
my $writer = HaWriter->new($cluster);

sub haops { my @words = @_; return join(' ', $cluster->run('pg_haops', @words, '--data', $cluster->data('n2'))) }
sub listed { return JSON::PP::decode_json($cluster->run_ok(qw(pg_haops clusters --json), @etcd))->[0] }

sub until_reported
{
	my ($pattern) = @_;
	return ok($cluster->until_true(sub { haops('status') =~ /^3 .*$pattern/s }, "status says $pattern"),
		"status: $pattern");
}

$cluster->until_ready('n1');
is($cluster->sql('n2', 'SHOW pg_haops.consensus'), 'etcd', 'a joined member uses etcd');
like(haops('doctor'), qr/all running nodes can use etcd/, 'doctor checks it');
like(join(' ', $cluster->run(qw(pg_haops create --initdb --name a --cluster story
	--address 127.0.0.1:2 --peer 127.0.0.1:3), @etcd, '--data', "$dir/other")),
	qr{^1 .*etcd prefix /pg_haops/story/ belongs to another cluster}, 'a second cluster cannot take the prefix');
like(haops(qw(leave --member etcd)), qr/^1 .*pg_haops consensus/s, 'etcd is no server');
$etcd->save;

$cluster->kill_postmaster('n1');
is($cluster->until_writable(30, 'n2'), 'n2', 'one server and etcd elect');
ok($cluster->until_true(sub { listed()->{leader} eq 'n2' }, 'it is listed'), 'clusters shows the new leader');
$cluster->start('n1');
$cluster->until_ready('n2');

$writer->lap;
$etcd->stop;
until_reported('n2 cannot use etcd: .*could not connect');
$etcd->restore;
until_reported('restored from a backup');
like(haops(qw(consensus etcd)), qr/^0 etcd is the arbiter/, 'a restored etcd gets a new vote');
$cluster->until_ready('n2');
like(haops(qw(consensus builtin)), qr/^1 .*two voters/, 'two voters need --force');
like(haops(qw(consensus builtin --force)), qr/^0 /, 'back to a plain majority');
is($etcd->ctl(qw(get --prefix --keys-only /)), '', 'which leaves no keys');
is($writer->lap->{refused}, 0, 'no write was refused meanwhile');
is($writer->lost, 0, 'and no row lost');
done_testing();
