# Each change of the key replaces all connections between members. Many in a row lose no lease.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 2, witnesses => 1);

$cluster->until_writable;
$cluster->until_streaming('n2', 'n1');
$cluster->run_ok('pg_haops', 'rotate-key', '--data', $cluster->data('n1')) for 1 .. 30;
is(scalar(() = $cluster->log_of('n1') =~ /the lease has expired/g), 0, 'no lease is lost');

undef $cluster;
done_testing();
