#
# What test/soak/chaos does, which sets its environment up; see there.
#
use strict;
use warnings;
use ChaosApplication;
use ChaosCluster;
use ChaosFaults;
use ChaosLoss;
use File::Copy ();
use File::Path ();
use Getopt::Long;
use JSON::PP;
use List::Util qw(shuffle);
use POSIX ();
use Prober;
use Time::HiRes ();

use constant LEADER_S => 9;					# a leader is there again after three default election timeouts at most
use constant RECOVERY_S => 15;				# plus this, while the others wait for a resigned leader to recover
use constant HOLD_S => 0.3;					# a leader that is cut off holds its commits after so long
use constant BACK_S => 120;					# all members stream again after so long at most

# One process reads all answers, each with the time at which it reads it: two that came while it waited for a processor
# are told in the order of the clients. A leader's lease ends 0.2 election timeouts before anybody can replace it.
use constant LATE_S => 0.02;

my $hindrance = ChaosCluster::make_network();	# begins this program anew
my %rule = (auto => [ -1, 0 ], async => [ 0, 0 ], sync => [ 1, 0 ], strict => [ 1, 1 ]);
my %option = (seed => time % 1000000, 'election-timeout' => 3);
GetOptions(\%option, 'seed=i', 'mode=s', 'election-timeout=i', 'breach=s', 'application', 'json') or exit 2;
my $minutes = shift(@ARGV) // 60;
my @modes = $option{mode} ? ($option{mode}) : $option{application} ? 'auto' : qw(async auto strict);
die "--application needs synchronous commits\n" if $option{application} && $modes[0] eq 'async';
die "usage: see test/soak/chaos\n" if @ARGV || $minutes !~ /^\d+$/ || grep { !$rule{$_} } @modes;
die "--breach is one of: @{[ChaosFaults::breaches()]}\n"
  if defined $option{breach} && !grep { $_ eq $option{breach} } ChaosFaults::breaches();
my $out = $option{json} ? \*STDERR : \*STDOUT;
$out->autoflush(1);
my $soon_s = 3 * $option{'election-timeout'};	# how often a leader takes longer than this is counted
my %drawn;
my %figure = (slow => 0, clones => 0);
my ($passed, $failed) = (0, 0);

sub now { return Prober::now() }

# With the time as the servers' logs have it.
sub report
{
	my ($format, @values) = @_;
	my $ms = int(Time::HiRes::time() * 1000);
	printf $out "%s.%03d $format\n", POSIX::strftime('%H:%M:%S', gmtime($ms / 1000)), $ms % 1000, @values;
	return;
}

# One claim in one round: it holds when there is no sentence against it.
sub judge
{
	my (@broken) = @_;
	report('BROKEN: %s', $_) for @broken;
	@broken ? $failed++ : $passed++;
	return;
}

#
# A cluster and its clients
#

sub build
{
	my ($mode) = @_;
	my $cluster = ChaosCluster->new(nodes => 3, options => <<~"END");
		pg_haops.election_timeout = $option{'election-timeout'}s
		pg_haops.heartbeat_interval = 100ms
		pg_haops.fence_wait = 100ms
		pg_haops.stall_limit = 2s
		log_timezone = 'UTC'
		wal_level = logical
		@{[ $option{application} ? ChaosApplication::SETTINGS : '' ]}
		END
	my $leader = $cluster->until_writable;

	$cluster->{sync} = $rule{$mode};
	$cluster->sql($leader, $_) for 'CREATE EXTENSION pg_haops', 'CREATE TABLE report (i int)',
	  'CREATE TABLE haops_bench (client text, seq bigint, PRIMARY KEY (client, seq))',
	  "SELECT pg_create_logical_replication_slot('cdc', 'test_decoding')",
	  "SELECT haops.set_sync($rule{$mode}[0], $rule{$mode}[1])";
	$cluster->until_streaming($_, $leader) for $cluster->others($leader);
	my $application = $option{application} && ChaosApplication->new($cluster, $leader);

	# Each leader writes on a timeline of its own: it tells whose acknowledgement a row has.
	my $prober = Prober->new(log => "$cluster->{dir}/prober.log", command => [ "$ENV{PLACE}/prober",
		'--interval-ms', 10, '--returning', q{left(pg_walfile_name(pg_current_wal_insert_lsn()), 8) || ' ' || }
		  . q{(SELECT coalesce(max(seq), -1) FROM haops_bench WHERE client = 'any')},
		map { "$_=host=$cluster->{dir} port=" . $cluster->node($_)->{port} . ' dbname=postgres' } $cluster->names ]);
	return { mode => $mode, cluster => $cluster, prober => $prober, leader => $leader, held => {}, refused => {},
		first => {}, hindered => [], faults => [], last => now(), application => $application,
		loss => ChaosLoss->new($option{'election-timeout'}) };
}

