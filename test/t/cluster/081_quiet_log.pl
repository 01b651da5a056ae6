# With log_min_messages = fatal PostgreSQL does not say when recovery is consistent. The members know all the same, also
# when hot standby can't begin yet because a transaction with many subtransactions was open.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\nlog_min_messages = fatal");
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);
my $waits = "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'";

$cluster->until_streaming($standby, $leader);
$cluster->sql($leader, 'CREATE TABLE t (i int)');
my $holder = $cluster->session($leader);
$holder->do('SELECT pg_advisory_lock(1)');
my $client = $cluster->client($leader,
	'DO $$ BEGIN FOR i IN 1..100 LOOP BEGIN INSERT INTO t VALUES (i); EXCEPTION WHEN division_by_zero THEN NULL; END;'
	  . ' END LOOP; PERFORM pg_advisory_lock(1); END $$');
$cluster->until_true(sub { $cluster->sql($leader, $waits) eq '1' }, 'the transaction is open');
$cluster->sql($leader, 'CHECKPOINT');
$cluster->until_true(
	sub { $cluster->sql($leader, 'SELECT replay_lsn >= pg_current_wal_flush_lsn() FROM pg_stat_replication') eq 't' },
	'the standby has replayed that');
$cluster->sql($standby, 'CHECKPOINT');

kill 'KILL', map { $cluster->pids($_) } $leader, $standby;
$cluster->until_true(sub { !grep { $cluster->postmaster($_) } $leader, $standby }, 'both are gone');
$cluster->until_true(sub { !$cluster->postmaster($leader) && !$cluster->postmaster($standby) }, 'both are gone');
eval { $client->{run}->finish };
$cluster->begin_start($_) for $leader, $standby;
ok($cluster->until_writable(40), 'there is a leader after a loss of power');

undef $cluster;
done_testing();
