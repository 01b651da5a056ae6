# All three are lost. An operator forces one of them (R42), which dies, too; he forces another one, which knows nothing
# of the first. When the first comes back, its rows are not mixed with those of the second.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 100ms\n"
	  . 'pg_haops.auto_clone = on');
my $leader = $cluster->until_writable;
my ($first, $second) = $cluster->others($leader);

sub power_off
{
	my @pids = map { $cluster->pids($_) } @_;

	kill 'KILL', @pids;
	$cluster->until_true(sub { !grep { $cluster->lives($_) } @pids }, "@_ are gone");
	return;
}

sub force
{
	my ($name) = @_;
	my @force = ('pg_haops', 'failover', '--force', '--yes-i-accept-loss', 'story', '--data', $cluster->data($name));

	$cluster->start($name);
	$cluster->until_true(sub { ($cluster->run(@force))[0] == 0 }, "$name is forced", 40);
	$cluster->until_writable(20, $name);
	$cluster->sql($name, "INSERT INTO t SELECT '$name' FROM generate_series(1, 1000)");
	return;
}

$cluster->sql($leader, 'CREATE TABLE t (who text)');
for my $name ($first, $second)
{
	$cluster->until_true(sub { ($cluster->sql_or_error($name, 'SELECT count(*) FROM t') // '') eq '0' },
		"t is on $name");
}
power_off($leader, $first, $second);
force($first);
power_off($first);
force($second);
$cluster->begin_start($first);
$cluster->until_streaming($first, $second);
is($cluster->sql($first, "SELECT string_agg(DISTINCT who, ' ') || count(*) FROM t"), "${second}1000",
	'the first has the rows of the second, and none of its own');

undef $cluster;
done_testing();
