# R62: the default mode follows the voters as a cluster grows, and join says what that costs.
use strict;
use warnings;
use Test::More;
use Time::HiRes ();
use HaOps;

my $cluster = HaOps->new(nodes => 1, options => "wal_receiver_status_interval = 1h\nwal_sender_timeout = 0");

sub command { return join ' ', $cluster->run('pg_haops', @_, '--data', $cluster->data('n1')) }

sub waits_for
{
	my ($k, $what) = @_;
	my $is_so = sub { my $status = $cluster->status('n1'); $status->{k} == $k && !$status->{sync} == !$k };

	return ok($cluster->until_true($is_so, $what), $what);
}

waits_for(0, 'one server is asynchronous');
like($cluster->join_without_vote('n2'), qr/wait for no standby without a vote.*pg_haops sync 1/,
	'join says what a standby without a vote can lose');
$cluster->until_streaming('n2', 'n1');
waits_for(0, 'and is not waited for');
like(command(qw(sync auto --at-least 1)), qr/^1 .*all writes would stop/s, 'so it meets no minimum');
like(command(qw(sync automatic)), qr/^2 .*"automatic" is not a number, and not auto/s, 'another word is refused');

$cluster->join_witness('w1');
like(command(qw(vote n2 on)), qr/^0/, 'it gets a vote');
waits_for(1, 'three voters wait for one standby');

my $node = $cluster->add_node('n3');
my $said = join ' ', $cluster->run(qw(pg_haops join --name n3 --data), $cluster->data('n3'), '--key', $cluster->key,
	'--through', $cluster->place('n1', 'peer'), '--address', $cluster->place('n3', 'port'),
	'--peer', $cluster->place('n3', 'peer'));
like($said, qr/^0 .*waits for n3 takes [\d.]+ ms longer for the round trip to n1.*pg_haops sync 0/s,
	'join tells the price');
$cluster->settle_conf($node);
$cluster->start('n3');
$cluster->join_witness('w2');
waits_for(2, 'five voters wait for two');

# The other standby has the commit, and no reason to report again.
my $receiver = $cluster->sql('n3', 'SELECT pid FROM pg_stat_wal_receiver');
kill 'STOP', $receiver;
my $began = Time::HiRes::time();
$cluster->sql('n1', 'CREATE TABLE t (i int)');
cmp_ok(Time::HiRes::time() - $began, '<', 5, 'a commit goes on as soon as one of the two is left out');
kill 'CONT', $receiver;
waits_for(2, 'until that has kept up');

like(command(qw(tag n3 never-synchronous)), qr/^0/, 'a distant standby can be left out');
waits_for(1, 'and the other one is waited for');
like(command(qw(tag n2 never-synchronous)), qr/^1 .*too few would remain/s, 'the last one cannot');
command(qw(tag n3 none));
waits_for(2, 'the number comes back');

sub cut_power
{
	my (@names) = @_;
	my @pids = map { $cluster->pids($_) } @names;

	kill $_, @pids for qw(STOP KILL);
	return;
}

# The preferred standby lacks a relaxed commit that the other one has.
command(qw(priority n2 200));
$cluster->until_ready('n1');
$cluster->until_synchronous(qw(n2 n3));
kill 'STOP', $cluster->sql('n1', "SELECT pid FROM pg_stat_replication WHERE application_name = 'n2'");
$cluster->sql('n1', 'SET synchronous_commit = local; INSERT INTO t VALUES (1)');
$cluster->until_true(sub { $cluster->sql('n3', 'TABLE t') }, 'n3 has the row');
cut_power('n1');
is($cluster->until_writable(undef, qw(n2 n3)), 'n3', 'the standby with the most WAL is elected');

$cluster->until_true(sub { !$cluster->postmaster('n1') }, 'n1 is gone');
$cluster->start('n1');
$cluster->until_ready('n3');
$cluster->until_synchronous(qw(n1 n2));
$cluster->until_true(sub { $cluster->status('n2')->{k} == 2 }, 'commits wait for both standbys');
$cluster->sql('n3', 'INSERT INTO t VALUES (2)');
cut_power(qw(n3 n1));
is($cluster->until_writable(undef, 'n2'), 'n2', 'the leader and one more member can be lost at once');
is($cluster->sql('n2', 'SELECT count(*) FROM t'), 2, 'without any commit being lost');
done_testing();
