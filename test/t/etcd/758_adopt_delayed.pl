# A delayed standby joins a cluster with etcd before it has replayed the creation of that cluster.
use strict;
use warnings;
use Test::More;
use HaEtcd;
use HaOps;

my $dir = File::Temp::tempdir(CLEANUP => 1);
my $etcd = HaEtcd->new(dir => $dir, ports => [ map { HaOps::free_port() } 1 .. 6 ]);
my $cluster = HaOps->plain;

sub set_up
{
	my ($command, $name, @options) = @_;

	return join ' ', $cluster->run('pg_haops', $command, '--restart', '--name', $name, '--data', $cluster->data($name),
		'--address', $cluster->place($name, 'port'), '--peer', $cluster->place($name, 'peer'), @options);
}

sub has_table { return $cluster->sql('n2', "SELECT to_regclass('t') IS NOT NULL") }

$cluster->plain_standby('n2', 'n1', "recovery_min_apply_delay = '1h'");
$cluster->sql('n1', 'CREATE TABLE t ()');
like(set_up(qw(create n1 --cluster shop --etcd), $etcd->endpoints), qr/^0 /, 'the primary becomes the leader');

my @join = ('join', 'n2', '--adopt', '--key', $cluster->key, '--through', $cluster->place('n1', 'peer'));
like(set_up(@join), qr/^1 .*priority to 0/s, 'a delay requires priority 0');
like(set_up(@join, '--priority', 0), qr/^0 .*"n2" has joined as a delayed standby.*slot n2/s, 'the standby joins');
is(has_table(), 'f', 'and keeps its delay');
is($cluster->sql('n2', 'SHOW pg_haops.etcd_endpoints'), $etcd->endpoints, "it has the cluster's settings");
like(join(' ', $cluster->run(qw(pg_haops status --data), $cluster->data('n1'))),
	qr/\A(?!.*cannot use etcd).*n2 .*delayed/s, 'status shows the delay, and no problem with etcd');
is($cluster->sql('n1', "SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'n2'"), 1,
	'its former slot keeps the WAL that it has not received');

$cluster->sql('n2', $_) for 'ALTER SYSTEM SET recovery_min_apply_delay = 1', 'SELECT pg_reload_conf()';
$cluster->until_streaming('n2', 'n1');
ok($cluster->until_true(sub { $cluster->member('n2')->{voter} }, 'n2 votes'), 'after the delay it has a vote');
is(has_table(), 't', 'and the data');

undef $cluster;
done_testing();
