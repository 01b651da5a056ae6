#
# The measurement behind bench/failover, which sets its environment up; see there and bench/README.md.
#
use strict;
use warnings;
use BareCluster;
use Bench qw(now run_ok say_error wait_for);
use Clients;
use Getopt::Long;
use IO::Handle;
use JSON::PP;
use PatroniCluster;
use Poolers;
use POSIX qw(strftime WNOHANG);
use Prober;
use Time::HiRes ();

use constant FAILOVER_S => 60;	# how long a run waits for another node to acknowledge
use constant REJOIN_S => 300;	# and for the old primary to stream again
use constant ACKED_S => 3;		# the new primary acknowledges for so long before the fault is undone
use constant LOAD_S => 5;		# with --scale: of pgbench, between a checkpoint and the fault
use constant SETTLE_S => 3;		# healed for so long before the next run
use constant WAL_MB_SQL => 'SELECT (pg_current_wal_lsn() - redo_lsn) / 1024 ^ 2 FROM pg_control_checkpoint()';

my %option = (runs => 1, mode => 'auto', topology => '3', port => 26300, 'interval-ms' => 5);
GetOptions(\%option, 'fault=s', 'runs=i', 'mode=s', 'topology=s', 'json', 'port=i', 'interval-ms=i', 'compare-plain',
	'client=s', 'load-mb=i', 'away-s=i', 'consensus=s', 'compare=s', 'scale=i', 'rate=i', 'quiet-s=i', 'set=s@',
	'pooler=s', 'readers')
		or exit 2;
