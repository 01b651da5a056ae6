# A restored copy has left the next timeline numbers in the archive. A switchover takes a free one (R17).
use strict;
use warnings;
use Test::More;
use HaBackup;

HaOps::shorten(TIMELINE_CHECK => 500);
my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => $HaBackup::QUICK . <<'CONF');
archive_mode = on
archive_command = 'cp --sparse=always %p $HAOPS_STAND_INS/archived_%f'
restore_command = 'cp $HAOPS_STAND_INS/archived_%f %p'
CONF
my $timeline = 'SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)';
my $tli = hex $cluster->sql('n1', $timeline);
my $history = "$tli\t" . $cluster->sql('n1', 'SELECT pg_current_wal_lsn()') . "\tno recovery target specified\n";
my @files = map { sprintf('%s/archived_%08X.history', $cluster->dir, $tli + $_) } 1, 2;

HaBackup::write_file($_, $history) for @files;
$cluster->until_logged('n2', qr/the archive contains timeline ${\($tli + 2)}\b/);
$cluster->until_ready('n1');
$cluster->run_ok(qw(pg_haops switchover --to n2 --data), $cluster->data('n1'));
is(hex $cluster->sql('n2', $timeline), $tli + 3, 'the new leader has the first free number');

$cluster->sql('n2', 'CREATE TABLE t ()');
my $segment = $cluster->sql('n2', 'SELECT pg_walfile_name(pg_switch_wal())');
ok($cluster->until_true(sub { -e $cluster->dir . "/archived_$segment" }, 'it is archived'), 'archiving goes on');
is(HaBackup::read_file($_), $history, "the copy's history file is not overwritten") for @files;
$cluster->until_streaming('n1', 'n2');
$cluster->until_replayed('n2', 'n1');
is($cluster->sql('n1', 'SELECT count(*) FROM t'), 0, 'the old leader follows');

# Without restore_command, only the operator can look.
my $plain = HaOps->plain(options => "archive_mode = on\narchive_command = 'true'");
$plain->stop('n1');
like(join(' ', $plain->run(qw(pg_haops create --cluster other --name n1 --data), $plain->data('n1'),
	'--address', $plain->place('n1', 'port'), '--peer', $plain->place('n1', 'peer'))),
	qr/could not check the archive.*00000002.history/, 'create names the file that would be in the way');

undef $plain;
undef $cluster;
done_testing();
