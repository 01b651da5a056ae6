#
# The measurement behind bench/failover --fault standby: how long a standby that is slow or away holds the commits of a
# cluster with default settings. bench/README.md has the method.
#
use strict;
use warnings;
use Bench qw(now wait_for);
use Getopt::Long;
use List::Util qw(max);
use POSIX qw(WNOHANG);
use Prober;

use constant HEAL_S => 300;
use constant AWAY_S => 4;
use constant FLAPS => 8;
use constant FLAP_S => 2;
use constant NARROW_KB_S => 2500;
use constant LOAD_ROWS => 200_000;    # about 40 MB of WAL

my %option = (runs => 1, port => 26300, 'round-trip-ms' => 0, only => '');
die "usage: see bench/failover\n"
  if !GetOptions(\%option, qw(fault=s runs=i port=i round-trip-ms=i only=s)) || @ARGV || $option{runs} < 1;
my ($cluster, $prober);
END { local $? = 0; $cluster->remove if $cluster }
local $SIG{INT} = local $SIG{TERM} = sub { exit 130 };
STDOUT->autoflush(1);

sub pump { return $prober->pump($_[0] // 0.01, sub { $cluster->supervise }) }

sub in_background
{
	my ($node, @statements) = @_;

	return $cluster->spawn({ client => 1, log => "$cluster->{work}/psql.log" }, "$ENV{BIN}/psql", '-Xq',
		$cluster->conninfo($node), map { ('-c', $_) } @statements);
}

sub await_end { my ($pid) = @_; return wait_for('a command to end', HEAL_S, sub { waitpid($pid, WNOHANG) }, \&pump) }

sub await_status
{
	my ($node) = @_;
	return await_end($cluster->spawn($node, "$ENV{BIN}/pg_haops", qw(status --wait), HEAL_S, '--data', $node->{dir}));
}

# A change of leader ends the probation that the last fault has earned the standby.
sub await_ready
{
	for my $switches (1, 0)
	{
		my $leader = $cluster->member(wait_for('a healthy cluster', HEAL_S, sub { $prober->healthy }, \&pump));

		await_status($leader);
		if ($switches)
		{
			$cluster->switch_over($leader);
			pump(1);
			next;
		}
		pump(1 + rand);
		return ($leader, grep { $_ != $leader } $cluster->nodes);
	}
	return;
}

sub longest_pause_since
{
	my ($since) = @_;
	my @times = ($since, (grep { $_ > $since } map { $_->[0] } @{ $prober->{acks} }), now());

	return max(map { $times[$_] - $times[ $_ - 1 ] } 1 .. $#times);
}

# The rule applies to the WAL stream alone. Returns the function that removes it.
sub hinder_stream
{
	my ($leader, $standby, $rule) = @_;
	my $ports = join(', ', map { $_->{sql_port} } grep { $_ != $standby } $cluster->nodes);

	$cluster->filter($standby, 'add table wal; add chain wal in { type filter hook input priority 0; };'
		  . " add rule wal in tcp sport { $ports } $rule");
	return sub { $cluster->filter($standby, 'delete table wal') };
}

sub narrow { return hinder_stream(@_, 'limit rate over ' . NARROW_KB_S . ' kbytes/second drop') }

sub load
{
	my ($leader) = @_;

	return await_end(in_background($leader, 'DROP TABLE IF EXISTS bulk',
		"CREATE TABLE bulk AS SELECT g, md5(g::text), repeat('x', 100) FROM generate_series(1, ${\ LOAD_ROWS}) g"));
}

# $begin makes the fault, and returns the function that ends it. The result covers the standby's return, too.
sub pause_by
{
	my ($begin) = @_;

	return sub {
		my $began = now();
		my $end = $begin->(@_);

		pump(AWAY_S);
		$end->();
		pump(AWAY_S);
		return longest_pause_since($began);
	};
}

sub hang_receiver
{
	my ($leader, $standby) = @_;
	my $pid = $cluster->sql($standby, 'SELECT pid FROM pg_stat_wal_receiver');

	kill 'STOP', $pid;
	return sub { kill 'CONT', $pid };
}

sub kill_standby
{
	my ($leader, $standby) = @_;

	kill 'STOP', $cluster->processes($standby);    # No process may see another one end, and tell the leader.
	$cluster->power_off($standby);
	return sub { $cluster->start($standby) };
}

# A report holds up the standby's replay, and PostgreSQL starts no new WAL receiver before that goes on.
sub return_without_stream
{
	my ($leader, $standby) = @_;
	my $report = in_background($standby, 'BEGIN', 'TABLE daily', 'SELECT pg_sleep(16)');

	pump(1);
	$cluster->sql($leader, 'TRUNCATE daily');
	$cluster->cut_off($standby);
	pump(AWAY_S + 2);
	my $began = now();
	$cluster->heal($standby);
	await_end($report);
	pump(AWAY_S);
	return longest_pause_since($began);
}

sub commits_per_second
{
	my ($work) = @_;
	my $began = now();

	$work->();
	return (grep { $_->[0] > $began } @{ $prober->{acks} }) / (now() - $began);
}

sub flap
{
	my ($leader, $standby) = @_;
	my $usual = commits_per_second(sub { pump(AWAY_S) });

	return commits_per_second(sub {
		for (1 .. FLAPS)
		{
			$cluster->cut_off($standby);
			pump(FLAP_S);
			$cluster->heal($standby);
			pump(FLAP_S);
		}
	}) / $usual;
}

sub lose_leader_beside_far_standby
{
	my ($leader, $near, $far) = @_;
	my $end = narrow($leader, $far);

	load($leader);
	await_status($leader);    # On a slow link the load also outruns the near standby for a moment.
	pump(1);
	my $began = now();
	kill 'STOP', $cluster->processes($leader);
	$cluster->cut_off($leader);
	$cluster->power_off($leader);
	pump(1);
	wait_for('a new leader', HEAL_S, sub { $prober->{acks}[-1][2] ne $leader->{name} }, \&pump);
	my $outage = longest_pause_since($began);
	$end->();
	$cluster->heal($leader);
	$cluster->start($leader);
	return $outage;
}

# Each row has its name, the cluster, the unit of its figure, and the function that measures it.
my @rows = (
	[ 'load', '2w auto', 's', pause_by(sub { my $end = narrow(@_); load(@_); return $end }) ],
	[ 'blocked', '2w auto', 's', pause_by(sub { hinder_stream(@_, 'drop') }) ],
	[ 'disk', '2w auto', 's', pause_by(\&hang_receiver) ],
	[ 'killed', '2w auto', 's', pause_by(\&kill_standby) ],
	[ 'frozen', '2w auto', 's', pause_by(sub { my $it = $_[1]; $cluster->freeze($it); sub { $cluster->thaw($it) } }) ],
	[ 'cut', '2w auto', 's', pause_by(sub { my $it = $_[1]; $cluster->cut_off($it); sub { $cluster->heal($it) } }) ],
	[ 'stopped', '2w auto', 's',
		pause_by(sub { my $it = $_[1]; await_end($cluster->begin_stop($it)); sub { $cluster->start($it) } }) ],
	[ 'returning', '2w auto', 's', \&return_without_stream ],
	[ 'flapping', '2w auto', 'of the usual commits', \&flap ],
	[ 'far', '3 auto', 's', \&lose_leader_beside_far_standby ],
	[ 'far-async', '3 async', 's', \&lose_leader_beside_far_standby ]);

sub build
{
	my ($kind) = @_;
	my ($topology, $mode) = split(' ', $kind);

	return if $cluster && $cluster->{kind} eq $kind;
	$prober->end if $prober;
	$cluster->remove if $cluster;
	$cluster = Bench->new(kind => $kind, mode => $mode, topology => $topology, label => "$mode$topology",
		namespaces => 1, port => $option{port} += 40,
		$option{'round-trip-ms'} ? (slow_link => [ "$ENV{PLACE}/slow_link", $option{'round-trip-ms'} / 2, 0 ]) : ());
	$cluster->build;
	$cluster->take_over;
	my $leader = wait_for('a leader', HEAL_S, sub { $cluster->leader }, sub { $cluster->supervise });
	$cluster->await_ready($leader);
	$cluster->sql($leader, 'CREATE TABLE haops_bench (client text, seq bigint); CREATE TABLE daily ()');
	$prober = Prober->new(command => [ $cluster->outside("$ENV{PLACE}/prober", '--interval-ms', 10,
		map { "$_->{name}=" . $cluster->conninfo($_) } $cluster->nodes) ]);
	return;
}

sub count_lost
{
	my @acks = splice(@{ $prober->{acks} });

	pump(1);
	my $leader = $cluster->member(wait_for('a healthy cluster', HEAL_S, sub { $prober->healthy }, \&pump));
	my %there = map { $_ => 1 } split(/\n/, $cluster->sql($leader, "SELECT client || ' ' || seq FROM haops_bench"));
	return scalar grep { !$there{"$_->[1] $_->[3]"} } @acks;
}

my %is_chosen = map { $_ => 1 } split(/,/, $option{only});
my $failed = 0;
for my $row (grep { !%is_chosen || $is_chosen{ $_->[0] } } @rows)
{
	my ($name, $kind, $unit, $measure) = @$row;

	build($kind);
	my @figures = sort { $a <=> $b } map { $measure->(await_ready()) } 1 .. $option{runs};
	my $lost = count_lost();
	printf("%-10s median %.2f %s (%.2f to %.2f); %d commits lost\n", $name,
		($figures[ $#figures / 2 ] + $figures[ @figures / 2 ]) / 2, $unit, @figures[ 0, -1 ], $lost);
	$failed = 1 if $lost > 0 && $cluster->{mode} ne 'async';
}
$prober->end if $prober;
exit $failed;
