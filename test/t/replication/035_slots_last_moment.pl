# S50: what is done to slots in the last moment before a planned change of leader is there afterwards. A standby that
# can't copy a slot is named, and gets no switchover.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => 'wal_level = logical');
my $leader = $cluster->until_writable;

sub program { return $cluster->run('pg_haops', @_, '--data', $cluster->data($leader)) }
sub slots { return $cluster->sql($_[0], "SELECT max(slot_name) FROM pg_replication_slots WHERE slot_name ~ '^$_[1]'") }

for my $how ('switchover', 'stop')
{
	my ($old, $next) = ($leader, $cluster->others($leader));

	program('status', '--wait', 60);
	my $client = $cluster->client($old, "DO \$\$ BEGIN PERFORM pg_create_physical_replication_slot('${how}100000');
		FOR i IN 100001 .. 999999 LOOP
			PERFORM pg_create_physical_replication_slot('$how' || i), pg_drop_replication_slot('$how' || i - 1),
				pg_sleep(0.01);
			RAISE WARNING 'made $how%', i;
		END LOOP; END \$\$");
	$cluster->until_true(sub { slots($next, $how) }, 'a slot is copied');
	$cluster->pass_time(0.2);
	$how eq 'stop' ? $cluster->stop($old) : program('switchover');
	$leader = $cluster->until_writable(30, $next);
	$client->{run}->finish;
	cmp_ok(slots($leader, $how), 'ge', ($client->{err} =~ /made ([a-z]+\d+)/g)[-1], "the last slot before a $how");
}
unlike($cluster->logs, qr/pg_rewind/, 'which has cost no rewind');

my ($standby) = $cluster->others($leader);
$cluster->run_ok('sh', '-c', 'echo wal_level = replica >>$0/postgresql.auto.conf', $cluster->data($standby));
$cluster->start($standby);
program('status', '--wait', 60);
$cluster->sql($leader, "SELECT pg_create_logical_replication_slot('cdc', 'pgoutput')");
ok($cluster->until_true(sub { $cluster->sql_or_error($standby, "SELECT 1 FROM pg_settings
	WHERE name IN ('wal_level', 'effective_wal_level') AND setting = 'logical'") }, 'a restart'),
	'a standby takes the wal_level that a slot needs');
program('status', '--wait', 60);
mkdir(my $archive = $cluster->dir . '/archive');
like(($cluster->run(qw(timeout 20 pg_receivewal -n -D), $archive, '-h', $cluster->dir, '-S', slots($standby, 'stop'),
			'-p', $cluster->node($standby)->{port}))[2], qr/is a copy of the leader's/, 'nobody reads from a copy');
$cluster->sql($leader, $_) for 'CREATE TABLE t ()', 'VACUUM FULL pg_class', 'CHECKPOINT';
$cluster->pass_time(2);		# for the record that follows a checkpoint
$cluster->sql($standby, $_) for "SELECT pg_drop_replication_slot('cdc')", 'CHECKPOINT';
ok($cluster->until_true(sub { (program('status'))[1] =~ /has no copy of/ }, 'status'),
	'one that is dropped is missed');
ok($cluster->until_logged($standby, qr/needs files in pg_logical\/mappings that this standby has already removed/),
	'and stays away while it could not decode');
$cluster->until_true(sub {
		$cluster->sql($leader, "CHECKPOINT; SELECT pg_replication_slot_advance('cdc', pg_current_wal_lsn())");
		return slots($standby, 'cdc');
	}, 'it is back');
$cluster->until_true(sub { (program('status'))[0] == 0 }, 'status knows that');
$cluster->sql_or_error($standby,
	"SELECT pg_create_physical_replication_slot('local_' || i) FROM generate_series(1, 99) i");
$cluster->sql($leader, "SELECT pg_create_physical_replication_slot('s9')");
ok($cluster->until_true(sub {
			(program('status'))[1] =~ /has no copy of one of the leader's replication slots.*max_replication_slots/s
		}, 'status'),
	'status names a standby that has no room for a slot');
isnt((program('switchover', '--timeout', 2))[0], 0, 'no switchover goes to it');
$cluster->sql($standby, "SELECT pg_drop_replication_slot('local_' || i) FROM generate_series(1, 5) i");
is((program('status', '--wait', 60))[0], 0, 'until it has room');

$cluster->sql($standby, $_) for "ALTER SYSTEM SET max_slot_wal_keep_size = '16MB'",
  'ALTER SYSTEM SET wal_keep_size = 0', 'SELECT pg_reload_conf()';
$cluster->sql($leader, "SELECT pg_create_physical_replication_slot('slow', true)");
ok($cluster->until_true(sub {
			$cluster->sql($leader, 'SELECT pg_switch_wal(); CHECKPOINT');
			return (program('status'))[1] =~ /has no copy of one of the leader's replication slots/;
		}, 'status'), 'it is named, too, when only its copy is about to lose the WAL');
$cluster->sql($leader, "SELECT pg_drop_replication_slot('cdc')");
$cluster->until_true(sub { !slots($standby, 'cdc') }, 'no logical slot is left');
$cluster->sql($standby, 'ALTER SYSTEM SET hot_standby = off');
$cluster->stop($standby);
$cluster->begin_start($standby);
$cluster->until_true(sub { $cluster->sql($leader, 'SELECT count(*) FROM pg_stat_replication') }, 'it streams');
$cluster->pass_time(2);		# what it has told before its restart is replaced
like((program('status'))[1], qr/has no copy of one of the leader's replication slots/, 'also without hot standby');

undef $cluster;
done_testing();
