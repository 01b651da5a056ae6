# Incremental backups, from PostgreSQL 17 on: from an idle standby, over a damaged parent, after a
# switchover, without summaries. Before 17, who asks for one gets a full one.
use strict;
use warnings;
use Test::More;
use HaBackup;

my ($major) = `postgres --version` =~ /(\d+)/;
my $cluster = HaOps->new(nodes => 2, options => $HaBackup::QUICK . "pg_haops.election_timeout = 3s\n"
	  . ($major >= 17 ? 'summarize_wal = on' : ''));
my $backup = HaBackup->new($cluster);
my $sum = 'SELECT sum(n) FROM big';

$backup->sql($_) for 'CREATE TABLE big AS SELECT i, 0 AS n FROM generate_series(1, 500000) i',
  'VACUUM FREEZE big', 'CHECKPOINT';
$backup->start('--drill-every', 'never');
my $full = $backup->until_good(1);
if ($major < 17)
{
	is($backup->take('incremental')->{kind}, 'full', 'a full one is taken');
	like($backup->log, qr/require PostgreSQL 17/, 'and the log says why');
	done_testing();
	exit;
}

$backup->sql('UPDATE big SET n = 1 WHERE i <= 1000');
my $one = $backup->take('incremental');
is_deeply([ @$one{qw(kind parent source)} ], [ 'incremental', $full->{backup}, 'n2' ],
	'an incremental one from the standby');
$backup->sql('UPDATE big SET n = 2 WHERE i > 499000');
my $two = $backup->take('incremental');
is($two->{parent}, $one->{backup}, 'the next one builds on it');
ok(glob($backup->dir . "/base/$two->{backup}/base/*/INCREMENTAL.*"), 'and has changed blocks only');
is($backup->ask_at('latest', $sum), 3000, 'the chain is restored');
like($backup->{said}, qr/plan: backup $two->{backup}/, 'from its newest backup');
is($backup->drill->{verdict}, 'passed', 'a drill passes');
is_deeply([ map { $_->{state} } $backup->good ], [ ('proven') x 3 ], 'and proves all three');

my $file = $backup->sql("SELECT pg_relation_filepath('big')");
HaBackup::flip_byte($backup->dir . "/base/$full->{backup}/$file", 5_000_000);
my $drill = $backup->drill;
like("$drill->{verdict} $drill->{reason}", qr/^failed backup $full->{backup} is damaged.*\Q$file\E/,
	'a byte in a parent is found');
is($backup->until_good(1)->{kind}, 'full', 'a full backup follows');
is(scalar(grep { $_->{state} eq 'damaged' } @{ $backup->catalog->{backups} }), 3, 'and the whole chain is damaged');

$cluster->run_ok('pg_haops', 'switchover', '--data', $cluster->data('n1'));
$cluster->until_streaming('n1', 'n2');
$backup->until_received;
is($backup->take('incremental')->{kind}, 'full', 'after a switchover a full one is taken');
$backup->sql('CHECKPOINT');
for my $name ($cluster->names)
{
	$cluster->sql($name, $_) for 'ALTER SYSTEM SET summarize_wal = off', 'SELECT pg_reload_conf()';
}
is($backup->take('incremental')->{kind}, 'full', 'and without summaries');
is($backup->ask_at('latest', $sum), 3000, 'with the same rows');
done_testing();
