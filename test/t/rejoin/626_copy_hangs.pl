# A member that hangs while it is copied is silent, although the leader still has the sessions of its copy.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3, options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms");

sub status { return ($cluster->run(qw(pg_haops status --data), $cluster->data('n1')))[1] }

$cluster->until_streaming($_, 'n1') for qw(n2 n3);
$cluster->stop('n3');
$cluster->replace_program('pg_basebackup', 'exec "$real" "$@" --max-rate=32');
my $clone = $cluster->spawn('clone', qw(pg_haops rejoin --clone --data), $cluster->data('n3'));
$cluster->until_true(sub { $cluster->sql('n1', 'SELECT count(*) FROM pg_stat_progress_basebackup') }, 'the copy runs');
ok($cluster->until_true(sub { status() =~ /n3 +standby +joining.*^ready/ms }, 'n3 is copied'), 'its deputy has a vote');

kill 'STOP', -$clone, split ' ', `pgrep -P $clone`;
ok($cluster->until_true(sub { status() =~ /n3 +standby +silent.*^NOT ready/ms }, 'n3 is silent'), 'unless it hangs');
unlike(status(), qr/-> wait/, 'and nobody is told to wait for it');
kill 'KILL', -$clone, split ' ', `pgrep -P $clone`;
waitpid $clone, 0;
done_testing();
