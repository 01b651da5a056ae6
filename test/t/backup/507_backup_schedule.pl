# Weeks of a few seconds each: backups, drills and removals by the schedule. A clock that is a year ahead removes
# nothing at once. What the channels are told: a drill that passed, one that failed, an archive that stores nothing,
# silence.
use strict;
use warnings;
use Test::More;
use HaAlerts;
use HaBackup;

my $story = HaAlerts->new(nodes => 1, channels => { feishu => 'feishu' }, options => <<'CONF');
pg_haops.election_timeout = 3s
archive_mode = on
archive_command = 'test -e $HAOPS_STAND_INS/lie || cp %p $HAOPS_STAND_INS/archived_%f'
CONF
my $cluster = $story->cluster;
my $backup = HaBackup->new($cluster);
my ($dir, $repository) = ($cluster->dir, $backup->dir);

$story->sql("UPDATE haops.alert_rule SET enabled = true, every = '1 s', pending_for = '0'
	WHERE name ~ '^(backup|drill|archive_unreadable)';
	UPDATE haops.alert_rule SET pending_for = '5 s', keep_firing_for = '0' WHERE name = 'backup_damaged'");
$backup->start_writer;
$backup->start(qw(--full-every 7s --drill-every 7s --keep 7s --max-rate 200));
$backup->until_sql("SELECT count(*) >= 4 FROM haops.drills WHERE verdict = 'passed'", 'four weeks have passed', 180);
$cluster->until_logged('backup', qr/backup \S+ expired/);
note($cluster->run_ok('psql', '-X', '-h', $dir, '-p', $cluster->node('n1')->{port}, '-d', 'postgres', '-c',
	'SELECT drill, backup, target, verdict, copy, verify, recover, ask FROM haops.drills'));
is($story->sql("SELECT count(*) FILTER (WHERE verdict <> 'passed'), count(DISTINCT target = 'latest')
	FROM haops.drills"),
	'0|2', 'all drills pass, to the latest and to a random moment in turns');
like(($story->until_taken('feishu', qr/was restored/))[0]{text}, qr/was restored up to .* \(copy .*, recovery/,
	'one is told');
is($story->sql('SELECT count(*) FROM haops.alert_evaluation WHERE NOT known'), 0, 'all rules can be evaluated');
is($story->sql("SELECT string_agg(rule, ',') FROM haops.alerts"), '', 'and none fires');
$backup->stop_writer;
$backup->stop;
is(($backup->run('backups', '--verify'))[0], 0, 'what is kept is whole');
my $oldest = ($backup->good)[0];
like($backup->ask_at($oldest->{ended}, 'SELECT count(*) FROM t'), qr/^\d+$/, 'the oldest moment can be restored');
cmp_ok(substr((sort map { substr(File::Basename::basename($_), 8) } glob "$repository/wal/" . '?' x 24)[0], 0, 16),
	'gt',
	'0000000000000002', 'the WAL before it is gone');

# ---- Backups that are older than --keep are away, and no later one covers that time ----

my @needed = glob "$repository/wal/" . '?' x 24;
my @folders = map { $_->{backup} } $backup->good;
rename("$repository/base/$_", "$dir/$_") or die $! for @folders;
$cluster->pass_time(16);
$backup->start(qw(--drill-every never --keep 15s));
ok($cluster->until_logged('backup', qr/expiry of backups and WAL is suspended/), 'nothing expires');
$backup->until_good(1);
$backup->stop;
is_deeply([ grep { !-e } @needed ], [], 'their WAL stays');
rename("$dir/$_", "$repository/base/$_") or die $! for @folders;
is(($backup->run('backups', '--verify'))[0], 0, 'and they are whole when they are back');

# ---- A year ahead, and back ----

$cluster->run_ok($ENV{CC} // 'cc', '-shared', '-fPIC', '-o', "$dir/wall_clock.so",
	File::Basename::dirname(__FILE__) . '/../wall_clock.c');
HaBackup::write_file("$dir/clock", pack('q', 366 * 86400));
my @before = map { $_->{backup} } $backup->good;
{
	local @ENV{qw(LD_PRELOAD WALL_CLOCK)} = (HaOps::preload("$dir/wall_clock.so"), "$dir/clock");
	$backup->start('--drill-every', 'never');
}
$backup->until_good(@before + 1);
$backup->take;
$backup->stop;
is_deeply([ grep { !-e "$repository/base/$_" } @before ], [], 'a clock that is a year ahead removes nothing');
$backup->start('--drill-every', 'never', '--restore-command', "cp $dir/archived_%f %p");
$backup->until_good(@before + 3);
pass('and when it is right again, backups go on');

# ---- A folder is away for a while ----

$oldest = ($backup->good)[0];
my @segments = glob "$repository/wal/" . '?' x 24;
rename("$repository/base/$oldest->{backup}", "$dir/away") or die $!;
my $logged = length $backup->log;
$backup->take;
$cluster->until_logged('backup', qr/expiry of backups and WAL is suspended/, $logged);
ok($story->until_taken('feishu', qr/backup $oldest->{backup} cannot be restored/), 'that is told');
rename("$dir/away/pg_wal", "$dir/left") or die $!;
rename("$dir/away", "$repository/base/$oldest->{backup}") or die $!;
ok($story->until_sql("SELECT count(*) FROM haops.backups WHERE state = 'damaged'", 'it is checked'),
	'a part of it that comes back is not good');
rename("$dir/left", "$repository/base/$oldest->{backup}/pg_wal") or die $!;
$backup->run('backups', '--verify');
ok($story->until_taken('feishu', qr/resolved: backup $oldest->{backup}/), 'the whole is');
is_deeply([ grep { !-e } @segments ], [], 'its WAL stays');

# ---- Alerts ----

$backup->fill_segment;
$backup->until_sql("SELECT archive_state = 'readable' FROM haops.backup_server", 'the archive is read');
HaBackup::write_file("$dir/lie", '');
my $lie = $backup->fill_segment;
ok($story->until_taken('feishu', qr/is not in the archive/),
	'an archive_command that stores nothing is told');
$lie = $story->sql('SELECT archive_file FROM haops.backup_server');
unlink "$dir/lie";
my $next = $backup->fill_segment;
$backup->until_sql("SELECT last_archived_wal >= '$next' AND last_seen > last_archived_time + '3 s'
	FROM pg_stat_archiver, haops.backup_server", 'a later file is stored');
is($story->sql('SELECT archive_state FROM haops.backup_server'), 'unreadable', 'which does not hide the gap');
HaBackup::write_file("$dir/archived_$lie", 'x' x (16 << 20));
$backup->until_sql("SELECT archive_state = 'differs' FROM haops.backup_server", 'and one that stores something else');

HaBackup::write_file("$repository/questions/no.sql", 'SELECT false');
$story->sql("SELECT haops.backup_now('drill')");
ok($story->until_taken('feishu', qr/restore drill of backup \w+ failed/), 'a drill that failed is told');
chmod 0500, "$repository/notes";
ok($story->until_taken('feishu', qr/cannot use its repository/), 'a repository in which nothing can be noted');
chmod 0700, "$repository/notes";
$backup->until_sql('SELECT reason IS NULL FROM haops.backup_server', 'it can again');
my $before = $story->sql('SELECT now()');
rename("$repository/base", "$dir/away") or die $!;
$backup->until_sql('SELECT reason IS NOT NULL FROM haops.backup_server', 'the repository is gone');
is($story->sql("SELECT since >= date_trunc('second', timestamptz '$before') FROM haops.backup_server"), 't',
	'that dates from now');
$backup->stop;
$story->sql("UPDATE haops.alert_rule SET threshold = 2 WHERE name = 'backup_server_silent'");
ok($story->until_taken('feishu', qr/backup server has not reported/), 'and a backup server that is silent');
rename $repository, "$dir/unmounted" or die $!;
like(join('', $cluster->run('timeout', 20, $backup->command)), qr/is empty, but the cluster has records of backups/,
	'a repository that went while it was in use is not begun anew');
done_testing();
