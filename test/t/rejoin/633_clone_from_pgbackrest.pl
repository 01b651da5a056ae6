# A member with a tablespace is made from a pgBackRest stanza, and a repair fetches only the files that differ.
use strict;
use warnings;
use Test::More;
use HaBackup;

plan skip_all => 'this pgBackRest is too old for this PostgreSQL'
	if HaOps->run_ok(qw(pgbackrest version)) =~ /2\.4[0-5]/ && HaOps->run_ok(qw(postgres -V)) !~ /\) 15/;

my $cluster = HaOps->new(nodes => 1, options => $HaBackup::QUICK . <<'CONF');
log_replication_commands = on
archive_mode = on
archive_command = 'pgbackrest --config=$PWD.conf --stanza=s archive-push %p'
CONF
my $backup = HaBackup->new($cluster);
my $dir = $cluster->dir;
my @pgbackrest = ('pgbackrest', "--config=$dir/n1.conf", '--stanza=s');
my $rows = 'SELECT (SELECT count(*) FROM t), (SELECT count(*) FROM steady), count(*) FROM far';

File::Path::make_path("$dir/store", "$dir/space1");
$backup->configure_pgbackrest(qw(repo1-retention-full=2 compress-type=none));
$backup->sql($_) for "CREATE TABLESPACE space LOCATION '$dir/space1'",
	'CREATE TABLE far TABLESPACE space AS SELECT generate_series(1, 10)',
	'CREATE TABLE steady AS SELECT generate_series(1, 20)', 'VACUUM FREEZE';
$cluster->run_ok(@pgbackrest, @$_) for ['stanza-create'], [qw(backup --type=full)];
$backup->fill_segment;
$backup->sql('INSERT INTO far VALUES (11)');

like($cluster->join_without_vote('n2', '--set', "pg_haops.clone_from=pgbackrest:s:$dir/n1.conf", '--tablespace-mapping',
	"$dir/space1=$dir/space2"), qr/restoring backup/, 'join restores the backup');
$cluster->until_streaming('n2', 'n1');
is($cluster->sql('n2', $rows), '100|20|11', 'the member has the rows that were not archived, too');

# A file that is equal is not read from the repository, so it may as well be missing there.
my $steady = $backup->sql("SELECT pg_relation_filepath('steady')");
my ($stored) = glob "$dir/store/backup/s/*F/pg_data/$steady";
rename $stored, "$dir/hidden" or die $!;
truncate $cluster->data('n2') . '/' . $backup->sql("SELECT pg_relation_filepath('far')"), 0;
$cluster->sql('n2', "ALTER SYSTEM SET pg_haops.clone_from = 'pgbackrest:s:$dir/n1.conf'");
$cluster->run_ok(qw(pg_haops status --wait 60 --data), $cluster->data('n1'));
$cluster->run_ok(qw(pg_haops reinit n2 --data), $cluster->data('n1'));
is($cluster->sql('n2', $rows), '100|20|11', 'reinit repairs a damaged table');
unlike($cluster->log_of('n1'), qr/BASE_BACKUP/, 'from the files that differ, without a copy of the leader');

rename "$dir/hidden", $stored or die $!;

$backup->sql("ALTER SYSTEM SET archive_command = 'false'");
$cluster->stop('n1');
$cluster->start('n1');
$cluster->run_ok(qw(pg_haops status --wait 60 --data), $cluster->data('n1'));
$cluster->run_ok(qw(pg_haops reinit n2 --data), $cluster->data('n1'));
unlike($cluster->log_of('n1'), qr/BASE_BACKUP/, "the backup also serves while the leader's timeline is not archived");

$cluster->stop('n2');
$backup->sql($_) for 'DROP TABLE far', 'DROP TABLESPACE space';
my $joined = eval { $cluster->join_without_vote('n3', '--set', "pg_haops.clone_from=pgbackrest:s:$dir/n1.conf") };
like($joined // $@, qr/error: .*tablespace was dropped/, 'join refuses a given source that cannot work');
done_testing();
