# The limit for slots follows the room on the WAL disk, so an abandoned slot cannot fill it. The user's own value stays.
use strict;
use warnings;
use Test::More;
use HaBackup;
use HaNet;
use HaOps;

my $obstacle = HaNet::own();
plan skip_all => $obstacle if $obstacle;
my $cluster = HaOps->new(nodes => 1, options => "max_wal_size = 48MB\nmin_wal_size = 32MB\nwal_keep_size = 32MB");
my ($data, $disk) = ($cluster->data('n1'), $cluster->dir . '/disk');

sub sql { return $cluster->sql('n1', @_) }
sub program { return join '|', $cluster->run('pg_haops', @_, '--data', $data) }
sub resize { return $cluster->run_ok(qw(mount -o), "remount,size=$_[0]", $disk) }

sub limit_is
{
	my ($condition, $what) = @_;
	my $query = "SELECT setting::int $condition FROM pg_settings WHERE name = 'max_slot_wal_keep_size'";

	return ok($cluster->until_true(sub { sql($query) eq 't' }, $what), $what);
}

# Release 1.3 has left this line in the block.
$cluster->stop('n1');
my $conf = HaBackup::read_file("$data/postgresql.conf");
$conf =~ s/^(?=cluster_name = )/max_slot_wal_keep_size = '16GB'\n/m or die 'no block';
HaBackup::write_file("$data/postgresql.conf", $conf);
mkdir $disk or die $!;
$cluster->run_ok(qw(mount -t tmpfs none -o), 'size=100G,mode=700', $disk);
$cluster->run_ok('sh', '-ec', "mv $data/pg_wal/* $disk; rmdir $data/pg_wal; ln -s $disk $data/pg_wal");
$cluster->start('n1');
$cluster->until_writable;
limit_is('BETWEEN 90000 AND 93000', 'a large disk keeps more than 16 GB');
resize('450M');
limit_is('BETWEEN 200 AND 300', 'and a small one less');

sql($_) for 'CREATE EXTENSION pg_haops', "SELECT pg_create_physical_replication_slot('old_replica', true)",
  'CREATE TABLE t ()';
sql('INSERT INTO t DEFAULT VALUES; SELECT pg_switch_wal()') for 1 .. 8;
like(sql("SELECT growth FROM haops.disk_space, haops_internal.disk_cause(filesystem, true) WHERE place = 'wal'"),
	qr/^Slot old_replica retains 1\d\d MB of WAL\.$/, 'the card of that disk names the slot, and no table');
sql('INSERT INTO t DEFAULT VALUES; SELECT pg_switch_wal(); CHECKPOINT') for 1 .. 30;
is(sql('SELECT wal_status FROM pg_replication_slots'), 'lost', 'the slot is given up, and the server goes on');
sql('INSERT INTO t DEFAULT VALUES; SELECT pg_switch_wal()') for 1 .. 2;
resize('200M');
like(sql("SET ROLE haops_alerts; SELECT growth FROM haops.disk_space, haops_internal.disk_cause(filesystem, true)
	WHERE place = 'wal'"), qr/^WAL takes \d+ MB\.$/, 'without a slot, the card still names the WAL');
resize('450M');

program(qw(config set max_slot_wal_keep_size=16GB));
limit_is('= 16384', 'a value of the user stays');
program(qw(config reset max_slot_wal_keep_size));
limit_is('BETWEEN 200 AND 300', 'until he removes it');

$cluster->stop('n1');
$cluster->run(qw(dd if=/dev/zero bs=1M), "of=$disk/filler");
like(program(qw(status --timeout 1)), qr/pg_wal is full.*A full WAL disk/s, 'status names a full disk');
$cluster->run_ok('umount', $disk);
done_testing();
