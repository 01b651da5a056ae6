# The way back from a major upgrade: with and without the upgraded leader, and where it must be refused.
# Needs the servers of PostgreSQL 16 18
use strict;
use warnings;
use HaBackup;
use HaMajor;
use Test::More;

$HaOps::DEADLINE *= 3;
local @HaOps::CACHED = ();

sub upgraded_cluster
{
	my (%arguments) = @_;
	my $cluster = HaMajor->new(options => $HaBackup::QUICK, %arguments);

	$cluster->sql('n1', q{CREATE EXTENSION pg_haops; CREATE TABLE t (written text); INSERT INTO t VALUES ('before')});
	$arguments{before}->($cluster) if $arguments{before};
	$cluster->upgrade_ok('n1', 18);
	$cluster->sql('n1', q{INSERT INTO t VALUES ('after')});
	return $cluster;
}

subtest 'from a running leader' => sub {
	my $cluster = upgraded_cluster(nodes => 4, sync => 1);

	$cluster->upgrade_ok('n2', 18);
	like($cluster->command('n3', qw(upgrade --go-back)), qr/^1 Going back loses .* of WAL/, 'it says what it loses');
	is($cluster->sql('n1', q{SELECT lag_bytes FROM haops.cluster WHERE member = 'n3'}), '',
		'the way back shows no lag');
	like($cluster->go_back('n2'), qr/^1 .*does not have an earlier version/s, 'an upgraded node is no way back');
	like($cluster->command('n1', qw(switchover --to n3)), qr/^1/, 'a switchover does not go back');

	my @pids = map {
		$cluster->spawn("back-$_", 'pg_haops', qw(upgrade --go-back --yes-i-accept-loss story), '--programs',
			HaMajor::programs(16), '--data', $cluster->data($_))
	} qw(n3 n4);
	$cluster->until_true(sub { !grep { $cluster->lives($_) } @pids }, 'both commands have ended');
	my $leader = $cluster->until_writable;
	my $other = $leader eq 'n3' ? 'n4' : 'n3';
	like($leader, qr/n[34]/, 'of two that go back at once, one leads');
	$cluster->until_streaming($other, $leader);
	is($cluster->sql($other, 'TABLE t'), 'before', 'and the other follows it, with the old data');
	like($cluster->go_back($_), qr/^1 .*does not have an earlier version/s, "$_ cannot go back again") for $other, 'n1';

	$cluster->until_true(sub { ($cluster->sql_or_error('n1', 'SELECT pg_is_in_recovery()') // '') eq 't' },
		'n1 is back');
	is($cluster->sql('n1', 'TABLE t'), "before\nafter", 'the lost rows can be read on the upgraded node');
	$cluster->upgrade_ok($_, 16) for qw(n1 n2);
	$cluster->until_ready($leader);
	is($cluster->running_major($_) . $cluster->sql($_, 'TABLE t'), '16before', "$_ has returned") for qw(n1 n2);

	$cluster->upgrade_ok($leader, 18);
	$cluster->upgrade_ok('n1', 18);
	is($cluster->running_major('n1'), 18, 'a second upgrade succeeds');
};

subtest 'when the upgraded leader is lost' => sub {
	my $cluster = upgraded_cluster(nodes => 2, witnesses => 1, options => "$HaBackup::QUICK\npg_haops.auto_clone = on",
		lossy => 1);

	like($cluster->command('n1', qw(reinit n2)), qr/^1 .*another major/s, 'reinit does not replace the way back');
	like($cluster->command('n1', qw(restart --member n2)), qr/^0/, 'which can be restarted');
	$cluster->power_off('n1');
	$cluster->pass_time(12);
	is($cluster->sql('n2', 'SELECT pg_is_in_recovery()'), 't', 'the old version is not elected by itself');
	like($cluster->command('n2', 'status'), qr/upgrade --go-back/, 'status names the way back');
	like($cluster->go_back('n2'), qr/^0 .*leads with PostgreSQL 16/s, 'it is elected on request');
	ok($cluster->until_logged('n2', qr/has gone back to PostgreSQL 16/), 'an event says what has happened');
	$cluster->start('n1');
	$cluster->pass_time(5);
	is($cluster->sql('n1', 'SELECT pg_is_in_recovery()'), 't', 'the upgraded node does not lead again');
	is($cluster->sql('n2', q{INSERT INTO t VALUES ('back'); TABLE t}), "before\nback", 'the old data takes writes');
};

subtest 'with manual failover' => sub {
	my $cluster = upgraded_cluster(nodes => 2, before => sub { $_[0]->command('n1', qw(vote n2 off)) });

	like($cluster->go_back('n2'), qr/^0 .*leads with PostgreSQL 16.*next, on that node/s,
		'a standby without a vote goes back, and says what is left to do');
	$cluster->upgrade_ok('n1', 16);
	is($cluster->sql('n1', 'TABLE t'), 'before', 'and the other node follows it');
};

subtest 'a standby that was removed or is delayed' => sub {
	my $delay = sub {
		my ($cluster) = @_;

		$cluster->command('n1', qw(priority n4 0));
		$cluster->sql('n4', $_) for q{ALTER SYSTEM SET recovery_min_apply_delay = '1h'}, 'SELECT pg_reload_conf()';
		$cluster->sql('n1', q{INSERT INTO t VALUES ('late')});
	};
	my $cluster = upgraded_cluster(nodes => 4, witnesses => 1, before => $delay);

	like($cluster->go_back('n4'), qr/^1 /, 'a delayed standby is refused');
	$cluster->stop('n3');
	like($cluster->command('n1', qw(leave --member n3)), qr/no longer a member.*finish the major upgrade/s,
		'another is removed while it is stopped, and the key waits');
	$cluster->start('n3');
	like($cluster->go_back('n3'), qr/^1 .*removed/s, 'and is refused');
	like($cluster->upgrade('n2', 18), qr/^1 .*no way back/s, 'neither counts as a way back');
	is($cluster->until_writable, 'n1', 'the upgraded node still leads');
};

done_testing();
