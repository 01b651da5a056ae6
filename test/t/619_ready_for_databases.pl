# A standby is not ready without what the leader's databases need, nor by a pg_hba.conf that the leader has yet to read.
# Rare: left to CI.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1);
$cluster->until_writable;

sub told { return join ' ', $cluster->run('pg_haops', @_, '--data', $cluster->data('n1')) }

sub until_told
{
	my ($pattern, $name) = @_;
	ok($cluster->until_true(sub { kill 'HUP', $cluster->postmaster('n2'); told('status') =~ $pattern }, $name), $name);
}

$cluster->sql('n1', $_) for "CREATE ROLE app LOGIN PASSWORD 'pw'", 'CREATE DATABASE crm';
$cluster->run_ok(qw(env PGPASSWORD=pw psql -X -h 127.0.0.1 -U app -d crm -c), '', '-p', $cluster->node('n1')->{port});

$cluster->run_ok('sed', '-i', '1i host all app all reject', $cluster->data($_) . '/pg_hba.conf') for qw(n1 n2);
until_told(qr/^3 .*would not admit app/s, 'the rules in force on the leader are the measure');
like(told(qw(doctor --quiet)), qr/n2 may not lead: .*would not admit app/, 'doctor has the cause');
$cluster->run_ok('sed', '-i', '1d', $cluster->data($_) . '/pg_hba.conf') for qw(n1 n2);
until_told(qr/^0/, 'mended');

my $ctype = $cluster->sql('n1', "SELECT datctype FROM pg_database WHERE datname = 'crm'");
$cluster->sql('n1', "UPDATE pg_database SET datctype = 'xx_YY' WHERE datname = 'crm'");
until_told(qr/^3 .*lacks the locale xx_YY of the database crm/s, 'a locale');
$cluster->sql('n1', "UPDATE pg_database SET datctype = '$ctype' WHERE datname = 'crm'");
until_told(qr/^0/, 'mended');

my $conf = $cluster->data('n2') . '/postgresql.conf';
$cluster->run_ok('sed', '-i', "1i pg_haops.on_promote = '/no/such/script up'", $conf);
until_told(qr{^3 .*on_promote can't be run: "/no/such/script"}s, 'a hook');
$cluster->run_ok('sed', '-i', '1d', $conf);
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
until_told(qr/^3 .*lacks the extension citext of the database crm/s, 'an extension');
done_testing();
