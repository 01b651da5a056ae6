# The last logical slot is dropped, and wal_level lowered. A standby replays the slot's life again after its restart,
# and must not stay paused for it.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => 'wal_level = logical');

sub until_copies
{
	my ($count) = @_;
	my $query = "SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'cdc'";

	return $cluster->until_true(sub { $cluster->sql('n2', $query) == $count }, "n2 has $count copies");
}

$cluster->until_streaming('n2', 'n1');
$cluster->sql('n1', "SELECT pg_create_logical_replication_slot('cdc', 'pgoutput')");
until_copies(1);
$cluster->sql('n1', "SELECT pg_drop_replication_slot('cdc')");
until_copies(0);
$cluster->sql('n1', 'CREATE TABLE earlier AS SELECT 1');
$cluster->until_true(sub { $cluster->sql_or_error('n2', 'TABLE earlier') }, 'n2 has replayed beyond');
$cluster->sql('n2', 'ALTER SYSTEM SET wal_level = replica');
$cluster->stop('n2');
$cluster->start('n2');
$cluster->sql('n1', 'CREATE TABLE later AS SELECT 1');
ok($cluster->until_true(sub { $cluster->sql_or_error('n2', 'TABLE later') }, 'n2 replays'), 'replay goes on');

undef $cluster;
done_testing();
