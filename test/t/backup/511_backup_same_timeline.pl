# E9: a forced leader begins a timeline of the same number, at the same position, as the one that the backup server has
# received. Its WAL and its backup are put aside all the same.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->new(nodes => 3, options => $HaBackup::QUICK . "autovacuum = off\n");
my $backup = HaBackup->new($cluster);
my $rows = "SELECT string_agg(who, ',') FROM w";

sub history { return HaBackup::read_file((sort glob $cluster->data($_[0]) . '/pg_wal/*.history')[-1]) =~ s/\s+/ /gr }

$backup->sql("CREATE TABLE w AS SELECT 'both'::text AS who");
$backup->start('--drill-every', 'never', '--report-every', '1h');
$backup->until_good(1);
$backup->stop;
$cluster->power_off('n1');
$cluster->power_off('n3');
$cluster->start('n1');
my $leader = $cluster->until_writable;
$backup->start('--drill-every', 'never');
$backup->sql("INSERT INTO w VALUES ('old')");
$backup->fill_segment for 1 .. 2;
my $deposed = $backup->take;
$backup->until_received;
$cluster->power_off($_) for qw(n1 n2);
$cluster->start('n3');
$cluster->until_true(
	sub { ($cluster->run(qw(pg_haops failover --force --yes-i-accept-loss story --data),
		$cluster->data('n3')))[0] == 0 },
	'n3 is forced');
$backup->sql("INSERT INTO w VALUES ('new')");
note(history('n3') eq history($leader) ? 'the two histories are the same' : 'the two histories differ this time');
$backup->until_received;
is($backup->ask_at('latest', $rows), 'both,new', "the latest state is the new leader's");
is_deeply([ map { $_->{state} } grep { $_->{backup} eq $deposed->{backup} } @{ $backup->catalog->{backups} } ],
	['behind_fork'], "the deposed leader's backup does not count");
is($backup->drill->{verdict}, 'passed', 'a drill passes');
$backup->stop;
File::Path::remove_tree($backup->dir . '/notes');
is($backup->ask_at('latest', $rows), 'both,new', 'a restore needs no notes for that');
done_testing();
