# The data that a reinit was to replace is not elected when the copy fails with the leader. It leads only by force.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 0,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms");
my $dir = $cluster->dir;

sub told { return join '', ($cluster->run('pg_haops', @_, '--data', $cluster->data('n2')))[ 1, 2 ] }

sub lose_leader_in_reinit
{
	my ($row) = @_;

	told(qw(status --wait 60));
	unlink "$dir/begun", "$dir/end";
	my $reinit = $cluster->spawn('reinit', qw(pg_haops reinit n2 --data), $cluster->data('n1'));
	$cluster->until_true(sub { -e "$dir/begun" }, 'the copy has begun');
	$cluster->sql('n1', "INSERT INTO t VALUES ($row)");
	$cluster->power_off('n1');
	kill 'KILL', $reinit;
	waitpid $reinit, 0;
	$cluster->run_ok('touch', "$dir/end");
	return $cluster->until_true(sub { told(qw(status --timeout 1)) =~ /^n2: .*failed copy/m }, 'n2 runs again');
}

$cluster->sql('n1', 'CREATE TABLE t (i int)');
$cluster->replace_program('pg_basebackup',
	"touch $dir/begun; until [ -e $dir/end ]; do read -t 0.1 <> <(:); done; echo 'pg_basebackup: error: gone'; exit 1");
ok(lose_leader_in_reinit(1), 'status says why it does not lead');
$cluster->pass_time(8);
is($cluster->sql('n2', 'SELECT pg_is_in_recovery()'), 't', 'it is not elected');
$cluster->start('n1');
$cluster->until_writable(undef, 'n1');
is($cluster->sql('n1', 'TABLE t'), 1, 'the leader comes back with its row');
like(told(qw(status --wait 60)), qr/^ready/m, 'and n2 may lead again when it has caught up');
$cluster->until_true(sub { !-e $cluster->state_file('n2', 'given_up') }, 'also after a restart');

lose_leader_in_reinit(2);
$cluster->until_true(sub { told(qw(failover --force --yes-i-accept-loss story)) !~ /error/ }, 'n2 is forced');
is($cluster->until_writable(undef, 'n2'), 'n2', 'there is a way out when the leader is lost for good');
done_testing();
