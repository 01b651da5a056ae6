# E32: with hot_standby_feedback, the slots that an old leader keeps do not hold up VACUUM on the next one.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1,
	options => "hot_standby_feedback = on\nwal_receiver_status_interval = 1s");
my $old = $cluster->until_writable;
my ($new) = $cluster->others($old);
my $fed = 'SELECT count(xmin) FROM pg_replication_slots';

$cluster->until_true(sub { $cluster->sql($old, $fed) }, 'feedback has come');
$cluster->sql($old, 'CHECKPOINT');    # saves the slot
$cluster->run_ok('pg_haops', 'switchover', '--data', $cluster->data($old));
$cluster->until_true(sub { $cluster->sql($new, $fed) }, 'and comes to the new leader');
$cluster->sql($new, $_) for 'CREATE TABLE t AS SELECT generate_series(1, 1000)', 'DELETE FROM t';
$cluster->until_true(sub { $cluster->sql($new, 'VACUUM t'); !$cluster->sql($new, "SELECT pg_relation_size('t')") },
	'dead rows are removed');
pass('VACUUM goes on after a switchover');

undef $cluster;
done_testing();
