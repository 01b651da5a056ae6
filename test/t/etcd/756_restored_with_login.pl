# An etcd with logins is restored from a snapshot. It then never answers a request that has an old token.
use strict;
use warnings;
use Test::More;
use HaBackup;
use HaEtcd;
use HTTP::Tiny;
use JSON::PP ();
use MIME::Base64 ();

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

sub sequence_in_etcd
{
	my $found = JSON::PP::decode_json($etcd->ctl(qw(get --prefix /pg_haops/ -w json)));
	my ($round) = grep { MIME::Base64::decode_base64($_->{key}) =~ m{/round$} } @{ $found->{kvs} };

	return unpack 'x Q<', MIME::Base64::decode_base64($round->{value});
}

sub sequence_of_relay
{
	my $file = $cluster->state_file('n1', 'etcd_sequence');

	return -e $file ? (split ' ', HaBackup::read_file($file))[1] : 0;
}

$cluster->until_ready('n1');
$etcd->save;
my $saved = sequence_in_etcd();

# The two servers are a majority, so the command can end before etcd has the change. A restore would then lose nothing.
$cluster->run_ok(qw(pg_haops priority n2 50 --data), $cluster->data('n1'));
$cluster->until_true(sub { sequence_of_relay() > $saved }, 'the relay knows of a write that the snapshot lacks');
$etcd->restore;
ok($cluster->until_true(sub { status() =~ /restored\s+from\s+a\s+backup.*consensus\s+etcd/s }, 'status says so'),
	'status names the restore and its remedy');

undef $cluster;
done_testing();
