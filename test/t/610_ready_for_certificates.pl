# A standby is not ready when it would not take the certificates of the leader's clients, or answers no login at all.
# Rare: left to CI.
use strict;
use warnings;
use Test::More;
use HaBackup;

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
until_told(qr/app logs in by a certificate, and it has no ssl_ca_file.*NOT ready/s, 'no authority');
trust('n2', 'old');
until_told(qr/lacks the authority of the certificate of app.*NOT ready/s, 'another authority');
HaBackup::write_file("$dir/both.crt", join '', map { HaBackup::read_file("$dir/$_.crt") } qw(old new));
trust('n2', 'both');
until_told(qr/^ready/m, 'one among others');

kill 'STOP', $cluster->postmaster('n2');
until_told(qr/answered no login.*NOT ready/s, 'a postmaster that hangs');
kill 'CONT', $cluster->postmaster('n2');
until_told(qr/^ready/m, 'and goes on');
done_testing();
