# A member to which nobody can connect follows the leader by its own connections. As the leader it would be of no use to
# the others, so it leaves the election to them.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\nautovacuum = off");
my $leader = $cluster->until_writable;
my ($unreached, $other) = $cluster->others($leader);

$cluster->stop($unreached);
open(my $conf, '>>', $cluster->data($unreached) . '/postgresql.conf') or die $!;
print $conf "pg_haops.listen_address = '127.0.0.1:" . HaOps::free_port() . "'\n";
close $conf;
$cluster->start($unreached);
$cluster->until_streaming($_, $leader) for $unreached, $other;
$cluster->pass_time(4);    # in which the others would have connected
$cluster->stop($leader);
is($cluster->until_writable, $other, 'the other one leads, although its number comes second');

undef $cluster;
done_testing();
