# R23: the old leader writes WAL after it has told the target to campaign, and the target does not get it.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 3, options => "pg_haops.election_timeout = 8s\nwal_writer_delay = 10ms");
my $old = $cluster->until_writable;
my ($target, $other) = $cluster->others($old);

sub pid_of
{
	my ($name, $condition) = @_;
	my $query = "SELECT pid FROM pg_stat_activity WHERE $condition";
	return $cluster->until_true(sub { $cluster->sql($name, $query) }, $condition);
}

# Once it runs again, the background writer logs the running transactions: 15 s have passed, and there is new WAL.
my $bgwriter = pid_of($old, "backend_type = 'background writer'");
kill 'STOP', $bgwriter;
$cluster->sql($old, 'CREATE TABLE t ()');
$cluster->pass_time(15);
$cluster->until_replayed($old, $target, $other);
$cluster->until_ready($old);

my $term = $cluster->status($old)->{term};
my $timeline = hex substr $cluster->sql($old, 'SELECT pg_walfile_name(pg_current_wal_lsn())'), 0, 8;
my $lsn = $cluster->sql($old, 'SELECT pg_current_wal_flush_lsn()');
my $sender = pid_of($old, "backend_type = 'walsender' AND application_name = '$target'");
my $startup = pid_of($target, "backend_type = 'startup'");
my $worker = $cluster->ha_worker($old);

# The target asks for no vote without its startup process. The leader cannot give up without its ha worker.
kill 'STOP', $startup;
$cluster->spawn('switchover', qw(pg_haops switchover --to), $target, '--data', $cluster->data($old));

# until_true() can pause for longer than the half second after which the leader gives up.
my $deadline = time + 30;
while ($cluster->titled_role($target) ne 'candidate')
{
	die 'the target does not campaign' if time > $deadline;
	$cluster->pass_time(0.005);
}
kill 'STOP', $worker, $sender;
kill 'CONT', $bgwriter;
my @waldump = ('pg_waldump', '-p', $cluster->data($old), '-t', $timeline, '-s', $lsn);
$cluster->until_true(sub { ($cluster->run(@waldump))[1] =~ /RUNNING_XACTS/ }, 'the late record is written');
$cluster->pass_time(0.3);    # in which it would reach the other standby
kill 'CONT', $startup;

my $new = $cluster->until_true(sub { (grep { $cluster->titled_role($_) eq 'leader' } $target, $other)[0] }, 'a leader');
kill 'CONT', $worker, $sender;
is($new, $target, 'the target is elected');
is($cluster->status($new)->{term}, $term + 1, 'in its first campaign');
$cluster->until_streaming($_, $new) for $cluster->others($new);
unlike($cluster->log_of($other), qr/rewinding/, 'the other standby follows without a rewind');

undef $cluster;
done_testing();
