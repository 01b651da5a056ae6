# R38: while a member is rewound or cloned its deputy answers and votes. A cluster of three bears the loss of another
# member meanwhile, and nothing that an operator does beside the copy harms it.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3, sync => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\nautovacuum = off");
my $dir = $cluster->dir;
my $leader = $cluster->until_writable;
my ($member, $third) = $cluster->others($leader);

$cluster->sql($leader, 'CREATE TABLE t AS SELECT 1 AS i');

# ---- A clone that takes long ----

$cluster->stop($member);
$cluster->replace_program('pg_basebackup', qq{"\$real" "\$@"; touch $dir/copied; exec tail -f /dev/null});
my $clone = $cluster->spawn('clone', 'pg_haops', 'rejoin', '--clone', '--data', $cluster->data($member));
$cluster->until_true(sub { -e "$dir/copied" }, 'the copy is there');

my $server = $cluster->begin_start($member);
$cluster->until_true(sub { !$cluster->lives($server) }, 'the server has ended');
like($cluster->log_of($member), qr/another process is using the state/, 'no server starts beside a clone');

$cluster->sql($leader, 'INSERT INTO t VALUES (2)');
$cluster->until_true(sub { ($cluster->member($member)->{sync} // '') eq 'async' }, "no commit waits for $member");
my @senders = split ' ', $cluster->sql($leader, "SELECT string_agg(pid::text, ' ') FROM pg_stat_replication");
kill 'STOP', @senders;
my $client = $cluster->client($leader, 'INSERT INTO t VALUES (3)');
$cluster->until_true(
	sub { $cluster->sql($leader, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'") }, 'it waits');
$cluster->power_off($leader);
$client->{run}->finish;
is($cluster->until_writable(undef, $third), $third, 'the third member leads by the vote of the deputy');
is($cluster->sql($third, 'SELECT count(*) FROM t'), '2', 'with every acknowledged row');

kill 'KILL', $clone;
$cluster->start($member);
$cluster->until_streaming($member, $third);
ok(!-e $cluster->state_file($member, 'clone'), 'a clone that was killed leaves neither its deputy nor its copy');

# ---- A rewind in place that can't be completed ----

$cluster->replace_program('pg_rewind',
	'[[ "$*" = *--dry-run* ]] || { echo "pg_rewind: error: could not read WAL record at 0/0"; exit 1; }');
$cluster->begin_start($leader);
$cluster->until_logged($leader, qr/this member needs a clone/);
$cluster->run_ok('pg_ctl', 'logrotate', '-D', $cluster->data($leader));
$cluster->until_synchronous($member);
$cluster->power_off($third);
is($cluster->until_writable(undef, $member), $member, 'a member that waits for a clone votes, after a logrotate, too');
$cluster->stop($leader);
pass('pg_ctl stops it');

$cluster->replace_program('pg_basebackup', 'echo "pg_basebackup: error: no space left"; exit 1');
open(my $conf, '>>', $cluster->data($leader) . '/postgresql.conf') or die $!;
print $conf "pg_haops.auto_clone = on\n";
close $conf;
$cluster->begin_start($leader);
$cluster->until_true(sub { ($cluster->member($leader)->{state} // '') eq "can't rejoin" }, 'status says that it fails');
$cluster->until_true(
	sub { ($cluster->run('pg_haops', 'status', '--data', $cluster->data($member)))[1] =~ /^$leader: .*no space left/m },
	'and why');
$cluster->replace_program('pg_basebackup');
$cluster->start($leader);
$cluster->until_streaming($leader, $member);
is($cluster->sql($leader, 'SELECT count(*) FROM t'), '2', 'with pg_haops.auto_clone it comes back by itself');

undef $cluster;
done_testing();
