# A cluster that was made of a restored copy does not archive or subscribe; nor does a standby that it adopts.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->new(nodes => 2, witnesses => 1,
	options => "${HaBackup::QUICK}archive_mode = on\narchive_command = 'true'\n");

sub run { return $cluster->run_ok('pg_haops', @_, '--data', $cluster->data('n1')) }

# As every copy has them.
for my $node (qw(n1 n2))
{
	$cluster->sql($node, "ALTER SYSTEM SET $_") for 'archive_mode = off', 'max_logical_replication_workers = 0';
}
run(qw(status --wait 60));
run(qw(restart --rolling));
run(qw(switchover --to n1));
run(qw(status --wait 60));
$cluster->stop('n2');
run(qw(leave --member n2));
$cluster->run_ok(qw(pg_haops join --adopt --name n2 --data), $cluster->data('n2'),
	'--key', $cluster->state_file('n1', 'key'), '--through', $cluster->place('n1', 'peer'),
	'--address', $cluster->place('n2', 'port'), '--peer', $cluster->place('n2', 'peer'));
is(join('', map { $cluster->run_ok('postgres', '-D', $cluster->data('n2'), '-C', $_) }
	qw(archive_mode max_logical_replication_workers)), "off\n0\n", 'it stays as silent as its leader');
done_testing();
