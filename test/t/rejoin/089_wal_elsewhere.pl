# WAL lies elsewhere, behind a relative link, or on a file system that is mounted at pg_wal, as in a container. The
# leader is replaced while it is frozen, and has to be rewound.
use strict;
use warnings;
use Test::More;
use HaOps;

if (!$ENV{HAOPS_OWN_MOUNTS})
{
	local $ENV{HAOPS_OWN_MOUNTS} = 1;
	exec(qw(unshare --user --map-current-user --mount --keep-caps), $^X, $0, @ARGV)
	  if system('unshare --user --map-current-user --mount --keep-caps true 2>/dev/null') == 0;
	plan skip_all => 'no mount namespaces';
}
my $cluster = HaOps->new(nodes => 3, sync => 0,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\n"
	  . 'pg_haops.fence_wait = 100ms');

# Nobody has to be rewound for it: the leader is stopped last, and started first.
sub move_wal
{
	my ($leader, $move) = @_;

	$cluster->stop($_) for $cluster->others($leader), $leader;
	$move->($cluster->data($_) . '/pg_wal', $_) for $cluster->names;
	$cluster->begin_start($leader);
	$cluster->start($_) for $cluster->others($leader);
	$leader = $cluster->until_writable;
	$cluster->until_streaming($_, $leader) for $cluster->others($leader);
	return $leader;
}

sub replace
{
	my ($old) = @_;
	my @senders = split ' ', $cluster->sql($old, "SELECT string_agg(pid::text, ' ') FROM pg_stat_replication");

	kill 'STOP', @senders;
	$cluster->sql($old, 'INSERT INTO t VALUES (666)');
	$cluster->freeze($old);
	my $new = $cluster->until_writable(40, $cluster->others($old));
	$cluster->thaw($old);
	$cluster->until_streaming($_, $new) for $cluster->others($new);
	return $new;
}

my $leader = $cluster->until_writable;
$cluster->sql($leader, 'CREATE TABLE t (i int)');
$leader = move_wal($leader, sub {
		my ($wal, $name) = @_;
		rename $wal, $cluster->dir . "/wal_$name" or die $!;
		symlink "../wal_$name", $wal or die $!;
		rename $wal =~ s/wal$/stat_tmp/r, $cluster->dir . "/stat_$name" or die $!;
		symlink "../stat_$name", $wal =~ s/wal$/stat_tmp/r or die $!;
	});
my $new = replace($leader);
is($cluster->sql($leader, 'SELECT count(*) FROM t'), '0', 'rewound, with WAL and pg_stat_tmp behind relative links');
$leader = move_wal($new, sub {
		my ($wal, $name) = @_;
		unlink $wal or die $!;
		mkdir $wal, 0700 or die $!;
		$cluster->run_ok('mount', '-t', 'tmpfs', '-o', 'mode=0700', 'none', $wal);
		$cluster->run_ok('cp', '-a', $cluster->dir . "/wal_$name/.", $wal);
	});
is($cluster->sql($new, 'SHOW recovery_init_sync_method'), 'fsync', 'which PostgreSQL does not flush by syncfs()');
$new = replace($leader);
is($cluster->sql($leader, 'SELECT count(*) FROM t'), '0', 'rewound, with WAL on a file system of its own');

undef $cluster;
done_testing();
