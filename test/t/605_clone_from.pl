# A standby with the tag clone-from is copied in the leader's place; the copy is as good as one of the leader.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => $HaBackup::QUICK . 'log_replication_commands = on');

sub told { return join '', ($cluster->run('pg_haops', @_, '--data', $cluster->data('n1')))[ 1, 2 ] }
sub copies { return join ' ', map { scalar(() = $cluster->log_of($_) =~ /command: BASE_BACKUP/g) } qw(n1 n2) }

like(told(qw(tag n2 clone-from)), qr/copies come from n2/, 'a tag');
told(qw(tag n2 never-synchronous));
like(told(qw(status --wide)), qr/n2 .* never-synchronous,clone-from /, 'stays beside another one');
$cluster->sql('n1', 'CREATE TABLE t AS SELECT generate_series(1, 1000)');
$cluster->sql('n1', "ALTER SYSTEM SET work_mem = '7MB'");
$cluster->sql('n2', "ALTER SYSTEM SET temp_buffers = '9MB'");
$cluster->join_node('n3');
is(copies(), '1 1', 'join copies that standby');
is($cluster->sql('n3', "SELECT count(*), current_setting('work_mem'), current_setting('temp_buffers') FROM t"),
	'1000|7MB|8MB', "with the leader's rows and settings");

told(qw(status --wait 60));
like(told(qw(reinit n3)), qr/n3 is back/, 'reinit');
is(copies(), '1 2', 'does so, too');

# It would give a copy that lacks what n3 has confirmed.
$cluster->sql('n2', 'SELECT pg_wal_replay_pause()');
$cluster->sql('n1', 'INSERT INTO t VALUES (0)');
like(told(qw(reinit n3)), qr/n3 is back.*not back after 1/s, 'a long wait is told');
is(copies(), '2 2', 'one whose replay stands still is passed over');
$cluster->sql('n2', 'SELECT pg_wal_replay_resume()');

told(qw(status --wait 60));
like(told(qw(reinit n3)), qr/n3 is back/, 'and copied again when it is well');
told(qw(status --wait 60));
like(told(qw(switchover --to n3)), qr/n3 leads now/, 'its copy can lead');
is($cluster->sql('n3', 'SELECT count(*) FROM t') . ' ' . copies(), '1001 2 3', 'and has all rows');
done_testing();
