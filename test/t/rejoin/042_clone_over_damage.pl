# The clone is the way out of damage to a data directory, so it must not depend on the files that it replaces.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1);
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);
my $data = $cluster->data($standby);

for my $damage ('rm global/pg_control', 'rm -r global base pg_wal',
	'cd pg_haops/pgsql_tmp && : > rewinding && mkdir -p work/base/1 work/global/x work/pg_wal/x')
{
	$cluster->stop($standby);
	$cluster->run_ok('sh', '-c', "cd '$data' && $damage");
	my ($status, undef, $why) = $cluster->run('pg_haops', 'rejoin', '--clone', '--data', $data);
	is($status, 0, "a clone after: $damage") or die $why;
	$cluster->start($standby);
	$cluster->until_streaming($standby, $leader);
}

undef $cluster;
done_testing();