# A member that an operator has stopped to copy it anew is not up until his command has ended.
sub hinder_copied
{
	my ($run) = @_;
	my $cluster = $run->{cluster};

	for my $name ($cluster->names)
	{
		my $pids = $cluster->{copying}{$name} // next;
		my ($last) = grep { $_->{name} eq $name } reverse @{ $run->{hindered} };

		@$pids = grep { $cluster->lives($_) } @$pids;
		$last->{to} = now() if @$pids && $last && defined $last->{to};
	}
	return;
}

sub pump
{
	my ($run, $seconds) = @_;
	$run->{prober}->pump($seconds, sub { $run->{cluster}->supervise });
	$run->{application}->supervise if $run->{application};
	hinder_copied($run);
	my $last = $run->{prober}{acks}[-1];
	$run->{leader} = $last->[2] if $last;
	return;
}

sub keep_logs
{
	my ($run) = @_;
	my $to = "$ENV{PLACE}/work/logs/$run->{mode}-$run->{number}";

	$run->{prober}->end;
	File::Path::make_path($to);
	File::Copy::copy($_, $to) for glob "$run->{cluster}{dir}/*.log";
	return;
}

#
# Faults
#

sub begin_fault
{
	my ($run, $fault) = @_;
	my $from = now();
	my $begun = ChaosFaults::begin($run->{cluster}, $fault, $run->{leader});
	my @hindrances = map { { name => $_, from => now(), to => now() } } @{ $begun->{hinders} };

	report('%s%s%s', $begun->{what}, $begun->{what} =~ /\b$run->{leader}$/ ? ' (leader)' : '',
		$begun->{undo} ? sprintf(', %.1f s', $fault->{seconds}) : '');
	$drawn{ $fault->{kind} }++;
	push @{ $run->{hindered} }, @hindrances;
	my $record = { %$begun{qw(what victim restarts silent)}, %$fault{only_lag}, from => $from, to => now() };
	push @{ $run->{faults} }, $record if @hindrances;
	return if !$begun->{undo};
	delete $_->{to} for @hindrances;
	return { undo => $begun->{undo}, until => now() + $fault->{seconds}, hindrances => [ @hindrances, $record ] };
}

sub end_fault
{
	my ($active) = @_;
	$active->{undo}->();
	$_->{to} = now() for @{ $active->{hindrances} };
	return;
}

# Two at a time at most.
sub disturb
{
	my ($run, $seconds) = @_;
	my $end = now() + $seconds;
	my $fault = ChaosFaults::draw($run->{cluster}->net);
	my $due = now() + $fault->{pause};
	my @active;

	while (now() < $end)
	{
		pump($run, 0.02);

		my $now = now();		# read once: to end one fault takes time, in which another falls due
		end_fault($_) for grep { $_->{until} <= $now } @active;
		@active = grep { $_->{until} > $now } @active;
		next if now() < $due || @active > 1;
		push @active, grep { $_ } begin_fault($run, $fault);
		$fault = ChaosFaults::draw($run->{cluster}->net);
		$due = now() + $fault->{pause};
	}
	end_fault($_) for @active;
	return;
}

