# S85: a member's WAL is on a timeline that its history does not name. It lost its power at the end of its promotion, or
# a backup of a timeline that was given up is restored over it. As the only survivor it can lead all the same.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(lossy => 1, nodes => 2, witnesses => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 100ms\n");

sub back_up
{
	return $cluster->run_ok('pg_basebackup', '-D', $cluster->data($_[1]), '-h', $cluster->dir, '-c', 'fast',
		'-p', $cluster->node($_[0])->{port});
}

sub go_back_to
{
	my @force = (qw(pg_haops failover --force --yes-i-accept-loss story --data), $cluster->data('n2'));

	$cluster->pass_time(2);    # for its watermark
	$cluster->stop('n2');
	$cluster->run_ok('sh', '-c', 'cd "$0" && ls | grep -vE "^pg_haops$|\.conf$" | xargs rm -r && cp -an "$1"/. .',
		$cluster->data('n2'), $cluster->data($_[0]));
	$cluster->start('n2');
	$cluster->until_true(sub { ($cluster->run(@force))[0] == 0 }, 'it is forced');
	return $cluster->sql($cluster->until_writable(20, 'n2'), 'SELECT count(*) FROM kept');
}

$cluster->sql('n1', 'CREATE TABLE kept ()');
back_up('n1', 'early');

# So much WAL, and no checkpoint after it, that its recovery takes longer than the witness needs to answer.
$cluster->sql('n1', 'CREATE TABLE filler AS SELECT generate_series(1, 300000)');
$cluster->until_true(sub { defined $cluster->sql_or_error('n2', 'TABLE filler LIMIT 0') }, 'n2 has it');
my $checkpointer = $cluster->sql('n2', "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'");
my $worker = $cluster->ha_worker('n2');
my ($history, $end) = ($cluster->data('n2') . '/pg_wal/00000003.history', time + 30);
kill 'KILL', $cluster->pids('n1');
1 until -e $history || time > $end;    # a moment before the promotion ends
kill 'STOP', $worker, $checkpointer;
$cluster->until_logged('n2', qr/archive recovery complete.*ready to accept connections/s);
$cluster->power_off('n2');
$cluster->start('n1');
$cluster->until_writable(20, 'n1');
$cluster->power_off('n1');
$cluster->start('n2');
is($cluster->until_writable(20, 'n2'), 'n2', 'it is elected when a leader in between is lost');

$cluster->sql('n2', 'INSERT INTO kept DEFAULT VALUES');
back_up('n2', 'late');
$cluster->sql('n2', 'INSERT INTO kept DEFAULT VALUES');
is(go_back_to('early'), 0, 'an operator goes back to a backup');
is(go_back_to('late'), 1, 'and then to a later one, of the timeline that he has given up');

undef $cluster;
done_testing();
