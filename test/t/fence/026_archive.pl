# R39: without the lease nothing leaves for where it can't be taken back from: no WAL into the archive, no decoded
# changes to a subscriber. The ha worker of the primary is frozen, so that only clocks tell.
use strict;
use warnings;
use Test::More;
use File::Temp;
use HaOps;

my $archive = File::Temp::tempdir('haops_archive_XXXXXX', TMPDIR => 1, CLEANUP => 1);
my $cluster = HaOps->new(
	nodes => 3,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\nwal_level = logical\n"
	  . "archive_mode = on\n"
	  . "archive_command = 'cp %p $archive/%f'");

# Ends the present WAL file and names it. What it writes is no transaction, so no commit is asked for.
sub switch_wal
{
	my ($node) = @_;
	my $name = $cluster->sql($node, 'SELECT pg_walfile_name(pg_current_wal_lsn())');

	$cluster->sql_or_error($node, 'CREATE TABLE nobody_has_it ()');	# refused or not, it leaves WAL
	$cluster->sql($node, 'SELECT pg_switch_wal()');
	return $name;
}

sub follow_changes
{
	my ($node) = @_;
	return $cluster->spawn('consumer', 'pg_recvlogical', '-h', $cluster->dir, '-p', $cluster->node($node)->{port},
		'-d', 'postgres', '-S', 'changes', '--start', '--no-loop', '-f', $cluster->dir . '/changes');
}

sub doctor
{
	my ($node) = @_;
	return ($cluster->run('pg_haops', 'doctor', '--data', $cluster->data($node)))[1];
}

my $old = $cluster->until_writable;
$cluster->until_streaming($_, $old) for $cluster->others($old);
$cluster->sql($old, 'CREATE TABLE t (i int)');
$cluster->sql($old, "SELECT pg_create_logical_replication_slot('changes', 'test_decoding')");

# ---- With the lease ----

# An empty history file only reserves the number of a timeline, whose real file the archive may have. A standby marks it
# for the archive when archive_mode is always.
my ($wal, $reserved) = ($cluster->data($old) . '/pg_wal', '000000FF.history');
for my $path ("$wal/$reserved", "$wal/archive_status/$reserved.ready")
{
	open(my $file, '>', $path) or die "$path: $!";
	close $file;
}
my $first = switch_wal($old);
$cluster->until_true(sub { -s "$archive/$first" }, "$first is archived");
pass('R39: the leader archives');
is($cluster->sql($old, "SELECT current_setting('archive_library') || current_setting('archive_command')"),
	"cp %p $archive/%f", 'the settings show what the user wrote');

# The later leaders use the library by name.
for my $name ($cluster->others($old))
{
	$cluster->run_ok('sed', '-i', "s/^archive_command/archive_library = 'pg_haops'\\npg_haops.&/",
		$cluster->data($name) . '/postgresql.conf');
	$cluster->sql($name, 'SELECT pg_reload_conf()');
}
$cluster->until_true(sub { -e "$wal/archive_status/$reserved.done" }, 'the reserved number is done with');
ok(!-e "$archive/$reserved", 'and not archived');
$cluster->sql($old, 'DROP TABLE IF EXISTS nobody_has_it');
my $consumer = follow_changes($old);
my $active = "SELECT active FROM pg_replication_slots WHERE slot_name = 'changes'";
$cluster->until_true(sub { $cluster->sql($old, $active) eq 't' }, 'the changes are followed');
pass('R39: and decodes');

# ---- Without it ----

# A WAL sender that has something to send, such as autovacuum's WAL, ends by itself. This one is frozen, so that the
# maintenance worker always comes first.
my $sender = $cluster->sql($old, "SELECT active_pid FROM pg_replication_slots WHERE slot_name = 'changes'");
my $worker = $cluster->ha_worker($old);
kill 'STOP', $sender, $worker;
my $new = $cluster->until_writable(30, $cluster->others($old));
$cluster->until_logged($old,
	qr/terminating process $sender, which uses replication slot "changes", because .* does not hold the lease/);
kill 'CONT', $sender;
$cluster->until_true(sub { !$cluster->lives($consumer) }, 'the consumer is sent away');
pass('R39: a primary without the lease decodes no more');
$consumer = follow_changes($old);
$cluster->until_true(sub { !$cluster->lives($consumer) }, 'it is sent away again');
$cluster->until_logged('consumer', qr/does not hold the lease of the leader: cannot start logical decoding/);
pass('R39: nor for whoever comes anew');

my $second = switch_wal($old);
$cluster->until_logged($old, qr/archiving is suspended: this server does not hold the lease/);
ok(!-e "$archive/$second", 'R39: nor does it archive');
is($cluster->sql($old, 'SELECT failed_count FROM pg_stat_archiver'), 0, 'R39: which is no failure');
my $third = switch_wal($new);
$cluster->until_true(sub { -s "$archive/$third" }, "$third is archived");
ok(scalar(glob("$archive/*.history")), 'R39: the new leader archives its WAL and how its timeline began');
ok(!-e "$archive/$second", 'R39: and the old one still does not');

# ---- Back ----

kill 'CONT', $worker;
$cluster->until_streaming($old, $new);
is($cluster->sql($old, 'SELECT pg_is_in_recovery()'), 't', 'the old one is a standby');
ok(!-e "$archive/$second", 'R39: what it had written alone never came into the archive');

# ---- Nobody is there to end it ----

$consumer = follow_changes($new);
$cluster->until_true(sub { $cluster->sql($new, $active) eq 't' }, 'the changes are followed again');
my $postmaster = $cluster->postmaster($new);
my @workers = map { /(\d+)/ } grep { /pg_haops (?:ha|maintenance) / } `ps -o pid=,args= --ppid $postmaster`;
is(scalar @workers, 2, 'two workers would end it');
kill 'STOP', @workers;
my $third_leader = $cluster->until_writable(30, $cluster->others($new));
$cluster->sql_or_error($new, 'CREATE TABLE nobody_has_it_either ()');
$cluster->until_true(sub { !$cluster->lives($consumer) }, 'the connection ends by itself');
pass('R39: without its workers, too, a primary without the lease decodes no more');
kill 'CONT', @workers;
$cluster->until_streaming($new, $third_leader);

# ---- Stopped ----

$cluster->sql($third_leader, 'INSERT INTO t VALUES (1)');
my $last = $cluster->sql($third_leader, 'SELECT pg_walfile_name(pg_current_wal_lsn())');
$cluster->stop($third_leader);
ok(-s "$archive/$last", 'a leader that is stopped leaves no hole in the archive');
$cluster->start($third_leader);
$cluster->until_writable;

# ---- Not asked ----

my $sentence = qr/^warning\s+archive_library does not check the lease, .* archive WAL\n\s+-> use archive_command/m;
unlike(doctor($old), $sentence, 'R39: doctor is content');
open(my $conf, '>>', $cluster->data($old) . '/postgresql.conf') or die $!;
print $conf "archive_library = 'basic_archive'\narchive_command = ''\n";
close $conf;
like(doctor($old), $sentence, 'R39: and warns when archiving asks nobody');

undef $cluster;
done_testing();