#
# Sequences that random faults almost never produce. Each begins with a healthy cluster.
#

sub begin_on
{
	my ($run, $victim, $kind, $seconds, @more) = @_;
	return begin_fault($run, { kind => $kind, victim => $victim, whom => 0, seconds => $seconds, @more });
}

# Standbys go on voting and receive no WAL. Returns the fault, which is still active.
sub stall_replication
{
	my ($run, $seconds) = @_;
	my $stall = begin_on($run, $run->{leader}, 'freeze WAL senders', $seconds, only_lag => 1);

	pump($run, $seconds);
	return $stall;
}

# Long enough for a loss to exceed the bound, whatever the lease adds.
sub stale_seconds { return ChaosLoss::MAX_LOSS_S + $option{'election-timeout'} + 1 + rand 3 }

# One standby has been off, the other one may be stale too; then all lose power and boot in a random order.
sub cluster_power_loss
{
	my ($run) = @_;
	my $cluster = $run->{cluster};
	my ($absent) = shuffle($cluster->others($run->{leader}));
	my %off = ($absent => begin_on($run, $absent, 'power off', BACK_S));
	my $stall = rand() < 0.7 ? stall_replication($run, stale_seconds()) : pump($run, stale_seconds());

	$off{$_} //= begin_on($run, $_, 'power off', BACK_S) for $cluster->names;
	end_fault($stall) if $stall;
	for my $name (shuffle($cluster->names))
	{
		pump($run, keys %off > 1 ? rand 2 : 2 + rand 10);
		report('%s boots', $name);
		end_fault(delete $off{$name});
		$cluster->supervise;    # it counts as up from now on, and the next status call may block for seconds
	}
	return;
}

# All are stopped cleanly in a random order while clients write, and start in another one; the last may come very late.
sub site_shutdown
{
	my ($run) = @_;
	my $cluster = $run->{cluster};
	my %off;

	for my $name (shuffle($cluster->names))
	{
		$off{$name} = begin_on($run, $name, 'stop', BACK_S);
		pump($run, rand() < 0.5 ? rand 0.3 : rand 3);
	}
	pump($run, 0.1) while grep { $cluster->lives($cluster->{server}{$_}) } $cluster->names;
	for my $name (shuffle($cluster->names))
	{
		pump($run, keys %off > 1 ? rand 2 : rand 25);
		report('%s boots', $name);
		end_fault(delete $off{$name});
		$cluster->supervise;
	}
	return;
}

sub switch_reboot
{
	my ($run) = @_;
	my $seconds = 1 + rand 10;
	my $outage = begin_on($run, $run->{leader}, 'all links down', $seconds);

	pump($run, $seconds);
	end_fault($outage);
	return;
}

