# Sessions with very many temporary tables end when the leader hands over: no rewind follows.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 2, witnesses => 1,
	options => "max_locks_per_transaction = 512\nhot_standby_feedback = on\nwal_receiver_status_interval = 1s");

# E32: with hot_standby_feedback, the slots that an old leader keeps do not hold up VACUUM on the next one.
subtest 'feedback' => sub {
	my $old = $cluster->until_writable;
	my ($new) = $cluster->others($old);
	my $fed = 'SELECT count(xmin) FROM pg_replication_slots';

	$cluster->until_true(sub { $cluster->sql($old, $fed) }, 'feedback has come');
	$cluster->until_ready($old);
	$cluster->sql($old, 'CHECKPOINT');    # saves the slot
	$cluster->run_ok('pg_haops', 'switchover', '--data', $cluster->data($old));
	$cluster->until_true(sub { $cluster->sql($new, $fed) }, 'and comes to the new leader');
	$cluster->sql($new, $_) for 'CREATE TABLE t AS SELECT generate_series(1, 1000)', 'DELETE FROM t';
	$cluster->until_true(sub { $cluster->sql($new, 'VACUUM t'); !$cluster->sql($new, "SELECT pg_relation_size('t')") },
		'dead rows are removed');
	pass('VACUUM goes on after a switchover');
};

my $old = $cluster->until_writable;
my ($new) = $cluster->others($old);
my @session = map { $cluster->session($old) } 1 .. 2;

$_->do(q{DO $$ BEGIN FOR i IN 1 .. 1500 LOOP
	EXECUTE format('CREATE TEMP TABLE t%s (a text)', i); IF i % 100 = 0 THEN COMMIT; END IF; END LOOP; END $$})
  for @session;
$cluster->until_streaming($new, $old);
$cluster->until_replayed($old, $new);
$cluster->until_ready($old);
my $from = length $cluster->log_of($old);
$cluster->run_ok('pg_haops', 'switchover', '--data', $cluster->data($old));
$cluster->until_streaming($old, $new);
my @left = substr($cluster->log_of($old), $from) =~ /temporary objects are left/g;
is(scalar @left, 2, 'the sessions do not remove their tables');
unlike(substr($cluster->log_of($old), $from), qr/rewinding/, 'the old leader is not rewound');
is($cluster->sql($new, 'CREATE TEMP TABLE t1 (a text); SELECT count(*) FROM t1'), 0, 'what is left hinders nobody');

undef $cluster;
done_testing();
