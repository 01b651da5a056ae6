# The peer port agrees on a key also with an OpenSSL that lacks X25519, as in FIPS mode.
use strict;
use warnings;
use Digest::SHA qw(hmac_sha256_hex);
use HaBackup;
use Test::More;

my $cluster = HaOps->new(nodes => 1);
my $key = pack('H64', HaBackup::read_file($cluster->key));

# With P-384 first, the server asks for a second hello.
for my $groups (qw(X25519 P-256 P-384:P-256))
{
	my ($status, $out) = $cluster->run(qw(openssl s_client -tls1_3 -connect), $cluster->place('n1', 'peer'),
		'-groups', $groups, '-psk', hmac_sha256_hex('pg_haops tls key', $key),
		'-psk_identity', substr(hmac_sha256_hex('pg_haops tls name', $key), 0, 32));

	like($out, qr/^Reused, TLSv1.3/m, "a handshake with $groups");
}
done_testing();