# Runs a sequence that may cost no commit in any mode. Returns what is wrong.
sub run_lossless
{
	my ($run, $name, $sequence) = @_;
	my $from = @{ $run->{prober}{acks} };

	pump($run, $option{'election-timeout'});	# so that it is judged alone
	$sequence->($run);
	$figure{$name}++;
	my @ill = await_health($run);
	return @ill if @ill;
	my @acks = @{ $run->{prober}{acks} };
	my %there = map { $_ => 1 } split(/\n/, $run->{cluster}->sql($run->{leader},
			"SELECT client || ' ' || seq FROM haops_bench"));
	my $lost = grep { !$there{"$_->[1] $_->[3]"} } @acks[ $from .. $#acks ];
	return $lost ? "$lost acknowledged rows are missing after $name" : ();
}

# R60: the leader is cut off three times, for shorter or longer than its lease. Returns what is wrong.
sub run_short_cuts
{
	my ($run) = @_;

	for my $seconds (map { $option{'election-timeout'} * $_ } 0.1 + rand 0.3, 0.5 + rand 0.7, 1.2 + rand 1)
	{
		pump($run, $option{'election-timeout'});
		my $leader = $run->{leader};
		my $cut = begin_on($run, $leader, 'cut off', $seconds);
		my $began = now();

		pump($run, $seconds);
		my $late = grep { $_->[2] eq $leader && $_->[0] > $began + HOLD_S } @{ $run->{prober}{acks} };
		end_fault($cut);
		$figure{short_cuts}++;
		return "$leader has acknowledged $late commits more than @{[ HOLD_S ]} s after it was cut off" if $late;
		my @ill = await_health($run);
		return @ill if @ill;
	}
	return;
}

# Some or all machines boot, and get their addresses later. Each must then listen there.
sub boot_before_addresses
{
	my ($run) = @_;
	my $seconds = 2 + rand 6;
	my @names = (shuffle($run->{cluster}->names))[ 0 .. rand 3 ];
	my @faults = map { begin_on($run, $_, 'late address', $seconds) } @names;

	pump($run, $seconds);
	end_fault($_) for @faults;
	$figure{late_addresses} += @names;
	my @ill = await_health($run);
	return @ill if @ill;
	return map { "$_ does not listen at its address" } grep {
		($run->{cluster}->run(qw(pg_isready -h), $run->{cluster}->host($_), '-p', $run->{cluster}->node($_)->{port}))[0]
	} $run->{cluster}->names;
}

# The leader fails in one of these ways while all standbys lag.
sub fail_ahead_of_standbys
{
	my ($run, $lag_s, $away_s, @kinds) = @_;
	my $kind = $kinds[ rand @kinds ];
	my $leader = $run->{leader};
	my @senders = $run->{cluster}->titled($leader, qr/walsender/);
	my $stall = stall_replication($run, $lag_s);
	my $failure = begin_on($run, $leader, $kind, $away_s);

	kill 'KILL', @senders if !$failure;		# after a crash they must not deliver the rest
	end_fault($stall);
	pump($run, $failure ? $away_s : 1);
	end_fault($failure) if $failure;
	return;
}

# Returns what is wrong if the cluster does not heal in between.
sub run_sequences
{
	my ($run, $number) = @_;

	my @ill = await_health($run);
	@ill = run_lossless($run, site_shutdowns => \&site_shutdown) if !@ill;
	@ill = run_lossless($run, switch_reboots => \&switch_reboot) if !@ill && $run->{cluster}->net;
	@ill = run_short_cuts($run) if !@ill && $run->{cluster}->net && $run->{mode} eq 'async';
	@ill = boot_before_addresses($run) if !@ill && $run->{cluster}->net;
	return @ill if @ill;
	if ($number % 2 == 0)
	{
		cluster_power_loss($run);
	}
	elsif ($run->{mode} eq 'async')
	{
		fail_ahead_of_standbys($run, stale_seconds(), 6 + rand 6, 'power off', $run->{cluster}->net ? 'cut off' : ());
	}
	@ill = await_health($run);
	return @ill if @ill || $run->{mode} ne 'async';
	pump($run, $option{'election-timeout'});	# so that the next fault is judged alone
	fail_ahead_of_standbys($run, 0.5 + rand 3, rand 8, 'crash backend', 'kill postmaster', 'stop');
	return await_health($run);
}

#
# What must hold
#

# E29, E30: pages that no rewind repairs are the one reason for a clone that these faults can give. Only then is a
# member allowed to make it; with any other reason it stays away, and that is judged.
sub allow_needed_clones
{
	my ($run) = @_;
	my $cluster = $run->{cluster};

	for my $name ($cluster->names)
	{
		open(my $file, '<', $cluster->state_file($name, 'needs_clone')) or next;
		my ($why) = (<$file> // '') =~ /(.* pg_rewind cannot repair .*)/ or next;

		# After an interrupted rewind PostgreSQL does not run, so the operator follows the advice of the status.
		if (-e $cluster->dir . '/.s.PGSQL.' . $cluster->node($name)->{port})
		{
			$cluster->order_sql($name, 'ALTER SYSTEM SET pg_haops.auto_clone = on', 'SELECT pg_reload_conf()');
		}
		elsif (!grep { $cluster->lives($_) } @{ $cluster->{copying}{$name} })
		{
			ChaosFaults::clone($cluster, $name);
		}
		next if $run->{cloned}{"$name $why"}++;
		report('%s may clone itself: %s', $name, $why);
		$figure{clones}++;
	}
	return;
}

# Ends the operators' doings; the cluster heals by itself.
sub settle
{
	my ($run) = @_;
	my ($cluster, $mode) = @$run{qw(cluster mode)};

	for my $name ($cluster->names)
	{
		my $status = $cluster->status($name) // next;
		$cluster->order('pg_haops', 'resume', '--timeout', 50, '--data', $cluster->data($name)) if $status->{paused};
		last;
	}
	return;
}

# Returns what is wrong; nothing when a leader takes writes and all others stream from it.
sub await_health
{
	my ($run) = @_;
	my ($cluster, $prober) = @$run{qw(cluster prober)};
	my ($began, $since, $asked) = (now(), now(), 0);

	while (now() < $began + BACK_S)
	{
		if (now() > $asked + 5)
		{
			settle($run);
			allow_needed_clones($run);
			$asked = now();
		}
		pump($run, 0.1);

		# A switchover waits for a healthy target, and would end the judges' sessions.
		$cluster->{switchovers} = [ grep { $cluster->lives($_) } @{ $cluster->{switchovers} } ];
		$since = now() if !$prober->healthy || @{ $cluster->{switchovers} };
		return if now() > $since + 2;
	}
	for my $name ($cluster->names)
	{
		my ($status, $text, $error) = $cluster->run('pg_haops', 'status', '--data', $cluster->data($name));
		print $out "as $name sees it:\n$text$error";
	}
	my $streams = join(', ', keys %{ $prober->{streams}{ $run->{leader} } // {} }) || 'nobody';
	return sprintf('%d s after the last fault not all members are back: %s; from %s streams %s', BACK_S,
		join(', ', map { "$_ is $prober->{state}{$_}" } $cluster->names), $run->{leader}, $streams);
}

sub hindered
{
	my ($run, $name, $from, $to) = @_;
	return scalar grep { $_->{name} eq $name && $_->{from} <= $to && ($_->{to} // $to) >= $from } @{ $run->{hindered} };
}

# No acknowledgement between two moments, although two members were left alone for $limit_s within. In synchronous mode
# the last leader may have gone on without a standby that was away: then nobody can replace it. In asynchronous mode
# that holds when both standbys may be stale, and for a limited time when the leader may have resigned.
sub without_leader
{
	my ($run, $from, $to, $last, $limit_s) = @_;

	for my $start ($from, grep { $_ > $from } map { $_->{to} // () } @{ $run->{hindered} })
	{
		my $end = $start + $limit_s;
		next if $end > $to;
		my @well = grep { !hindered($run, $_, $start + 0.001, $end) } $run->{cluster}->names;
		next if @well < 2;
		if (!grep { $_ eq $last } @well)
		{
			my $stale = grep { hindered($run, $_, $from - LEADER_S, $end) } @well;
			my $resigned =
			  grep { $_->{victim} eq $last && !$_->{silent} && $_->{from} <= $end && $_->{to} >= $from - 1 }
			  @{ $run->{faults} };

			next if $run->{mode} ne 'async' ? $stale : $stale == @well || $resigned && $to < $end + RECOVERY_S;
		}
		return sprintf('no commit was acknowledged for %.1f s, though %s were well', $to - $from, join(' and ', @well));
	}
	return;
}

# Goes through the acknowledgements of a round; returns the sentences against claims 2 and 3, and the longest gap.
sub judge_times
{
	my ($run) = @_;
	my ($first, $last, $leader, $longest) = (@$run{qw(first last leader)}, 0);
	my (%late, @late, @gaps);

	for my $ack (@{ $run->{prober}{acks} })
	{
		my ($at, $client, $node, $seq, $warned, $timeline) = @$ack;

		push @gaps, without_leader($run, $last, $at, $leader, LEADER_S) if $at - $last > LEADER_S;
		for my $slow ($at - $last > $soon_s ? without_leader($run, $last, $at, $leader, $soon_s) : ())
		{
			report('slow, %.1f s ago: %s', now() - $last, $slow);
			$figure{slow}++;
		}
		$longest = $at - $last if $at - $last > $longest;
		($last, $leader) = ($at, $node);
		$first->{$timeline} //= { at => $at, node => $node };
		push @late, "$node and $first->{$timeline}{node} acknowledged on timeline $timeline"
		  if $first->{$timeline}{node} ne $node;
		for my $newer (grep { $_ gt $timeline && $at > $first->{$_}{at} + LATE_S } keys %$first)
		{
			push @{ $late{"$node on timeline $timeline after $first->{$newer}{node} on $newer"} },
			  sprintf('%s %d %.3f s', $client, $seq, $at - $first->{$newer}{at});
		}
	}
	push @late, map { 'late acknowledgements by ' . $_ . ': ' . join(', ', @{ $late{$_} }) } sort keys %late;
	push @gaps, without_leader($run, $last, now(), $leader, LEADER_S);
	$run->{last} = $last;
	return (\@late, \@gaps, $longest);
}

# Rows that were acknowledged and are missing; and rows that are there although an error said that they are not.
sub judge_rows
{
	my ($run) = @_;
	my ($cluster, $held, $refused) = @$run{qw(cluster held refused)};

	$held->{"$_->[1] $_->[3]"} = $_ for @{ $run->{prober}{acks} };
	$run->{loss}->record($_) for @{ $run->{prober}{acks} };
	for my $row (@{ $run->{prober}{refused} })
	{
		$refused->{"$row->[1] $row->[3]"} = $row->[4] if $row->[4] !~ /^(?:00000|08|57P)/;
	}
	my %there = map { $_ => 1 } split(/\n/, $cluster->sql($run->{leader},
			"SELECT client || ' ' || seq FROM haops_bench"));
	my @missing = sort grep { !$there{$_} } keys %$held;
	my @undead = sort grep { $there{$_} } keys %$refused;
	my %timelines = map { $held->{$_}[5] => 1 } @missing;
	my @excess = $run->{mode} eq 'async' ? $run->{loss}->violations({ %$held{@missing} }, $run->{faults}) : ();

	delete @$held{@missing};
	delete @$refused{@undead};
	my $some = join(', ', splice(@{ [@missing] }, 0, 10));
	return (scalar @missing, "$some (timelines " . join(', ', sort keys %timelines) . ')',
		@excess, map { "$_ was refused, and is there" } @undead);
}

# The standbys have the rows that the leader has, and no others.
sub judge_standbys
{
	my ($run) = @_;
	my ($cluster, $leader) = @$run{qw(cluster leader)};
	my $until = $cluster->sql($leader,
		"SELECT string_agg(format('client = %L AND seq <= %s', client, seq), ' OR ') "
		  . 'FROM (SELECT client, max(seq) AS seq FROM haops_bench GROUP BY client) AS m');
	my $query = "SELECT count(*) || ' ' || sum(hashtext(client || seq)) FROM haops_bench WHERE $until";
	my @different;

	for my $name ($cluster->others($leader))
	{
		my ($end, $here, $there) = (now() + 20);
		do
		{
			pump($run, 0.1);
			($here, $there) = map { $cluster->sql_or_error($_, $query) // $cluster->{error} } $leader, $name;
		} while ($here ne $there && now() < $end);
		push @different, "the rows of $name are not those of $leader: $there, $here" if $here ne $there;
	}
	return @different;
}

# A consumer that has slept through the faults gets every row that the leader has.
sub judge_consumer
{
	my ($run) = @_;
	my ($cluster, $leader) = @$run{qw(cluster leader)};
	my @rows = split(/\n/, $cluster->sql($leader, "SELECT client || ' ' || seq FROM haops_bench"));
	my $changes = $cluster->sql_or_error($leader,
		"SELECT data FROM pg_logical_slot_get_changes('cdc', NULL, NULL) WHERE data LIKE 'table public.haops_bench%'")
	  // return "the slot gives nothing: $cluster->{error}";

	$run->{decoded}{"$1 $2"} = 1 while $changes =~ /client\[text\]:'(\w+)' seq\[bigint\]:(\d+)/g;
	my @missed = grep { !$run->{decoded}{$_}++ } @rows;
	return @missed ? @missed . " rows were never decoded, the first is $missed[0]" : ();
}

# Faults, then none; true when the cluster has healed.
sub round
{
	my ($run, $number) = @_;
	my ($cluster, $prober) = @$run{qw(cluster prober)};

	srand($option{seed} * 1000 + $number);
	judge(run_sequences($run, $number)) if !$option{breach};
	disturb($run, $option{breach} ? 1 : 45 + rand 25);
	if ($option{breach})
	{
		ChaosFaults::breach($cluster, $option{breach}, $run->{leader});
		pump($run, 2 * LEADER_S);
	}
	my $ended = now();
	my @ill = await_health($run);
	my $healed = now() - $ended;
	my ($late, $gaps, $longest) = judge_times($run);
	my ($lost, $which, @wrong) = @ill ? (0, '') : judge_rows($run);
	my $acknowledged = @{ $prober->{acks} };

	@$prober{qw(acks refused)} = ([], []);	# what comes from now on belongs to the next round
	push @wrong, judge_standbys($run), judge_consumer($run) if !@ill;

	push @wrong, "$lost acknowledged rows are missing: $which" if $lost && $run->{mode} ne 'async';
	judge(@wrong);
	judge(@$late);
	judge(@$gaps, @ill);
	judge($run->{application}->judge_round(sub { pump($run, @_) })) if $run->{application} && !@ill;
	report('round %d, %s: %s leads; %d acknowledged, %d lost; longest time without a commit %.1f s; '
		  . 'healed after %.1f s',
		$number, $run->{mode}, $run->{leader}, $acknowledged, $lost, $longest, $healed);
	$figure{"acknowledged_$run->{mode}"} += $acknowledged;
	$figure{"lost_$run->{mode}"} += $lost;
	@$run{qw(hindered faults)} = ([], []);
	return !@ill;
}

#
# The whole
#

report('seed %d, %d minutes, %s', $option{seed}, $minutes,
	$hindrance ? "no cuts of the network: $hindrance" : 'cuts too');
my ($number, $began) = (0, now());
for my $i (0 .. $#modes)
{
	my $end = $began + $minutes * 60 * ($i + 1) / @modes;
	my $run;

	do
	{
		$number++;
		$run //= { %{ build($modes[$i]) }, number => $number };
		if (!round($run, $number))
		{
			keep_logs($run);
			die "the cluster has not healed\n" if $option{application};
			undef $run;
		}
	} while (now() + 60 < $end);
	if ($run && (my $application = $run->{application}))
	{
		judge($application->judge_crashes);
		judge($application->judge_memory(\&report));
		judge($application->judge_restore(\&report, keys %{ $run->{held} }));
	}
	keep_logs($run) if $run;
}

printf $out "%-24s %d\n", $_, $drawn{$_} // 0 for ChaosFaults::kinds(!$hindrance);
printf $out "%-24s %d\n", $_, $figure{$_} // 0 for qw(site_shutdowns switch_reboots);
print JSON::PP->new->canonical->encode({ %figure, seed => $option{seed}, rounds => $number, passed => $passed,
	failed => $failed, faults => \%drawn }), "\n" if $option{json};
print $out "chaos: $passed passed, $failed failed\n";
exit($failed ? 1 : 0);
