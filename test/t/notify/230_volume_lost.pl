# The leader loses the volume of a tablespace, and goes on leading: that is told, and its end.
use strict;
use warnings;
use Test::More;
use HaAlerts;

my $story = HaAlerts->new(nodes => 1, channels => { ops => 'feishu' });
my $volume = $story->cluster->dir . '/volume';

mkdir $volume or die $!;
$story->sql($_) for "CREATE TABLESPACE old LOCATION '$volume'", 'CHECKPOINT',
  "UPDATE haops.alert_rule SET enabled = true, every = '1 s', pending_for = '0', keep_firing_for = '0'
	WHERE name = 'volume_lost'";
rename $volume, "$volume.away" or die $!;
ok($story->until_taken('feishu:ops', qr/critical: n1: the volume of a tablespace.*switchover/s), 'it is told');
rename "$volume.away", $volume or die $!;
ok($story->until_taken('feishu:ops', qr/resolved: n1: the volume/), 'and ends when it is back');
done_testing();
