# R31, R37, R38: strict synchronous mode with one standby: no commit is acknowledged without it. An old leader that
# comes back with WAL of its own is rewound, although the new one can't take writes before that. And what pg_basebackup
# receives while it copies the standby anew is no flush of that standby.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 100ms\n"
	  . 'wal_sender_timeout = 0');
my $old = $cluster->until_writable;
my ($new) = $cluster->others($old);

sub senders
{
	my ($name, $state) = @_;
	return split /\n/, $cluster->sql($name, "SELECT pid FROM pg_stat_replication WHERE state = '$state'");
}

sub power_off
{
	my ($name) = @_;

	kill 'KILL', $cluster->pids($name);
	$cluster->until_true(sub { !$cluster->postmaster($name) }, "$name is gone");
	return;
}

$cluster->until_streaming($new, $old);
$cluster->sql($old, $_) for 'CREATE EXTENSION pg_haops', 'CREATE TABLE t (i int)', 'SELECT haops.set_sync(1, 1)',
	"CREATE TABLE bulk AS SELECT repeat('x', 900) FROM generate_series(1, 20000)", 'CHECKPOINT';

# ---- The leader is lost with WAL that nobody else has ----

my @stopped = senders($old, 'streaming');
kill 'STOP', @stopped;
my $client = $cluster->client($old, 'INSERT INTO t VALUES (1)');
$cluster->until_true(sub { $cluster->sql($old, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'") },
	'a commit waits for its standby');
power_off($old);
$client->{run}->finish;
$cluster->until_true(sub { ($cluster->sql_or_error($new, 'SELECT pg_is_in_recovery()') // '') eq 'f' },
	"$new is promoted");
is($cluster->sql_or_error($new, 'INSERT INTO t VALUES (2)'), undef, 'alone it takes no writes');
$cluster->begin_start($old);
is($cluster->until_writable(60, $new), $new, 'with the old leader back, rewound, it does');
is($cluster->sql($new, 'SELECT count(*) FROM t'), '0', 'and nothing is there that was not acknowledged');

# ---- The only standby is copied anew ----

$cluster->until_streaming($old, $new);
$cluster->stop($old);
my $waiting = $cluster->client($new, 'INSERT INTO t VALUES (3) RETURNING i');
$cluster->until_true(sub { $cluster->sql($new, "SELECT count(*) FROM pg_stat_activity WHERE query LIKE 'INSERT%'") },
	'a commit waits');
my $row = $cluster->sql($new, 'SELECT pg_current_wal_flush_lsn()');
# The copy stops in its middle, as if it took its time. The server itself looks for it: it is quick.
my $stopper = $cluster->client($new, <<'SQL');
SET statement_timeout = '60s';
DO $$
DECLARE
	copier int;
BEGIN
	WHILE copier IS NULL LOOP
		PERFORM pg_sleep(0.001), pg_stat_clear_snapshot();
		SELECT max(pid) FILTER (WHERE state = 'backup') INTO copier FROM pg_stat_replication
		HAVING bool_or(state = 'streaming');
	END LOOP;
	EXECUTE format('COPY (SELECT 1) TO PROGRAM %L', 'kill -STOP ' || copier);
END
$$
SQL
my $clone = $cluster->spawn('clone', 'pg_haops', 'rejoin', '--clone', '--data', $cluster->data($old));
$stopper->{run}->finish;
my ($copier) = senders($new, 'backup');
$cluster->sql($new, 'SELECT pg_switch_wal()');
my $flushed = "SELECT bool_or(flush_lsn >= '$row') FROM pg_stat_replication";
$cluster->until_true(sub { $cluster->sql($new, $flushed) eq 't' }, 'pg_basebackup says that it has flushed the row');
$cluster->pass_time(3);
$waiting->{run}->pump_nb if $waiting->{run}->pumpable;
is($waiting->{out}, '', 'no standby holds the row: it is not acknowledged');
kill 'CONT', $copier;
$cluster->until_true(sub { !$cluster->lives($clone) }, 'the copy is complete');
$cluster->begin_start($old);
$waiting->{run}->finish;
is($waiting->{out}, "3\n", 'the copied standby holds the row: it is acknowledged');

undef $cluster;
done_testing();
