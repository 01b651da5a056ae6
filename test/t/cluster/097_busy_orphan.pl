# A session that computes while the postmaster is killed must not keep the server from starting.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 1);
my $node = $cluster->until_writable;
my $client = $cluster->spawn('busy', 'psql', '-h', $cluster->dir, '-p', $cluster->node($node)->{port}, 'postgres',
	'-c', 'DO $$ BEGIN LOOP END LOOP; END $$');

$cluster->until_true(sub { $cluster->sql($node, "SELECT count(*) FROM pg_stat_activity WHERE query ~ '^DO'") },
	'it computes');
kill 'KILL', $cluster->postmaster($node);
ok($cluster->until_true(sub { !$cluster->lives($client) }, 'the session ends', 20), 'the session is ended');
$cluster->start($node);
is($cluster->until_writable, $node, 'and the server starts');
done_testing();
