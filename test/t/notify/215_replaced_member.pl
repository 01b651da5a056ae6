# A member is replaced under its name, beside a delayed standby. The old one, started again, reports no outage; the new
# one is not taken for the old one that was down.
use strict;
use warnings;
use Test::More;
use HaAlerts;

my $story = HaAlerts->new(nodes => 3, receiver => { no_limits => 1 }, channels => { ops => 'feishu' });
my ($cluster, $receiver) = ($story->cluster, $story->receiver);

sub program { return $cluster->run_ok('pg_haops', @_, '--data', $cluster->data('n1')) }

program(qw(priority n2 0));
$cluster->sql('n2', $_) for "ALTER SYSTEM SET recovery_min_apply_delay = '1h'", 'SELECT pg_reload_conf()';
$cluster->until_true(sub { $cluster->member('n2')->{state} eq 'delayed' }, 'n2 is delayed');
$cluster->stop('n3');
$story->until_taken('feishu', qr/n3 is down/);
like(program(qw(leave --member n3)), qr/key/, 'the change of the key waits for no delay');

$cluster->start('n3');
$cluster->until_logged('n3', qr/may have been removed while it was down/);
$cluster->pass_time(15);
is(scalar($receiver->taken('feishu', qr/no leader/)), 0, 'who was removed reports no outage');
$cluster->stop('n3');

$cluster->run_ok('rm', '-r', $cluster->data('n3'));
@{ $cluster->{nodes} } = grep { $_->{name} ne 'n3' } @{ $cluster->{nodes} };
$cluster->join_node('n3');
is($story->sql("SELECT count(*) FROM haops.preview_alert('member_down') WHERE fires"), 0, 'its successor is not down');
done_testing();
