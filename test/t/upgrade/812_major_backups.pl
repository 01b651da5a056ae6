# Backups and a flat WAL archive across a major upgrade, the way back, and a second upgrade.
# Needs the servers of PostgreSQL 16 18
use strict;
use warnings;
use HaBackup;
use HaMajor;
use Test::More;

$HaOps::DEADLINE *= 3;
local @HaOps::CACHED = ();

my $cluster = HaMajor->new(nodes => 3, options => $HaBackup::QUICK . <<'CONF');
archive_mode = on
archive_command = 'mkdir -p ../archive; cmp -s %p ../archive/%f || { test ! -e ../archive/%f && cp %p ../archive/%f; }'
CONF
my $backup = HaBackup->new($cluster);
my $dir = $cluster->dir;
my $pg_haops = HaMajor::programs(18) . '/pg_haops';

sub insert
{
	my ($count) = @_;

	$backup->sql("INSERT INTO t SELECT FROM generate_series(1, $count)");
	my $now = $backup->now;
	$backup->until_sql("SELECT to_time > '$now' FROM haops.restore_windows LIMIT 1", 'the rows can be restored');
	return $now;
}

# This function counts the restored rows with that version. The command has to find the programs itself.
sub restored
{
	my ($major, $target) = @_;

	$cluster->run_ok($pg_haops, qw(restore --dir), $backup->dir, '--to', $target, '--data', "$dir/copy");
	my $out = '';
	IPC::Run::run([ HaMajor::programs($major) . '/postgres', qw(--single -D), "$dir/copy",
		qw(-c shared_preload_libraries= -c fsync=off postgres) ], '<', \"SELECT count(*) FROM t\n", '>', \$out, '2>&1');
	File::Path::remove_tree("$dir/copy");
	return $out =~ /= "(\d+)"/ ? $1 : $out;
}

sub until_proven
{
	my ($since) = @_;

	return $backup->until_sql("SELECT true FROM haops.backups WHERE state = 'proven' AND started > '$since'",
		'a new backup is proven', 300);
}

sub until_archived
{
	my $segment = $backup->fill_segment;

	return $cluster->until_true(sub { -e "$dir/archive/$segment" }, "$segment is archived");
}

# The backup server's machine has its own installations, of which the test can take one away.
mkdir "$dir/programs";
symlink "$ENV{HAOPS_CONDA}/16", "$dir/programs/16" or BAIL_OUT("$!");
my $install = sub { return symlink "$ENV{HAOPS_CONDA}/18", "$dir/programs/18" };
$backup->start('--programs', "$dir/programs/16/bin");
until_proven('-infinity');
my ($first) = map { $_->{backup} } $backup->good;
my $old_time = insert(3);

like($cluster->upgrade('n1', 18, '--dry-run'), qr/^1 .*backup server .* does not find .* PostgreSQL 18/s,
	'the upgrade is refused while the backup server lacks the new version');
$install->();
$backup->until_sql('SELECT 18 = ANY (later_versions) FROM haops_internal.backup_server', 'it finds the programs');
like($cluster->upgrade_ok('n1', 18), qr/take a new base backup/, 'the DBA is told about the own archive');
until_proven($old_time);
is($backup->sql('SELECT string_agg(DISTINCT source, $$,$$) FROM haops.backups'), 'n1', 'no old standby is copied');
my $new_time = insert(5);
is(restored(16, $old_time), 3, 'a time before the upgrade is restored with the old version');
is(restored(18, 'latest'), 8, 'the latest data is restored with the new version');
like(($backup->run('backups'))[1], qr/PostgreSQL 18.*proven.*also kept: PostgreSQL 16.*$first/s, 'both are listed');
is(($cluster->run($pg_haops, qw(drill --dir), $backup->dir, '--to', $old_time))[0], 0,
	'the old backup passes a drill');
ok(until_archived(), 'the own archive continues');
is($backup->sql('SELECT count(hole_at) FROM haops_internal.archive_progress()'), 0, 'the skipped segments are no hole');

like($cluster->go_back('n3'), qr/^0 /, 'the cluster goes back');
$cluster->upgrade_ok('n1', 16);
$cluster->until_true(sub { $backup->catalog->{major_version} == 16 }, 'the backup server follows');
my $back_time = insert(1);
is_deeply([ map { $_->{backup} } $backup->good ], [$first], 'the old backup continues');
is(restored(16, 'latest'), 4, 'with the commits after the way back');
is(restored(18, $new_time), 8, 'the lost commits can be restored');
ok(until_archived(), 'the own archive continues again');

# This time the backup server is down during the upgrade, and its machine has neither version when it returns.
$backup->stop;
$backup->sql(q{UPDATE haops_internal.backup_server SET last_seen = now() - interval '1 h'});
$cluster->until_ready('n3');
like($cluster->upgrade_ok('n3', 18), qr/backup server is not receiving WAL/, 'a second upgrade warns of that');
unlink "$dir/programs/16", "$dir/programs/18";
{
	local $ENV{PATH} = '/usr/bin:/bin';
	$backup->{pid} = $cluster->spawn('backup', $pg_haops,
		($backup->command('--programs', "$dir/programs/16/bin"))[ 1 .. 11 ]);
}
ok($backup->until_sql(q{SELECT reason ~ 'PostgreSQL 18: install' FROM haops.backup_server}, 'it names the version'),
	'the backup server says what to install');
$install->();
ok(until_proven($back_time), 'and continues by itself');
is(scalar @{ $backup->catalog->{other_generations} }, 2, 'both earlier generations are kept');
is(restored(16, $back_time), 4, 'and restorable');
done_testing();
