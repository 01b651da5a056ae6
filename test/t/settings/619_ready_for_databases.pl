# A standby is not ready without what the leader's databases need, nor by a pg_hba.conf that the leader has yet to read.
use strict;
use warnings;
use Test::More;
use HaOps;

HaOps::shorten(LOGIN_CHECK => 4000);
my $cluster = HaOps->new(nodes => 2, witnesses => 1);
$cluster->until_writable;

my @standby = 'n2';

sub told { return join ' ', $cluster->run('pg_haops', @_, '--data', $cluster->data('n1')) }

sub until_told
{
	my ($pattern, $name) = @_;
	ok($cluster->until_true(sub { kill 'HUP', map { $cluster->postmaster($_) } @standby; told('status') =~ $pattern },
		$name), $name);
}

$cluster->sql('n1', $_) for "CREATE ROLE app LOGIN PASSWORD 'pw'", 'CREATE DATABASE crm CONNECTION LIMIT 50';
$cluster->run_ok(qw(env PGPASSWORD=pw psql -X -h 127.0.0.1 -U app -d crm -c), '', '-p', $cluster->node('n1')->{port});

$cluster->run_ok('sed', '-i', '1i host all app all reject', $cluster->data($_) . '/pg_hba.conf') for qw(n1 n2);
until_told(qr/^3 .*would reject role "app"/s, 'the rules in force on the leader are the measure');
like(told(qw(doctor --quiet)), qr/n2 cannot become the leader: .*would reject role "app"/, 'doctor has the cause');
$cluster->run_ok('sed', '-i', '1d', $cluster->data($_) . '/pg_hba.conf') for qw(n1 n2);
until_told(qr/^0/, 'mended');

sub app { $cluster->run_ok('env', @_, qw(PGPASSWORD=pw psql -X -U app -d crm -c), '', '-p',
	$cluster->node('n1')->{port}) }

sub with_line
{
	my ($file, $line, $pattern, $name) = @_;
	$cluster->run_ok('sed', '-i', "1i $line", $cluster->data('n2') . "/$file");
	until_told(qr/^3 .*$pattern/s, $name);
	$cluster->run_ok('sed', '-i', '1d', $cluster->data('n2') . "/$file");
	until_told(qr/^0/, 'mended');
}

app(qw(PGHOST=127.0.0.1 PGSSLMAXPROTOCOLVERSION=TLSv1.2));
with_line('postgresql.conf', "ssl_min_protocol_version = 'TLSv1.3'", qr/"app", which uses TLS 1\.2/, 'an old driver');
$cluster->run_ok('sed', '-i', '1i local all app trust', $cluster->data($_) . '/pg_hba.conf') for qw(n1 n2);
$cluster->sql('n1', 'SELECT pg_reload_conf()');
$cluster->until_true(sub { eval { app('PGHOST=' . $cluster->dir); 1 } }, 'he comes by the socket');
with_line('pg_hba.conf', 'local all app reject', qr/reject role "app" from the socket/, 'a pool on each node');
with_line('postgresql.conf', "pg_haops.web_address = '" . $cluster->place('n1', 'peer') . "'",
	qr/n2: health checks are not served: .*could not listen on port/, 'health checks that fail');
with_line('pg_hba.conf', 'host replication all 127.0.0.0/8 reject', qr/would reject replication connections/,
	'nobody could follow');
with_line('postgresql.conf', "pg_haops.on_promote = '/no/such/script up'", qr/on_promote cannot execute/, 'a hook');

$cluster->run_ok('sed', '-i', 's/^hostssl all haops/#&/', $cluster->data('n1') . '/pg_hba.conf');
until_told(qr/^3 .*n1: .*does not allow members to log in/s, 'a leader that nobody can compare with');
$cluster->run_ok('sed', '-i', 's/^#\\(hostssl all haops\\)/\\1/', $cluster->data('n1') . '/pg_hba.conf');
until_told(qr/^0/, 'mended');

like(told(qw(switchover --to n2)), qr/^0/, 'n2 leads');
told(qw(status --wait 60));
push @standby, 'n1';
$cluster->run_ok('sed', '-i', '1i host all app all reject', $cluster->data('n1') . '/pg_hba.conf');
until_told(qr/^3 .*n1: .*would reject role "app"/s, 'and knows the logins of the leader before');
$cluster->stop('n2');
$cluster->start('n2');
is($cluster->until_writable, 'n2', 'it restarts');
$cluster->run_ok('sed', '-i', '1s/reject/ident/', $cluster->data('n1') . '/pg_hba.conf');
until_told(qr/^3 .*n1: .*different authentication method for role "app"/s, 'and is reminded of them');
$cluster->run_ok('sed', '-i', '1d', $cluster->data('n1') . '/pg_hba.conf');
like(told(qw(status --wait 60)) . told(qw(switchover --to n1)), qr/^0/, 'and back');
told(qw(status --wait 60));
pop @standby;

my $ctype = $cluster->sql('n1', "SELECT datctype FROM pg_database WHERE datname = 'crm'");
$cluster->sql('n1', "UPDATE pg_database SET datctype = 'xx_YY' WHERE datname = 'crm'");
until_told(qr/^3 .*locale "xx_YY" of database "crm" is not installed/s, 'a locale');
$cluster->sql('n1', "UPDATE pg_database SET datctype = '$ctype' WHERE datname = 'crm'");
until_told(qr/^0/, 'mended');

# The standby gets an installation of its own, without one extension.
my ($bin) = grep { -x "$_/postgres" } split /:/, $ENV{PATH};
my ($root) = $bin =~ m{^(.*)/usr/lib/postgresql/} or do { done_testing(); exit };
my $own = $cluster->dir . '/own';
$cluster->run_ok('cp', '-a', $root, $own);
$cluster->run_ok('find', $own, qw(-name citext.control -delete));
$cluster->stop('n2');
{
	local $ENV{PATH} = $own . substr($bin, length $root) . ":$ENV{PATH}";
	$cluster->start('n2');
}
$cluster->run_ok(qw(psql -X -d crm -h), $cluster->dir, '-p', $cluster->node('n1')->{port}, '-c',
	'CREATE EXTENSION citext');
until_told(qr/^3 .*extension "citext" of database "crm" is not installed/s, 'an extension');
done_testing();
