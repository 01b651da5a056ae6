# E38: a leader that may go on alone does so while its checkpointer is busy. And a client that does not read, or a
# process that heeds nothing, keeps a standby from replaying DROP DATABASE only until it is to lead.
use strict;
use warnings;
use HaOps;
use Test::More;

$ENV{PGPASSWORD} = 'of an administrator';	# no member takes it for its own
my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1);

sub waits { return $cluster->sql('n2', "SELECT pid FROM pg_stat_activity WHERE wait_event = '$_[0]'") }

$cluster->until_synchronous('n2');
my $checkpointer = $cluster->sql('n1', "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'");
kill 'STOP', $checkpointer;
$cluster->stop('n2');
is(($cluster->run(qw(timeout 20 psql -X postgres -h), $cluster->dir, '-p', $cluster->node('n1')->{port},
			'-c', 'CREATE TABLE t ()'))[0], 0, 'a commit does not wait for the checkpointer');
kill 'CONT', $checkpointer;
$cluster->start('n2');
$cluster->until_synchronous('n2');

my $stuck = $cluster->session('n2');
kill 'STOP', $stuck->pid;
my $stalled = open(my $rows, '-|', 'psql', '-X', '-h', $cluster->dir, '-p', $cluster->node('n2')->{port}, 'postgres',
	'-c', 'COPY (SELECT generate_series(1, 100000000)) TO STDOUT') or die $!;
$cluster->until_true(sub {
		$cluster->sql('n1', $_) for 'CREATE DATABASE d', 'DROP DATABASE d';
		$cluster->pass_time(0.3);	# a signal may find some room left in the socket
		return waits('ClientWrite') && waits('ProcSignalBarrier');
	}, 'replay waits');
$cluster->kill_postmaster('n1');
ok(eval { $cluster->until_writable(60, 'n2') }, 'a failover in spite of both');
kill 'KILL', $stalled;

undef $cluster;
done_testing();
