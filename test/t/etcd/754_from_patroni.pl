# A real Patroni cluster under load is taken over, by the commands that the dry run prints.
use strict;
use warnings;
use Test::More;
use File::Path ();
use HaBackup;
use HaEtcd;
use HaWriter;

my $dir = File::Temp::tempdir(CLEANUP => 1);
my $etcd = HaEtcd->new(dir => $dir, ports => [ map { HaOps::free_port() } 1 .. 6 ]);
my $cluster = HaOps->plain;
my %patroni;
my %priority = (n1 => 3, n2 => 2);

END { local $? = 0; kill 'KILL', $_ for values %patroni }

sub start_patroni
{
	my ($name) = @_;
	my ($address, $api) = ($cluster->place($name, 'port'), '127.0.0.1:' . HaOps::free_port());

	HaBackup::write_file("$dir/$name.yml", <<"YAML");
{scope: shop, name: $name, restapi: {listen: '$api', connect_address: '$api'},
 etcd3: {hosts: '@{[ $etcd->endpoints =~ s{http://}{}gr ]}'}, watchdog: {mode: 'off'},
 tags: {clonefrom: true, noloadbalance: true, replicatefrom: nobody, failover_priority: $priority{$name}},
 bootstrap: {initdb: [no-sync, encoding: UTF8],
  dcs: {ttl: 20, loop_wait: 2, retry_timeout: 5, synchronous_mode: true, maximum_lag_on_failover: 1048576,
  postgresql: {recovery_conf: {restore_command: 'false'},
   pg_hba: [local all all trust, host all all 127.0.0.1/32 trust, host replication all all trust]}}},
 postgresql: {listen: '$address', connect_address: '$address', data_dir: '@{[ $cluster->data($name) ]}',
  pgpass: '$dir/$name.pgpass', parameters: {unix_socket_directories: '@{[ $cluster->dir ]}'},
  basebackup: {checkpoint: fast},
  authentication: {superuser: {username: postgres}, replication: {username: postgres}}}}
YAML
	$patroni{$name} = $cluster->spawn($name, 'patroni', "$dir/$name.yml");
	return $cluster->until_true(sub { $cluster->sql_or_error($name, 'SELECT 1') }, "Patroni starts $name");
}

sub create
{
	my ($scope, @options) = @_;
	return join(' ', $cluster->run(qw(pg_haops create --from-patroni), $scope, '--etcd', $etcd->endpoints, '--data',
		$cluster->data('n1'),
		'--peer', $cluster->place('n1', 'peer'), '--log', $cluster->dir . '/n1.log', @options));
}

sub lasting_keys
{
	return [ grep { !$_->{lease} } @{ JSON::PP::decode_json($etcd->ctl(qw(get --prefix /service/ -w json)))->{kvs} } ];
}

# Patroni would start an existing server as a standby first, which leaves a standby's settings in its files.
$cluster->stop('n1');
File::Path::remove_tree($cluster->data('n1'));
$cluster->add_node('n2');
start_patroni($_) for qw(n1 n2);
$cluster->until_true(sub { $cluster->sql('n1', 'SELECT sync_state FROM pg_stat_replication') eq 'sync' },
	'n2 is synchronous');
my $writer = HaWriter->new($cluster);

like(create('other'), qr{^1 .*no Patroni cluster at /service/other/}, 'a wrong scope');
like(create('shop'), qr/^1 .*not paused/s, 'a Patroni that is not paused');
my $steps = create(qw(shop --dry-run));
like($steps, qr/^0 .*--name n1 .*tag n2 clone-from/s, 'the dry run gives the steps');
like($steps, qr/NOT carried over: the tags replicatefrom.*NOT carried over .*maximum_lag_on_failover/s,
	'and lists what is lost');
like($steps, qr/--name n2 .*--priority 101.*priority n1 102.*tag n1 clone-from/s, "the primary's tags are carried too");
is($cluster->sql('n1', 'SHOW restore_command') . '|' . $cluster->sql('n2', 'SHOW restore_command'), '|false',
	'only the standby has a restore_command');
like($steps, qr/This server has no restore_command/, 'and the steps say so');
is($etcd->ctl(qw(get --prefix /pg_haops)), '', 'and writes nothing');
$cluster->run_ok('patronictl', '-c', "$dir/n1.yml", qw(pause --wait));
kill 'TERM', delete $patroni{n1};
like(create('shop'), qr/^1 .*Patroni is still running on n2/s, 'a Patroni that still runs on the standby');
is($writer->lap->{refused}, 0, 'none of this has disturbed the client');

kill 'TERM', delete $patroni{n2};
my $keys = lasting_keys();
like(create('shop', split ' ', ($steps =~ /(--name n1 --address \S+)/)[0]), qr/^0 /, 'the primary is taken over');
note('write gap: ' . $writer->lap->{gap} . ' s');

# Patroni 4 keeps a slot for every other member on a standby, too.
$cluster->sql('n2', "SELECT pg_create_physical_replication_slot(name) FROM unnest('{n1,barman}'::text[]) name"
	. ' WHERE name NOT IN (SELECT slot_name FROM pg_replication_slots)');
my $inode = (stat $cluster->data('n2') . '/base/5/1259')[1];
my ($join) = $steps =~ /^  (pg_haops join .*)/m;
$cluster->run_ok(split(' ', $join =~ s/--key -|--peer \S+|'//gr), '--key', $cluster->key, '--peer',
	$cluster->place('n2', 'peer'), '--data', $cluster->data('n2'), '--log', $cluster->dir . '/n2.log');
$cluster->until_ready('n1');
$cluster->until_synchronous('n2');
is((stat $cluster->data('n2') . '/base/5/1259')[1], $inode, 'the standby is not copied');
is($writer->lap->{refused}, 0, 'and its adoption refuses no write');
is($cluster->sql('n2', 'SHOW pg_haops.web_tags'), 'noloadbalance=true', 'it keeps its tag');
is($cluster->sql('n1', "SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'n2'"), 0, 'its old slot is gone');
is($cluster->sql('n2', "SELECT slot_name FROM pg_replication_slots WHERE slot_name !~ '^pg_haops|^n2'"), 'barman',
	"the primary's slot on the standby is gone, and another slot stays");
like($cluster->run_ok(qw(pg_haops config hba show --json --data), $cluster->data('n2')),
	qr/"shared": true.*host replication all all trust/s, "Patroni's rules are the cluster's");
is_deeply(lasting_keys(), $keys, "Patroni's keys are untouched");

$cluster->stop('n1', 'immediate');
is($writer->lost, 0, 'after a failover, every acknowledged row is there');
done_testing();
