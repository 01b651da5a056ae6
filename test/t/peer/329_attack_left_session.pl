# A session by the old password can't be ended, so a change of the key fails at its last step. The next change would
# give that session's role its turn again: it does not begin.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 1);
my @rotate = ('pg_haops', 'rotate-key', '--data', $cluster->data('n1'));

$cluster->until_writable;
open(my $file, '<', $cluster->state_file('n1', 'passfile')) or die $!;
my ($role, $password) = <$file> =~ /(haops\w+):(\w+)/;
$cluster->spawn('thief', 'psql', '-Xw', '-c', 'SELECT pg_sleep(300)', 'host=127.0.0.1 port='
	  . $cluster->node('n1')->{port} . " user=$role password=$password dbname=postgres sslmode=require");
my $pid = $cluster->until_true(
	sub { $cluster->sql('n1', "SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND usename = '$role'") },
	'he is logged in');
kill 'STOP', $pid;    # as in a function that looks for no cancel
like(($cluster->run(@rotate))[2], qr/somebody is still logged in/, 'the change says so');
like(($cluster->run(@rotate))[2], qr/no session of the retired role $role is left/, 'the next one does not begin');
kill 'CONT', $pid;
is(($cluster->run(@rotate))[0], 0, 'until he is gone');

undef $cluster;
done_testing();
