# A rewind is not put off by a link in the data directory, nor by a slot that needs a higher wal_level. When it fails
# after it has begun, status and doctor say so.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(lossy => 1, nodes => 2, witnesses => 1, options => 'wal_level = logical');
my $dir = $cluster->dir;

sub said { return ($cluster->run('pg_haops', $_[0], '--data', $cluster->data($_[1])))[1] }

mkdir "$dir/$_" for qw(logs space1 space2);
symlink("$dir/logs", "$dir/$_/log") or die $! for 'n1', 'n2';
$cluster->sql('n1', $_) for "SELECT pg_create_logical_replication_slot('s', 'pgoutput')",
  'ALTER SYSTEM SET wal_level = replica';
$cluster->until_streaming('n2', 'n1');
kill 'STOP', $cluster->sql('n1', 'SELECT pid FROM pg_stat_replication');
$cluster->sql('n1', 'CREATE TABLE discarded ()');
$cluster->power_off('n1');

# A rewind leaves an unchanged file of template0 alone, but a clone writes it anew.
my $unchanged = "$dir/n1/base/4/2609";
utime(1, 1, $unchanged) or die $!;
$cluster->until_writable(undef, 'n2');

# One path, and another directory for each member.
symlink "$dir/space2", "$dir/n2/pgsql_tmp_space";
my $create = "CREATE TABLESPACE a LOCATION '/proc/self/cwd/pgsql_tmp_space'";
$cluster->sql('n2', $_) for $create, 'DROP TABLESPACE a', $create, 'CREATE TABLE t TABLESPACE a AS SELECT 1';
$cluster->begin_start('n1');
ok($cluster->until_true(sub { said('status', 'n2') =~ /doctor on it to see the cause/ }, 'status'), 'status tells');
like(said('doctor', 'n1'), qr/each\s+tablespace\s+of\s+n2/, 'and doctor names it');
$cluster->sql('n2', 'CREATE EXTENSION pg_haops');
ok($cluster->until_true(sub { $cluster->sql('n2', "SELECT fires FROM haops.preview_alert('standby_no_wal')") eq 't' },
	'the rule'), 'so does an alert');
symlink "$dir/space1", "$dir/n1/pgsql_tmp_space";
$cluster->until_streaming('n1', 'n2');
unlike($cluster->log_of('n1'), qr/(?<!rewind or )(?<!restart or )clon/, 'the rewind goes on');
is((stat $unchanged)[9], 1, 'and keeps the files that have not changed');
is(scalar(() = glob "$dir/n1/pg_tblspc/*"), 1, 'E39: and leaves no link of a dropped tablespace');

undef $cluster;
done_testing();
