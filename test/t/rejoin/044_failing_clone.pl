# S44: the pause between two tries grows, also for a member that has the leader's history and lacks only its WAL, and
# when the number of failures can't be written down, as on a full disk. After five failures a person has to step in.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => "pg_haops.auto_clone = on\nautovacuum = off\n"
	  . "max_slot_wal_keep_size = 16MB\nwal_keep_size = 0\nmin_wal_size = 32MB\nmax_wal_size = 32MB");
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);

sub status { return join ' ', $cluster->run('pg_haops', 'status', '--data', $cluster->data($leader)) }

$cluster->until_streaming($standby, $leader);
$cluster->stop($standby);
$cluster->sql($leader, $_)
  for ("SELECT pg_logical_emit_message(true, 'a', 'b')", 'SELECT pg_switch_wal()', 'CHECKPOINT') x 5;
$cluster->replace_program('pg_basebackup', 'echo "pg_basebackup: error: No space left on device" >&2; exit 1');
$cluster->begin_start($standby);
ok($cluster->until_logged($standby, qr/retrying in 2 s/), 'a clone is tried again');

mkdir $cluster->state_file($standby, 'rejoin_failed.new') or die $!;
ok($cluster->until_logged($standby, qr/retrying in 8 s/), 'the pause grows, even without its file');
$cluster->until_logged($standby, qr/auto_clone has given up/);
$cluster->replace_program('pg_basebackup');
$cluster->pass_time(20);
like(status(), qr/auto_clone has given up.*No space left/, 'status says that it has given up, and why');
is(scalar(() = $cluster->log_of($standby) =~ /cloning from $leader/g), 5, 'there were five tries');
$cluster->run_ok('pg_haops', 'reinit', $standby, '--data', $cluster->data($leader));
$cluster->until_streaming($standby, $leader);
is_deeply([ grep { -e $cluster->state_file($standby, $_) } qw(rejoin_failed auto_clones) ], [],
	"an operator's clone ends that");

undef $cluster;
done_testing();
