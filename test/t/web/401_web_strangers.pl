# The web process under bad requests and floods; passwords and TLS.
use strict;
use warnings;
use HaWeb;
use IO::Socket::INET;
use IO::Socket::SSL;
use MIME::Base64;
use Test::More;

$SIG{PIPE} = 'IGNORE';
my $cluster = HaWeb->new(nodes => 2, witnesses => 1);
my $name = $cluster->until_writable;
my $dir = $cluster->dir;
$cluster->until_code($name, '/primary', 200);
my $process = $cluster->web_process($name);

sub raw
{
	my ($request) = @_;
	my $socket = IO::Socket::INET->new($cluster->web($name)) or die $!;

	print $socket $request;
	shutdown($socket, 1);
	return ((<$socket> // '') =~ m{^HTTP/1\.\d (\d+)})[0] // 'closed';
}

sub put
{
	my ($path, $text) = @_;

	open(my $file, '>', $path) or die $!;
	chmod 0600, $file;
	print $file $text;
	return close $file;
}

sub as { return $cluster->code($name, '/metrics', 'GET', Authorization => 'Basic ' . encode_base64($_[0], '')) }

# ---- Bad requests ----

is(raw("OPTIONS / HTTP/1.0\r\n\r\n"), 200, "HAProxy's plainest check");
is(raw("GET $_ HTTP/1.0\r\n\r\n"), 404, $_) for '/../../etc/passwd', '/primary/x', '/%2e%2e/metrics';
like(raw("GET /primary HTTP/1.0\r\nA: " . 'a' x 100000 . "\r\n\r\n"), qr/^(431|closed)$/, 'a giant header');
is(raw("GET /primary HTTP/1.0\r\nContent-Length: 1000000000\r\n\r\n"), 400, 'a body');
unlike(raw("\x16\x03\x01\x02\x00\x01\r\n\r\n"), qr/^2/, 'TLS where there is none');

my @slow;
my $worst_s = 0;
my $unanswered = 0;
for my $i (1 .. 10000)
{
	push @slow, IO::Socket::INET->new($cluster->web($name)) // die $!;
	print { $slow[-1] } "GET /primary HTTP/1.1\r\nHost: a";
	shift @slow if @slow > 800;
	next if $i % 500;
	my $began = Time::HiRes::time();
	$cluster->code($name, '/primary') == 200 or $unanswered++;
	$worst_s = Time::HiRes::time() - $began if Time::HiRes::time() - $began > $worst_s;
}
is($unanswered, 0, 'health checks pass 10,000 half requests');
HaOps::time_limit($worst_s, 3, 'the slowest health check');
cmp_ok(`ps -o rss= -p $process`, '<', 50000, 'in bounded memory, by the same process');
unlike($cluster->log_of($name), qr/lease has expired/, 'and the lease holds');
@slow = ();

# ---- Passwords ----

put("$dir/passwords", "# for metrics\nold:" . crypt('weak', 'ab') . "\nanna:"
	  . crypt('secret', '$6$rounds=99999$salt$') . "\n");
$cluster->set($name, "pg_haops.web_password_file = '../passwords'");
$cluster->until_code($name, '/metrics', 401);
is($cluster->code($name, '/cluster'), 401, 'the members need a password, too');
is($cluster->code($name, '/primary'), 200, 'health checks do not');
is(as('anna:secret'), 200, 'the right one');
is($cluster->until_true(sub { my $code = as($_); $code != 429 && $code }, 'it looks'), 401, "not $_")
  for 'anna:wrong', 'anna:', 'bert:secret', ':secret', 'old:weak';
ok($cluster->until_true(sub { as('anna:guess'); as('anna:guess') == 429 }, 'it is busy'), 'guessing is slowed down');
$cluster->until_true(sub { as('anna:secret') == 200 }, 'the pause is over');
is($cluster->until_true(sub { as('anna:secret') == 200 && as('anna:guess') == 401 && as('anna:secret') }, 'a guess'),
	429, 'a password that is remembered does not help with that');
put("$dir/passwords", "\xEF\xBB\xBFanna:" . crypt('new', '$6$salt$') . "\n");
ok($cluster->until_true(sub { as('anna:secret') == 401 }, 'it is read'), 'a changed password counts without a reload');
$cluster->until_true(sub { as('anna:new') == 200 }, 'and the new one');
put("$dir/passwords", "anna:" . crypt('new', '$6$salt$') . "\nbert:" . '$apr1$salt$hash' . "\n");
ok($cluster->until_true(sub { $cluster->ask($name, '/metrics')->{content} =~ /not supported.*htpasswd -B/ },
	'it is read'), "the default hash of htpasswd is named as the cause");
chmod 0644, "$dir/passwords";
ok($cluster->until_true(sub { as('anna:new') == 401 }, 'it is read'), 'a file that others can read lets nobody in');

$cluster->set($name, "pg_haops.web_parts = 'health, matrix'");
ok($cluster->until_code($name, '/metrics', 404), 'a part is turned off, also by a misspelling');

# ---- TLS ----

sub certify
{
	$cluster->run_ok(qw(openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj), "/CN=$_[0]",
		'-keyout', "$dir/web.key", '-out', "$dir/web.crt");
}

sub served_by
{
	my $socket = IO::Socket::SSL->new(PeerAddr => $cluster->web($name), SSL_verify_mode => 0) or return '';
	print $socket "GET /primary HTTP/1.0\r\n\r\n";
	my $subject = $socket->peer_certificate('cn');
	return (<$socket> // '') =~ / 200 / ? $subject : '';
}

put("$dir/web.$_", 'nonsense') for qw(crt key);
$cluster->set($name, "pg_haops.web_cert_file = '$dir/web.crt'\npg_haops.web_key_file = '$dir/web.key'");
ok($cluster->until_logged($name, qr/the certificate and key are not in PEM format/), 'a bad certificate is named');
certify('first');
ok($cluster->until_true(sub { served_by() eq 'first' }, 'TLS'), 'TLS');
my $silent = IO::Socket::INET->new($cluster->web($name));
my $ticks = sub { my @stat = split ' ', `cat /proc/${\ $cluster->web_process($name)}/stat`; $stat[13] + $stat[14] };
print $silent "\x16";
my $before = $ticks->();
$cluster->pass_time(2);
cmp_ok($ticks->() - $before, '<', 10, 'a handshake that is not finished takes no time');
isnt($cluster->code($name, '/primary'), 200, 'and nothing without');
certify('second');
ok($cluster->until_true(sub { served_by() eq 'second' }, 'it is read'), 'a new certificate is taken');
put("$dir/web.crt", 'half');
$cluster->pass_time(2.5);
is(served_by(), 'second', 'a broken one is not');

my $port = $cluster->node($name)->{web};
$cluster->set($name,
	"pg_haops.web_address = '192.0.2.1:$port'\npg_haops.web_parts = 'metrics'\npg_haops.web_cert_file = ''");
ok($cluster->until_logged($name, qr/are exposed to the network at 192.0.2.1:$port without TLS/),
	'the network is warned of');

undef $cluster;
done_testing();
