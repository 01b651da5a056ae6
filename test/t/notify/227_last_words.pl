# A leader that loses its standbys one after the other says at once that it is fenced, also to a robot with a narrow
# limit that has just been told of the first.
use strict;
use warnings;
use Test::More;
use HaAlerts;
use Time::HiRes qw(time);

HaOps::shorten(STABLE_LEADER => 12_000);
my $story = HaAlerts->new(nodes => 3, channels => { ops => 'dingtalk' });
my $cluster = $story->cluster;

$cluster->pass_time(12);    # it has led for long
my $leader = $story->leader;
my @others = grep { $_ ne $leader } qw(n1 n2 n3);
$cluster->kill_postmaster($others[0]);
$story->until_taken('dingtalk:ops', qr/$others[0] is down/);
my $told = time;
$cluster->kill_postmaster($others[1]);
$story->until_taken('dingtalk:ops', qr/$leader is fenced/);
cmp_ok(time - $told, '<', 20, 'it does not wait for the 30 s of a member that does not lead');
done_testing();
