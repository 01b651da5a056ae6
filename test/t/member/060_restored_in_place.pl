# A base backup replaces the data directory of a member, as "pgbackrest restore --delta" does, while another one leads.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\n");
my ($data, $backup) = ($cluster->data('n2'), $cluster->dir . '/backup');
my $at_target = 'SELECT CASE WHEN pg_is_in_recovery() THEN pg_is_wal_replay_paused() ELSE true END';

$cluster->sql('n1', 'CREATE TABLE t (i int)');
$cluster->until_replayed('n1', 'n2');
$cluster->run_ok('pg_basebackup', '-N', '-D', $backup, '-h', $cluster->dir, '-p', $cluster->node('n2')->{port});
$cluster->stop('n2');
File::Path::remove_tree($data);
rename $backup, $data or die "$backup: $!";
$cluster->run_ok('sh', '-c',
	q{cd "$0" && touch recovery.signal && printf '%s\n' "restore_command = 'false'" "recovery_target = 'immediate'" }
	  . q{"recovery_target_action = 'promote'" >>postgresql.auto.conf}, $data);

for my $start (1, 2)
{
	$cluster->stop('n2') if $start > 1;
	$cluster->start('n2');
	$cluster->until_true(sub { $cluster->sql('n2', $at_target) eq 't' }, 'recovery has reached its target');
	is($cluster->sql('n2', 'SELECT pg_is_in_recovery()'), 't', "the copy takes no writes (start $start)");
}
like($cluster->log_of('n2'), qr/restored at the address of a member.*pg_ctl promote/s, 'the log says why');

$cluster->run_ok(qw(pg_ctl promote -D), $data);
is($cluster->sql('n2', 'INSERT INTO t VALUES (1) RETURNING i'), 1, 'a person can release it');

# A backup from before 1.2 is in this state from its start.
sub status { return join ' ', $cluster->run(qw(pg_haops status --events --data), $cluster->data('n1')) }
ok($cluster->until_true(sub { status() =~ /a server that is not a member, .* runs at the address of n2/ },
	'it is found'), 'status reports the second primary');
$cluster->stop('n2');
$cluster->until_true(sub { status() =~ /address of n2 is gone/ }, 'the leader sees it go');
unlike(status(), qr/a server that is not a member, such as/, 'until it is stopped');

undef $cluster;
done_testing();
