# A stanza with a past: timelines of restored copies, a history file that was dropped, damage under an increment.
use strict;
use warnings;
use Test::More;
use HaBackup;

plan skip_all => 'this pgBackRest is too old for this PostgreSQL'
	if HaOps->run_ok(qw(pgbackrest version)) =~ /2\.4[0-5]/ && HaOps->run_ok(qw(postgres -V)) !~ /\) 15/;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => $HaBackup::QUICK . <<'CONF');
archive_mode = on
archive_command = 'case %f in *.history) ;; *) pgbackrest --config=$PWD.conf --stanza=s archive-push %p; esac'
CONF
my $backup = HaBackup->new($cluster);
my $dir = $cluster->dir;
my @stanza = ('--stanza', 's', '--pgbackrest-config', "$dir/server.conf");
my @pgbackrest = ('pgbackrest', "--config=$dir/server.conf", '--stanza=s');
my $global = "[global]\nrepo1-path=$dir/store\nrepo1-retention-full=2\nrepo1-bundle=y\ncompress-type=lz4\n"
  . "start-fast=y\nlog-level-file=off\n";
my $count = 'SELECT count(*) FROM t';

sub archive_all
{
	my $segment = $backup->fill_segment;

	return $cluster->until_true(sub { my @found = glob "$dir/store/archive/s/*/*/$segment-*.lz4"; @found },
		"$segment is archived");
}

sub begun { return scalar(() = $backup->log =~ /running pgbackrest backup/g) }

File::Path::make_path("$dir/store");
HaBackup::write_file("$dir/server.conf", "${global}lock-path=$dir/lock\n[s]\n"
  . join('', map { "pg$_-path=$dir/n$_\npg$_-socket-path=$dir\npg$_-port=" . $cluster->node("n$_")->{port} . "\n" } 1,
	2));
HaBackup::write_file("$dir/$_.conf", "${global}lock-path=$dir/$_.lock\n[s]\npg1-path=$dir/$_\n") for qw(n1 n2);
$cluster->run_ok(@pgbackrest, 'stanza-create');

# What a restored copy leaves in the archive first is its history file.
my $fork = $backup->sql('SELECT pg_current_wal_lsn()');
my $tli = hex $backup->sql('SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)');
HaBackup::write_file("$dir/00000009.history", "$tli\t$fork\tno recovery target specified\n");
$cluster->run_ok('pgbackrest', "--config=$dir/n1.conf", '--stanza=s', 'archive-push', "$dir/00000009.history");
$cluster->run_ok(@pgbackrest, qw(backup --type=full));
archive_all();
my $rows = $backup->sql($count);

like($backup->ask_at('latest', $count, @stanza),
	qr/^refused: .*two diverging histories.*--timeline $tli .*--timeline 9 /s,
	'without the leader, a restore does not guess');
is($backup->drill->{verdict}, 'not_tried', 'nor does a drill');
like($backup->ask_at('latest', $count, qw(--timeline 5)), qr/no WAL of timeline 5/, 'a wrong --timeline');
is($backup->ask_at('latest', $count, '--timeline', $tli), $rows, '--timeline chooses');

$backup->start(qw(--drill-every never));
ok($backup->until_sql("SELECT state = 'good' FROM haops.backups", 'the backup is listed'),
	"the backup server follows the leader's timeline");
is($backup->take('incremental')->{kind}, 'incremental', 'and builds on the earlier backup');
is(begun(), 1, 'it takes no other backup');

$cluster->run_ok(qw(pg_haops switchover --to n2 --data), $cluster->data('n1'));
archive_all();
$cluster->until_true(sub { -e sprintf('%s/wal/%08X.history', $backup->dir, $tli + 1) }, 'the history is noted');
is($backup->ask_at('latest', $count), $backup->sql($count), 'the leader supplies the missing history file');

# Without the notes, the advice must not stop at the timeline of the newest backup.
$cluster->run_ok('pgbackrest', "--config=$dir/n2.conf", '--stanza=s', 'archive-push',
	sprintf('%s/n2/pg_wal/%08X.history', $dir, $tli + 1));
my @elsewhere = ('pg_haops', 'backups', '--dir', "$dir/other", @stanza);
like(($cluster->run(@elsewhere))[2], qr/choose --timeline ${\($tli + 1)} if/, 'the advice follows a switchover');
like(join(' ', $cluster->run(@elsewhere, '--timeline', $tli)), qr/timeline ${\($tli + 1)} continues timeline $tli/,
	'and choosing an earlier timeline gives a warning');

# Newer releases of pgBackRest report only the full backup when a file in one of its bundles is damaged.
$backup->stop;
my ($full) = grep { $_->{kind} eq 'full' } $backup->good;
HaBackup::write_file($backup->dir . "/notes/$full->{backup}.json", '{"state": "damaged"}');
is(join(' ', map { $_->{state} } @{ $backup->catalog->{backups} }), 'damaged damaged', 'damage reaches an increment');

# This pgBackRest reports success without taking a backup, so the urgency stays.
File::Path::make_path("$dir/bin");
HaBackup::write_file("$dir/bin/pgbackrest",
	qq{#!/bin/sh\ncase " \$* " in *" backup "*) exit 0; esac\nPATH='$ENV{PATH}' exec pgbackrest "\$@"\n});
chmod 0755, "$dir/bin/pgbackrest";
for my $start (1, 2)
{
	local $ENV{PATH} = "$dir/bin:$ENV{PATH}";

	$backup->start;
	$cluster->until_true(sub { (() = $backup->log =~ /did not fix the problem/g) >= $start },
		'the backup server gives up');
	is(begun(), 2, "a full backup that has not helped is not repeated (start $start)");
	$backup->stop;
}
done_testing();
