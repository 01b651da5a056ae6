# An error of etcd's gateway gets the hint that fits its cause.
use strict;
use warnings;
use Test::More;
use HaBackup;
use HaEtcd;
use IO::Socket::INET;

my $dir = File::Temp::tempdir(CLEANUP => 1);

sub clusters { my @options = @_; return join ' ', HaOps->run(qw(pg_haops clusters --etcd), @options) }

sub certify
{
	my ($name, $usage) = @_;

	HaBackup::write_file("$dir/extensions", "subjectAltName=IP:127.0.0.1\nextendedKeyUsage=$usage\n");
	return HaOps->run_ok('sh', '-ec', "cd $dir; openssl req -new -key server.key -subj /O=$name |"
		. " openssl x509 -req -CA ca.crt -CAkey server.key -CAcreateserial -extfile extensions -out $name.crt");
}

# A real etcd cannot be overloaded on demand, so a listener answers one request as the gateway does.
sub refused_with
{
	my ($status, $code, $message) = @_;
	my $listener = IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 1, Timeout => 30) or BAIL_OUT("$!");
	my $body = JSON::PP::encode_json({ code => $code, message => "etcdserver: $message" });
	my $pid = fork // BAIL_OUT("fork: $!");

	if ($pid == 0)
	{
		my $client = $listener->accept or POSIX::_exit(1);

		print $client "HTTP/1.1 $status Error\r\nContent-Length: " . length($body) . "\r\n\r\n$body";
		1 while <$client>;
		POSIX::_exit(0);
	}
	my $said = clusters('http://127.0.0.1:' . $listener->sockport);
	waitpid($pid, 0);
	return $said;
}

like(refused_with(429, 8, 'mvcc: database space exceeded'), qr/^1 .*space exceeded.*compact/s, 'a full etcd');
like(refused_with(429, 8, 'too many requests'), qr/^1 (?!.*compact).*too many requests.*overloaded/s, 'a busy etcd');
like(refused_with(503, 14, 'no leader'), qr/^1 (?!.*gateway).*no leader/s, 'an etcd without a leader');

HaOps->run_ok('sh', '-ec', "cd $dir; openssl ecparam -genkey -name prime256v1 -out server.key;"
	. ' openssl req -x509 -key server.key -subj /CN=authority -out ca.crt');
certify('client', 'clientAuth');
certify('server', 'serverAuth,clientAuth');
my $etcd = HaEtcd->new(dir => $dir, ports => [ map { HaOps::free_port() } 1 .. 6 ], tls => $dir);
my @options = ($etcd->endpoints, "--etcd-ca=$dir/ca.crt", "--etcd-cert=$dir/client.crt", "--etcd-key=$dir/server.key");

like(clusters(@options), qr/^0 /, "a server's certificate that allows clientAuth");
$etcd->stop;
certify('server', 'serverAuth');
$etcd->spawn($_) for 0 .. 2;

# While etcd starts, it does not answer at all.
my $said;
ok(eval { HaOps->until_true(sub { ($said = clusters(@options)) =~ /gateway/ }, 'it answers') }, 'the gateway answers');
like($said, qr/^1 .*gateway could not connect.*clientAuth/s, 'and one that does not');
done_testing();
