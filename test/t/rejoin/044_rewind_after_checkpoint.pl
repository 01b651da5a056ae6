# E47: a checkpoint behind the fork does not remove the WAL that the rewind reads: not the one with which a deposed
# leader stops, nor one that it makes while it is cut off, nor a slow one after a clean stop.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => "pg_haops.auto_clone = off\nautovacuum = off");
my $old = $cluster->until_writable;

$cluster->sql($old, 'CREATE TABLE t (i int)');
for my $name ($cluster->names)
{
	$cluster->sql($name, $_) for 'ALTER SYSTEM SET wal_keep_size = 0', 'SELECT pg_reload_conf()';
}
for my $cut_off (0, 1)
{
	my ($new) = $cluster->others($old);

	$cluster->until_streaming($new, $old);
	$cluster->sql($old, 'CHECKPOINT');
	$cluster->sql($old, 'INSERT INTO t VALUES (1); SELECT pg_switch_wal()') for 1 .. 4;
	$cluster->sql($old, 'INSERT INTO t VALUES (1)');
	$cluster->until_true(sub { $cluster->sql($new, 'SELECT count(*) FROM t') == 5 + 5 * $cut_off }, 'replayed');
	my $from = length $cluster->log_of($old);
	my @stopped = (split(/\n/, $cluster->sql($old, 'SELECT pid FROM pg_stat_replication')), $cluster->ha_worker($old));
	my $writer = $cluster->session($old);

	kill 'STOP', $stopped[0];
	$writer->do('BEGIN; INSERT INTO t SELECT generate_series(1, 10000)');
	kill 'STOP', @stopped;
	$cluster->until_writable(undef, $new);
	if ($cut_off)
	{
		$cluster->pass_time(4);
		$cluster->sql($old, 'CHECKPOINT') for 1, 2;
	}
	kill 'CONT', @stopped;
	$cluster->until_true(sub { substr($cluster->log_of($old), $from) =~ /saved in \S*lost|needs a clone/ }, 'tried');
	unlike(substr($cluster->log_of($old), $from), qr/needs a clone/,
		$cut_off ? 'rewound after checkpoints without a lease' : 'rewound after its shutdown checkpoint') or last;
	$cluster->until_streaming($old, $new);
	$old = $new;
}
is($cluster->sql($old, 'SELECT count(*) FROM t'), 10, 'what was committed is there');

subtest 'a clean stop with a slow checkpoint' => sub {
	my ($new) = $cluster->others($old);
	my $slots = "SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'haops_stopping'";
	my $checkpointer = $cluster->sql($old, "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'");
	my $worker = $cluster->maintenance_worker($old);

	$cluster->until_ready($old);
	kill 'TERM', $worker;
	$cluster->until_true(sub { !$cluster->lives($worker) }, 'the worker has ended');
	ok($cluster->until_true(sub { $cluster->sql($old, $slots) == 0 }, 'it is back'), 'a worker alone leaves no slot');
	$cluster->sql($old, 'CHECKPOINT');
	$cluster->sql($old, 'INSERT INTO t VALUES (1); SELECT pg_switch_wal()') for 1 .. 4;
	$cluster->sql($old, 'INSERT INTO t VALUES (1)');
	$cluster->until_replayed($old, $new);
	$cluster->until_ready($old);
	my $from = length $cluster->log_of($old);
	kill 'STOP', $checkpointer;
	$cluster->run_ok(qw(pg_ctl stop --no-wait -D), $cluster->data($old));
	$cluster->until_writable(undef, $new);
	kill 'CONT', $checkpointer;
	$cluster->until_true(sub { !-e $cluster->data($old) . '/postmaster.pid' }, 'it has stopped');
	$cluster->start($old);
	$cluster->until_true(sub { substr($cluster->log_of($old), $from) =~ /ready to start|needs a clone/ }, 'tried');
	unlike(substr($cluster->log_of($old), $from), qr/needs a clone/, 'is rewound') or return;
	$cluster->until_streaming($old, $new);
	is($cluster->sql($old, $slots), 0, 'and has no slot left');
};
undef $cluster;

# The leader and a standby are a minority for a while, and nobody else is elected.
$cluster = HaOps->new(nodes => 3, witnesses => 2, options => 'autovacuum = off');
my $leader = $cluster->until_writable;
my ($stays, $absent) = $cluster->others($leader);

sub slot_on
{
	return $cluster->sql($_[0], "SELECT restart_lsn > redo_lsn FROM pg_replication_slots, pg_control_checkpoint()
		WHERE slot_name = 'pg_haops_$absent'");
}
$cluster->sql($leader, 'CREATE TABLE t AS SELECT generate_series(1, 10000)');
$cluster->until_true(sub { slot_on($_) eq 't' }, "the slot on $_ follows") for $leader, $stays;
$cluster->stop($absent);
my @witnesses = map { $cluster->{witnesses}{$_}{pid} } 'w1', 'w2';
kill 'STOP', @witnesses;
$cluster->until_true(sub { slot_on($_) eq 'f' }, "the slot on $_ is set back") for $leader, $stays;
is(join('', map { $cluster->pass_time(0.5); slot_on($stays) } 1 .. 20), 'f' x 20, 'a fenced leader ends no doubt');
kill 'CONT', @witnesses;
ok($cluster->until_true(sub { slot_on($_) eq 't' }, 'it is put back') // 1,
	"an absent member's slot on $_ is as before")
  for $leader, $stays;

done_testing();
