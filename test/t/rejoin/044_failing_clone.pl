# S44: the pause between two tries grows, also for a member that has the leader's history and lacks only its WAL, and
# when the number of failures can't be written down, as on a full disk.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => "pg_haops.auto_clone = on\nautovacuum = off\n"
	  . "max_slot_wal_keep_size = 16MB\nwal_keep_size = 0\nmin_wal_size = 32MB\nmax_wal_size = 32MB");
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);

$cluster->until_streaming($standby, $leader);
$cluster->stop($standby);
$cluster->sql($leader, $_)
  for ("SELECT pg_logical_emit_message(true, 'a', 'b')", 'SELECT pg_switch_wal()', 'CHECKPOINT') x 5;
$cluster->replace_program('pg_basebackup', 'echo "pg_basebackup: error: No space left on device" >&2; exit 1');
$cluster->begin_start($standby);
ok($cluster->until_logged($standby, qr/tried again in 4 s/), 'the pause grows');

mkdir $cluster->state_file($standby, 'rejoin_failed.new') or die $!;
ok($cluster->until_logged($standby, qr/tried again in 16 s/), 'and goes on growing without its file');
$cluster->replace_program('pg_basebackup');
$cluster->until_streaming($standby, $leader);
ok(!-e $cluster->state_file($standby, 'rejoin_failed'), 'a clone that succeeds ends that');

undef $cluster;
done_testing();
