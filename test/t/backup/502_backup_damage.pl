# No drill passes and no restore succeeds with one changed byte, a missing file or a backup of another cluster; and what
# a superuser has planted in a database reaches neither the repository nor the network. With tablespaces, and segments
# of 1 MB.
use strict;
use warnings;
use Test::More;
use HaBackup;

{
	package Small;
	our @ISA = ('HaOps');

	sub run_ok
	{
		my ($self, @command) = @_;
		push @command, '--initdb-option=--wal-segsize=1' if $command[1] eq 'create';
		return $self->SUPER::run_ok(@command);
	}
}

my $cluster = Small->new(nodes => 1, options => $HaBackup::QUICK);
my $backup = HaBackup->new($cluster);
my ($dir, $repository) = ($cluster->dir, $backup->dir);

mkdir "$dir/$_" for 'a=b', 'late';
$backup->sql($_) for "CREATE TABLESPACE a LOCATION '$dir/a=b'", 'CREATE TABLE far TABLESPACE a AS SELECT 7 AS i',
  'CREATE DATABASE dropped', "ALTER SYSTEM SET session_preload_libraries = 'auto_explain'";
$backup->sql(q{CREATE FUNCTION as_superuser(command text) RETURNS text LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN
	EXECUTE format('COPY (SELECT) TO PROGRAM %L',
		'(' || command || ') >said; true'); RETURN pg_read_file('said'); END $$});
$backup->start('--drill-every', 'never');
my $first = $backup->until_good(1);
my $base = "$repository/base/$first->{backup}";
$backup->sql($_) for 'DROP DATABASE dropped', 'INSERT INTO far VALUES (8)',
  "BEGIN; LOCK far; PREPARE TRANSACTION 'open'", "SELECT pg_logical_emit_message(true, '', repeat('x', 3000000))";
my $early = $backup->now;
my @segment = map { $backup->fill_segment } 1 .. 4;
my $late = $backup->now;
$backup->sql('INSERT INTO t SELECT FROM generate_series(1, 100)');
$backup->until_received;
$cluster->pass_time(2);    # it notes once a second what it has
$backup->stop;
is($backup->drill->{verdict}, 'passed', 'a drill passes, with a prepared transaction that holds a lock');
$backup->sql("ROLLBACK PREPARED 'open'");
is($backup->ask_at($early, 'SELECT count(*) FROM t'), 0, 'a restore');
is($backup->sql('SELECT sum(i) FROM far'), 15, 'does not touch the tablespace of the cluster');

sub fails
{
	my ($reason, $what) = @_;
	my $drill = $backup->drill;

	is($drill->{verdict}, 'failed', "$what: the drill fails");
	like($drill->{reason}, $reason, 'and says where');
	return;
}

sub with_flipped
{
	my ($path, $offset, $what, $then) = @_;
	my ($name) = $path =~ m{([^/]+)$};

	HaBackup::flip_byte($path, $offset);
	fails(qr/\Q$name\E/, $what);
	$then->() if $then;
	HaBackup::flip_byte($path, $offset);
	is(($backup->run('backups', '--verify'))[0], 0, 'repaired, all is well again');
	return;
}

with_flipped("$base/" . $backup->sql("SELECT pg_relation_filepath('far')"), 8180, 'a byte of a table', sub {
	is($backup->catalog->{backups}[0]{state}, 'damaged', 'the backup is called damaged');
	like($backup->ask_at('latest', 'SELECT 1'), qr/there is no usable backup/, 'and is not restored');
});
with_flipped((glob "$base/pg_wal/" . '?' x 24)[0], 60, "a byte of the backup's own WAL",
	sub { is($backup->catalog->{backups}[0]{state}, 'damaged', 'the backup is called damaged') });
