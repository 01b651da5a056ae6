# S82: the storage of all members is moved. Each is a copy then, until the operator says that it is the member.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\n");

sub relocate { return $cluster->run('pg_haops', 'relocate', '--data', $_[0]) }

$cluster->sql('n1', 'CREATE TABLE kept AS SELECT 1 AS i');
for my $name (qw(n2 w1))
{
	my $copy = $cluster->data("copy_of_$name");

	$cluster->run_ok('sh', '-c', 'cp -a "$0" "$1"; rm -f "$1/postmaster.pid"', $cluster->data($name), $copy);
	like((relocate($copy))[2], qr/$name is still running at .*, so this directory is a copy/,
		"not beside the original $name");
}

$cluster->stop($_) for qw(n2 n1);
kill 'TERM', $cluster->{witnesses}{w1}{pid};
$cluster->until_true(sub { !$cluster->lives($cluster->{witnesses}{w1}{pid}) }, 'the witness has ended');
$cluster->run_ok('sh', '-c', 'cp -a "$0" "$0.new" && rm -r "$0" && mv "$0.new" "$0"', $cluster->data($_))
  for qw(n1 n2 w1);
$cluster->start('n1');
like(($cluster->run('pg_haops', 'status', '--data', $cluster->data('n1')))[2],
	qr/if this member was moved, run pg_haops relocate/, 'status names the way out');
like((relocate($cluster->data('n1')))[2], qr/stop the server first/, 'the server must be stopped for it');
$cluster->stop('n1');

is((relocate($cluster->data($_)))[0], 0, "$_ is relocated") for qw(n1 n2 w1);
$cluster->start($_) for qw(n1 n2);
$cluster->start_witness('w1');
my $leader = $cluster->until_writable;
is($cluster->sql($leader, 'SELECT i FROM kept'), 1, 'the cluster takes writes');
is(($cluster->run('pg_haops', 'status', '--wait', 30, '--data', $cluster->data($leader)))[0], 0, 'and all are back');
like($cluster->log_of($_), qr/move of this member's directory, requested by \w+ at /, "$_ says who did it")
  for 'n2', 'w1';

undef $cluster;
done_testing();
