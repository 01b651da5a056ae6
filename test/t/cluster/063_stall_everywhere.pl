# A stall that follows the lead to every member does not move it any further.
use strict;
use warnings;
use Test::More;
use HaDisk;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.stall_limit = 2s");
my $disk = HaDisk->new($cluster);
plan skip_all => 'no C compiler' unless $disk;

sub switch_over
{
	my ($from, $to) = @_;

	$cluster->until_ready($from);
	$cluster->run_ok(qw(pg_haops switchover --to), $to, '--data', $cluster->data($from));
	return $cluster->until_ready($to);
}

$cluster->sql('n1', 'CREATE TABLE t (i int)');
$disk->attach('n2');
switch_over('n1', 'n2');
$disk->attach('n1');
for my $turn ([qw(n2 n1)], [qw(n1 n2)])
{
	my ($leader, $next) = @$turn;

	$cluster->until_ready($leader);
	$disk->set($leader, 'f');
	my $client = $cluster->client($leader, 'INSERT INTO t VALUES (1)');
	is($cluster->until_writable(30, $next), $next, "$next takes over from $leader");
	$disk->set($leader, '-');
	$client->{run}->finish;
	$cluster->until_streaming($leader, $next);
}

$cluster->until_ready('n2');
$disk->set('n2', 'f');
my $client = $cluster->client('n2', 'INSERT INTO t VALUES (2) RETURNING i');
ok($cluster->until_logged('n2', qr/does not resign, because every member was stuck/),
	'the third stall is reported');
$disk->set('n2', '-');
$client->{run}->finish;
is($client->{out}, "2\n", 'and the waiting commit succeeds on the same leader');

undef $cluster;
done_testing();
