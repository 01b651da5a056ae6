# A member that is frozen, or without power, refuses no connection: who asks it waits. That keeps no other member from
# being rewound or cloned, although in strict mode the leader takes no writes before.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3, sync => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\nautovacuum = off");
my $dir = $cluster->dir;
my $old = $cluster->until_writable;

$cluster->sql($old, $_) for 'CREATE EXTENSION pg_haops', 'SELECT haops.set_sync(1, 1)';
kill 'STOP', split ' ', $cluster->sql($old, "SELECT string_agg(pid::text, ' ') FROM pg_stat_replication");
$cluster->sql($old, 'CHECKPOINT');
$cluster->power_off($old);
my $silent = $cluster->until_writable(undef, $cluster->others($old));
my ($third) = grep { $_ ne $silent } $cluster->others($old);

$cluster->freeze($silent);
$cluster->begin_start($old);
is($cluster->until_writable(undef, $third), $third, 'the old leader is rewound, and writes go on');
$cluster->thaw($silent);
$cluster->until_streaming($_, $third) for $old, $silent;
$cluster->until_synchronous($old, $silent);

# ---- The source of a clone freezes ----

$cluster->stop($old);
$cluster->replace_program('pg_basebackup', "[ -e $dir/begun ] || { touch $dir/begun; exec tail -f /dev/null; }");
my $clone = $cluster->spawn('clone', 'pg_haops', 'rejoin', '--clone', '--data', $cluster->data($old));
$cluster->until_true(sub { -e "$dir/begun" && ($cluster->member($old)->{sync} // '') eq 'async' }, 'it copies');
$cluster->freeze($third);
$cluster->until_true(sub { !$cluster->lives($clone) }, 'the clone has ended');
like($cluster->log_of('clone'), qr/cloning from $silent.*can be started/s, 'the clone goes on from the next leader');
$cluster->start($old);
is($cluster->until_writable(undef, $silent), $silent, 'which takes writes then');

undef $cluster;
done_testing();
