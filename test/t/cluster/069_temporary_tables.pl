# Sessions with very many temporary tables end when the leader hands over: no rewind follows.
# Runs alone: a switchover waits half a second for the sessions, which need that much CPU time to list their tables.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => 'max_locks_per_transaction = 512');
my $old = $cluster->until_writable;
my ($new) = $cluster->others($old);
my @session = map { $cluster->session($old) } 1 .. 2;

$_->do(q{DO $$ BEGIN FOR i IN 1 .. 1500 LOOP
	EXECUTE format('CREATE TEMP TABLE t%s (a text)', i); IF i % 100 = 0 THEN COMMIT; END IF; END LOOP; END $$})
  for @session;
$cluster->until_streaming($new, $old);
my $from = length $cluster->log_of($old);
$cluster->run_ok('pg_haops', 'switchover', '--data', $cluster->data($old));
$cluster->until_streaming($old, $new);
my @left = substr($cluster->log_of($old), $from) =~ /temporary objects are left/g;
is(scalar @left, 2, 'the sessions do not remove their tables');
ok(!$cluster->rewound_for_writes($old, $from), 'the old leader is not rewound');
is($cluster->sql($new, 'CREATE TEMP TABLE t1 (a text); SELECT count(*) FROM t1'), 0, 'what is left hinders nobody');

undef $cluster;
done_testing();
