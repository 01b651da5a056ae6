# Two of three are up: a member that is about to be rewound, and its source, which restarts. The rewind waits for that
# one's election, with its deputy's vote: a server that started instead could not vote for one election timeout (R10).
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(lossy => 1, nodes => 3,
	options => "pg_haops.election_timeout = 6s\npg_haops.heartbeat_interval = 100ms\nautovacuum = off");
my $old = $cluster->until_writable;

$cluster->until_streaming($_, $old) for $cluster->others($old);
my @senders = split ' ', $cluster->sql($old, "SELECT string_agg(pid::text, ' ') FROM pg_stat_replication");
kill 'STOP', @senders;
$cluster->sql($old, 'CREATE TABLE t AS SELECT generate_series(1, 1000) AS i');
kill 'KILL', $cluster->postmaster($old), @senders;
$cluster->until_true(sub { !$cluster->postmaster($old) }, "$old is gone");
my $source = $cluster->until_writable(undef, $cluster->others($old));
my ($third) = grep { $_ ne $source } $cluster->others($old);
$cluster->until_streaming($third, $source);

# The dry run goes on until it is ended.
my $begun = $cluster->dir . '/begun';
$cluster->replace_program('pg_rewind', "touch $begun; exec tail -f /dev/null");
my $from = length $cluster->log_of($old);
$cluster->begin_start($old);
$cluster->until_true(sub { -e $begun }, 'the dry run has begun');
$cluster->replace_program('pg_rewind');
$cluster->power_off($third);
kill 'KILL', $cluster->sql($source, "SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'");
$cluster->until_logged($old, qr/$source is unreachable, or is no longer the leader of term/, $from);
$cluster->until_streaming($old, $source);
unlike(substr($cluster->log_of($old), $from), qr/starting the server as a standby/,
	'the rewind waited for its source');
is($cluster->sql($old, "SELECT to_regclass('t')"), '', 'and was done');

undef $cluster;
done_testing();
