# E19: a standby votes when it has read all WAL that it has received. Its replay waits for more WAL, is held up, and WAL
# comes meanwhile, with a commit that was acknowledged because this standby has flushed it; then the leader is lost.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3, sync => 1, options => 'wal_sender_timeout = 0');
my $leader = $cluster->until_writable;
my ($voter, $candidate) = $cluster->others($leader);

sub sender_to
{
	my ($name) = @_;
	return $cluster->sql($leader,
		"SELECT pid FROM pg_stat_replication WHERE application_name = '$name' AND state = 'streaming'");
}

sub flushed_by_all
{
	my $lsn = $cluster->sql($leader, 'SELECT pg_current_wal_flush_lsn()');
	my $query = "SELECT count(*) FROM pg_stat_replication WHERE flush_lsn >= '$lsn'";

	$cluster->until_true(sub { $cluster->sql($leader, $query) eq '2' }, 'both standbys have flushed it');
	return;
}

$cluster->until_streaming($_, $leader) for $voter, $candidate;
$cluster->sql($leader, $_) for 'CREATE EXTENSION pg_haops', "SELECT haops.set_priority('$candidate', 200)",
  'CREATE TABLE t (i int)';
$cluster->until_true(sub { ($cluster->sql_or_error($leader, 'SHOW synchronous_standby_names') // '') =~ /^ANY 1/ },
	'commits wait for one standby');
flushed_by_all();
$cluster->pass_time(6);    # so that the receiver is started again at once: wal_retrieve_retry_interval

# Its connection breaks and is there again at once; its startup process slept meanwhile, and is stopped in this sleep.
my $old = sender_to($voter);
$cluster->sql($leader, "SELECT pg_terminate_backend($old)");
$cluster->until_true(sub { my $pid = sender_to($voter); $pid ne '' && $pid ne $old }, "$voter streams again");
my ($startup) = grep { /startup/ } `ps -o pid=,args= --ppid @{[$cluster->postmaster($voter)]}`;
($startup) = $startup =~ /(\d+)/;
kill 'STOP', $startup;

$cluster->sql($leader, 'SELECT pg_switch_wal()');
$cluster->sql($leader, 'INSERT INTO t VALUES (1)');
flushed_by_all();
kill 'STOP', sender_to($candidate);
$cluster->sql($leader, 'INSERT INTO t VALUES (2)');		# acknowledged, because the voter has flushed it

# It resigns, so the election comes before that sleep is over.
my @processes = $cluster->pids($leader);
kill 'KILL', $cluster->postmaster($leader);
$cluster->until_true(sub { $cluster->log_of($voter) =~ /resigned in term/ }, 'it has resigned');
kill 'KILL', @processes;
kill 'CONT', $startup;

my $new = $cluster->until_writable(40, $voter, $candidate);
is($cluster->sql($new, "SELECT string_agg(i::text, ' ' ORDER BY i) FROM t"), '1 2',
	'every acknowledged row is there on the new leader');

undef $cluster;
done_testing();
