# S89: a snapshot of a running standby is started elsewhere without the library, as for a staging server. It does not
# stream in that member's name, and so confirms no commit.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1);
my $copy = $cluster->dir . '/copy';

$cluster->until_streaming('n2', 'n1');
kill 'STOP', $cluster->pids('n2');
$cluster->run_ok('cp', '-a', $cluster->data('n2'), $copy);
$cluster->power_off('n2');
unlink "$copy/postmaster.pid";
$cluster->spawn('copy', 'postgres', '-D', $copy, '-c', 'shared_preload_libraries=', '-c', 'listen_addresses=',
	'-c', "unix_socket_directories=$copy");
$cluster->until_logged('copy', qr/started streaming|does not identify a member/);
unlike($cluster->log_of('copy'), qr/started streaming/, 'the copy is refused');
$cluster->run_ok('pg_ctl', '-D', $copy, '-m', 'immediate', 'stop');

undef $cluster;
done_testing();
