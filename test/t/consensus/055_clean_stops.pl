# Clean stops and starts, asynchronous, one node at a time: a leader that has not seen another node's timeline must not
# take its number, or that node could not be rewound (E9, R17). What stands in the number's place is no obstacle for a
# standby that comes back from before both timelines.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3, witnesses => 2, sync => 0,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms");

sub timeline
{
	my ($name) = @_;

	$cluster->sql($name, 'CHECKPOINT');
	return $cluster->sql($name, 'SELECT timeline_id FROM pg_control_checkpoint()');
}

$cluster->sql('n1', 'CREATE TABLE t (i int)');
$cluster->until_streaming($_, 'n1') for 'n2', 'n3';
$cluster->stop($_) for 'n3', 'n1';
$cluster->until_writable(30, 'n2');
my $unseen = timeline('n2');
$cluster->power_off('n2');    # After a clean stop the others would wait for it (R55).

$cluster->start('n1');
$cluster->until_writable(40, 'n1');
unlike($cluster->log_of('n1'), qr/does not match the election/,
	'a node that has not seen the last timeline leads at once');
cmp_ok(timeline('n1'), '>', $unseen, 'with a higher number');

# Its control file does not know the new timeline yet when it is killed.
$cluster->start('n3');
$cluster->until_streaming('n3', 'n1');
$cluster->sql('n1', 'INSERT INTO t VALUES (1)');
my $rows = 'SELECT count(*) FROM t';
$cluster->until_true(sub { $cluster->sql($_, $rows) eq '1' }, "$_ has the row") for 'n3';
$cluster->kill_postmaster($_) for 'n3', 'n1';
$cluster->start('n3');
is($cluster->until_writable(40, 'n3'), 'n3', 'a standby from before both timelines can lead next');
is($cluster->sql('n3', $rows), '1', 'and has kept what it received on the second one');

$cluster->begin_start($_) for 'n1', 'n2';
$cluster->until_streaming($_, 'n3') for 'n1', 'n2';
pass('all follow, without a clone');

undef $cluster;
done_testing();
