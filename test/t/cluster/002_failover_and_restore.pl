# What must work on every version of PostgreSQL: a failover, the old leader's return by a rewind, and a restore.
use strict;
use warnings;
use HaBackup;
use Test::More;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, lossy => 1);
my $backup = HaBackup->new($cluster);
my $rows = q{SELECT string_agg(id::text, ' ' ORDER BY id) FROM t};

note($cluster->sql('n1', 'SELECT version()'));
$backup->start('--drill-every', 'never');
$backup->until_good(1);
$cluster->sql('n1', 'INSERT INTO t VALUES (1)');
$cluster->until_replayed('n1', 'n2');
$cluster->until_ready('n1');
$backup->until_received;
$backup->stop;

# Row 2 stays on n1, which makes the rewind necessary.
kill 'STOP', $cluster->sql('n1', q{SELECT pid FROM pg_stat_replication WHERE application_name = 'n2'});
$cluster->sql('n1', 'INSERT INTO t VALUES (2)');
$cluster->power_off('n1');
is($cluster->until_writable, 'n2', 'the standby takes over');
$cluster->sql('n2', 'INSERT INTO t VALUES (3)');

$cluster->start('n1');
$cluster->until_streaming('n1', 'n2');
$cluster->until_replayed('n2', 'n1');
like($cluster->log_of('n1'), qr/pg_haops rejoin: rewinding/, 'the old leader is rewound');
is($cluster->sql('n1', $rows), '1 3', 'and has the rows of the new leader');

$backup->start;
my $before = $backup->now;
$cluster->sql('n2', 'DELETE FROM t');
$backup->fill_segment;
$backup->until_received;
is($backup->ask_at($before, $rows), '1 3', 'a restore across the failover brings deleted rows back');
my @table = ('--data', $cluster->dir . '/scratch', '--table', 'public.t');
like(($backup->run('restore', '--to', $before, @table))[1], qr/^1\t.*\n3\t/m, 'and so does that of one table');
my $drill = $backup->drill;
is($drill->{verdict}, 'passed', 'a drill passes') or diag $drill->{reason};
done_testing();
