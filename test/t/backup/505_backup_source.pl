# The standby that is being copied becomes the leader: that backup is given up, and another member is copied. A backup
# server that is frozen holds up no switchover.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->new(nodes => 3, options => $HaBackup::QUICK);
my $backup = HaBackup->new($cluster);

$backup->sql("SELECT haops.set_priority('n2', 50)");
$cluster->until_streaming($_, 'n1') for qw(n2 n3);
$cluster->replace_program('pg_basebackup', 'set -- "$@" --max-rate=100k');
$backup->start('--drill-every', 'never');
$cluster->until_true(sub { $cluster->sql('n2', 'SELECT count(*) FROM pg_stat_progress_basebackup') },
	'the standby with the lowest priority is copied');
$cluster->replace_program('pg_basebackup');
$cluster->run_ok('pg_haops', 'switchover', '--data', $cluster->data('n1'), '--to', 'n2');
isnt($backup->until_good(1)->{source}, 'n2', 'another member is copied');
my ($at) = $backup->log =~ /^(\S+ \S+ UTC) .*backup from n2 failed, retrying: .*was promoted/m;
ok($at, 'the log says why');
my $late_s = $backup->sql("SELECT round(extract(epoch FROM '$at' - max(time)), 3)
	FROM haops.events WHERE kind = 'open'");
note("it was given up $late_s s after its source took writes");
HaOps::time_limit($late_s, 2, 'within two seconds');
is($backup->drill->{verdict}, 'passed', 'and that backup can be restored');

$cluster->until_streaming($_, 'n2') for qw(n1 n3);
$cluster->sql($_, 'SELECT pg_wal_replay_pause()') for qw(n1 n3);
$backup->fill_segment;
is($backup->take->{source}, 'n2', 'no standby is copied whose replay stands still');
$cluster->sql_or_error($_, 'SELECT pg_wal_replay_resume()') for qw(n1 n3);    # replay may cancel this very query

$cluster->run_ok('pg_haops', 'status', '--data', $cluster->data('n2'), '--wait', 60);
my @frozen = values %{ $backup->processes };
kill 'STOP', @frozen;
$backup->fill_segment;
is(($cluster->run('pg_haops', 'switchover', '--data', $cluster->data('n2'), '--to', 'n1'))[0], 0,
	'a switchover goes through');
$cluster->until_streaming('n2', 'n1', 30);
kill 'CONT', @frozen;
$backup->until_received;
is(($backup->run('backups', '--verify'))[0], 0, 'and leaves no hole');

# A copy that is not read any more.
my $stuck = $cluster->spawn('stuck', 'sh', '-c', 'pg_basebackup -d "$0" -c fast -X none -Ft -D - | tail -f /dev/null',
	"host=haops_backup hostaddr=127.0.0.1 user=haops_backup passfile=$backup->{key} port="
	  . $cluster->node('n1')->{port});
$backup->sql('CREATE DATABASE victim');
$backup->until_sql("SELECT count(*) > 0 FROM pg_stat_activity WHERE query ~ '^BASE_BACKUP' AND wait_event ~ 'Write'",
	'its sender waits');
is($backup->sql('DROP DATABASE victim'), '', 'holds up no DROP DATABASE for good');
kill 'KILL', -$stuck;
waitpid $stuck, 0;
done_testing();
