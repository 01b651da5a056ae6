# create looks before the server is stopped, and takes no timeline that the archive has.
use strict;
use warnings;
use Test::More;
use File::Temp;
use HaOps;

my $archive = File::Temp::tempdir('haops_archive_XXXXXX', TMPDIR => 1, CLEANUP => 1);
my $cluster = HaOps->plain(options => "restore_command = 'cp $archive/%f %p'");

sub create
{
	return join ' ', $cluster->run(qw(pg_haops create --name n1 --cluster story --data), $cluster->data('n1'),
		'--address', $cluster->place('n1', 'port'), '--peer', $cluster->place('n1', 'peer'), @_);
}

$cluster->sql('n1', "ALTER SYSTEM SET archive_cleanup_command = 'pg_archivecleanup $archive %r'");
like(create('--dry-run'), qr/^1 .*would delete WAL from the archive/s, 'a command that a primary ignores');
$cluster->sql('n1', 'ALTER SYSTEM RESET archive_cleanup_command');
like(create('--dry-run'), qr/^0 no problems found.*ssl = .on./s, "and nothing else; it says what changes");
like(create(qw(--dry-run --set restart_after_crash=off)), qr/^2 .*members require/s, 'what is given is checked, too');
$cluster->stop('n1');
$cluster->run_ok('sh', '-c', 'echo "1 0/1000000 a restore" >"$0"', "$archive/0000000$_.history") for 2, 3;
like(create(), qr/^0/, 'a member');
$cluster->start('n1');
$cluster->until_writable;
like($cluster->sql('n1', 'SELECT pg_walfile_name(pg_current_wal_lsn())'), qr/^00000004/, 'after the last timeline');

my $copy = $cluster->dir . '/copy';
my @start = ('pg_ctl', '-D', $copy, '-l', "$copy.log", '-o', '-p ' . HaOps::free_port());
$cluster->run_ok(qw(pg_basebackup -c fast -h), $cluster->dir, '-p', $cluster->node('n1')->{port}, '-D', $copy);
$cluster->run_ok('touch', "$copy/recovery.signal");
$cluster->run_ok(@start, 'start');
$cluster->until_true(sub { !-e "$copy/recovery.signal" && -e "$copy/pg_wal/00000005.history" }, 'a restore ends');
$cluster->run_ok(@start, $_) for qw(restart stop);
ok(-e "$copy/pg_wal/archive_status/00000005.history.ready", 'its timeline will be found when it archives');
done_testing();
