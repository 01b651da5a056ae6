# The leader needs the very member that is to be rewound or cloned for its majority: without it there is no lease, and
# with it stopped no other leader either. That member comes back all the same.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(lossy => 1, nodes => 2, witnesses => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 100ms\n");
my ($witness) = values %{ $cluster->{witnesses} };
my $old = $cluster->until_writable;
my ($new) = $cluster->others($old);

# ---- The witness is lost after the failover, and the old leader holds other WAL ----

$cluster->until_streaming($new, $old);
my ($sender) = $cluster->sql($old, 'SELECT pid FROM pg_stat_replication');
kill 'STOP', $sender;
$cluster->sql($old, 'CREATE TABLE lost AS SELECT generate_series(1, 1000) AS i');
kill 'KILL', $cluster->postmaster($old), $sender;
$cluster->until_true(sub { !$cluster->postmaster($old) }, "$old is gone");
is($cluster->until_writable(30, $new), $new, "$new took over, and $old holds other WAL");
kill 'KILL', $witness->{pid};
$cluster->until_true(sub { !$cluster->lives($witness->{pid}) }, 'the witness is gone');
$cluster->begin_start($old);
$cluster->until_streaming($old, $new);
is($cluster->until_writable, $new, 'the old leader is rewound by itself, and completes the majority');

# ---- Two nodes and no witness ----

$cluster->run_ok('pg_haops', 'leave', '--member', keys %{ $cluster->{witnesses} }, '--data', $cluster->data($new));
$cluster->stop($old);
$cluster->until_true(sub { $cluster->status($new)->{lease_ms} == 0 }, "$new has lost its lease");
my ($status, $out, $err) = $cluster->run('pg_haops', 'rejoin', '--clone', '--data', $cluster->data($old));
is($status, 0, 'the stopped member is cloned from a leader that waits for it') or diag $err;
$cluster->start($old);
$cluster->until_streaming($old, $new);
is($cluster->until_writable, $new, 'and the leader goes on');

undef $cluster;
done_testing();
