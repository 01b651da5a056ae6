# S86: WAL that a running standby has confirmed, and not replayed yet, is damaged or deleted. The standby does not take
# that place for the end of its WAL, neither in a switchover nor in a failover.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms");

# Acknowledges two rows while a report holds up the standby's replay; the WAL ends with their segment, not with a
# record. Returns that file, and the report.
sub hold_up
{
	my ($leader, $standby, $table) = @_;

	$cluster->until_streaming($standby, $leader);
	$cluster->run_ok('pg_haops', 'status', '--wait', 60, '--data', $cluster->data($leader));
	$cluster->sql($leader, "CREATE TABLE $table (i int)");
	$cluster->until_true(sub { defined $cluster->sql_or_error($standby, "TABLE $table") }, 'the table is there');
	my $report = $cluster->session($standby);
	$report->do("BEGIN; TABLE $table");
	$cluster->sql($leader, $_) for "TRUNCATE $table", 'SELECT pg_switch_wal()';
	my ($file, $end) = split /\|/, $cluster->sql($leader, "BEGIN; INSERT INTO $table VALUES (1), (2); COMMIT;
		SELECT pg_walfile_name(lsn), lsn FROM pg_switch_wal() AS lsn");
	$cluster->until_true(sub { $cluster->sql($standby, "SELECT pg_last_wal_receive_lsn() > '$end'") eq 't' },
		'received');
	return ($cluster->data($standby) . "/pg_wal/$file", $report);
}

my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);
my ($file, $report) = hold_up($leader, $standby, 'a');
open(my $wal, '+<', $file) or die $!;
seek($wal, 70, 0) and print $wal 'XX' and close $wal or die $!;
$cluster->run('pg_haops', 'switchover', '--data', $cluster->data($leader));
$leader = $cluster->until_writable(60);
is($cluster->sql($leader, 'SELECT count(*) FROM a'), 2, 'a damaged record: a switchover loses nothing');

($standby) = $cluster->others($leader);
($file, $report) = hold_up($leader, $standby, 'b');
unlink $file or die $!;
my $from = length $cluster->log_of($standby);
$cluster->power_off($leader);
$cluster->until_logged($standby, qr/data was reverted to an older state/, $from);
$cluster->pass_time(3);
is($cluster->sql($standby, 'SELECT pg_is_in_recovery()'), 't', 'a deleted file: the standby is not elected');
$cluster->begin_start($leader);
is($cluster->until_writable(60), $leader, 'the leader is, when it is back');
$cluster->until_true(sub { ($cluster->sql_or_error($standby, 'SELECT count(*) FROM b') // 0) == 2 },
	'the standby gets the WAL again');
$cluster->run_ok('pg_haops', 'status', '--wait', 60, '--data', $cluster->data($leader));
$cluster->power_off($leader);
is($cluster->until_writable(60, $standby), $standby, 'and can lead then');

undef $report;
undef $cluster;
done_testing();
