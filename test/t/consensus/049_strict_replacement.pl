# R37, R41: two nodes and a witness in strict mode, and the leader is lost for good. The other one is elected and waits
# for a standby. The program says so, and a new node can take the place of the lost one.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\nautovacuum = off");
my $lost = $cluster->until_writable;
my ($left) = $cluster->others($lost);

sub program { return join('', ($cluster->run('pg_haops', @_, '--data', $cluster->data($left)))[ 1, 2 ]) }

$cluster->sql($lost, $_) for 'CREATE EXTENSION pg_haops', 'SELECT haops.set_sync(1, 1)', 'CREATE TABLE t AS SELECT 1';
$cluster->sql($lost, "SELECT pg_create_physical_replication_slot('kept', true)");
$cluster->until_true(sub { $cluster->sql($left, "SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'kept'") },
	'the slot is copied');
$cluster->power_off($lost);
$cluster->until_true(sub { program('status') =~ /waits for synchronous standbys/ }, 'status says what it waits for');
like(program(@$_), qr/add a standby.*set_sync\(1, 0\)/, "$_->[0] names the ways out")
  for ['status'], ['doctor'], [qw(failover --force --yes-i-accept-loss story)];
like(program('leave', '--member', $lost, '--timeout', 5), qr/the leader refused the request/,
	'the only standby can not leave');

# S50: a clone finds the users' slots only in WAL behind the checkpoint that it begins with.
$cluster->sql($left, 'CHECKPOINT');
my ($redo, $timeline) = split /\|/, $cluster->sql($left, 'SELECT redo_lsn, timeline_id FROM pg_control_checkpoint()');
my @dump = ('pg_waldump', '-p', $cluster->data($left) . '/pg_wal', '-t', $timeline, '-s', $redo);
ok($cluster->until_true(sub { ($cluster->run(@dump))[1] =~ /NOOP/ }, 'the slots are recorded', 15),
	'a leader that waits writes its slots for a clone');

$cluster->join_node('n3', $left);
is($cluster->until_writable(undef, $left), $left, 'with a new node it takes writes');
like(program('leave', '--member', $lost), qr/no longer a member of the cluster/, 'and the lost one is removed');
is($cluster->sql('n3', 'SELECT count(*) FROM t'), '1', 'nothing is missing');

$cluster->power_off('n3');
ok($cluster->until_true(sub { program('status') =~ /waits for synchronous standbys/ }, 'status says it again'),
	'the same words when an open leader loses its last standby');

# ---- The member with all commits waits for a clone, and its leader is lost before it has taken writes ----

$cluster->sql($left, 'CHECKPOINT');
$cluster->power_off($left);
$cluster->start('n3');
$cluster->until_true(sub { $cluster->sql('n3', 'SELECT pg_is_in_recovery()') eq 'f' }, 'n3 is promoted');
$cluster->replace_program('pg_rewind', 'echo "pg_rewind: error: could not read WAL record at 0/0"; exit 1');
$cluster->begin_start($left);
$cluster->until_logged($left, qr/needs a clone: stop the server/);
$cluster->power_off('n3');
ok($cluster->until_true(sub { ($cluster->sql_or_error($left, 'SELECT pg_is_in_recovery()') // '') eq 'f' }, 'it leads'),
	'it is elected all the same');

undef $cluster;
done_testing();
