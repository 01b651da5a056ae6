# S50: what is done to slots in the last moment before a planned change of leader is there afterwards. A standby that
# can't copy a slot is named, and gets no switchover.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => 'wal_level = logical');
my $leader = $cluster->until_writable;

sub program { return $cluster->run('pg_haops', @_, '--data', $cluster->data($leader)) }
sub slots { return $cluster->sql($_[0], "SELECT slot_name FROM pg_replication_slots WHERE slot_name LIKE 's%'") }

$cluster->sql($leader, "SELECT pg_create_physical_replication_slot('s0')");
for my $turn (1 .. 3)
{
	my ($old, $next) = ($leader, $cluster->others($leader));
	my $how = $turn == 3 ? 'stop' : 'switchover';

	program('status', '--wait', 60);
	$cluster->until_true(sub { slots($next) eq slots($old) }, 'the slot is copied');
	$cluster->sql($old, "SELECT pg_drop_replication_slot('s' || $turn - 1),
		pg_create_physical_replication_slot('s$turn')");
	$how eq 'stop' ? $cluster->stop($old) : program('switchover');
	$leader = $cluster->until_writable(30, $next);
	is(slots($leader), "s$turn", "a slot was dropped and another one made just before a $how");
}
unlike($cluster->logs, qr/pg_rewind/, 'which has cost no rewind');

my ($standby) = $cluster->others($leader);
$cluster->start($standby);
program('status', '--wait', 60);
$cluster->sql_or_error($standby,
	"SELECT pg_create_physical_replication_slot('local_' || i) FROM generate_series(1, 99) i");
$cluster->sql($leader, "SELECT pg_create_physical_replication_slot('s9')");
ok($cluster->until_true(sub { (program('status'))[1] =~ /lacks a replication slot.*max_replication_slots/s }, 'status'),
	'status names a standby that has no room for a slot');
isnt((program('switchover', '--timeout', 2))[0], 0, 'no switchover goes to it');
$cluster->sql($standby, "SELECT pg_drop_replication_slot('local_1')");
$cluster->sql($leader, 'CHECKPOINT');
is((program('status', '--wait', 60))[0], 0, 'until it has room');

undef $cluster;
done_testing();
