# A commit comes over pg_haops.async_lag_limit when it can't be refused any more. It keeps its locks while it waits for
# the standby, and sees no reload: so it does not wait for ever.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 0,
	options => "pg_haops.async_lag_limit = 1MB\npg_haops.fence_wait = 200ms");
my $leader = $cluster->until_writable;
my ($holder, $writer) = map { $cluster->session($leader) } 1, 2;

$holder->do('SELECT pg_advisory_lock(7)');
$writer->begin('DO $$ BEGIN ALTER DATABASE template1 CONNECTION LIMIT 50; PERFORM pg_advisory_xact_lock(7); END $$');
$writer->until_waiting;
$cluster->stop($_) for $cluster->others($leader);
$holder->do('SELECT pg_advisory_unlock(7)');
$cluster->until_true(sub { $cluster->log_of($leader) =~ /closed without an acknowledgement/ }, 'it has given up');
is($holder->do('SELECT pg_advisory_lock(7), 1'), '|1', 'its locks are free');

undef $cluster;
done_testing();
