# The members' password opens nothing without TLS, nor from outside of --network, whatever the DBA's own lines in
# pg_hba.conf allow: those of initdb trust this machine.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 1);

# A session by the old password can't be ended, so a change of the key fails at its last step. The next change would
# give that session's role its turn again: it does not begin.
subtest 'a session by the old password' => sub {
	my @rotate = ('pg_haops', 'rotate-key', '--data', $cluster->data('n1'));

	$cluster->until_writable;
	open(my $file, '<', $cluster->state_file('n1', 'passfile')) or die $!;
	my ($role, $password) = <$file> =~ /(haops\w+):(\w+)/;
	$cluster->spawn('thief', 'psql', '-Xw', '-c', 'SELECT pg_sleep(300)', 'host=127.0.0.1 port='
		  . $cluster->node('n1')->{port} . " user=$role password=$password dbname=postgres sslmode=require");
	my $pid = $cluster->until_true(
		sub { $cluster->sql('n1',
			"SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND usename = '$role'") },
		'he is logged in');
	kill 'STOP', $pid;    # as in a function that looks for no cancel
	like(($cluster->run(@rotate))[2], qr/the old password may still be logged in/, 'the change says so');
	like(($cluster->run(@rotate))[2], qr/may still have sessions of the retired role $role\b/,
		'the next one does not begin');
	kill 'CONT', $pid;
	is(($cluster->run(@rotate))[0], 0, 'until he is gone');
};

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
