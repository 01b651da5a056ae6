# R38, E9b: a standby without a restartpoint on its timeline needs crash recovery before it is rewound, which writes a
# checkpoint where the leader of that timeline has other records. From then on no server starts before the rewind.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(lossy => 1, nodes => 3, witnesses => 2,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\nautovacuum = off");
my $first = $cluster->until_writable;
my ($second, $ahead) = $cluster->others($first);

# The second leader completes no checkpoint, and one standby gets more of its WAL.
$cluster->until_streaming($_, $first) for $second, $ahead;
kill 'STOP', $cluster->sql($second, "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'");
$cluster->run_ok('pg_haops', 'switchover', '--to', $second, '--data', $cluster->data($first));
$cluster->until_streaming($_, $second) for $first, $ahead;
$cluster->power_off($first);
$cluster->sql($second, 'CREATE TABLE t AS SELECT generate_series(1, 1000)');
$cluster->until_true(sub { $cluster->sql_or_error($ahead, 'SELECT count(*) FROM t') }, "$ahead has it");
kill 'KILL', map { $cluster->pids($_) } $second, $ahead;
$cluster->until_true(sub { !grep { $cluster->postmaster($_) } $second, $ahead }, 'both are gone');
$cluster->start($first);
$cluster->until_writable(undef, $first);

$cluster->replace_program('pg_rewind', 'echo "pg_rewind: error: no free connection"; exit 1');
$cluster->begin_start($ahead);
$cluster->until_logged($ahead, qr/no checkpoint was completed on timeline(?:.*rewinding to)/s);
unlike($cluster->log_of($ahead), qr/no checkpoint was completed.*entering standby mode/s, 'the rewind is not given up');
$cluster->replace_program('pg_rewind');
$cluster->until_streaming($ahead, $first);
is($cluster->sql($ahead, "SELECT to_regclass('t')"), '', 'and is done when it can be');

undef $cluster;
done_testing();
