# R35 for a commit that can't be refused any more and comes without the lease: synchronous_commit = off does not count
# for it either. Else it, or a repeat that finds its row, would be acknowledged before it is on any disk.
use strict;
use warnings;
use Test::More;
use HaOps;

# Nobody else flushes WAL.
my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1,
	options => "pg_haops.database = nowhere\npg_haops.fence_wait = 200ms\nwal_writer_delay = 10s\nautovacuum = off");
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);
my @voters = ($cluster->{witnesses}{w1}{pid}, $cluster->ha_worker($standby));

$cluster->sql($leader, $_) for 'CREATE EXTENSION pg_haops', 'CREATE TABLE t (i int)';
my ($holder, $writer) = map { $cluster->session($leader) } 1, 2;
$holder->do('SELECT pg_advisory_lock(7)');
$writer->do('SET synchronous_commit = off');
$writer->begin('DO $$ BEGIN ALTER DATABASE template1 CONNECTION LIMIT 50; INSERT INTO t VALUES (1);'
	  . ' PERFORM pg_advisory_lock(7); END $$');
$writer->until_waiting;
kill 'STOP', @voters;
$cluster->until_true(sub { $holder->do('SELECT open FROM haops.fence') eq 'f' }, 'the lease has ended');
my $before = $holder->do('SELECT pg_current_wal_insert_lsn()');
$holder->do('SELECT pg_advisory_unlock(7)');
$cluster->until_true(sub { $holder->do('SELECT count(*) FROM t') }, 'it is committed');
is($holder->do("SELECT pg_current_wal_flush_lsn() > '$before'"), 't', 'a row that can be seen is flushed');
kill 'CONT', @voters;

undef $cluster;
done_testing();
