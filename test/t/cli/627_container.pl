# A server as in a container: a host name, configuration outside the data directory, traces of another failover
# manager, a volume mount that gives the group all permissions, and an image with another machine id.
use strict;
use warnings;
use Test::More;
use HaBackup;
use HaNet;

my $hindrance = HaNet::own() || (-e '/etc/machine-id' ? '' : 'no /etc/machine-id to replace');
plan skip_all => "no namespaces: $hindrance" if $hindrance;

HaBackup::write_file('/run/hosts', "127.0.0.1 localhost\n127.0.1.1 db1\n");
HaBackup::write_file('/run/machine-id', '');
HaBackup::write_file('/run/nsswitch.conf', "passwd: files\ngroup: files\nhosts: files\n");
HaOps->run_ok(qw(mount --bind), "/run/$_", "/etc/$_") for qw(hosts machine-id nsswitch.conf);

my $cluster = HaOps->plain;
my ($dir, $data) = ($cluster->dir, $cluster->data('n1'));
my $config = "$dir/etc/postgresql.conf";

sub told { my (@words) = @_; return join ' ', $cluster->run('pg_haops', @words, '--data', $data) }
sub start { return $cluster->spawn('n1', 'postgres', '-D', $data, '-c', "config_file=$config") }

$cluster->sql('n1', "SELECT pg_create_physical_replication_slot('repmgr_slot_2')");
$cluster->stop('n1');
mkdir "$dir/etc";
rename "$data/$_.conf", "$dir/etc/$_.conf" for qw(postgresql pg_hba pg_ident);
HaBackup::write_file($config, HaBackup::read_file($config)
	  . "data_directory = '$data'\nhba_file = '$dir/etc/pg_hba.conf'\nident_file = '$dir/etc/pg_ident.conf'\n");
HaBackup::write_file("$data/patroni.dynamic.json", '{}');
$cluster->node('n1')->{peer} = 7432;
my $said = told(qw(create --cluster box --name n1 --address DB1 --peer db1:7432 --config), "$dir/etc");
like($said, qr/^0 .*warning: $_ seems to manage/s, "create warns of $_") for qw(Patroni repmgr);
start();
$cluster->until_writable;
is($cluster->sql('n1', 'SHOW listen_addresses'), '*', 'with a name it listens on all addresses');
$cluster->join_witness('w1');

$cluster->stop('n1');
kill 'TERM', $cluster->{witnesses}{w1}{pid};
$cluster->until_true(sub { !$cluster->lives($cluster->{witnesses}{w1}{pid}) }, 'the witness has ended');
HaBackup::write_file('/run/machine-id', 'a' x 32);
like(told('status'), qr/^1 .*relocate/s, 'with another machine id it is not the same member');
HaBackup::write_file('/run/machine-id', '');

HaBackup::write_file('/run/hosts', "127.0.0.1 localhost\n");
$cluster->run_ok(qw(chmod -R g+rwX), $data, "$dir/etc", $cluster->data('w1'));
chmod 0700, $data;
$cluster->start_witness('w1');
start();
is($cluster->until_writable, 'n1', 'server and witness come back after a mount with fsGroup');
is($cluster->run_ok('find', $cluster->state_file('n1', 'key'), $cluster->state_file('n1', 'passfile'), qw(-perm /070)),
	'', 'the secrets are private again');
ok($cluster->until_logged('n1', qr/"db1".*still using 127.0.1.1/), 'a name that has gone keeps its address');
is($cluster->leader, 'n1', 'for commands, too');

done_testing();
