# A new leader archives what the old one had not, with a command that overwrites nothing.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => $HaBackup::QUICK . <<'CONF');
wal_keep_size = 0
min_wal_size = 32MB
max_slot_wal_keep_size = 256MB
archive_mode = on
archive_command = 'd=$HAOPS_STAND_INS; [ ! -e $d/outage -a ! -e $d/%f ] && { sh $d/hang %f; cp --sparse=al %p $d/%f; }'
CONF
my $backup = HaBackup->new($cluster);
my $dir = $cluster->dir;
my $leader = $cluster->until_writable;
my $hole = 'SELECT hole_refused FROM haops_internal.archive_progress() WHERE hole_at IS NOT NULL';

sub until_archived
{
	$backup->sql('INSERT INTO t DEFAULT VALUES');
	my $end = $backup->sql('SELECT pg_switch_wal()');
	return $backup->until_sql("SELECT archived_lsn >= '$end' FROM haops_internal.archive_progress()",
		'all is archived');
}

# Segments that are not archived, and that a plain standby would have removed.
sub lag
{
	my ($count) = @_;
	my ($standby) = $cluster->others($leader);

	HaBackup::write_file("$dir/outage", '');
	my @files = map { $backup->fill_segment } 1 .. $count;
	$backup->sql('INSERT INTO t DEFAULT VALUES; CHECKPOINT');
	$cluster->until_replayed($leader, $standby);
	$cluster->pass_time(1.5);
	$cluster->sql($standby, 'CHECKPOINT');
	return @files;
}

# Returns the old leader, which is down.
sub fail_over
{
	my ($how) = @_;
	my $old = $leader;

	$cluster->until_ready($old);
	$cluster->$how($old);
	$leader = $cluster->until_writable(60, $cluster->others($old));
	return $old;
}

sub bring_back { my ($name) = @_; $cluster->start($name); return $cluster->until_streaming($name, $leader) }

sub restored_rows
{
	$cluster->run_ok('sh', '-ec', "cp -a $dir/base $dir/copy; cd $dir/copy; mv standby.signal recovery.signal;"
		. " echo \"restore_command = 'cp $dir/%f %p'\" >>postgresql.conf");
	return $backup->ask_copy("$dir/copy", 'SELECT count(*) FROM t');
}

$cluster->run_ok('pg_basebackup', '-h', $dir, '-p', $cluster->node($leader)->{port}, '-Ncfast', '-D', "$dir/base");
HaBackup::write_file("$dir/base/postgresql.auto.conf", "archive_mode = off\nhot_standby = off\n");
for my $round (1 .. HaOps::amount(1, 20))
{
	lag(2);
	my $old = fail_over('power_off');
	if ($round == 1)    # the history file of the timeline in between is inherited, too
	{
		bring_back($old);
		lag(1);
		$old = fail_over('power_off');
	}
	unlink "$dir/outage";
	until_archived();
	is(restored_rows(), $backup->sql('SELECT count(*) FROM t'), "round $round: the restore has every row");
	bring_back($old);
}

$backup->sql('INSERT INTO t DEFAULT VALUES');
bring_back(fail_over('stop'));
until_archived();
like($cluster->log_of($leader), qr/skipping "\w+" of an earlier timeline/,
	'a stopped leader has archived its last file');
is($backup->sql($hole), '', 'which is no hole');
unlike(join('', map { $cluster->log_of($_) } $cluster->names), qr/incomplete copy/, 'and no warning');

my ($cut) = lag(2);
HaBackup::write_file("$dir/$cut", 'the command was killed');
my $old = fail_over('power_off');
unlink "$dir/outage";
until_archived();
is($backup->sql($hole), 't', 'a partial copy does not stop archiving, and is a hole');
$cluster->run_ok('cp', $cluster->state_file($leader, "unarchived/$cut"), $dir);
is(restored_rows(), $backup->sql('SELECT count(*) FROM t'), 'that the kept file fills');
bring_back($old);

if (HaOps::amount(0, 1))
{
	HaBackup::write_file("$dir/hang", "rm $dir/hang; echo cut >$dir/\$1; sleep 60");
	$cut = $backup->fill_segment;
	$cluster->until_true(sub { -e "$dir/$cut" }, 'the command hangs');
	$cluster->pass_time(1);
	$old = fail_over(sub { $cluster->run(qw(pg_ctl stop -t 3 -D), $cluster->data($leader)); $cluster->stop($leader,
		'immediate') });
	until_archived();
	ok(-e $cluster->state_file($leader, "unarchived/$cut"), 'a command that hangs during a stop is suspect, too');
	bring_back($old);

	for my $name ($cluster->names)
	{
		$cluster->sql($name, $_) for "ALTER SYSTEM SET max_slot_wal_keep_size = '2GB'", 'SELECT pg_reload_conf()';
	}
	HaBackup::write_file("$dir/outage", '');
	HaBackup::write_file("$dir/" . $backup->fill_segment, 'archived unnoticed') for 1 .. 18;
	$cluster->until_replayed($leader, $old);
	$old = fail_over('power_off');
	unlink "$dir/outage";
	$backup->fill_segment for 1 .. 12;
	ok(until_archived(), 'archiving gets past any number of refused files');
	bring_back($old);
}

my ($gone) = lag(2);
unlink $cluster->data($cluster->others($leader)) . "/pg_wal/$gone" or die "$gone: $!";
$old = fail_over('stop');
ok($backup->until_sql("SELECT true FROM haops.alerts WHERE rule = 'archive_hole' AND severity = 'critical'"
	. " AND labels ->> 'cause' ~ 'no longer'", 'the alert fires', 60), 'a segment that is gone is a critical alert');
bring_back($old);
ok($cluster->until_true(sub { -e $cluster->state_file($old, "unarchived/$gone") }, 'the copy is kept'),
	'the old leader keeps its copy through a rewind');
unlink "$dir/outage";
until_archived();
ok($cluster->until_true(sub { !-e $cluster->state_file($old, 'pending_wal') }, 'the rest is removed'), 'and no other');
done_testing();
