# Commits wait for a standby that somebody has named by hand: that is told, and its end.
use strict;
use warnings;
use Test::More;
use HaAlerts;

my $story = HaAlerts->new(nodes => 2, channels => { ops => 'feishu' });

sub edit
{
	$story->cluster->run_ok('sed', '-i', $_[0], $story->cluster->data('n1') . '/postgresql.conf');
	return kill 'HUP', $story->cluster->postmaster('n1');
}

$story->sql("UPDATE haops.alert_rule SET enabled = true, every = '1 s', pending_for = '0', keep_firing_for = '0'
	WHERE name = 'commits_wait'");
for my $names ('old_dr', 'FIRST 2 (n2, old_dr)')
{
	my $before = $story->receiver->taken('feishu:ops', qr/resolved: writes are blocked/);

	edit("\$a synchronous_standby_names = '$names'");
	ok($story->until_taken('feishu:ops', qr/critical: writes are blocked.*set manually/s, $before + 1),
		"it is told: $names");
	edit('/old_dr/d');
	ok($story->until_taken('feishu:ops', qr/resolved: writes are blocked/, $before + 1),
		'and ends when that is taken back');
}

edit("\$a synchronous_standby_names = 'n2'");
$story->until_sql("SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'sync'", 'n2 is synchronous');
$story->sql("UPDATE haops.alert_rule SET enabled = true, every = '1 s', threshold = 3, keep_firing_for = '0'
	WHERE name = 'commit_hangs'");
$story->cluster->sql('n2', 'SELECT pg_wal_replay_pause()');
my $writer = $story->cluster->session('n1');
$writer->begin('SET synchronous_commit = remote_apply; CREATE TABLE applied ()');
ok($story->until_taken('feishu:ops', qr/critical: standbys have held up commits/), 'a commit that waits for replay');
$story->cluster->sql('n2', 'SELECT pg_wal_replay_resume()');
ok($story->until_taken('feishu:ops', qr/resolved: standbys have held up commits/), 'and its end');
done_testing();
