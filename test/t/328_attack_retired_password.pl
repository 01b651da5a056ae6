# The members' roles are used in turns. A standby that is behind in replay does not take the password of two keys ago
# when its role's turn comes again.
# Rare: left to CI.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 2, witnesses => 1);
my @rotate = ('pg_haops', 'rotate-key', '--data', $cluster->data('n1'));

open(my $file, '<', $cluster->state_file('n1', 'passfile')) or die $!;
my ($role, $password) = <$file> =~ /(haops\w+):(\w+)/;

sub gets_in
{
	my $port = $cluster->node('n2')->{port};

	return !($cluster->run('psql', '-Xw', '-c', 'SELECT',
			"host=127.0.0.1 port=$port user=$role password=$password dbname=postgres sslmode=require"))[0];
}

$cluster->until_streaming('n2', 'n1');
ok(gets_in(), 'the password opens the standby');
$cluster->sql('n2', $_) for "ALTER SYSTEM SET recovery_min_apply_delay = '3s'", 'SELECT pg_reload_conf()';
$cluster->run_ok(@rotate);
my $second = $cluster->spawn('second', @rotate);
my $logins = 0;
$cluster->until_true(sub { $logins += gets_in(); !$cluster->lives($second) }, 'the second change has ended');
is($logins, 0, 'not during the second change after it');
like($cluster->log_of('second'), qr/the cluster has a new key/, 'which succeeds');

undef $cluster;
done_testing();
