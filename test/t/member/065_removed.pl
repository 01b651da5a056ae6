# R42: a member that was removed while it was down knows nothing of that, and sees no leader. It can't be forced to lead
# beside the cluster that has removed it.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\nautovacuum = off");
my $leader = $cluster->until_writable;
my ($removed) = reverse $cluster->others($leader);

$cluster->stop($removed);
$cluster->run_ok('pg_haops', 'leave', '--member', $removed, '--data', $cluster->data($leader));
$cluster->start($removed);
$cluster->pass_time(1.5);    # its vote lockout
my ($status, $out, $err) =
  $cluster->run('pg_haops', 'failover', '--force', '--yes-i-accept-loss', 'story', '--data', $cluster->data($removed));
isnt($status, 0, 'it is refused');
like($err, qr/add this member again with pg_haops join|join it again/, 'with what to do');
is($cluster->sql($removed, 'SELECT pg_is_in_recovery()'), 't', 'and stays a standby');

undef $cluster;
done_testing();
