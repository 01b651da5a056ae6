# S31, S7: two nodes and a witness, one synchronous standby. The standby's disk takes writes and flushes none: nothing
# is acknowledged on the strength of it, whatever the session's synchronous_commit. Then the leader's disk hangs: it
# resigns although all its processes live, and comes back as a standby when the disk does.
use strict;
use warnings;
use Test::More;
use HaDisk;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 100ms\n"
	  . "pg_haops.stall_limit = 1s");
my $disk = HaDisk->new($cluster);
plan skip_all => 'no C compiler' unless $disk;

my $first = $cluster->until_writable;
my ($leader) = $cluster->others($first);
my $standby = $first;
$cluster->sql($first, 'CREATE EXTENSION pg_haops');
$cluster->sql($first, 'CREATE TABLE t (i int)');
$disk->attach($leader);
$cluster->until_streaming($leader, $first);
$cluster->run_ok('pg_haops', 'switchover', '--to', $leader, '--data', $cluster->data($first));
$cluster->until_streaming($standby, $leader);
$disk->attach($standby);
$cluster->until_streaming($standby, $leader);
is($cluster->until_writable(20), $leader, 'a leader and a standby');

# ---- S31 ----

sub standby_is { my ($what) = @_; return $cluster->sql($leader, "SELECT $what FROM pg_stat_replication") eq 't' }

$cluster->require_standbys($leader, 1);

# Again when the standby was in the middle of a flush: then it writes nothing either.
my ($client, $row) = (undef, 0);
$cluster->until_true(
	sub {
		my $end = Time::HiRes::time() + 5;
		my $written;

		$cluster->until_true(sub { standby_is('flush_lsn = pg_current_wal_lsn()') }, 'the standby has everything');
		$row--;
		$disk->set($standby, 'f');
		$client = $cluster->client($leader,
			"SET synchronous_commit = remote_write; INSERT INTO t VALUES ($row) RETURNING i");
		$cluster->until_true(
			sub {
				$written = standby_is('write_lsn >= pg_current_wal_lsn() AND flush_lsn < write_lsn');
				return $written || Time::HiRes::time() > $end;
			}, 'the standby has written it');
		return 1 if $written;
		$disk->set($standby, '-');
		$client->{run}->finish;
		return 0;
	}, 'the standby has written and not flushed');
$cluster->pass_time(3);
$client->{run}->pump_nb;
is($client->{out}, '', 'S31: what a standby has only written is not acknowledged');
is($cluster->sql($leader, "SELECT count(*) FROM t WHERE i = $row"), '0', 'S31: nor seen');
$disk->set($standby, '-');
$client->{run}->finish;
is($client->{out}, "$row\n", 'S31: it is, as soon as it is flushed');

# The standby has kept a commit waiting. It leaves the synchronous set now, and can take over when it is back (R61).
$cluster->require_standbys($leader, 0);
$cluster->pass_time(1);
$cluster->until_synchronous($standby);

# ---- S7 ----
my $postmaster = $cluster->postmaster($leader);
$disk->set($leader, 'w');
$client = $cluster->client($leader, 'INSERT INTO t VALUES (2) RETURNING i');
is($cluster->until_writable(20, $standby), $standby, 'S7: the disk of the leader hangs: another one takes writes');
like($cluster->sql($standby, "SELECT string_agg(message, ' ') FROM haops.events WHERE kind = 'server'"),
	qr/WAL cannot be written/, 'S7: the events say why, on all nodes');
is($cluster->postmaster($leader), $postmaster, 'S7: the old leader still lives');
$disk->set($leader, '-');
$cluster->until_streaming($leader, $standby);
$client->{run}->finish;
is($client->{out}, '', 'S7: what it could not write was not acknowledged');
$cluster->sql($standby, 'INSERT INTO t VALUES (3)');
is($cluster->sql($leader, 'SELECT pg_is_in_recovery()'), 't', 'S7: with a disk that works it is a standby');
$cluster->until_true(sub { $cluster->sql($leader, "SELECT count(*) FROM t WHERE i IN ($row, 3)") eq '2' }, 'the rows');

# ---- S7 without another that could lead: it resigns once, and again when there is one ----
{
	# Not by SQL: even a login may have to write WAL.
	my $events = sub { $cluster->run_ok(qw(pg_haops events --since 1h --data), $cluster->data($standby)) };
	my $trouble = sub { scalar(() = $events->() =~ /cannot be written/g) };
	my $before = $trouble->();

	$cluster->sql($standby, 'SELECT haops.set_sync(0, 0)');	# or nobody could lead without it
	$cluster->stop($leader);
	$cluster->pass_time(2);
	$disk->set($standby, 'w');
	$client = $cluster->client($standby, 'INSERT INTO t VALUES (4) RETURNING i');
	$cluster->until_true(sub { $trouble->() > $before }, 'the leader finds its disk to hang');
	$cluster->pass_time(4);
	my $told = $events->();
	$cluster->pass_time(8);
	is($events->(), $told, 'S7: what goes on without an end is told once');
	$cluster->start($leader);
	is($cluster->until_writable(30, $leader), $leader, 'S7: as soon as another could lead, it does');
	$disk->set($standby, '-');
	$client->{run}->finish;
	$cluster->until_streaming($standby, $leader);
}

undef $cluster;
done_testing();
