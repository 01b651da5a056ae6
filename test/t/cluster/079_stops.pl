# A stop that PostgreSQL calls smart, which container runtimes send, would keep a leader's new clients out for as long
# as old ones stay; and an archive_command that hangs would keep a deposed leader from rejoining. Neither does.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3, sync => 0,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 100ms\n"
	  . "archive_mode = on\narchive_command = 'exec tail -f /dev/null'");
my $leader = $cluster->until_writable;
$cluster->until_streaming($_, $leader) for $cluster->others($leader);

my $session = $cluster->session($leader);
my $postmaster = $cluster->postmaster($leader);
kill 'TERM', $postmaster;
my $next = $cluster->until_writable(10, $cluster->others($leader));
ok($next, 'another one takes over, although a client stays');
kill 'KILL', $cluster->pids($leader);		# its archiver
$cluster->until_true(sub { !$cluster->lives($postmaster) }, 'it is gone');
$cluster->start($leader);
$cluster->until_streaming($leader, $next);

# Deposed, with WAL of its own.
my @senders = split ' ', $cluster->sql($next, "SELECT string_agg(pid::text, ' ') FROM pg_stat_replication");
kill 'STOP', @senders;
$cluster->sql($next, 'CREATE TABLE lost AS SELECT generate_series(1, 1000) AS i');
$cluster->sql($next, 'SELECT pg_switch_wal()');
$cluster->freeze($next);
my $last = $cluster->until_writable(30, $cluster->others($next));
$cluster->thaw($next);
$cluster->until_streaming($next, $last);
pass('the deposed leader follows, although its archive_command hangs');

undef $cluster;
done_testing();
