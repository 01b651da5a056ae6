# S50: replication slots follow the leader. A subscriber, a consumer by SQL and a backup tool go on after a switchover
# and after a failover without a gap, and get nothing that the next leader lacks (E11, E36).
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 3, sync => 0,
	options => "wal_level = logical\npg_haops.election_timeout = 2s\n" .
		'pg_haops.heartbeat_interval = 200ms');
my $subscriber = HaOps->plain(options => 'wal_retrieve_retry_interval = 200ms');
my $leader = $cluster->until_writable;

sub on_leader { return $cluster->sql($leader, $_[0]) }

sub consume
{
	return join ',', on_leader("SELECT data FROM pg_logical_slot_get_changes('cdc', NULL, NULL)") =~
	  /public\.t: INSERT: i\[integer\]:(\d+)/g;
}

sub slots_of
{
	return $cluster->sql_or_error($_[0], "SELECT slot_name, plugin, restart_lsn, catalog_xmin, wal_status
		FROM pg_replication_slots WHERE slot_name IN ('cdc', 'backup') ORDER BY 1") // 'down';
}

sub until_copied
{
	for my $name ($cluster->others($leader))
	{
		$cluster->until_streaming($name, $leader);
		$cluster->until_true(sub { slots_of($name) eq slots_of($leader) }, "$name has the slots");
	}
	return;
}

sub has { return $cluster->sql($_[0], "SELECT count(*) FROM pg_replication_slots WHERE slot_name = '$_[1]'") }

sub subscribed
{
	my ($row) = @_;

	$cluster->until_true(sub { $subscriber->sql('n1', "SELECT count(*) FROM t WHERE i = $row") }, "row $row arrives");
	return $subscriber->sql('n1', "SELECT string_agg(i::text, ',' ORDER BY i) FROM t");
}

my $servers = 'host=' . join(',', map { $cluster->dir } 1 .. 3) . ' port=' .
  join(',', map { $cluster->node($_)->{port} } $cluster->names);
on_leader('CREATE TABLE t (i int); CREATE TABLE other (); CREATE PUBLICATION p FOR TABLE t');
$subscriber->sql('n1', $_) for 'CREATE TABLE t (i int)', "CREATE SUBSCRIPTION s CONNECTION
	'$servers dbname=postgres user=postgres target_session_attrs=read-write' PUBLICATION p WITH (copy_data = false)";
my ($next) = $cluster->others($leader);
$cluster->sql($next, "SELECT pg_create_physical_replication_slot('own')");
on_leader("SELECT pg_create_physical_replication_slot('$_', true)") for 'local_tool', 'backup';
on_leader("SELECT pg_create_logical_replication_slot('cdc', 'test_decoding')");
until_copied();
ok(has($next, 'own'), "a standby's own slot stays");
ok(!has($next, 'local_tool'), 'a local slot is not copied');

# ---- A switchover. Transactions overlap, so that no snapshot could be built from the restart position alone. ----

my @session = map { $cluster->session($leader) } 0, 1;
$session[0]->do('BEGIN; INSERT INTO other DEFAULT VALUES');
for my $turn (1 .. 4)
{
	$session[ $turn % 2 ]->do('BEGIN; INSERT INTO ' . ($turn < 4 ? 'other DEFAULT VALUES' : 't VALUES (1)'));
	$session[ 1 - $turn % 2 ]->do('COMMIT');
	on_leader('CHECKPOINT');
	consume();
}
$session[0]->do('COMMIT');
on_leader($_) for 'INSERT INTO t VALUES (2)', 'ALTER TABLE t RENAME TO u', 'ALTER TABLE u RENAME TO t',
  'VACUUM FULL pg_class';
until_copied();
$cluster->run_ok('pg_haops', 'switchover', '--data', $cluster->data($leader), '--to', $next);
$leader = $next;
on_leader('INSERT INTO t VALUES (3)');
is(consume(), '1,2,3', 'after a switchover a consumer gets what it has not had, by the catalog of that time');
is(subscribed(3), '1,2,3', 'and so does a subscriber');
until_copied();

# ---- A failover that loses a commit ----

mkdir(my $archive = $cluster->dir . '/archive');
my $tool = $cluster->spawn('tool', qw(pg_receivewal -s 1 -S backup -D), $archive, '-d',
	"$servers target_session_attrs=read-write");
$cluster->until_true(sub { on_leader("SELECT active FROM pg_replication_slots WHERE slot_name = 'backup'") eq 't' },
	'a backup tool streams');
my @senders = split ' ', on_leader("SELECT pid FROM pg_stat_replication WHERE application_name LIKE 'n_'");
kill 'STOP', @senders;
on_leader('INSERT INTO t SELECT -1 FROM generate_series(1, 1000); SELECT pg_switch_wal()');
is($cluster->sql_or_error($leader,
		"SET statement_timeout = '1s'; SELECT count(*) FROM pg_logical_slot_peek_changes('cdc', NULL, NULL)"),
	undef, 'what no standby has is not decoded');
my $old = $leader;
$cluster->power_off($old);
$leader = $cluster->until_writable(30, $cluster->others($old));
on_leader('INSERT INTO t VALUES (4)');
like(consume(), qr/^(1,2,3,)?4$/, 'after a failover the consumer goes on');
is(subscribed(4), '1,2,3,4', 'the subscriber has the rows of the new leader, and no others');
$cluster->sql_or_error($leader, "SELECT pg_drop_replication_slot('pg_haops_$old'),
	pg_create_logical_replication_slot('pg_haops_$old', 'pgoutput')");	# in the way of a member
$cluster->start($old);
until_copied();
pass('a member that was rewound has the slots again');

# ---- A new member, and a consumer that lags; the end of a slot ----

on_leader($_) for 'CREATE TABLE z (i int); INSERT INTO z VALUES (0); ALTER TABLE z ADD j int; INSERT INTO t VALUES (5)',
  'VACUUM FULL', 'SELECT pg_switch_wal()';
$cluster->join_node('n4');
$cluster->until_true(sub { on_leader("SELECT count(*) FROM pg_stat_replication
	WHERE application_name = 'pg_receivewal' AND write_lsn = pg_current_wal_lsn()") },
	'the backup tool has gone on');
kill 'KILL', $tool;
$subscriber->sql('n1', 'DROP SUBSCRIPTION s');
until_copied();
$cluster->sql($_, 'CHECKPOINT') for $leader, 'n4';
$cluster->run_ok('pg_haops', 'switchover', '--data', $cluster->data($leader), '--to', 'n4');
$leader = 'n4';
is(consume(), '5', 'a new member gives what was written before it came');
on_leader("SELECT pg_drop_replication_slot('cdc')");
for my $name ($cluster->names)
{
	$cluster->until_true(
		sub { $cluster->sql_or_error($name, 'SELECT 1 FROM pg_replication_slots HAVING count(catalog_xmin) = 0') },
		"nothing holds up VACUUM on $name");
}
unlike($cluster->logs, qr/cannot be synchronized from the leader/, 'nothing went wrong on the way');

undef $_ for $subscriber, $cluster;
done_testing();
