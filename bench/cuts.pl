#
# The measurement behind bench/loss for the faults cut and none; see there and bench/README.md.
#
use strict;
use warnings;
use Bench qw(now run_ok say_error wait_for);
use Getopt::Long;
use List::Util qw(max sum0);
use PatroniCluster;
use Prober;

use constant HEAL_S => 300;
use constant SETTLE_S => 5;
use constant GAP_S => 0.1;		# A longer time between two acknowledgements counts as time without writes.

my %option = (runs => 1, topology => '3', clients => 8, 'load-s' => 10, port => 26400, 'cut-s' => '1,4,30',
	mode => 'auto', 'round-trip-ms' => 0, 'packet-loss' => 0, compare => '');
GetOptions(\%option, qw(fault=s runs=i topology=s clients=i load-s=i port=i cut-s=s round-trip-ms=i packet-loss=f),
	'compare=s', 'mode=s') or exit 2;
my @labels = split(/,/, $option{compare});
die "usage: see bench/loss\n" if @ARGV || $option{runs} < 1 || $option{topology} !~ /^(?:3|2w)$/ ||
	$option{mode} !~ /^(?:auto|async|sync)$/ ||
	$option{'cut-s'} !~ /^\d+(?:,\d+)*$/ || grep { !/^(?:patroni|[0-9a-f]{8})$/ } @labels;

my %common = (namespaces => 1, %option{qw(mode topology port)},
	$option{'round-trip-ms'} || $option{'packet-loss'}
	? (slow_link => [ "$ENV{PLACE}/slow_link", $option{'round-trip-ms'} / 2, $option{'packet-loss'} ]) : ());
my @clusters = Bench->new(%common);
for my $label (@labels)
{
	my %like = (%common, label => $label, port => $option{port} + 40 * @clusters);

	push @clusters, $label eq 'patroni' ? PatroniCluster->new(%like, plain => 1)
	  : Bench->new(%like, bin => $ENV{BIN} =~ s{^\Q$ENV{PLACE}\E/pg}{$ENV{PLACE}/released/$label}r);
}
END { local $? = 0; $_->remove for @clusters }
local $SIG{INT} = local $SIG{TERM} = sub { exit 130 };
STDOUT->autoflush(1);

sub name_of { my ($cluster) = @_; return $cluster->{label} // 'this build' }

sub median
{
	my (@values) = @_;
	my @sorted = sort { $a <=> $b } @values;
	return ($sorted[ $#sorted / 2 ] + $sorted[ @sorted / 2 ]) / 2;
}

sub await_health
{
	my ($cluster, $prober) = @_;
	my $since = now();

	wait_for('a healthy cluster', HEAL_S, sub { $since = now() if !$prober->healthy; now() > $since + SETTLE_S },
		sub { $prober->pump(0.01, sub { $cluster->supervise }) });
	my $leader = $cluster->member($prober->{acks}[-1][2]);
	$cluster->await_ready($leader);
	return $leader;
}

# The clients still reach the leader that is cut off, as an application at its site does.
sub cut_leader
{
	my ($cluster, $seconds) = @_;

	$cluster->sql($cluster->leader, 'TRUNCATE haops_bench');
	my $prober = Prober->new(command => [ $cluster->outside("$ENV{PLACE}/prober", '--interval-ms', 10,
		map { "$_->{name}=" . $cluster->conninfo($_) } $cluster->nodes) ]);
	my $old = await_health($cluster, $prober);

	$prober->pump(rand);
	my $began = now();
	$cluster->cut_off($old);
	$prober->pump($seconds, sub { $cluster->supervise });
	$cluster->heal($old);
	my $new = await_health($cluster, $prober);
	$prober->end;

	my %there = map { $_ => 1 } split(/\n/, $cluster->sql($new, "SELECT client || ' ' || seq FROM haops_bench"));
	my @acks = grep { $_->[0] > $began - 1 } @{ $prober->{acks} };
	my @lost = grep { !$there{"$_->[1] $_->[3]"} } @acks;
	return { lost => scalar @lost, lost_s => @lost ? $lost[-1][0] - $lost[0][0] : 0, moved => $new != $old ? 1 : 0,
		idle_s => sum0(grep { $_ > GAP_S } map { $acks[$_][0] - $acks[ $_ - 1 ][0] } 1 .. $#acks) };
}

sub measure_cuts
{
	my $lost = 0;

	for my $seconds (split(/,/, $option{'cut-s'}))
	{
		for my $cluster (@clusters)
		{
			my @runs = map { cut_leader($cluster, $seconds) } 1 .. $option{runs};

			printf("cut of %d s, %s: %d of %d failed over; %d commits lost, of at most %.2f s in a run; "
				  . "median %.2f s without writes\n", $seconds, name_of($cluster), sum0(map { $_->{moved} } @runs),
				scalar @runs, sum0(map { $_->{lost} } @runs), max(map { $_->{lost_s} } @runs),
				median(map { $_->{idle_s} } @runs));
			$lost += sum0(map { $_->{lost} } @runs) if $cluster == $clusters[0];
		}
	}
	return $lost > 0 && $option{mode} ne 'async';
}

# pgbench ends with an error as soon as one commit has failed.
sub run_pgbench
{
	my ($cluster) = @_;

	$cluster->sql($cluster->leader, 'CHECKPOINT');
	open(my $output, '-|', $cluster->outside("$ENV{BIN}/pgbench", '-n', '-T', $option{'load-s'}, '-c', $option{clients},
		$cluster->conninfo($cluster->leader) . ' sslmode=disable')) or die "bench: pgbench: $!\n";
	my ($tps) = map { /^tps = ([\d.]+)/ } <$output>;
	return close($output) ? $tps : undef;
}

sub measure_throughput
{
	my %rates;

	run_ok("$_->{work}/load.log", $_->outside("$ENV{BIN}/pgbench", qw(-i -q -s), $option{clients},
		$_->conninfo($_->leader))) for @clusters;
	for my $run (1 .. $option{runs})
	{
		push @{ $rates{ name_of($_) } }, run_pgbench($_) for $run % 2 ? @clusters : reverse @clusters;
	}
	for my $name (map { name_of($_) } @clusters)
	{
		my @rates = sort { $a <=> $b } grep { defined } @{ $rates{$name} };

		printf("%s: %d of %d runs had a failed commit; median %.0f transactions a second (%.0f to %.0f)\n", $name,
			$option{runs} - @rates, $option{runs}, @rates ? (median(@rates), @rates[ 0, -1 ]) : (0, 0, 0));
	}
	return scalar grep { !defined } @{ $rates{ name_of($clusters[0]) } };
}

for my $cluster (@clusters)
{
	$cluster->build;
	$cluster->take_over;
	my $leader = wait_for('a leader', HEAL_S, sub { $cluster->leader }, sub { $cluster->supervise });
	$cluster->await_ready($leader);
	$cluster->sql($leader, 'CREATE TABLE haops_bench (client text, seq bigint)');
}
exit(($option{fault} eq 'cut' ? measure_cuts() : measure_throughput()) ? 1 : 0);
