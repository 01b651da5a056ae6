# An old leader that is back and can't be rewound is an alert.
use strict;
use warnings;
use Test::More;
use HaAlerts;

my $story = HaAlerts->new(nodes => 3, receiver => { no_limits => 1 }, channels => { ops => 'feishu' });
my $cluster = $story->cluster;

$story->sql("UPDATE haops.alert_rule SET enabled = true, pending_for = '2 s', every = '1 s'
	WHERE name = 'standby_needs_clone'");
$story->sql("CREATE TABLE t$_ (); SELECT pg_switch_wal()") for 1, 2;
$story->sql('CREATE TABLE last ()');
my $current = $story->sql('SELECT pg_walfile_name(pg_current_wal_lsn())');
$cluster->until_true(sub { $cluster->sql($_, "SELECT to_regclass('last')") }, 'all have it') for qw(n2 n3);
$cluster->power_off($_) for qw(n2 n3);    # After a clean stop they would wait for the leader.
$cluster->stop('n1');

# A rewind reads the WAL from the last common checkpoint on.
unlink grep { m{/([0-9A-F]{24})$} && $1 lt $current } glob $cluster->data('n1') . '/pg_wal/*';
$cluster->start($_) for qw(n2 n3);
$cluster->until_writable(undef, qw(n2 n3));
$cluster->begin_start('n1');
ok($story->until_taken('feishu:ops', qr/n1 cannot follow the leader and must be cloned again/), 'it is told');
done_testing();