my $with_etcd = ($option{consensus} //= 'builtin') eq 'etcd';
my @others = (grep({ $_ ne 'none' } split(/,/, $option{compare} // ($with_etcd ? 'witness' : ''))),
	$option{'compare-plain'} ? 'plain' : ());
my @kinds = ($option{client} // '') eq 'all' ? @Clients::KINDS : split(/,/, $option{client} // '');
my $fault = $option{fault} // '';
my %ends_itself = map { $_ => 1 } qw(kill host switchover rolling);	# nothing has to be undone later
my %faults_of = (bare => qr/^kill$/, patroni => qr/^(?:kill|partition|switchover)$/);
die "usage: see bench/failover\n"
	if $fault !~ /^(?:kill|host|power|switchover|rolling|freeze|partition|stop)$/ ||
	$option{mode} !~ /^(?:auto|async|sync)$/ ||
	($option{pooler} && ($option{pooler} !~ /^(?:pgbouncer|haproxy)$/ || $fault eq 'partition' || @others || @kinds)) ||
	$option{topology} !~ /^(?:3|2w)$/ || $option{runs} < 1 || @ARGV ||
	$option{consensus} !~ /^(?:builtin|etcd)$/ || (@others && (@kinds || $option{'load-mb'})) ||
	grep({ !/^(?:witness|plain|[0-9a-f]{8})$/ && $fault !~ ($faults_of{$_} // qr/(?!)/) } @others) ||
	($option{'compare-plain'} && $fault eq 'partition') ||
	grep { my $kind = $_; !grep { $_ eq $kind } @Clients::KINDS, @Clients::PROXIES } @kinds;

$option{topology} = '2' if $with_etcd;
my %common = (%option{qw(mode topology port)}, namespaces => $fault eq 'partition');
$option{scale} //= 10 if $option{pooler};
my @clusters = Bench->new(%common, etcd => $with_etcd,
	web => scalar grep { /haproxy|pooled/ } @kinds, $option{pooler} // ());
for my $label (@others)
{
	my %like = (%common, label => $label, port => $option{port} + 40 * @clusters);

	push @clusters, $label eq 'bare' ? BareCluster->new(%like, topology => '2')
		: $label eq 'patroni' ? PatroniCluster->new(%like, plain => 1)
		: $label eq 'witness' ? Bench->new(%like, topology => '2w')
		: $label eq 'plain' ? Bench->new(%like, plain => 1)
		: Bench->new(%like, bin => $ENV{BIN} =~ s{^\Q$ENV{PLACE}\E/pg}{$ENV{PLACE}/released/$label}r);
}
my $cluster;	# whose turn it is
my $poolers;
my $fills_pool = ($option{pooler} // '') eq 'pgbouncer' && $fault eq 'freeze';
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

# The command takes so long that the prober must be read meanwhile.
sub restart_rolling
{
	my ($old) = @_;
	my $pid = $cluster->spawn($old, "$cluster->{bin}/pg_haops", qw(restart --rolling --data), $old->{dir});
	my $status;

	wait_for('the rolling restart', REJOIN_S, sub { waitpid($pid, WNOHANG) != 0 && defined($status = $?) }, \&idle);
	die "the rolling restart has failed; see $old->{log}\n" if $status != 0;
	return;
}

sub inject
{
	my ($old) = @_;

	$cluster->kill_postmaster($old) if $fault eq 'kill';
	$cluster->power_off($old) if $fault eq 'host' || $fault eq 'power';
	$cluster->start($old) if $fault eq 'kill' || $fault eq 'host';
	$cluster->switch_over($old) if $fault eq 'switchover';
	restart_rolling($old) if $fault eq 'rolling';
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
	wait_for('the load', 600, sub { $cluster->sql($leader, WAL_MB_SQL) >= $option{'load-mb'} },
		sub { pump(0.5) }) if $option{'load-mb'};
	$_->{acks} = [] for $prober, values %client;
	wait_for('the applications', 60, sub { !grep { !@{ $_->{acks} } } values %client }, \&idle);
	return pump(0.5);
}

# pgbench on whoever leads, as fast as it can. Returns the process group.
sub start_pgbench
{
	my @again = ($^X, '-e', 'select(undef, undef, undef, 0.1) while system @ARGV');

	return $cluster->spawn({ log => "$cluster->{work}/load.log", client => 1 }, @again,
		"$ENV{BIN}/pgbench", qw(-n -c 8 -T 86400),
		$option{rate} ? ('-R', $option{rate}) : (), Clients::conninfo($cluster->nodes) . ' sslmode=disable');
}

# The seconds from the fault to each step of the new leader, by its events.
sub phases
{
	my ($new, $fault_s) = @_;
	my (%phase, $first);

	for my $event ($cluster->{label} ? () : $cluster->events($new))
	{
		my $after = $event->{time_us} / 1e6 - $fault_s;

		next if $after < 0 || $phase{open_s};
		$phase{"$event->{kind}_s"} //= $after if $event->{kind} =~ /^(?:elected|promote|open)$/;
		$phase{campaign_repeated} = 1 if $event->{text} =~ /did not win the election/
		  && $event->{member} eq $new->{name};
		$first //= $event->{member} if $event->{text} =~ /starting pre-vote/;
		$phase{first_campaign_won} //= 0 if $event->{text} =~ /did not win the election/ && $event->{member} eq $first;
	}
	return %phase ? (first_campaign_won => ($first // '') eq $new->{name} ? 1 : 0, %phase) : ();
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
	my $healthy = now();
	my %result = (run => $number, old => $old->{name}, failed_over => 0, rejoined => 0);

	die "bench: TLS is not as it was asked for\n" if $cluster->sql($old,
		'SELECT DISTINCT ssl FROM pg_stat_replication JOIN pg_stat_ssl USING (pid)') ne ($cluster->{plain} ? 'f' : 't');
	$cluster->sql($old, 'CHECKPOINT') if $option{scale};
	my $history = "SELECT pg_relation_size('pgbench_history')";
	my $history_before = $option{scale} && $cluster->sql($old, $history);
	my ($load) = $poolers ? $poolers->start_load($option{rate}) : $option{scale} && start_pgbench();
	my $refused = @{ $prober->{refused} };
	pump($option{'quiet-s'} // ($load ? LOAD_S : 0));
	die "the leader has changed without a fault\n" if first_by_another($old->{name}, $healthy, $prober);
	$result{refused_without_fault} = grep { $_->[2] eq $old->{name} } splice(@{ $prober->{refused} }, $refused);
	wait_for('pgbench to write; see its log', 60, sub { $cluster->sql($old, $history) != $history_before }, \&idle)
		if $load;
	$result{wal_mb} = $cluster->sql($old, WAL_MB_SQL) if $load;
	await_work($old);
	$old->{starts} = 0;
	my ($began, $began_wall) = (now(), Time::HiRes::time());
	$result{fault_at} = wall_clock();
	inject($old);
	my $first = await_another($old, $began, $prober);
	$result{failed_over} = 1;
	$result{new} = $first->[2];
	$result{outage_s} = $first->[0] - $began;
	$result{"${_}_s"} = await_another($old, $began, $client{$_})->[0] - $began for @kinds;
	$result{pooler_return_s} = $poolers->await_write($cluster->member($result{new})) - $first->[0] if $fills_pool;
	stay_away($option{'away-s'} // ACKED_S) if !$ends_itself{$fault};
	$cluster->follow($old, $cluster->member($result{new})) if $cluster->can('follow');
	my $undone = $ends_itself{$fault} ? $began : undo($old);

	my $streaming = wait_for("$old->{name} to stream again", REJOIN_S, sub {
		my ($primary) = grep { $prober->{state}{$_} eq 'primary' && $_ ne $old->{name} } keys %{ $prober->{state} };
		my $at = $primary && $prober->{streams}{$primary}{ $old->{name} };
		return $at && $at > $undone ? $at : undef;
	}, \&idle);
	$result{rejoined} = 1;
	$result{rejoin_s} = $streaming - $undone;
	$cluster->await_ready($cluster->member($result{new}));
	$result{ready_s} = now() - $undone;
	$result{first_start_failed} = $old->{starts} > 1 ? 1 : 0;
	@result{qw(client_errors slowest_s)} = $poolers->finish_load($began_wall, \&idle) if $poolers;
	kill('KILL', -$load) if $load && !$poolers;
	%result = (%result, phases($cluster->member($result{new}), $began_wall));
	pump(1);

	my @acks = @{ $prober->{acks} };
	my ($roamed) = grep { $_->[1] eq 'any' && $_->[0] >= $first->[0] && $_->[2] ne $old->{name} } @acks;
	$result{roaming_s} = $roamed->[0] - $began if $roamed;
	$result{gap_s} = $first->[0] - (grep { $_->[0] < $first->[0] } @acks)[-1][0];
	$result{slowest_over_gap_s} = $result{slowest_s} - $result{gap_s} if $poolers;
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
	$new->await_ready($leader);
	$new->program($leader, qw(config set --data), $leader->{dir}, @{ $option{set} }) if $option{set}
		&& ref $new eq 'Bench';
	run_ok("$new->{work}/load.log", $new->outside("$ENV{BIN}/pgbench", qw(-i -q -s), $option{scale},
		$new->conninfo($leader))) if $option{scale};
	$new->sql($leader, 'CREATE TABLE haops_bench (client text, seq bigint, PRIMARY KEY (client, seq))');
}
$poolers = Poolers->new($clusters[0], $option{pooler}, full => $fills_pool, readers => $option{readers})
	if $option{pooler};
my %repair = (rewinds => qr/pg_haops rejoin: rewinding to/, clones => qr/pg_haops rejoin: copied 100 %/);
my %in_setup = map { $_ => count_logged($repair{$_}) } keys %repair;		# which restarts all members at once
my (@results, %results_of, $aborted);
for my $turn (0 .. $option{runs} * @clusters - 1)
{
	my $number = 1 + int($turn / @clusters);

	turn_to($clusters[ $turn % @clusters ]);
	my $result = eval { run($number) };
	if (!$result)
	{
		say_error("run $number: $@");
		$aborted = 1;
		last;
	}
	push @{ $cluster->{label} ? $results_of{ $cluster->{label} } //= [] : \@results }, $result;
	say_error(sprintf(
		'run %d: %s: %s -> %s, outage %.3f s (roaming client %.3f s), back after %.3f s, %d acknowledged, %d dual, ' .
		'%d lost, ready after %.1f s', @$result{qw(run fault_at old new outage_s)}, $result->{roaming_s} // -1,
		@$result{qw(rejoin_s acked dual_acks lost_acks ready_s)}));
	say_error(sprintf('run %d: %d client errors, write gap %.3f s, slowest transaction %.3f s',
		@$result{qw(run client_errors gap_s slowest_s)})) if $poolers;
}
$prober->end;

my %summary = (fault => $fault, mode => $option{mode}, topology => $option{topology}, runs => $option{runs},
	(map { $_ => total($_, @results) } qw(failed_over rejoined dual_acks lost_acks acked)),
	(map { $_ => total($_, @results) } qw(first_campaign_won campaign_repeated)),
	(map { $_ => total($_, @results) } qw(first_start_failed refused_without_fault)),
	map { my $what = $_; $_ => spread(map { $_->{$what} } @results) } qw(outage_s gap_s rejoin_s roaming_s),
	qw(elected_s promote_s open_s ready_s wal_mb),
	map { "${_}_s" } @kinds, $poolers ? qw(slowest slowest_over_gap) : (), $fills_pool ? 'pooler_return' : ());
@summary{qw(pooler client_errors)} = ($option{pooler}, total('client_errors', @results)) if $poolers;
$summary{$_} = count_logged($repair{$_}) - $in_setup{$_} for keys %repair;
for my $label (keys %results_of)
{
	for my $what (qw(outage gap), $label eq 'bare' ? () : 'rejoin', $label =~ /bare|patroni/ ? () : 'ready')
	{
		my $theirs = $summary{"${label}_${what}_s"} = spread(map { $_->{"${what}_s"} } @{ $results_of{$label} });
		$summary{"${label}_${what}_ratio"} = sprintf('%.3f', $summary{"${what}_s"}{median} / $theirs->{median}) + 0;
	}
}
$summary{tls_ratio} = $summary{plain_outage_ratio} if $results_of{plain};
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
		for qw(gap elected promote open rejoin ready), @kinds, $poolers ? qw(slowest slowest_over_gap) : (),
		$fills_pool ? 'pooler_return' : ();
	printf("%d client errors\n", $summary{client_errors}) if $poolers;
	printf("%s: median %.3f s; ours / that %.3f\n", tr/_/ /r, $summary{"${_}_s"}{median}, $summary{"${_}_ratio"})
		for map { /^(.*_(?:outage|gap|rejoin|ready))_ratio$/ } sort keys %summary;
}

# The clusters "witness" and "plain" run this build too, so the same guarantees hold for them.
my @ours = (@results, map { @{ $results_of{$_} // [] } } qw(witness plain));
my $good = !$aborted && total('dual_acks', @ours) == 0 && ($option{mode} eq 'async' || total('lost_acks', @ours) == 0);
$good = 0 if $summary{client_errors} && $fault =~ /^(?:switchover|rolling)$/;
exit($good ? 0 : 1);
