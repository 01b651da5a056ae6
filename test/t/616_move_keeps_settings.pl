# A new address changes what names the old one, and nothing else that create has written.
use strict;
use warnings;
use Test::More;
use HaOps;

my $server = HaOps->plain;
my $data = $server->dir . '/moved';
my @create = (qw(pg_haops create --initdb --name a --cluster c --data), $data);
my ($sql, $peer, $web) = map { HaOps::free_port() } 1 .. 3;

sub setting { return $server->run_ok('postgres', '-D', $data, '-C', $_[0]) =~ s/\n//r }

$server->run_ok(qw(openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=a -keyout),
	"$data.key", '-out', "$data.crt");
$server->run_ok(@create, '--address', "127.0.0.2:$sql", '--peer', "127.0.0.2:$peer", '--web', "127.0.0.2:$web",
	map { ('--set', $_) } 'listen_addresses=127.0.0.22,127.0.0.2', 'ssl=on', "ssl_cert_file=$data.crt",
	"ssl_key_file=$data.key");
for my $time (1, 2)
{
	$server->run_ok(qw(pg_haops address --member a=127.0.0.5 --data), $data);
	is(join(' ', map { setting($_) } qw(listen_addresses pg_haops.web_address ssl_cert_file)),
		"127.0.0.22,127.0.0.5 127.0.0.5:$web $data.crt", "the settings, time $time");
}
done_testing();
