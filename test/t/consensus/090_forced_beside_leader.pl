# Only the link between two members is cut. The leader leads on, with a majority. `failover --force` on the member that
# does not reach it does not depose it.
use strict;
use warnings;
use Test::More;
use HaNet;
use HaOps;

my $hindrance = HaNet::own();
plan skip_all => "no network namespaces: $hindrance" if $hindrance;
{
	package Networked;
	our @ISA = ('HaOps');
	my $net;

	sub net
	{
		return $net //= HaNet->new(names => [qw(n1 n2 n3 w1 w2)],
			run => sub { system(@_) == 0 or die "@_ failed\n" });
	}
	sub host { my ($self, $name) = @_; return $self->net->{ip}{$name} }
	sub inside { my ($self, $name, @command) = @_; return ($self->net->inside($name), @command) }
}
my $cluster = Networked->new(nodes => 3, sync => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 100ms");
my $net = $cluster->net;
my $leader = $cluster->until_writable;
my ($apart, $third) = $cluster->others($leader);

$cluster->until_streaming($_, $leader) for $apart, $third;
$cluster->sql($leader, $_) for 'CREATE EXTENSION pg_haops', 'CREATE TABLE t (i int)', 'SELECT haops.set_sync(1, 1)';
$net->cut_off($apart, $leader);
$cluster->pass_time(2);
$cluster->sql($leader, 'INSERT INTO t VALUES (1)');
my ($status, $out, $err) = $cluster->run($cluster->inside($apart, 'pg_haops', 'failover', '--force', '--data',
		$cluster->data($apart), '--yes-i-accept-loss', 'story'));
is($status, 1, 'nothing is forced while a leader has a majority');
my $hears = qr/$third receives heartbeats from the leader $leader/;
like($err, qr/error: $hears, which this machine cannot reach\n.*hint: fix the connection/,
	'and it is said who hears him');
$net->heal($apart);
$cluster->until_streaming($apart, $leader);
is($cluster->sql($leader, 'SELECT count(*) FROM t'), '1', 'the row is there');

undef $cluster;
done_testing();
