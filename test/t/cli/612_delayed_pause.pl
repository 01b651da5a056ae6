# A delayed standby keeps its pause after a change of the leader: the pause is what it is there for.
use strict;
use warnings;
use Test::More;
use Time::HiRes qw(time);
use HaBackup;

my $cluster = HaOps->new(nodes => 3, options => $HaBackup::QUICK);

sub run { return $cluster->run_ok('pg_haops', @_, '--data', $cluster->data('n1')) }

run(qw(status --wait 60));
run(qw(priority n3 0));
$cluster->sql('n3', $_) for "ALTER SYSTEM SET recovery_min_apply_delay = '1h'", 'SELECT pg_reload_conf()';
$cluster->until_true(sub { run(qw(status --wait 60)) =~ /delayed/ }, 'it is delayed');
$cluster->sql('n1', 'CREATE TABLE t ()');
run(qw(switchover --to n2));
run(qw(status --wait 60));
$cluster->sql('n3', 'SELECT pg_wal_replay_pause()');
my $until = time + 6;
$cluster->until_true(sub { time > $until || $cluster->sql('n3', 'SELECT pg_is_wal_replay_paused()') eq 'f' },
	'a while');
is($cluster->sql('n3', 'SELECT pg_is_wal_replay_paused()'), 't', 'it stays paused');
done_testing();
