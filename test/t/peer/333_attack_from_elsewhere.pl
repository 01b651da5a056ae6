# The members' password opens nothing without TLS, nor from outside of --network, whatever the DBA's own lines in
# pg_hba.conf allow: those of initdb trust this machine.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 1);

open(my $passfile, '<', $cluster->state_file('n1', 'passfile')) or die $!;
my ($role, $password) = <$passfile> =~ /:(haops_\w+):([0-9a-f]{64})$/ or die 'no password';

sub gets_in
{
	my ($name, $how) = @_;
	my $to = 'host=127.0.0.1 port=' . $cluster->node($name)->{port} . " user=$role password=$password dbname=postgres";

	return ($cluster->run('psql', '-XAtqw', '-d', "$to $how", '-c', 'SELECT 1'))[0] == 0;
}

ok(gets_in('n1', 'sslmode=prefer'), 'the password is the right one');
ok(!gets_in('n1', 'sslmode=disable'), 'not without TLS');

$cluster->add_node('n2');
$cluster->run_ok('pg_haops', 'join', '--data', $cluster->data('n2'), '--name', 'n2', '--key', $cluster->key,
	'--through', $cluster->place('n1', 'peer'), '--address', $cluster->place('n2', 'port'),
	'--peer', $cluster->place('n2', 'peer'), '--network', '192.0.2.0/24');
$cluster->settle_conf($cluster->node('n2'));
$cluster->start('n2');
$cluster->until_true(sub { $cluster->sql_or_error('n2', 'SELECT 1') }, 'n2 answers');
ok(!gets_in('n2', 'sslmode=prefer'), 'nor from another network');

undef $cluster;
done_testing();
