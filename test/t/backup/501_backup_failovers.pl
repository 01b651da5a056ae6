# The backup server follows kills, switchovers and a frozen leader under load, without a hole; and any moment of that
# time gives exactly the leader's rows.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->new(nodes => 3, options => $HaBackup::QUICK);
my $backup = HaBackup->new($cluster);
my $rows = "SELECT count(*) || ' ' || coalesce(sum(hashint8(id)), 0) FROM t";
my @again_s;

$backup->start('--drill-every', 'never');
$backup->until_good(1);
my $from = $backup->now;
$backup->start_writer;

for my $round (1 .. HaOps::amount(4, 20))
{
	my $old = $cluster->until_writable;
	my $fault = (qw(kill switchover kill freeze))[ $round % 4 ];

	$cluster->until_streaming($_, $old) for $cluster->others($old);
	$cluster->run_ok('pg_haops', 'status', '--data', $cluster->data($old), '--wait', 60);
	$backup->until_received;
	my $logged = length $backup->log;
	$fault eq 'kill' ? $cluster->kill_postmaster($old) :
	  $fault eq 'freeze' ? $cluster->freeze($old) :
	  $cluster->run_ok('pg_haops', 'switchover', '--data', $cluster->data($old));
	$cluster->until_logged('backup', qr/receiving timeline/, $logged);
	$fault eq 'freeze' ? $cluster->thaw($old) : $cluster->start($old);
	my ($at) = substr($backup->log, $logged) =~ /^(\S+ \S+ UTC) .*receiving timeline/m;
	# Negative when WAL came before the new leader took writes.
	push @again_s, $cluster->sql($cluster->until_writable,
		"SELECT round(extract(epoch FROM '$at' - max(time)), 3) FROM haops.events WHERE kind = 'open'");
}
$backup->stop_writer;
my $until = $backup->now;
$backup->until_received;
@again_s = sort { $a <=> $b } @again_s;
note(sprintf('WAL was received again %.3f s (median) and %.3f s (worst) after a leader took writes, in %d changes',
	$again_s[ @again_s / 2 ], $again_s[-1], scalar @again_s));
HaOps::time_limit($again_s[ @again_s / 2 ], HaOps::amount(2, 0.4), 'WAL is received again at once');
is_deeply([ map { $_->{end_reason} } @{ $backup->catalog('--verify')->{restore_windows} } ], [undef],
	'there is no hole');
is(scalar $backup->good, 1, 'and no backup was needed');

for (1 .. HaOps::amount(4, 20))
{
	my $moment = $backup->sql("SELECT '$from'::timestamptz + random() * ('$until' - '$from'::timestamptz)");

	is($backup->ask_at($moment, $rows), $backup->sql("$rows WHERE pg_xact_commit_timestamp(xmin) <= '$moment'"),
		"exactly the rows of $moment");
}
is($backup->drill('--to', 'random')->{verdict}, 'passed', 'a drill to a random moment passes');
done_testing();
