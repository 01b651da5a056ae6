# E34: a rewind neither removes nor copies the files that people keep in a tablespace's location.
use strict;
use warnings;
use File::Path qw(make_path);
use Test::More;
use HaBackup;
use HaNet;
use HaVolumes;

my $hindrance = HaNet::own();
plan skip_all => "no namespaces: $hindrance" if $hindrance;
my $cluster = HaVolumes->new(lossy => 1, nodes => 2, witnesses => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms");
my $disk = $cluster->dir . '/disk';
my $location = "SELECT pg_tablespace_location(oid) FROM pg_tablespace WHERE spcname = 'big'";

$cluster->until_writable(undef, 'n1');
$cluster->sql('n1', $_) for "CREATE TABLESPACE big LOCATION '$disk'", 'CREATE TABLE t (i int) TABLESPACE big';
$cluster->until_replayed('n1', 'n2');
for my $name (qw(n1 n2))
{
	make_path("${disk}_$name/dumps");
	HaBackup::write_file("${disk}_$name/dumps/$_", "of $name") for 'monday.sql', "$name.sql";
}
$cluster->until_ready('n1');
kill 'STOP', $cluster->sql('n1', 'SELECT pid FROM pg_stat_replication');
$cluster->sql('n1', 'INSERT INTO t SELECT generate_series(1, 1000)');
$cluster->power_off('n1');
$cluster->until_writable(undef, 'n2');
$cluster->sql('n2', 'INSERT INTO t VALUES (7)');
$cluster->start('n1');
$cluster->until_streaming('n1', 'n2');
$cluster->until_replayed('n2', 'n1');

like($cluster->log_of('n1'), qr/was discarded, with 1 commit/, 'the old leader has lost a commit');
unlike($cluster->log_of('n1'), qr/cloning from/, 'by a rewind');
is($cluster->sql('n1', "TABLE t; $location"), "7\n$disk", 'and has the tablespace where it was');
is(join(' ', map { s{.*/}{}r . ':' . HaBackup::read_file($_) } glob "${disk}_n1/dumps/*"),
	'monday.sql:of n1 n1.sql:of n1', 'its own files are unchanged, and none of the leader has come');
is(join(' ', sort map { s{.*/|_\d+_\d+$}{}gr } glob "${disk}_n1/*"), 'PG dumps', 'no folder is left over');

undef $cluster;
done_testing();
