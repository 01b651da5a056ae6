# S87: a copy that has run as a primary of its own is still on the cluster's timeline, and may be further on it. It is
# not adopted, whether it is behind the leader, or ahead by a few records or by whole segments.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2);
my $data = $cluster->data('n2');
my ($leader, $node) = map { $cluster->node($_) } qw(n1 n2);

# Runs it without the library.
sub run_alone
{
	my ($standby, @statements) = @_;

	$standby ? $cluster->run_ok('touch', "$data/standby.signal") : unlink "$data/standby.signal";
	$cluster->run_ok('pg_ctl', '-D', $data, '-l', $cluster->dir . '/alone.log', '-o',
		'-c shared_preload_libraries= -c primary_conninfo=', 'start');
	$cluster->sql('n2', $_) for @statements;
	$cluster->run_ok('pg_ctl', '-D', $data, 'stop');
	return;
}

sub refused
{
	my ($what) = @_;
	my (undef, undef, $error) = $cluster->run('pg_haops', 'join', '--adopt', '--data', $data, '--name', 'n2',
		'--key', $cluster->state_file('n1', 'key'), '--through', "127.0.0.1:$leader->{peer}",
		'--address', "127.0.0.1:$node->{port}", '--peer', "127.0.0.1:$node->{peer}");
	return like($error, qr/has run as an independent primary: its WAL at \S+ differs from the leader's/, $what);
}

$cluster->run_ok('pg_haops', 'leave', '--data', $data);
$cluster->stop('n2');
run_alone($_) for 0, 1;
refused('only started and stopped');
run_alone(0, 'CREATE TABLE own (i int)', 'SELECT pg_switch_wal()', 'INSERT INTO own VALUES (1)');
run_alone(1);
refused('a segment ahead');
$cluster->sql('n1', 'CREATE TABLE t (i int); SELECT pg_switch_wal(); DROP TABLE t') for 1 .. 5;
refused('behind');

undef $cluster;
done_testing();
