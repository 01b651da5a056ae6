#
# The measurement behind bench/loss, which sets its environment up; see there and bench/README.md.
#
use strict;
use warnings;
use Bench qw(now run_ok say_error wait_for);
use Clients;
use Getopt::Long;
use List::Util qw(first max sum0);
use POSIX qw(WNOHANG);
use Prober;

use constant BOOT_S => 30;		# a leader without power boots after this time if nobody has taken over
use constant HEAL_S => 120;

my %option = (fault => '', mode => 'auto', runs => 1, topology => '3', clients => 8, 'load-s' => 3, port => 26400);
GetOptions(\%option, 'fault=s', 'mode=s', 'runs=i', 'topology=s', 'clients=i', 'load-s=i', 'port=i') or exit 2;
my @faults = split(/,/, $option{fault});
die "usage: see bench/loss\n" if @ARGV || !@faults || $option{runs} < 1 || $option{topology} !~ /^(?:3|2w)$/ ||
	$option{mode} !~ /^(?:auto|async|sync)$/ || grep { !/^(?:backend|postmaster|power)$/ } @faults;

my $cluster = Bench->new(%option{qw(mode topology port)});
my ($work, $pgbench) = ($cluster->{work}, "$ENV{BIN}/pgbench");
my $prober;
END { local $? = 0; $cluster->remove if $cluster }
local $SIG{INT} = local $SIG{TERM} = sub { exit 130 };
STDOUT->autoflush(1);

sub pump { return $prober->pump($_[0] // 0.01, sub { $cluster->supervise }) }

sub await_ready
{
	my $leader = $cluster->member(wait_for('a healthy cluster', HEAL_S, sub { $prober->healthy }, \&pump));

	$cluster->program($leader, 'status', '--wait', HEAL_S, '--data', $leader->{dir});
	return $leader;
}

# pgbench's own transaction, with the run and the client in its history row.
sub start_pgbench
{
	my ($leader, $run) = @_;
	my $script = `$pgbench --show-script=tpcb-like 2>&1`;

	$script =~ s/mtime\)(.*)\);/mtime, filler)$1, $run || ' ' || :client_id);/ or die "bench: unknown script\n";
	return $cluster->spawn({ log => "$work/pgbench.log" }, $pgbench, qw(-n -T 600 -l), "--log-prefix=commits$run",
		'-c', $option{clients}, '-s', $option{clients}, '-f', Clients::write_file("$work/tpcb.sql", $script),
		$cluster->conninfo($leader) . ' application_name=pgbench');
}

# Acknowledged and lost commits. Counted by client, so that one's unanswered commit cannot hide another one's loss.
sub count_commits
{
	my ($leader, $run) = @_;
	my %rows = split(/[|\n]/, $cluster->sql($leader, 'SELECT filler::text, count(*) FROM pgbench_history GROUP BY 1'));
	my %acked;

	local @ARGV = glob("$work/commits$run.*") or die "bench: pgbench wrote no log\n";
	/^(\d+) \d+ \d/ and $acked{"$run $1"}++ for <>;
	die "bench: pgbench committed nothing\n" if !%acked;
	return (acked => sum0(values %acked), lost => sum0(map { max(0, $acked{$_} - ($rows{$_} // 0)) } keys %acked));
}

# Returns the time of the fault.
sub inject
{
	my ($fault, $leader) = @_;
	my $backend = $cluster->sql($leader, "SELECT min(pid) FROM pg_stat_activity WHERE application_name = 'pgbench'")
	  or die "bench: pgbench ended before the fault\n";
	my @all = $cluster->processes($leader);
	my $at = now();

	kill 'KILL', $backend if $fault eq 'backend';
	$cluster->kill_postmaster($leader) if $fault eq 'postmaster';
	if ($fault eq 'power')
	{
		kill 'STOP', @all;		# no process may see another one end, and resign
		$cluster->power_off($leader);
	}
	return $at;
}

sub run
{
	my ($fault, $run) = @_;
	my $old = await_ready();

	$cluster->sql($old, 'TRUNCATE pgbench_history');
	my $load = start_pgbench($old, $run);
	pump($option{'load-s'} + rand);
	my $timeline = $prober->{acks}[-1][5];
	$prober->{acks} = [];
	my $began = inject($fault, $old);
	my $first = wait_for('a commit on a new timeline', HEAL_S, sub {
		$cluster->start($old) if now() > $began + BOOT_S;
		return first { $_->[5] gt $timeline } @{ $prober->{acks} };
	}, \&pump);
	my $outage = $first->[0] - $began;

	$cluster->start($old);
	wait_for('pgbench to end', HEAL_S, sub { waitpid($load, WNOHANG) }, \&pump);
	my %result = (count_commits(await_ready(), $run), outage => $outage,
		failed_over => $first->[2] ne $old->{name} && ($fault ne 'power' || $outage < BOOT_S));
	say_error(sprintf('run %d, %s: %s -> %s, outage %.3f s, %d acknowledged, %d lost', $run, $fault, $old->{name},
		$first->[2], @result{qw(outage acked lost)}));
	return \%result;
}

$cluster->build;
$cluster->take_over;
my $leader = wait_for('a leader', HEAL_S, sub { $cluster->leader }, sub { $cluster->supervise });
$cluster->program($leader, 'status', '--wait', HEAL_S, '--data', $leader->{dir});
$cluster->sql($leader, 'CREATE TABLE haops_bench (client text, seq bigint)');
run_ok("$work/pgbench.log", $pgbench, qw(-i -q -s), $option{clients}, $cluster->conninfo($leader));
$cluster->sql($leader, 'CHECKPOINT');
$prober = Prober->new(command => [ "$ENV{PLACE}/prober", '--interval-ms', 10, '--returning',
	'left(pg_walfile_name(pg_current_wal_insert_lsn()), 8)',
	map { "$_->{name}=" . $cluster->conninfo($_) } $cluster->nodes ]);

my ($number, $failed) = (0, 0);
for my $fault (@faults)
{
	my @results = map { eval { run($fault, ++$number) } // do { say_error("run $number: $@"); exit 1 } }
	  1 .. $option{runs};
	my @outages = sort { $a <=> $b } map { $_->{outage} } @results;
	my ($lost, $acked, $over) = map { my $key = $_; sum0(map { $_->{$key} } @results) } qw(lost acked failed_over);

	printf("%s: %d of %d acknowledged commits lost; %d of %d failed over; outage median %.3f s, worst %.3f s\n", $fault,
		$lost, $acked, $over, scalar @results,
		($outages[ $#outages / 2 ] + $outages[ @outages / 2 ]) / 2, $outages[-1]);
	$failed = 1 if $fault eq 'power' && $over < @results;
	$failed = 1 if $lost > 0 && ($fault ne 'power' || $option{mode} ne 'async');
}
$prober->end;
exit $failed;
