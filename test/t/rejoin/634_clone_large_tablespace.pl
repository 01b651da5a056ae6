# A member is made from a backup although its largest tablespace would not fit on its data volume.
use strict;
use warnings;
use HaBackup;
use HaNet;
use Test::More;

my $obstacle = HaNet::own();
plan skip_all => $obstacle if $obstacle;
my $cluster = HaOps->new(nodes => 1, options => $HaBackup::QUICK);
my $backup = HaBackup->new($cluster);
my $dir = $cluster->dir;

mkdir "$dir/$_", 0700 or die $! for qw(space1 n2);
$backup->sql($_) for "CREATE TABLESPACE space LOCATION '$dir/space1'",
  'CREATE TABLE far (i int) WITH (fillfactor = 10) TABLESPACE space',
  'INSERT INTO far SELECT generate_series(1, 500000)';
$backup->start('--drill-every', 'never');
$backup->until_good(1);
$backup->until_received;
$cluster->run_ok(qw(mount -t tmpfs none -o), 'size=120M,mode=700', "$dir/n2");
cmp_ok($backup->sql("SELECT pg_relation_size('far') >> 20"), '>', 120, 'the table is larger than the data volume');
like($cluster->join_without_vote('n2', '--set', 'pg_haops.clone_from=' . $backup->dir, '--wal-directory', "$dir/wal2",
	'--tablespace-mapping', "$dir/space1=$dir/space2"), qr/restoring backup/, 'join restores the backup');
$cluster->until_streaming('n2', 'n1');
is($cluster->sql('n2', 'SELECT count(*) FROM far'), 500000, 'with all rows');
is(join(' ', map { s{.*/|_.*}{}gr } glob "$dir/space2/*"), 'PG', 'and leaves nothing else in the tablespace');
$cluster->stop('n2');
$cluster->run_ok('umount', "$dir/n2");
done_testing();
