# E21: a standby that has heard of a timeline aims at it, also when the leader of that timeline is gone and another one
# does not have it. It takes no WAL from the new one then, and heals by itself.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(lossy => 1, nodes => 2);
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);
$cluster->until_streaming($standby, $leader);

# As a WAL receiver leaves it that was told of the timeline, and got none of its WAL. Once more if WAL came meanwhile.
my $tli = $cluster->sql($leader, 'SELECT timeline_id FROM pg_control_checkpoint()');
my $from = length $cluster->log_of($standby);
$cluster->until_true(
	sub {
		my ($receiver, $end) = split /\|/,
		  $cluster->sql($standby, 'SELECT pid, pg_last_wal_replay_lsn() FROM pg_stat_wal_receiver');

		return 0 unless $receiver;
		open(my $history, '>', sprintf('%s/pg_wal/%08X.history', $cluster->data($standby), $tli + 1)) or die $!;
		print $history "$tli\t$end\tno recovery target specified\n";
		close $history;
		kill 'TERM', $receiver;
		$cluster->pass_time(0.5);
		return substr($cluster->log_of($standby), $from) =~ /new target timeline is @{[$tli + 1]}\n/;
	}, 'recovery aims at the other timeline');
$cluster->until_logged($standby, qr/behind recovery timeline/, $from);

$cluster->sql($leader, 'CREATE TABLE t (i int)');
$cluster->until_streaming($standby, $leader);
$cluster->until_true(sub { defined $cluster->sql_or_error($standby, 'SELECT * FROM t') }, 'it has what came since');
is(scalar(() = substr($cluster->log_of($standby), $from) =~ /starting PostgreSQL/g), 1, 'its server restarted once');

undef $cluster;
done_testing();
