# A backup of pgBackRest that has a damaged page gives back all else, and takes the place of no sound backup.
use strict;
use warnings;
use File::Path ();
use HaBackup;
use Test::More;

plan skip_all => 'this pgBackRest is too old for this PostgreSQL'
	if HaOps->run_ok(qw(pgbackrest version)) =~ /2\.4[0-5]/ && HaOps->run_ok(qw(postgres -V)) !~ /\) 15/;

my $cluster = HaOps->new(nodes => 1, options => $HaBackup::QUICK . <<'CONF');
archive_mode = on
archive_command = 'pgbackrest --config=$PWD.conf --stanza=s archive-push %p'
CONF
my $backup = HaBackup->new($cluster);
my $dir = $cluster->dir;
my @pgbackrest = ('pgbackrest', "--config=$dir/n1.conf", '--stanza=s');

note($cluster->run_ok(qw(pgbackrest version)));
$backup->configure_pgbackrest(qw(repo1-retention-full=1 repo1-bundle=y compress-type=lz4));
$cluster->run_ok(@pgbackrest, 'stanza-create');
$backup->sql($_) for 'CREATE TABLE orders AS SELECT generate_series(1, 300)',
  'CREATE TABLE old_log AS SELECT generate_series(1, 1000)', 'VACUUM FREEZE old_log', 'CHECKPOINT';
$backup->start(qw(--drill-every never --stanza s --pgbackrest-config), "$dir/n1.conf");
my $sound = $backup->until_good(1)->{backup};

my $file = $backup->sql("SELECT pg_relation_filepath('old_log')");
HaBackup::flip_byte("$dir/n1/$file", 8000);
$backup->take($_) for qw(full incremental);
ok((grep { $_->{backup} eq $sound } $backup->good), 'the last sound backup does not expire');

$backup->stop;
$cluster->run_ok('env', 'PGBACKREST_CHECKSUM_PAGE_ERROR=n', @pgbackrest, 'expire');
is($backup->ask_at('latest', 'SELECT count(*) FROM orders'), 300, 'without it, the other tables still come back');
like($backup->{said}, qr/damaged pages.*\Q$file\E/, 'and the restore names what is damaged');
is(scalar $backup->good, 2, 'no backup is marked as damaged');

chmod 0500, $backup->dir . '/notes';
like(join('|', $backup->run(qw(backups --verify))), qr/^1.*could not be recorded/s, 'a lost verdict is an error');
chmod 0700, $backup->dir . '/notes';
done_testing();
