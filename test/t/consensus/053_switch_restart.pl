# R57: all links go away and return, those of the leader last. The leader stays, and keeps its last commits.
use strict;
use warnings;
use Test::More;
use HaNet;
use HaOps;

my $hindrance = HaNet::own();
plan skip_all => "no network namespaces: $hindrance" if $hindrance;

my $net = HaNet->new(names => [qw(n1 n2 w1)], run => sub { system(@_) == 0 or die "failed: @_\n" });

package Apart
{
	use parent -norequire, 'HaOps';

	sub host { my ($self, $name) = @_; return $net->{ip}{$name} }
	sub inside { my ($self, $name, @command) = @_; return ($net->inside($name), @command) }
}

my $cluster = Apart->new(nodes => 2, witnesses => 1, sync => 0, options => 'pg_haops.heartbeat_interval = 100ms');

sub reaches_witness { return $cluster->run_ok($net->inside('n2'), qw(ss -Htn state established dst), $net->{ip}{w1}) }

$cluster->until_writable(undef, 'n1');
$cluster->sql('n1', 'CREATE TABLE t (i int)');
$cluster->until_replayed('n1', 'n2');
$cluster->until_ready('n1');
$cluster->pass_time(1);    # The next heartbeats tell the standby that it has caught up.

my $session = $cluster->session('n1');
$net->cut_off($_) for qw(n1 w1);
$session->do('INSERT INTO t VALUES (1)');
$cluster->until_logged('n2', qr/no heartbeat from the leader \S+ for one election timeout/);
$cluster->until_true(sub { !reaches_witness() }, 'its connections to the witness have ended');
$net->heal('w1');
$cluster->until_true(\&reaches_witness, 'the standby reaches the witness');
$cluster->pass_time(1);    # A standby that does not wait for the leader has won by now.
$net->heal('n1');

is($cluster->until_writable, 'n1', 'the leader stays');
is($cluster->sql('n1', 'SELECT count(*) FROM t'), 1, 'with the commit that it acknowledged during the outage');

undef $cluster;
done_testing();
