# A member has a tablespace, and its WAL behind a link. It is cloned in place, and both are where they were.
use strict;
use warnings;
use Cwd ();
use Test::More;
use HaOps;

if (!$ENV{HAOPS_OWN_MOUNTS})
{
	local $ENV{HAOPS_OWN_MOUNTS} = 1;
	exec(qw(unshare --user --map-current-user --mount --keep-caps), $^X, $0, @ARGV)
	  if system('unshare --user --map-current-user --mount --keep-caps true 2>/dev/null') == 0;
	plan skip_all => 'no mount namespaces';
}
{
	# Each member sees a disk of its own under the same path.
	package Disks;
	our @ISA = ('HaOps');

	sub inside
	{
		my ($self, $name, @command) = @_;
		my $disk = $self->dir . '/disk';

		mkdir $_ for $disk, "${disk}_$name";
		return (qw(unshare --mount sh -c), "mount --bind ${disk}_$name $disk && exec \"\$@\"", 'sh', @command);
	}
}
my $cluster = Disks->new(nodes => 3, options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\n"
	  . 'pg_haops.fence_wait = 100ms');
my $dir = $cluster->dir;
my $leader = $cluster->until_writable;
my ($member, $third) = $cluster->others($leader);

sub clone
{
	return $cluster->run($cluster->inside($member, 'pg_haops', 'rejoin', '--clone', '--data', $cluster->data($member)));
}

sub rows { return $cluster->sql_or_error($member, 'SELECT count(*) FROM t') // '' }

$cluster->until_streaming($_, $leader) for $member, $third;
mkdir "$dir/disk_$_/ts" or die $! for $cluster->names;
$cluster->sql($leader, "CREATE TABLESPACE ts LOCATION '$dir/disk/ts'");
$cluster->sql($leader, 'CREATE TABLE t TABLESPACE ts AS SELECT generate_series(1, 1000) AS i');
$cluster->until_true(sub { rows() eq '1000' }, 'the member has the table');
$cluster->stop($member);
rename $cluster->data($member) . '/pg_wal', "$dir/wal" or die $!;
symlink '../wal', $cluster->data($member) . '/pg_wal' or die $!;

my ($status, $out, $err) = clone();
is($status, 0, 'cloned in place') or diag "$out$err";
$cluster->start($member);
$cluster->until_streaming($member, $leader);
is(rows(), '1000', 'with what is in the tablespace');
is(readlink((glob $cluster->data($member) . '/pg_tblspc/*')[0]), "$dir/disk/ts", 'which is where it was');
is(scalar(() = glob "$dir/disk_$member/ts/* $dir/wal/haops*"), 1, 'nothing else is left there');
like(readlink($cluster->data($member) . '/pg_wal'), qr{/wal$}, 'WAL is where it was');

# The member has one tablespace under another path. Another one is new, lies behind a link, and holds what a clone that
# was cut off has left.
$cluster->stop($member);
my ($link) = glob $cluster->data($member) . '/pg_tblspc/*';
rename "$dir/disk_$member/ts", "$dir/moved" and unlink $link and symlink "$dir/moved", $link or die $!;
symlink "$dir/disk", "$dir/alias" or die $!;
mkdir "$dir/disk_$_/new" or die $! for $cluster->names;
$cluster->run_ok('mkdir', '-p', "$dir/disk_$member/ts/PG_1_1", "$dir/disk_$member/new/haops_new/PG_1_1");
$cluster->sql($leader, $_) for "CREATE TABLESPACE new LOCATION '$dir/alias/new'",
  'CREATE TABLE u (i int) TABLESPACE new';
($status, $out, $err) = clone();
is($status, 0, 'tablespaces are known by their numbers, not by their paths') or diag "$out$err";
$cluster->start($member);
$cluster->until_streaming($member, $leader);
is($cluster->sql($member, 'SELECT count(*) FROM (TABLE t UNION ALL TABLE u) AS rows'), '1000', 'both are there');
is(readlink($link), "$dir/moved", 'the moved one stays where it is');

# A tablespace that is created during the copy: the copy has its link, and nothing behind it.
$cluster->stop($member);
mkdir "$dir/disk_$_/late" or die $! for $cluster->names;
my $psql = `sh -c 'command -v psql'` =~ s/\n//r . " -XAtq -h $dir -p " . $cluster->node($leader)->{port} . ' postgres';
$cluster->replace_program('pg_basebackup', <<"END");
"\$real" "\$@" || exit
$psql -c "CREATE TABLESPACE late LOCATION '$dir/disk/late'"
exec ln -s $dir/disk/late "\$2/pg_tblspc/\$($psql -c "SELECT oid FROM pg_tablespace WHERE spcname = 'late'")"
END
($status, $out, $err) = clone();
is($status, 0, 'a tablespace that is created meanwhile is left to replay') or diag "$out$err";
$cluster->replace_program('pg_basebackup');
$cluster->start($member);
$cluster->until_true(sub { my @made = glob "$dir/disk_$member/late/PG_*"; @made }, 'which makes it');

# Room is counted for each file system: a sparse file in the leader's tablespace is more than the member's volume has.
$cluster->stop($member);
$cluster->run_ok(qw(mount -t tmpfs -o), 'size=50m,mode=700', 'none', "$dir/moved");
$cluster->run_ok('truncate', '-s', '60M', (glob "$dir/disk_$leader/ts/PG_*/*")[0] . '/99999');
like((clone())[2], qr{the copy needs 60 MB, but only 50 MB are free for "$dir/moved/}, 'each volume has its share');
$cluster->run_ok('dd', 'if=/dev/zero', "of=$dir/moved/full", 'bs=1M', 'count=50');
like((clone())[2], qr{but only 0 MB are free}, 'a full one is not taken for one of unknown size');
$cluster->run_ok('umount', "$dir/moved");

# The WAL that a consumer has not read is copied, too.
$cluster->sql($leader, $_) for "SELECT pg_create_physical_replication_slot('lags', true)",
  ("SELECT pg_logical_emit_message(true, 'a', 'b')", 'SELECT pg_switch_wal()') x 4;
my $wal = Cwd::abs_path($cluster->data($member) . '/pg_wal');
$cluster->run_ok(qw(mount -t tmpfs -o), 'size=290m,mode=700', 'none', $wal);
like((clone())[2], qr{the copy needs 3\d\d MB, but only 290 MB are free}, "and counts for the WAL's volume");
$cluster->run_ok('umount', $wal);

undef $cluster;
done_testing();
