# S63: data directories with quotes, blanks and letters beyond ASCII in their names, and timelines with high numbers:
# the cluster is made, fails over, rewinds and clones like any other.
use strict;
use warnings;
use Test::More;
use HaOps;

package HaOdd;
our @ISA = ('HaOps');

sub data { my ($self, $name) = @_; return "$self->{dir}/it's \"the\"  place\\of %p \$HOME \xc3\xbc, $name" }

sub create
{
	my ($self, $sync) = @_;
	my $node = $self->add_node('n1');

	local $ENV{HAOPS_OWN_INITDB} = 1;
	$self->run_ok('initdb', '-D', $self->data('n1'), '-A', 'trust', '-U', 'postgres', '--no-sync', '-k');
	$self->run_ok('pg_resetwal', '-D', $self->data('n1'), '-l', '000007CF0000000000000010');
	$self->run_ok('pg_haops', 'create', '--data', $self->data('n1'), '--name', 'n1', '--cluster', 'story',
		'--address', $self->place('n1', 'port'), '--peer', $self->place('n1', 'peer'), '--sync', $sync);
	$self->settle_conf($node);
	$self->start('n1');
	$self->until_true(sub { $self->leader eq 'n1' }, 'n1 leads');
	return;
}

package main;

my $cluster = HaOdd->new(nodes => 2, witnesses => 1, sync => 0);
$cluster->until_streaming('n2', 'n1');
$cluster->sql('n1', "CREATE TABLE t AS SELECT 1 AS i");
like($cluster->sql('n1', "SELECT substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)"), qr/^000007D\d$/,
	'a timeline with a high number');

my ($sender) = $cluster->sql('n1', 'SELECT pid FROM pg_stat_replication');
kill 'STOP', $sender;
$cluster->sql('n1', 'INSERT INTO t VALUES (2)');
kill 'KILL', $cluster->postmaster('n1'), $sender;
is($cluster->until_writable(30, 'n2'), 'n2', 'the standby takes over');
$cluster->start('n1');
$cluster->until_streaming('n1', 'n2');
is($cluster->sql('n1', 'SELECT count(*) FROM t'), '1', 'the old leader is rewound');

my ($status, $out, $err) = $cluster->run('pg_haops', 'switchover', '--data', $cluster->data('n1'));
is($status, 0, 'a switchover') or diag $err;
$cluster->until_streaming('n2', 'n1');
$cluster->stop('n2');
($status, $out, $err) = $cluster->run('pg_haops', 'rejoin', '--clone', '--data', $cluster->data('n2'));
is($status, 0, 'a clone') or diag $err;
$cluster->start('n2');
$cluster->until_streaming('n2', 'n1');
($status, $out, $err) = $cluster->run('pg_haops', 'status', '--wait', 30, '--data', $cluster->data('n2'));
is($status, 0, 'and all are well') or diag $out;

undef $cluster;
done_testing();
