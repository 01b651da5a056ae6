#
# The measurement behind bench/overhead --commits: the throughput of the default mode, beside that of sync 0 and of a
# plain synchronous pair. bench/README.md has the method.
#
use strict;
use warnings;
use BareCluster;
use Bench;
use Getopt::Long;
use IPC::Run ();

use constant SETTLE_S => 70;    # until each rule has run, and autovacuum has visited the new tables

my %option = ('round-trip-ms' => '0,2,40', clients => '1,32', turns => 10, seconds => 2, port => 26600);
die "usage: see bench/overhead\n"
  if !GetOptions(\%option, qw(commits round-trip-ms=s clients=s turns=i seconds=i port=i)) || @ARGV ||
  $option{turns} < 1 || grep { !/^\d+(?:,\d+)*$/ } @option{qw(round-trip-ms clients)};
my @clusters;
END { local $? = 0; $_->remove for @clusters }
local @SIG{qw(INT TERM)} = (sub { exit 130 }) x 2;
STDOUT->autoflush(1);

sub pgbench
{
	my ($cluster, @options) = @_;

	IPC::Run::run([ $cluster->outside("$ENV{BIN}/pgbench"), @options,
		$cluster->conninfo($cluster->nodes) . ' sslmode=disable' ], '>&', \my $out) or die "bench: pgbench failed\n";
	return ($out =~ /^tps = ([\d.]+)/m)[0];
}

sub quartiles
{
	my @values = @_;

	@values = sort { $a <=> $b } @values;
	return (($values[ @values / 2 ] + $values[ $#values / 2 ]) / 2, map { $values[ @values * $_ ] } 0.25, 0.75);
}

sub build
{
	my ($round_trip_ms) = @_;
	$option{port} += 80;    # The killed servers of the last turn still hold their lock files.
	my %common = (namespaces => 1,
		$round_trip_ms ? (slow_link => [ "$ENV{PLACE}/slow_link", $round_trip_ms / 2, 0 ]) : ());

	$_->remove for @clusters;
	@clusters = (
		Bench->new(%common, mode => 'auto', topology => '2w', label => "ours$round_trip_ms", port => $option{port}),
		BareCluster->new(%common, topology => '2', label => "plain$round_trip_ms", port => $option{port} + 40,
			settings => "synchronous_standby_names = '*'\nshared_preload_libraries = 'pg_stat_statements'"));
	$_->build for @clusters;
	my ($leader) = $clusters[0]->nodes;
	$clusters[0]->await_ready($leader);
	$clusters[0]->program($leader, qw(install-extension --data), $leader->{dir});
	pgbench($_, qw(-i -s 5)) for @clusters;
	sleep SETTLE_S;
	return;
}

# The run ends if the standby is not synchronous after a turn, because that turn would have been too fast.
sub take_turn
{
	my ($side, $clients) = @_;
	my ($ours, $plain) = @clusters;
	my ($leader) = $ours->nodes;
	my @load = (qw(-n -N -M prepared -T), $option{seconds}, '-c', $clients);

	return pgbench($plain, @load) if $side eq 'plain';
	$ours->program($leader, 'sync', $side, '--data', $leader->{dir});
	$ours->await_ready($leader);
	my $tps = pgbench($ours, @load);
	$ours->program($leader, qw(status --data), $leader->{dir});
	return $tps;
}

for my $round_trip_ms (split(/,/, $option{'round-trip-ms'}))
{
	build($round_trip_ms);
	for my $clients (split(/,/, $option{clients}))
	{
		my @sides = qw(auto plain 0);
		my @turns;

		for (1 .. $option{turns})
		{
			push @turns, { map { $_ => take_turn($_, $clients) } @sides };
			push @sides, shift @sides;
		}
		printf("%2d ms, %2d clients: %5.0f transactions a second; %.2f (%.2f to %.2f) of sync 0; "
			  . "%.2f (%.2f to %.2f) of a plain pair\n", $round_trip_ms, $clients,
			(quartiles(map { $_->{auto} } @turns))[0], quartiles(map { $_->{auto} / $_->{0} } @turns),
			quartiles(map { $_->{auto} / $_->{plain} } @turns));
	}
}
