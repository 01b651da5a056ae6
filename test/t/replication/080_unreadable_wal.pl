# R14: all lose their power, and the leader stays away. The standby that has every acknowledged row can't read a part of
# its WAL for a while. It does not take that for the end of its WAL, and leads when it can read it. It needs
# no message of PostgreSQL for that.
use strict;
use warnings;
use Test::More;
use HaDisk;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\nautovacuum = off\n"
	  . 'log_min_messages = fatal');
my $disk = HaDisk->new($cluster);
plan skip_all => 'no C compiler' unless $disk;

my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);
my $fill = q{SELECT pg_logical_emit_message(true, 'fill', repeat('x', 20000))};

$cluster->until_streaming($standby, $leader);
$cluster->sql($leader, 'CREATE TABLE t (i int)');
$cluster->until_true(sub { $cluster->sql($leader, 'SHOW synchronous_standby_names') =~ /^ANY 1/ }, 'synchronous');
$cluster->sql($leader, $_) for 'SELECT pg_switch_wal()', 'INSERT INTO t VALUES (1)', 'CHECKPOINT', $fill;
$cluster->until_true(sub { $cluster->sql($standby, 'SELECT count(*) FROM t') eq '1' }, 'replayed');
$cluster->sql($standby, 'CHECKPOINT');
my $end = $cluster->sql($leader, "SELECT ((pg_current_wal_insert_lsn() - '0/0') % (16 * 1024 * 1024))::bigint");
$cluster->sql($leader, $_) for $fill, 'INSERT INTO t VALUES (2)';
kill 'KILL', map { $cluster->pids($_) } $leader, $standby;
$cluster->until_true(sub { !grep { $cluster->postmaster($_) } $leader, $standby }, 'both are gone');
$cluster->until_true(sub { !$cluster->postmaster($leader) && !$cluster->postmaster($standby) }, 'both are gone');

$disk->set($standby, 'x');
{
	local $ENV{HANGING_FROM} = int($end / 8192) * 8192 + 8192;
	$disk->start($standby);
}
$cluster->pass_time(5);
is($cluster->sql($standby, 'SELECT pg_is_in_recovery()'), 't', 'while it can not read its WAL it does not lead');
$disk->set($standby, '-');
is($cluster->until_writable(30, $standby), $standby, 'then it does');
is($cluster->sql($standby, 'SELECT count(*) FROM t'), '2', 'with every acknowledged row');

undef $cluster;
done_testing();
