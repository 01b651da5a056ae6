# A cluster subscribes to a publisher, asynchronously. Its leader is replaced while a row that came from there is not on
# its disk yet. It does not confirm that row afterwards: the publisher sends it to the new leader.
use strict;
use warnings;
use Test::More;
use HaOps;

my $publisher = HaOps->plain(options => "wal_level = logical\nwal_sender_timeout = 0");
my $cluster = HaOps->new(nodes => 3, sync => 0,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 200ms\n"
	  . "wal_sender_timeout = 0\nmax_worker_processes = 24\nwal_receiver_timeout = 0\nautovacuum = off\n");
my $old = $cluster->until_writable;
my @others = $cluster->others($old);
my $source = 'host=' . $publisher->dir . ' port=' . $publisher->node('n1')->{port} . ' dbname=postgres user=postgres';

sub rows { return $cluster->sql_or_error($_[0], "SELECT string_agg(i::text, ' ' ORDER BY i) FROM t") // '' }

$cluster->until_streaming($_, $old) for @others;
$publisher->sql('n1', $_) for 'CREATE TABLE t (i int PRIMARY KEY)', 'CREATE PUBLICATION p FOR TABLE t';
$cluster->sql($old, 'CREATE TABLE t (i int PRIMARY KEY)');
$cluster->sql($old, "CREATE SUBSCRIPTION s CONNECTION '$source' PUBLICATION p WITH (copy_data = false)");
$publisher->sql('n1', 'INSERT INTO t VALUES (1)');
$cluster->until_true(sub { rows($_) eq '1' }, "row 1 on $_") for $cluster->names;

my @senders = split ' ', $cluster->sql($old, "SELECT string_agg(pid::text, ' ') FROM pg_stat_replication");
my $writer = $cluster->sql($old, "SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'");
my $worker = $cluster->ha_worker($old);
kill 'STOP', @senders, $writer;
$publisher->sql('n1', 'INSERT INTO t VALUES (2)');
$cluster->until_true(sub { rows($old) eq '1 2' }, 'row 2 is applied');
kill 'STOP', $worker;
my $new = $cluster->until_writable(30, @others);
kill 'CONT', $writer;
$cluster->until_true(sub { rows($new) eq '1 2' }, 'row 2 comes to the new leader', 60);
pass('a replaced leader confirms nothing to a publisher');
kill 'CONT', @senders, $worker;
$cluster->until_streaming($old, $new);

undef $cluster;
undef $publisher;
done_testing();
