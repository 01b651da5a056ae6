# A standby is not ready when it would not take the certificates of the leader's clients, or answers no login at all.
use strict;
use warnings;
use Test::More;
use HaBackup;

HaOps::shorten(LOGIN_CHECK => 4000);
my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => $HaBackup::QUICK);
my $dir = $cluster->dir;

sub told { return join '', ($cluster->run('pg_haops', @_, '--data', $cluster->data('n1')))[ 1, 2 ] }

sub until_told
{
	my ($pattern, $what) = @_;
	return ok($cluster->until_true(sub { told('status') =~ $pattern }, $what, 120), $what);
}

sub trust
{
	my ($node, $name) = @_;
	return map { $cluster->sql($node, $_) } "ALTER SYSTEM SET ssl_ca_file = '$dir/$name.crt'",
		'SELECT pg_reload_conf()';
}

for (qw(old new app))
{
	$cluster->run_ok(qw(openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj), "/CN=$_",
		'-keyout', "$dir/$_.key", '-out', "$dir/$_.crt",
		$_ eq 'app' ? ('-CA', "$dir/new.crt", '-CAkey', "$dir/new.key") : ());
}
for (qw(n1 n2))
{
	my $hba = $cluster->data($_) . '/pg_hba.conf';
	HaBackup::write_file($hba, "hostssl all app all cert\n" . HaBackup::read_file($hba));
}
$cluster->sql('n1', 'CREATE ROLE app LOGIN');
trust('n1', 'new');
my $app = "host=127.0.0.1 user=app dbname=postgres sslmode=require sslcert=$dir/app.crt sslkey=$dir/app.key port=";
$cluster->until_true(sub { !($cluster->run(qw(psql -X -c), 'SELECT 1', $app . $cluster->node('n1')->{port}))[0] },
	'in');
until_told(qr/"app" logs in with a client certificate, but ssl_ca_file is not set.*NOT ready/s, 'no authority');
trust('n2', 'old');
until_told(qr/lacks the certificate authority that issued the client certificate of role "app".*NOT ready/s,
	'another authority');
HaBackup::write_file("$dir/both.crt", join '', map { HaBackup::read_file("$dir/$_.crt") } qw(old new));
trust('n2', 'both');
until_told(qr/^ready/m, 'one among others');

HaBackup::write_file("$dir/ca.conf", "[ca]\ndefault_ca = d\n[d]\ndatabase = /dev/null\ndefault_md = sha256\n");
for ([ 1, qr/ssl_crl_dir has expired.*NOT ready/s, 'revocations that are out of date' ], [ 9999, qr/^ready/m, 'new' ])
{
	$cluster->run_ok(qw(openssl ca -gencrl -config), "$dir/ca.conf", '-cert', "$dir/new.crt", '-keyfile',
		"$dir/new.key",
		'-crlsec', $_->[0], '-out', "$dir/root.crl");
	$cluster->sql('n2', $_) for "ALTER SYSTEM SET ssl_crl_file = '$dir/root.crl'", 'SELECT pg_reload_conf()';
	until_told(@$_[ 1, 2 ]);
}

$cluster->sql('n1', "ALTER ROLE app SET session_preload_libraries = 'gone'");
until_told(qr/session_preload_libraries lists library "gone".*NOT ready/s, "a role's library");
$cluster->sql('n1', 'ALTER ROLE app RESET ALL');
until_told(qr/^ready/m, 'that is taken back');

my $rules = HaBackup::read_file($cluster->data('n1') . '/pg_hba.conf');
HaBackup::write_file($cluster->data('n1') . '/pg_hba.conf', "${rules}host all all 10.0.0.0/8 scram\n");
like(told(@$_), qr/n1 would not start again: pg_hba.conf has an error/, "no @$_ with a misspelt rule")
  for ['switchover'], [qw(drill --fault kill --accept-loss)];
HaBackup::write_file($cluster->data('n1') . '/pg_hba.conf', $rules);

kill 'STOP', $cluster->postmaster('n2');
until_told(qr/has not answered a login.*NOT ready/s, 'a postmaster that hangs');
kill 'CONT', $cluster->postmaster('n2');
until_told(qr/^ready/m, 'and goes on');

$cluster->sql('n1', "ALTER SYSTEM SET listen_addresses = '127.0.0.1, 127.0.0.21'");
$cluster->sql('n2', "ALTER SYSTEM SET listen_addresses = '127.0.0.1, 192.0.2.21'");    # which it has not
told('pause');
$cluster->stop('n2');
$cluster->start('n2');
$cluster->stop('n1');
$cluster->start('n1');
told('resume');
$cluster->run_ok(qw(psql -X -c), 'SELECT 1', $app =~ s/127.0.0.1/127.0.0.21/r . $cluster->node('n1')->{port});
until_told(qr/additional address of the leader \(127.0.0.21\).*NOT ready/s,
	'an address for clients that only the leader has');
$cluster->stop('n1');
ok($cluster->until_logged('n2', qr/new leader may lock clients out: clients connect to an additional address/),
	'the last choice says so');
done_testing();
