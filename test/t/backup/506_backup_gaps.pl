# S49: a standby gets WAL that the leader has removed from the backup server, and is not cloned; it takes nothing that
# no leader has sealed. A backup server that was away for too long records a hole and takes a full backup.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => $HaBackup::QUICK . <<'CONF');
pg_haops.auto_clone = on
max_slot_wal_keep_size = 48MB
wal_keep_size = 0
min_wal_size = 32MB
CONF
my $backup = HaBackup->new($cluster);
my $repository = $backup->dir;

sub clones { return scalar(() = $cluster->log_of('n2') =~ /cloning from/g) }

# n2 is stopped, and misses so many segments. Returns their names.
sub miss
{
	my ($count) = @_;

	$cluster->until_streaming('n2', 'n1');
	$cluster->stop('n2');
	return map {
		my $name = $backup->fill_segment;
		$cluster->until_true(sub { !$backup->{pid} || -s "$repository/notes/seals/$name" }, 'it is sealed');
		$backup->sql('CHECKPOINT');
		$name;
	} 1 .. $count;
}

$backup->start('--drill-every', 'never');
$backup->until_good(1);
# A standby waits for the backup server only if it has a copy of that server's slot.
$cluster->until_true(sub { $cluster->sql('n2', "SELECT 1 FROM pg_replication_slots WHERE slot_name = 'haops_backup'") },
	'n2 knows of the backup server');
my @missed = miss(12);
ok(!-e $cluster->data('n1') . "/pg_wal/$missed[1]", 'the leader has removed WAL');

$backup->stop;
$cluster->start('n2');
my $take = "SELECT haops_internal.take_wal('%s', btrim(pg_read_file('$repository/notes/seals/%s'), E'\\n'),"
  . " %s(pg_read_binary_file('$repository/wal/%s')%s))";
$cluster->until_true(sub { $cluster->log_of('n2') =~ /has already been removed/ }, 'n2 lacks it');
for my $forged ([ $missed[0], $missed[0], 'set_byte', $missed[0], ', 9000, 1' ],
	[ $missed[0], $missed[1], '', $missed[1], '' ])
{
	$cluster->sql_or_error('n2', sprintf($take, @$forged));
	like($cluster->{error}, qr/could not verify the signature/, 'a changed or another segment is refused');
}
$backup->start;
$cluster->until_streaming('n2', 'n1');
like($cluster->log_of('n2'), qr/received WAL segment $missed[1] from the backup server/, 'the real one is taken');
$cluster->until_true(sub { $cluster->sql('n2', 'SELECT count(*) FROM t') == 1200 }, 'n2 has all rows');
is(clones(), 0, 'without a clone');

$backup->until_received;
$backup->stop;
unlink((sort glob "$repository/wal/*.partial")[-1]);
truncate((sort glob "$repository/wal/" . '?' x 24)[-1], 1 << 20);    # as a copy that was cut off leaves it
my $in_hole = (miss(3), $backup->now)[-1];
$backup->fill_segment, $backup->sql('CHECKPOINT') for 1 .. 4;
is($backup->sql("SELECT wal_status FROM pg_replication_slots WHERE slot_name = 'haops_backup'"), 'lost',
	'the leader gives the slot up, and goes on');
$backup->start;
$backup->until_good(2);
$backup->until_sql('SELECT count(*) = 2 FROM haops.restore_windows', 'there are two windows');
like($backup->sql('SELECT end_reason FROM haops.restore_windows'),
	qr/^\nthere is a WAL gap .*before the backup server received it$/,
	'the older one says why it ends');
like($backup->ask_at($in_hole, 'SELECT 1'), qr/there is a WAL gap/, 'a moment in the hole is refused');
is($backup->ask_at('latest', 'SELECT count(*) FROM t'), 1900, 'the present can be restored');
$cluster->begin_start('n2');
$cluster->until_true(\&clones, 'a standby that needs the WAL of the hole is cloned', 90);
$cluster->until_streaming('n2', 'n1');
done_testing();
