#
# The measurement behind bench/failover, which sets its environment up; see there and bench/README.md.
#
use strict;
use warnings;
use Bench qw(now say_error wait_for);
use Clients;
use Getopt::Long;
use IO::Handle;
use JSON::PP;
use POSIX qw(strftime);
use Prober;
use Time::HiRes ();

use constant FAILOVER_S => 60;	# how long a run waits for another node to acknowledge
use constant REJOIN_S => 120;	# and for the old primary to stream again
use constant ACKED_S => 3;		# the new primary acknowledges for so long before the fault is undone
use constant SETTLE_S => 3;		# healed for so long before the next run

my %option = (runs => 1, mode => 'async', topology => '3', port => 26300, 'interval-ms' => 5);
GetOptions(\%option, 'fault=s', 'runs=i', 'mode=s', 'topology=s', 'json', 'port=i', 'interval-ms=i', 'compare-plain',
	'client=s', 'load-mb=i', 'away-s=i') or exit 2;
my @kinds = ($option{client} // '') eq 'all' ? @Clients::KINDS : split(/,/, $option{client} // '');
my $fault = $option{fault} // '';
my %ends_itself = map { $_ => 1 } qw(kill host switchover);		# nothing has to be undone later
die "usage: see bench/failover\n"
	if $fault !~ /^(?:kill|host|power|switchover|freeze|partition|stop)$/ || $option{mode} !~ /^a?sync$/ ||
	$option{topology} !~ /^(?:3|2w)$/ || $option{runs} < 1 || @ARGV ||
	($option{'compare-plain'} && ($fault eq 'partition' || @kinds || $option{'load-mb'})) ||
	grep { my $kind = $_; !grep { $_ eq $kind } @Clients::KINDS, @Clients::PROXIES } @kinds;

my @clusters = Bench->new(%option{qw(mode topology port)}, namespaces => $fault eq 'partition',
	web => scalar grep { /haproxy|pooled/ } @kinds);
push @clusters, Bench->new(%option{qw(mode topology)}, port => $option{port} + 20, plain => 1)
	if $option{'compare-plain'};
my $cluster;	# whose turn it is
END { my $status = $?; $_->remove for @clusters; $? = $status }
$SIG{INT} = $SIG{TERM} = sub { exit 130 };

#
# What the prober tells
#

my $prober;
my %client;		# by kind

# The clients go to this cluster.
sub turn_to
{
	return if $cluster && $cluster == $_[0];
	($cluster) = @_;
	$prober->end if $prober;
	$cluster->sql($cluster->leader, 'TRUNCATE haops_bench');	# new clients count from the beginning
	my @nodes = map { "$_->{name}=" . $cluster->conninfo($_) } $cluster->nodes;
	$prober = Prober->new(
		command => [ $cluster->outside("$ENV{PLACE}/prober", '--interval-ms', $option{'interval-ms'}, @nodes) ]);
	%client = map { $_ => Clients::start($cluster, $_) } @kinds;
	Clients::start_load($cluster) if $option{'load-mb'};
	return;
}

# Takes in what has come within $seconds, and looks after the servers meanwhile.
sub pump { return $prober->pump($_[0], sub { $cluster->supervise; $_->take for values %client }) }
sub idle { return pump(0.01) }

sub await_health
{
	my $since;
	my $primary = '';

	return wait_for('a healthy cluster', REJOIN_S, sub {
		my $is = $prober->healthy // '';
		$since = now() if $is eq '' || $is ne $primary;
		$primary = $is;
		return now() - $since > SETTLE_S ? $primary : undef;
	}, \&idle);
}

#
# One run
#

# As servers write it into their logs, when log_timezone is UTC.
sub wall_clock
{
	my $ms = int(Time::HiRes::time() * 1000);
	return strftime('%Y-%m-%d %H:%M:%S', gmtime(int($ms / 1000))) . sprintf('.%03d UTC', $ms % 1000);
}

sub inject
{
	my ($old) = @_;

	$cluster->kill_postmaster($old) if $fault eq 'kill';
	$cluster->power_off($old) if $fault eq 'host' || $fault eq 'power';
	$cluster->start($old) if $fault eq 'kill' || $fault eq 'host';
	$cluster->program($old, 'switchover', '--data', $old->{dir}) if $fault eq 'switchover';
	$cluster->freeze($old) if $fault eq 'freeze';
	$cluster->cut_off($old) if $fault eq 'partition';
	$cluster->begin_stop($old) if $fault eq 'stop';
	return;
}

sub undo
{
	my ($old) = @_;

	$cluster->thaw($old) if $fault eq 'freeze';
	$cluster->heal($old) if $fault eq 'partition';
	if ($fault eq 'stop')
	{
		wait_for("$old->{name} to stop", 60, sub { !$cluster->postmaster($old) }, \&idle);
	}
	my $at = now();
	$cluster->start($old) if $fault eq 'stop' || $fault eq 'power';
	return $at;
}

# The first acknowledgement after $since by another node than $old.
sub first_by_another
{
	my ($old, $since, $whose) = @_;

	for my $ack (@{ $whose->{acks} })
	{
		return $ack if $ack->[0] > $since && $ack->[2] ne $old;
	}
	return;
}

sub await_another
{
	my ($old, $since, $whose) = @_;
	return wait_for('another primary', FAILOVER_S, sub { first_by_another($old->{name}, $since, $whose) }, \&idle);
}

# In the middle of a long absence the probes rest, so that several clusters can be measured side by side.
sub stay_away
{
	my ($seconds) = @_;

	return pump($seconds) if $seconds <= 2 * ACKED_S;
	pump(ACKED_S);
	kill 'STOP', $prober->{pid};
	pump($seconds - 2 * ACKED_S);
	kill 'CONT', $prober->{pid};
	return pump(ACKED_S);
}

# Until all applications write, and the load has written so much since the last checkpoint.
sub await_work
{
	my ($leader) = @_;

	Clients::renew_load($cluster, $leader) if $option{'load-mb'};
	wait_for('the load', 600, sub { $cluster->sql($leader,
		'SELECT (pg_current_wal_lsn() - redo_lsn) / 1024 ^ 2 FROM pg_control_checkpoint()') >= $option{'load-mb'} },
		sub { pump(0.5) }) if $option{'load-mb'};
	$_->{acks} = [] for $prober, values %client;
	wait_for('the applications', 60, sub { !grep { !@{ $_->{acks} } } values %client }, \&idle);
	return pump(0.5);
}

# How often the nodes' logs say that.
sub count_logged
{
	my ($pattern) = @_;
	local @ARGV = map { $_->{log} } $clusters[0]->nodes;
	return scalar grep { /$pattern/ } <>;
}

# Of the acknowledged rows: how many are not on the node.
sub count_lost
{
	my ($node) = @_;
	my @acks = map { @{ $_->{acks} } } $prober, values %client;
	my %least;

	for my $ack (@acks)
	{
		$least{ $ack->[1] } = $ack->[3] if !defined $least{ $ack->[1] } || $ack->[3] < $least{ $ack->[1] };
	}
	my $where = join(' OR ', map { "client = '$_' AND seq >= $least{$_}" } sort keys %least);
	my $rows = $cluster->sql($node, "SELECT client || ' ' || seq FROM haops_bench WHERE $where");
	my %there = map { $_ => 1 } split(/\n/, $rows);
	return scalar grep { !$there{"$_->[1] $_->[3]"} } @acks;
}

sub run
{
	my ($number) = @_;
	my $old = $cluster->member(await_health());
	my %result = (run => $number, old => $old->{name}, failed_over => 0, rejoined => 0);

	die "bench: TLS is not as it was asked for\n" if $cluster->sql($old,
		'SELECT DISTINCT ssl FROM pg_stat_replication JOIN pg_stat_ssl USING (pid)') ne ($cluster->{plain} ? 'f' : 't');
	await_work($old);
	my $began = now();
	$result{fault_at} = wall_clock();
	inject($old);
	my $first = await_another($old, $began, $prober);
	$result{failed_over} = 1;
	$result{new} = $first->[2];
	$result{outage_s} = $first->[0] - $began;
	$result{"${_}_s"} = await_another($old, $began, $client{$_})->[0] - $began for @kinds;
	stay_away($option{'away-s'} // ACKED_S) if !$ends_itself{$fault};
	my $undone = $ends_itself{$fault} ? $began : undo($old);

	my $streaming = wait_for("$old->{name} to stream again", REJOIN_S, sub {
		my ($primary) = grep { $prober->{state}{$_} eq 'primary' && $_ ne $old->{name} } keys %{ $prober->{state} };
		my $at = $primary && $prober->{streams}{$primary}{ $old->{name} };
		return $at && $at > $undone ? $at : undef;
	}, \&idle);
	$result{rejoined} = 1;
	$result{rejoin_s} = $streaming - $undone;
	pump(1);

	my @acks = @{ $prober->{acks} };
	my ($roamed) = grep { $_->[1] eq 'any' && $_->[0] >= $first->[0] && $_->[2] ne $old->{name} } @acks;
	$result{roaming_s} = $roamed->[0] - $began if $roamed;
	$result{gap_s} = $first->[0] - (grep { $_->[0] < $first->[0] } @acks)[-1][0];
	$result{acked} = @acks;
	$result{dual_acks} = grep { $_->[2] eq $old->{name} && $_->[0] > $first->[0] } @acks;
	$result{lost_acks} = count_lost($cluster->member($acks[-1][2]));
	return \%result;
}

#
# The whole
#

sub spread
{
	my @sorted = sort { $a <=> $b } grep { defined } @_;
	my $n = @sorted or return {};
	my $median = $n % 2 ? $sorted[ $n / 2 ] : ($sorted[ $n / 2 - 1 ] + $sorted[ $n / 2 ]) / 2;
	my $p95 = $sorted[ int($n * 0.95 + 0.9999999) - 1 ];
	my %spread = (min => $sorted[0], median => $median, p95 => $p95, max => $sorted[-1]);
	return { map { $_ => sprintf('%.3f', $spread{$_}) + 0 } keys %spread };
}

sub total
{
	my ($name, @results) = @_;
	my $sum = 0;
	$sum += $_->{$name} // 0 for @results;
	return $sum;
}

for my $new (@clusters)
{
	$new->build;
	$new->take_over;
	my $leader = wait_for('a leader', 30, sub { $new->leader });
	$new->program($leader, 'status', '--wait', 60, '--data', $leader->{dir});
	$new->sql($leader, 'CREATE TABLE haops_bench (client text, seq bigint, PRIMARY KEY (client, seq))');
}
my %repair = (rewinds => qr/pg_haops rejoin: rewinding to/, clones => qr/pg_haops rejoin: copied 100 %/);
my %in_setup = map { $_ => count_logged($repair{$_}) } keys %repair;		# which restarts all members at once
my (@results, @plain_results);
for my $turn (0 .. $option{runs} * @clusters - 1)
{
	my $number = 1 + int($turn / @clusters);

	turn_to($clusters[ $turn % @clusters ]);
	my $result = eval { run($number) };
	if (!$result)
	{
		say_error("run $number: $@");
		last;
	}
	push @{ $cluster->{plain} ? \@plain_results : \@results }, $result;
	say_error(sprintf(
		'run %d: %s: %s -> %s, outage %.3f s (roaming client %.3f s), back after %.3f s, %d acknowledged, %d dual, ' .
		'%d lost', @$result{qw(run fault_at old new outage_s)}, $result->{roaming_s} // -1,
		@$result{qw(rejoin_s acked dual_acks lost_acks)}));
}
$prober->end;

my %summary = (fault => $fault, mode => $option{mode}, topology => $option{topology}, runs => $option{runs},
	(map { $_ => total($_, @results) } qw(failed_over rejoined dual_acks lost_acks acked)),
	map { my $what = $_; $_ => spread(map { $_->{$what} } @results) } qw(outage_s gap_s rejoin_s roaming_s),
	map { "${_}_s" } @kinds);
$summary{$_} = count_logged($repair{$_}) - $in_setup{$_} for keys %repair;
if (@plain_results)
{
	$summary{plain_outage_s} = spread(map { $_->{outage_s} } @plain_results);
	$summary{tls_ratio} = sprintf('%.3f', $summary{outage_s}{median} / $summary{plain_outage_s}{median}) + 0;
}
if ($option{json})
{
	print JSON::PP->new->canonical->encode(\%summary), "\n";
}
else
{
	printf("%s, %s, %s: %d of %d failed over, %d rejoined, outage min %.3f median %.3f p95 %.3f max %.3f s\n",
		@summary{qw(fault mode topology failed_over runs rejoined)},
		map { $_ // -1 } @{ $summary{outage_s} }{qw(min median p95 max)});
	printf("%d rows acknowledged, %d dual, %d lost; %d rewinds, %d clones\n",
		@summary{qw(acked dual_acks lost_acks rewinds clones)});
	printf("%s: median %.3f max %.3f s\n", $_, map { $_ // -1 } @{ $summary{"${_}_s"} }{qw(median max)})
		for 'gap', @kinds;
	printf("without TLS: median %.3f s; with / without %.3f\n", $summary{plain_outage_s}{median}, $summary{tls_ratio})
		if @plain_results;
}
my $good = $summary{failed_over} == $option{runs} && $summary{rejoined} == $option{runs} && $summary{dual_acks} == 0 &&
	($option{mode} eq 'async' || $summary{lost_acks} == 0);
exit($good ? 0 : 1);
