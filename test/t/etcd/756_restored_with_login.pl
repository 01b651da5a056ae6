# An etcd with logins is restored from a snapshot. It then never answers a request that has an old token.
use strict;
use warnings;
use Test::More;
use HaBackup;
use HaEtcd;
use HTTP::Tiny;

my $dir = File::Temp::tempdir(CLEANUP => 1);
my $etcd = HaEtcd->new(dir => $dir, ports => [ map { HaOps::free_port() } 1 .. 6 ]);
my $http = HTTP::Tiny->new(no_proxy => ['127.0.0.1']);

# A token holds the Raft index of its login, and a restore begins again at a low index.
$http->post($etcd->url(0) . '/v3/kv/put', { content => '{"key":"YQ==","value":"YQ=="}' }) for 1 .. 500;
$etcd->require_login('shop', 'secret');
HaBackup::write_file("$dir/password", 'secret');
chmod 0600, "$dir/password";
my $cluster = HaOps->new(nodes => 2,
	create => [ '--etcd', $etcd->endpoints, '--etcd-user', 'shop', '--etcd-password-file', "$dir/password" ]);

sub status { return join ' ', $cluster->run(qw(pg_haops status --data), $cluster->data('n1')) }

$cluster->until_ready('n1');
$etcd->save;
$cluster->run_ok(qw(pg_haops priority n2 50 --data), $cluster->data('n1'));
$etcd->restore;
ok($cluster->until_true(sub { status() =~ /restored\s+from\s+a\s+backup.*consensus\s+etcd/s }, 'status says so'),
	'status names the restore and its remedy');

undef $cluster;
done_testing();
