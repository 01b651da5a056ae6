# A leader is forced that lacks WAL which the backup server has, and a backup. No restore ever shows a row of the old
# leader's that the cluster has lost, not even when the first segment of the new timeline is deleted.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->new(nodes => 3, options => $HaBackup::QUICK);
my $backup = HaBackup->new($cluster);
my $repository = $backup->dir;
my $rows = "SELECT string_agg(who, ',') FROM w";

$backup->sql('CREATE TABLE w (who text)');
$backup->start('--drill-every', 'never');
my $first = $backup->until_good(1);
$backup->fill_segment;
$backup->sql("INSERT INTO w VALUES ('both')");
$cluster->until_true(sub { $cluster->sql('n3', $rows) eq 'both' }, 'n3 has the row');
$cluster->stop('n3');
$backup->sql("INSERT INTO w VALUES ('old')");
my $lost = $backup->now;
$backup->fill_segment for 1 .. 2;
my $behind = $backup->take;
$backup->until_received;
is($backup->ask_at('latest', $rows), 'both,old', 'the repository has the row of the old leader');

$cluster->power_off($_) for qw(n1 n2);
$cluster->start('n3');
$cluster->until_true(
	sub { ($cluster->run(qw(pg_haops failover --force --yes-i-accept-loss story --data),
		$cluster->data('n3')))[0] == 0 },
	'n3 is forced');
$backup->sql("INSERT INTO w VALUES ('new')");
my $begun = $backup->fill_segment;
$backup->fill_segment;
$backup->until_received;
$backup->stop;
like($backup->log, qr/is no longer part of the cluster's history; moved it/, 'WAL is put aside');
cmp_ok(scalar(() = glob "$repository/aside/*/*"), '>=', 3, 'and kept');
is_deeply([ map { $_->{state} } grep { $_->{backup} eq $behind->{backup} } @{ $backup->catalog->{backups} } ],
	['behind_fork'], 'the later backup does not count');
is($backup->ask_at('latest', $rows), 'both,new', "the latest state is the new leader's");
my ($present) = $backup->ask_at($lost, $rows) =~ /^refused: .*specify --aside \S+ .*or use --to (\S+)/s;
is($backup->ask_at($present // 'none', $rows), 'both', 'a moment of the lost time needs a choice of its history');

my @aside = ('--aside', File::Basename::basename((glob "$repository/aside/*")[0]));
is($backup->ask_at($_, $rows, @aside), 'both,old', "what was lost can be had back: $_") for 'latest', $lost;

my $history = (sort glob "$repository/wal/*.history")[-1];
HaBackup::write_file($history, HaBackup::read_file($history) =~ s{/(.)}{/7$1}r);
$backup->start;
$backup->until_received;
$backup->stop;
is(scalar(() = glob "$repository/aside/*"), 1, 'a damaged history file puts nothing aside');

unlink "$repository/wal/$begun" or die $!;
like($backup->ask_at('latest', $rows), qr/there is a WAL gap .*$begun" is missing/,
	'without its first segment it is refused');
my ($lsn) = $backup->{said} =~ /--to (\S+)/;
is($backup->ask_at($lsn, $rows), 'both', 'what can be restored has no lost row');

# By hand, recovery falls back on the old timeline's file.
my $copy = $cluster->dir . '/copy';
$cluster->run_ok('sh', '-ec', "cp -a $repository/base/$first->{backup} $copy; cd $copy; rm -r standby.signal pg_haops;
	touch recovery.signal; echo \"restore_command = 'sh $repository/restore-wal %f %p'\" >>postgresql.auto.conf");
is($backup->ask_copy($copy, $rows), 'both', 'nor has a restore by hand');
done_testing();