with_flipped("$repository/wal/$segment[1]", 3000, 'a byte of WAL', sub {
	like($backup->ask_at('latest', 'SELECT 1'), qr/$segment[1]" is damaged.*hint: use --to (\S+) to restore/s,
		'a restore is refused');
	my ($lsn) = $backup->{said} =~ /--to (\S+)/;
	is($backup->ask_at($lsn, 'SELECT count(*) FROM t'), 100, 'but for what comes before');
	like($backup->catalog->{restore_windows}[0]{end_reason}, qr/$segment[1]/, 'the window ends there');
});
with_flipped((sort glob "$repository/wal/*.partial")[-1], 3000, 'a byte of the newest WAL');

rename "$repository/wal/$segment[2]", "$dir/away";
fails(qr/there is a WAL gap from .*$segment[2]" is missing/, 'a segment is missing');
like($backup->ask_at($late, 'SELECT 1'), qr/there is a WAL gap/, 'a time after it is refused');
rename "$dir/away", "$repository/wal/$segment[2]";
my $newest = (sort glob "$repository/wal/*.partial")[-1];
rename $newest, "$dir/away";
fails(qr/was received, but .* is missing/, 'the newest WAL is missing');
rename "$dir/away", $newest;
my $history = (sort glob "$repository/wal/*.history")[-1];
rename $history, "$dir/away";
fails(qr/history" is missing/, 'the history is missing');
rename "$dir/away", $history;
$cluster->run_ok('sh', '-ec', "cd $repository; mv wal whole; mkdir wal");
fails(qr/history" is missing/, 'a copy has no WAL');
unlink "$repository/notes/received";
fails(qr/lacks timeline 2/, 'and no notes');
$cluster->run_ok('sh', '-ec', "cd $repository; rmdir wal; mv whole wal");
rename "$base/backup_manifest", "$dir/away";
like($backup->catalog->{backups}[0]{reason}, qr/backup_manifest" is missing/,
	'a backup without its manifest is damaged');
is($backup->drill->{verdict}, 'not_tried', 'without a backup nothing passes');
rename "$dir/away", "$base/backup_manifest";

# PostgreSQL stops early although the plan has read sound files: only the comparison can tell.
my $bin = File::Basename::dirname(`which pg_haops`);
mkdir "$dir/bin";
symlink $_, "$dir/bin/" . File::Basename::basename($_) for grep { !m{/(postgres|pg_amcheck)$} } glob "$bin/*";
HaBackup::write_file("$dir/bin/postgres", "#!/bin/sh\n[ \$1 = -D ] || exec $bin/postgres \"\$@\"\n"
	  . "[ ! -e $dir/short ] || rm -f \$2/$segment[2]\n[ -e $dir/short ] && set -- \"\$@\" -c recovery_target_lsn=\n"
	  . "exec $bin/postgres \"\$@\"\n");
chmod 0700, "$dir/bin/postgres";
is($backup->drill('--programs', "$dir/bin")->{verdict}, 'not_tried', 'without pg_amcheck nothing passes');
HaBackup::write_file("$dir/short", '');
like($backup->drill('--programs', "$dir/bin")->{reason}, qr/recovery ended at .*, expected .*$segment[2]/,
	'a recovery that opens too early is noticed');

# ---- Questions, and what was planted for them ----

HaBackup::write_file("$repository/questions/rows.sql", "\\connect postgres\nSELECT count(*) = 501 FROM public.t");
fails(qr{questions/rows.sql" did not return true}, 'a wrong answer');
HaBackup::write_file("$repository/questions/rows.sql", "\xEF\xBB\xBFSELECT true;\r\n");
HaBackup::write_file("$repository/questions/upper.SQL", 'SELECT true WHERE false');
fails(qr{questions/upper.SQL" did not return true}, 'no answer, after a file from Windows');
unlink "$repository/questions/upper.SQL";
HaBackup::write_file("$repository/questions/rows.sql", "SELECT pg_read_file('PG_VERSION') <> ''");
fails(qr/did not return true; see the backup server's log$/, 'a question has no rights of a superuser');
my $confined = $backup->drill->{isolation} eq 'namespaces';
SKIP:
{
	skip 'this kernel gives no namespaces', 4 if !$confined;
	my $listener = HaOps::bound(my $port = HaOps::free_port());
	HaBackup::write_file("$repository/questions/rows.sql",
		"SELECT public.as_superuser(\$\$rm -rf $repository/base $dir/backup.key"
		  . " /proc/$$/root$repository/wal; bash -c 'echo >/dev/tcp/127.0.0.1/$port';"
		  . " setsid tail -f /dev/null -s 98765 >/dev/null 2>&1 &"
		  . " mkdir -p x/y; chmod 0 x; cat /proc/net/dev $dir/backup.key\$\$) !~ ': +[1-9]|haops_backup';\n"
		  . "\\! rm -rf $repository/base 2>/dev/null");
	my $drill = $backup->drill;
	is($drill->{verdict}, 'passed', "the restored server has sent 0 packets, and can't read the key");
	unlike(`ps -eo args`, qr/ 98765$/m, 'no process of it is left');
	$listener->blocking(0);
	ok(!$listener->accept, 'nobody was called');
	ok(-e "$base/PG_VERSION" && -e "$repository/wal/$segment[0]" && -e "$dir/backup.key", 'and nothing was removed');
}
unlink "$repository/questions/rows.sql";
ok(!-e "$repository/drill", 'a folder without rights does not stay');
rmdir "$repository/questions";
symlink("$dir/unmounted", "$repository/questions") or die $!;
is($backup->drill->{verdict}, 'not_tried', 'questions that are out of reach are not passed');
unlink "$repository/questions";
$cluster->run_ok('chmod', '-R', 'a-w', $base);
is($backup->ask_at($early, 'SELECT count(*) FROM t'), 0, 'a write-protected backup is restored');
$cluster->run_ok('chmod', '-R', 'u+w', $base);
HaBackup::write_file("$dir/bin/postgres", "#!/bin/sh\n[ \$1 != -D ] || { rm -r \$2/../pg_serial;"
	  . " ln -s $repository/base \$2/../pg_serial; }\nexec $bin/postgres \"\$@\"\n");
like($backup->drill('--programs', "$dir/bin")->{reason}, qr/left an unexpected symbolic link/,
	'no link that it leaves is followed');

# ---- The backup server mends by a new backup ----

unlink "$repository/wal/$segment[2]";
$backup->start;
$backup->until_good(2);
$backup->until_sql('SELECT count(*) = 2 AND count(end_reason) = 1 FROM haops.restore_windows', 'there are two windows');
is($backup->drill->{verdict}, 'passed', 'after a hole a full backup is taken at once');
is($backup->ask_at($early, 'SELECT count(*) FROM t'), 0, 'and the time before it can still be restored');
$backup->sql("CREATE TABLESPACE late LOCATION '$dir/late'");
my $created = $backup->now;
$backup->until_good(3);
like($backup->ask_at($created, 'SELECT 1'), qr/must create a tablespace in "$dir\/late"/,
	'replay never writes into one that is used');
File::Path::remove_tree(glob "$dir/late/*");
is($backup->ask_at($created, 'SELECT 1', map { ('--location', $_) } (map { "$dir/unused$_" } 1 .. 15), "$dir/late"), 1,
	'the last of sixteen locations counts');
is($backup->ask_at('latest', 'SELECT sum(i) FROM far'), 15, 'a new tablespace is followed by a backup');
$backup->stop;

$ENV{HAOPS_OWN_INITDB} = 1;
my $foreign = Small->new(nodes => 1, options => $HaBackup::QUICK);
my $other = HaBackup->new($foreign);
like(($foreign->run((bless { %$other, dir => $repository }, 'HaBackup')->command))[2],
	qr/belongs to a different cluster/, 'the repository of another cluster is refused');
$other->start('--drill-every', 'never');
$cluster->run_ok('cp', '-a', $other->dir . '/base/' . $other->until_good(1)->{backup},
	"$repository/base/20200101T000000Z");
is_deeply([ map { $_->{state} =~ /good|proven|unchecked/ ? $_ : () }
		grep { $_->{backup} eq '20200101T000000Z' } @{ $backup->catalog('--verify')->{backups} } ], [],
	'and its backup is not called good');
done_testing();
