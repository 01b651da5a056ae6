# TLS, logins and bad input: each problem is named, and no write is refused while all servers run.
use strict;
use warnings;
use Test::More;
use HaBackup;
use HaEtcd;
use HaReceiver;
use HaWriter;

my $dir = File::Temp::tempdir(CLEANUP => 1);

# With logins, the gateway refuses a certificate that has a common name.
sub certify
{
	my ($name, $days) = @_;
	return HaOps->run_ok('sh', '-ec', "cd $dir; openssl req -new -key server.key -subj /O=$name |"
		. " openssl x509 -req -CA ca.crt -CAkey ca.key -CAcreateserial -days $days -extfile names -out $name.crt");
}

sub set_password { my ($text) = @_; HaBackup::write_file("$dir/password", $text); return chmod 0600, "$dir/password" }

HaOps->run_ok('sh', '-ec', "cd $dir; echo subjectAltName=IP:127.0.0.1 >names; openssl genrsa -out server.key 2048;"
	. ' openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=authority -keyout ca.key -out ca.crt');
certify($_, 2) for qw(server client);
my $etcd = HaEtcd->new(dir => $dir, ports => [ map { HaOps::free_port() } 1 .. 6 ], tls => $dir,
	options => ['--quota-backend-bytes=16000000']);
$etcd->require_login('shop', 'SECRET');
my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1);
my $writer = HaWriter->new($cluster);
my %good = (etcd => $etcd->endpoints, 'etcd-ca' => "$dir/ca.crt", 'etcd-cert' => "$dir/client.crt",
	'etcd-key' => "$dir/server.key", 'etcd-user' => 'shop', 'etcd-password-file' => "$dir/password");

sub haops { my @words = @_; return join(' ', $cluster->run('pg_haops', @words, '--data', $cluster->data('n1'))) }

sub consensus
{
	my @changed = @_;
	my %option = (%good, @changed);
	return haops(qw(consensus etcd), map { "--$_=$option{$_}" } keys %option);
}

sub until_reported
{
	my ($command, $pattern) = @_;
	return ok($cluster->until_true(sub { haops($command) =~ /$pattern/ }, "$command says $pattern", 90),
		"$command: $pattern");
}

sub relay_of { my ($name) = @_; return int $cluster->run_ok(qw(pgrep -f relay -P),
	$cluster->maintenance_worker($name)) }

set_password('wrong');
like(consensus(), qr/^1 .*invalid user ID or password/, 'a wrong password');
set_password("\xEF\xBB\xBFSECRET\r\n");
like(consensus('etcd-ca' => ''), qr/^1 .*certificate.*--etcd-ca/s, 'an unknown authority');
like(consensus('etcd-key' => "$dir/none"), qr/^1 .*none.*No such file/, 'a missing file');
like(consensus('etcd-prefix' => '/other'), qr/^1 .*permission denied/, 'a forbidden prefix');
like(consensus(etcd => $etcd->peer_url(0)), qr/^1 .*response is not from etcd/, 'a port that is no gateway');
unlike(consensus(etcd => 'https://shop:SECRET@127.0.0.1:1'), qr/^0|SECRET/, 'a password in the URL');
$cluster->sql('n2', "ALTER SYSTEM SET pg_haops.etcd_password_file = '$dir/none'");
like(consensus(), qr/^1 .*n2 cannot use etcd.*does not exist/s, 'a file that one server lacks');
is($cluster->sql('n1', 'SHOW pg_haops.consensus'), 'builtin', 'leaves the quorum as it was');
$cluster->sql('n2', $_) for 'ALTER SYSTEM RESET ALL', 'SELECT pg_reload_conf()';
like(consensus(), qr/^0 .*leave --member w1/s, 'etcd is added');
like(haops(@$_), qr/^0 /, "@$_") for [qw(leave --member w1)], ['rotate-key'], [qw(status --wait 30)];

my $receiver = HaReceiver->new;
my $url = $receiver->secret_file(url => $receiver->url('webhook', 'hook'));
like(haops(qw(channel add hook type=webhook local=on), "url=$url"), qr/^0 /, 'a channel');
$etcd->ctl(split ' ') for 'user delete shop', 'user add shop:SECRET2', 'user grant-role shop haops';
until_reported('events', 'a problem with etcd: .*invalid user ID or password');
set_password('SECRET2');
ok($cluster->until_true(sub { grep { /resolved/
	&& /no longer has a problem/ } map { JSON::PP::encode_json($_) } $receiver->seen('webhook') }, 'the end is sent'),
		'its alert is resolved');

certify('client', -1);
$etcd->stop;
$etcd->start;
until_reported('status', 'n1 cannot use etcd: .*certificate');
certify('client', 2);
$cluster->until_ready('n1');

kill 'STOP', relay_of('n2');
until_reported('doctor', 'n2 cannot use etcd: the pg_haops relay process does not answer');
until_reported('status', '^3 ');    # The exit status 3 means that the cluster is not ready.
kill 'KILL', relay_of('n2');
$cluster->until_ready('n1');

# The members' files grow apart, in steps of up to 1 MB. All must end between 80% and 100% of the quota.
$etcd->ctl(qw(put filler), 'x' x 100_000) for 1 .. 90;
$etcd->ctl(qw(put filler), 'x' x 100_000) while grep { $_->{dbSize} < 13_000_000 } $etcd->statuses;
kill 'KILL', relay_of('n1');
until_reported('doctor', 'uses \d+% of its quota');
1 while eval { $etcd->ctl(qw(put filler), 'x' x 100_000) };
until_reported('status', 'database space exceeded');
$etcd->ctl(split ' ') for 'compact --physical ' . $etcd->revision, 'defrag', 'alarm disarm';
$cluster->until_ready('n1');

my ($key) = $etcd->ctl(qw(get --prefix --keys-only /pg_haops/)) =~ m{^(.*/state)$}m;
$etcd->ctl('put', $key, 'garbage');
until_reported('status', 'keys in etcd are damaged');
like(haops(qw(consensus etcd)), qr/^0 /, 'they are replaced');
is($writer->lap->{refused}, 0, 'no write was refused');

$cluster->until_ready('n1');
$cluster->power_off('n1');
is($writer->lost, 0, 'a failover loses no row');
unlike($cluster->log_of('n1') . $cluster->log_of('n2'), qr/SECRET/, 'no password is logged');
done_testing();
