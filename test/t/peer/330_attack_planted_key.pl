# Whoever has the key plants a next one, logs in by its password, and hides by post_auth_delay. The true next key takes
# the same role.
use strict;
use warnings;
use Digest::SHA qw(hmac_sha256_hex);
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 2, witnesses => 1);

sub restart
{
	$cluster->stop($_) for @_;
	$cluster->start($_) for reverse @_;
	$cluster->until_writable(undef, 'n1');
	$cluster->until_streaming('n2', 'n1');
	return;
}

$cluster->sql($cluster->until_writable, "CREATE EXTENSION IF NOT EXISTS pg_haops; SELECT haops.set_priority('n2', 0)");
open(my $file, '<', $cluster->key) or die $!;
my $odd = hex(substr(<$file>, 0, 2)) & 1;
my ($planted, $role) = $odd ? ('40' x 32, 'haops_replicator') : ('41' x 32, 'haops_replicator_2');
my $password = hmac_sha256_hex('haops_replicator', pack('H*', $planted));
my $login = 'host=127.0.0.1 port=' . $cluster->node('n2')->{port}
  . " user=$role password=$password dbname=postgres sslmode=require";

umask 077;
for my $name ('n1', 'n2')
{
	open(my $next, '>', $cluster->state_file($name, 'key.next')) or die $!;
	print $next "$planted\n";
}
restart('n2', 'n1');
$cluster->until_true(sub { !($cluster->run('psql', '-Xw', '-c', 'SELECT', $login))[0] }, 'his password counts');

# A standby reloads some time after it has begun to stream, and that signal would end the thief's delay.
$cluster->until_true(sub { $cluster->sql('n2', 'SHOW primary_conninfo') ne '' }, 'n2 has reloaded');
my $thief = $cluster->spawn('thief', 'psql', '-Xw', '-c', 'SELECT', "$login options='-c post_auth_delay=100'");
my $postmaster = $cluster->postmaster('n2');
my $pid = $cluster->until_true(
	sub { (`ps -o pid=,args= --ppid $postmaster` =~ /(\d+) postgres: story: $role postgres \S+ startup/)[0] },
	'he hides');
kill 'STOP', $pid;    # any signal would end his delay
unlink $cluster->state_file('n1', 'key.next') or die $!;
restart('n1');
$cluster->run_ok('pg_haops', 'rotate-key', '--data', $cluster->data('n1'));
kill 'CONT', $pid;
$cluster->until_true(sub { kill 'HUP', $pid; !$cluster->lives($thief) }, 'his login has ended');
like($cluster->log_of('thief'), qr/began during this login/, 'he is refused');

undef $cluster;
done_testing();
