# A certificate or a password raises an alert before it expires. A lone server is not named by Debian's cluster_name.
use strict;
use warnings;
use HaOps;
use Sys::Hostname ();
use Test::More;

my $server = HaOps->plain(options => "shared_preload_libraries = 'pg_haops'\ncluster_name = '15/main'\n");
my $data = $server->data('n1');

sub sql { return $server->sql('n1', @_) }

sub until_alerts
{
	my ($expected, $what) = @_;
	my $alerts = "SELECT string_agg(summary, '|' ORDER BY rule) FROM haops.alerts WHERE rule ~ '_expires'";

	return ok($server->until_true(sub { sql($alerts) =~ $expected }, $what), $what);
}

sub certify
{
	my ($days) = @_;

	$server->run_ok(qw(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=n1 -days), $days,
		'-keyout', "$data/server.key", '-out', "$data/server.crt");
	return;
}

certify(10);
sql($_) for 'ALTER SYSTEM SET ssl = on', 'SELECT pg_reload_conf()', 'CREATE EXTENSION pg_haops',
  "UPDATE haops.alert_rule SET every = '1 s', pending_for = '0' WHERE name ~ '_expires'";
my ($host) = Sys::Hostname::hostname() =~ /^([^.]{1,31})/;
until_alerts(qr/^\Q$host\E: the certificate in ssl_cert_file expires on \d{4}-/, 'a certificate has ten days');

$server->pass_time(1);
certify(400);
sql(q{CREATE ROLE retired LOGIN VALID UNTIL '2020-01-01'; CREATE ROLE forever LOGIN VALID UNTIL 'infinity';
	DO $$ BEGIN EXECUTE format('CREATE ROLE app LOGIN VALID UNTIL %L', now() + interval '5 days'); END $$});
until_alerts(qr/^[^|]*certificate[^|]*\|the password of role app is valid only until [-\d]+$/,
	'a password has five, and a new certificate does not count before a reload');

chmod 0644, "$data/server.key";
sql($_) for 'SELECT pg_reload_conf()', "ALTER ROLE app VALID UNTIL '2020-01-01'";
$server->pass_time(4);
until_alerts(qr/certificate.*until 2020-01-01/, 'neither a reload that fails nor the expiry itself ends an alert');

chmod 0600, "$data/server.key";
sql($_) for 'SELECT pg_reload_conf()', "ALTER ROLE app VALID UNTIL 'infinity'";
until_alerts(qr/^$/, 'both end');
done_testing();
