# E33, E34: files that pg_rewind mistakes: that of a discarded unlogged table, whose number the next leader gives to
# another table; and those of another version of PostgreSQL in a tablespace's directory.
use strict;
use warnings;
use File::Path qw(make_path);
use Test::More;
use HaOps;

my $cluster = HaOps->new(lossy => 1, nodes => 2, witnesses => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\nautovacuum = off");
my $new = $cluster->until_writable;
my ($old) = $cluster->others($new);
my $file = "SELECT pg_relation_filepath('t')";
my $space = $cluster->dir . '/space';

# A leader that has made no object yet.
$cluster->run_ok('pg_haops', 'switchover', '--data', $cluster->data($new));
$cluster->until_streaming($new, $old);
$cluster->run_ok('pg_haops', 'status', '--wait', 60, '--data', $cluster->data($old));
kill 'STOP', $cluster->sql($old, 'SELECT pid FROM pg_stat_replication');
my $path = $cluster->sql($old, "CREATE UNLOGGED TABLE t AS SELECT generate_series(1, 10000) AS i; $file");
$cluster->sql($old, 'CHECKPOINT');
unlink $cluster->data($old) . "/${path}_init";    # so it is with an index whose build was cut off
$cluster->freeze($old);
$cluster->until_writable(undef, $new);
my $discarded = $path;
$path = $cluster->sql($new, "CREATE TABLE t (i int); $file");
isnt($path, $discarded, 'E37: the next leader begins with other numbers');
rename($cluster->data($old) . "/$discarded", $cluster->data($old) . "/$path") or die $!;    # as after many more objects
truncate($cluster->data($new) . "/$path", 8 * 8192) or die $!;    # empty pages, as an extension in bulk leaves them

make_path("$space/PG_1_1", "$space/PG_2_2");
symlink($space, $cluster->data($old) . '/pg_tblspc/99999') or die $!;
$cluster->thaw($old);
$cluster->until_logged($old, qr/contains data of another PostgreSQL version/);
ok(-d "$space/PG_1_1", 'what is not its own stays');
unlink $cluster->data($old) . '/pg_tblspc/99999';

$cluster->until_streaming($old, $new);
$cluster->until_true(sub { defined $cluster->sql_or_error($old, 'TABLE t') }, 'it can be read');
ok(-z $cluster->data($old) . "/$path", 'the file has no page of the discarded table');

undef $cluster;
done_testing();
