#
# ChaosFaults.pm: what test/soak/chaos does to a cluster.
#
# Each kind of fault is begun by a function of (cluster, victim, leader, seconds), which returns the function that
# undoes it, or nothing when it is over at once. Which members it may hinder is said beside it: the victim, nobody
# (`harmless`), or all of them (`all`), until it is undone; a leader is asked for only from the others.
# `restarts`: the server ends and its machine survives. `silent`: a leader has no chance to resign.
#
package ChaosFaults;

use strict;
use warnings;
use IO::Socket::UNIX;
use List::Util ();
use POSIX ();
use Time::HiRes ();

my %kind;

# Kinds that this machine can do, in an order that does not depend on the run.
sub kinds { my ($network) = @_; return grep { $network || !$kind{$_}{network} } sort keys %kind }

# What is done next: four numbers for every fault, so that a seed gives the same ones whatever the cluster does.
sub draw
{
	my ($network) = @_;
	my @kinds = kinds($network);
	my @number = map { rand() } 1 .. 4;

	return {
		kind => $kinds[ $number[0] * @kinds ],
		whom => $number[1],					# below one half: the leader
		seconds => 0.1 * 100**$number[2],	# 0.1 to 10 s, as often below 1 s as above
		pause => -4 * log(1 - $number[3]),	# before the next one: 4 s on average, now and then half a minute
	};
}

# Begins it. Returns { what, victim, hinders => [names], undo, restarts, silent }.
sub begin
{
	my ($cluster, $fault, $leader) = @_;
	my $kind = $kind{ $fault->{kind} };
	my @standbys = $cluster->others($leader);
	my $victim = $kind->{leader} || !$kind->{standby} && $fault->{whom} < 0.5 ? $leader
	  : $standbys[ $fault->{whom} * 1000 % 2 ];
	$victim = $fault->{victim} // $victim;
	my $undo = $kind->{begin}->($cluster, $victim, $leader, $fault->{seconds});
	my @hinders = $kind->{harmless} ? () : $kind->{all} ? $cluster->names : ($victim);

	return { what => "$fault->{kind} $victim", victim => $victim, hinders => \@hinders, undo => $undo,
		%$kind{qw(restarts silent)} };
}

# ---- Processes ----

sub stop_processes
{
	my (@pids) = @_;
	kill 'STOP', @pids;
	return sub { kill 'CONT', @pids };
}

sub stop_titled
{
	my ($pattern) = @_;
	return sub { my ($cluster, $victim) = @_; return stop_processes($cluster->titled($victim, $pattern)) };
}

# The second look finds what was made before the postmaster stopped.
sub freeze
{
	my ($cluster, $victim) = @_;
	kill 'STOP', $cluster->everything($victim);
	return stop_processes($cluster->everything($victim));
}

sub power_off
{
	my ($cluster, $victim, $leader, $seconds) = @_;

	if ($cluster->net)
	{
		$cluster->net->unplug($victim);
		$cluster->{unplugged}{$victim} = 1;
	}
	$cluster->stay_away($victim, $seconds);
	kill 'STOP', $cluster->everything($victim);
	kill 'KILL', $cluster->everything($victim);
	return sub { $cluster->stay_away($victim, 0) };
}

sub crash_backend
{
	my ($cluster, $victim) = @_;
	my @backends = $cluster->titled($victim, qr/\[local\]/);

	kill 'KILL', $backends[-1] if @backends;
	return;
}

sub stop_server
{
	my ($cluster, $victim, $leader, $seconds) = @_;

	$cluster->stay_away($victim, $seconds);
	$cluster->order('pg_ctl', '-D', $cluster->data($victim), '-m', 'fast', 'stop');
	return sub { $cluster->stay_away($victim, 0) };
}

$kind{'kill postmaster'} = { begin => sub { kill 'KILL', $_[0]->postmaster($_[1]) || return; return } };
$kind{'power off'} = { begin => \&power_off };
$kind{freeze} = { begin => \&freeze };
$kind{'freeze ha worker'} = { begin => stop_titled(qr/pg_haops ha /) };
$kind{'freeze WAL senders'} = { begin => stop_titled(qr/walsender/), leader => 1, all => 1 };
$kind{'freeze startup process'} = { begin => stop_titled(qr/: startup/), standby => 1 };
$kind{'freeze checkpointer'} = { begin => stop_titled(qr/: checkpointer/) };
$kind{'crash backend'} = { begin => \&crash_backend };
$kind{'stop'} = { begin => \&stop_server };
$kind{'restart'} = { begin => sub { stop_server(@_[ 0 .. 2 ], 0); return } };

# The standby's WAL receiver stands still and runs in turn, for these times.
sub stutter
{
	my ($stopped_s, $running_s) = @_;
	return sub {
		my ($cluster, $victim) = @_;
		my @receivers = $cluster->titled($victim, qr/walreceiver/) or return;
		my $pid = fork() // die "fork: $!\n";

		while ($pid == 0)
		{
			kill('STOP', @receivers) or POSIX::_exit(0);
			Time::HiRes::sleep($stopped_s);
			kill 'CONT', @receivers;
			Time::HiRes::sleep($running_s);
		}
		return sub { kill 'KILL', $pid; waitpid($pid, 0); kill 'CONT', @receivers };
	};
}

$kind{'slow standby'} = { begin => stutter(0.7, 0.01), standby => 1 };
$kind{'flapping standby'} = { begin => stutter(1.5, 1.5), standby => 1 };

# ---- Disk, network, archive ----

sub spoil_disk
{
	my ($mode) = @_;
	return sub {
		my ($cluster, $victim) = @_;
		$cluster->set_disk($victim, $mode);
		return sub { $cluster->set_disk($victim, '-') };
	};
}

# One way, the other way, or both.
sub cut
{
	my (@ways) = @_;
	return sub {
		my ($cluster, $victim) = @_;
		return if $cluster->{unplugged}{$victim} || $cluster->{cut}{$victim}++;
		$cluster->net->cut($victim, map { $_ => [ $cluster->others($victim) ] } @ways);
		return sub { delete $cluster->{cut}{$victim}; $cluster->net->heal($victim) };
	};
}

# As when the switch restarts. The links return one after another.
sub cut_all
{
	my ($cluster) = @_;
	my @undo = map { cut(qw(in out))->($cluster, $_) } $cluster->names;

	return sub { $_->() for List::Util::shuffle(@undo); return };
}

# The machine boots, and its address comes a few seconds after its server.
sub boot_before_address
{
	my ($cluster, $victim, $leader) = @_;

	power_off($cluster, $victim, $leader, 0);
	$cluster->net->remove_address($victim);
	return sub { $cluster->net->add_address($victim) };
}

sub hang_archive
{
	my ($cluster, $victim) = @_;
	my $file = $cluster->archive_file($victim);

	open(my $out, '>', $file) or die "$file: $!\n";
	close $out;
	return sub { unlink $file };
}

$kind{'disk hangs'} = { begin => spoil_disk('w') };
$kind{'disk flushes nothing'} = { begin => spoil_disk('f') };
$kind{'disk full'} = { begin => spoil_disk('n') };
$kind{'cut off'} = { begin => cut(qw(in out)), network => 1 };
$kind{'late address'} = { begin => \&boot_before_address, network => 1, silent => 1 };
$kind{'all links down'} = { begin => \&cut_all, network => 1, all => 1, silent => 1 };
$kind{'hears nobody'} = { begin => cut('in'), network => 1 };
$kind{'is not heard'} = { begin => cut('out'), network => 1 };
$kind{'restore_command hangs'} = { begin => \&hang_archive, standby => 1 };

$kind{$_}{restarts} = 1 for 'kill postmaster', 'crash backend', 'stop', 'restart';
$kind{$_}{silent} = 1 for 'power off', 'freeze', 'cut off', 'is not heard';

# ---- Sessions ----

# Replay waits behind it, because the leader takes away what it reads.
sub long_report
{
	my ($cluster, $victim, $leader, $seconds) = @_;

	$cluster->order_sql($victim, 'BEGIN ISOLATION LEVEL REPEATABLE READ', 'SELECT count(*) FROM report',
		"SELECT pg_sleep($seconds)");
	$cluster->order_sql($leader, 'SELECT pg_sleep(0.1)', 'TRUNCATE report');
	return sub { return };		# it ends by itself
}

# Sockets that have logged in and do nothing.
sub use_up_connections
{
	my ($cluster, $victim) = @_;
	my $user = getpwuid($>);
	my $words = pack('N(Z*)*', 196608, 'user', $user, 'database', 'postgres', '');
	my @sockets;

	for (1 .. 110)			# max_connections is 100
	{
		my $socket = IO::Socket::UNIX->new(Timeout => 1,
			Peer => "$cluster->{dir}/.s.PGSQL." . $cluster->node($victim)->{port}) or last;
		syswrite $socket, pack('N', 4 + length $words) . $words;
		push @sockets, $socket;
	}
	return sub { @sockets = () };
}

$kind{'long report'} = { begin => \&long_report, standby => 1 };
$kind{'connections used up'} = { begin => \&use_up_connections, leader => 1, all => 1 };

# ---- Operators ----

sub program
{
	my ($cluster, $member, $command, @options) = @_;
	return $cluster->order('pg_haops', $command, @options, '--data', $cluster->data($member));
}

# Until it has been told to go on; a cluster that is still paused at the end of a round is healed by the test.
sub pause
{
	my ($cluster, $victim) = @_;
	program($cluster, $victim, 'pause', '--timeout', 1);
	return sub { program($cluster, $victim, 'resume', '--timeout', 30); return };
}

sub set_sync
{
	my ($cluster, $victim, $leader, $seconds) = @_;
	my ($wanted, $least) = @{ $cluster->{sync} };

	$wanted = $seconds < 1 ? 1 : 2 if $wanted > 0;
	$cluster->order_sql($leader, "SELECT haops.set_sync($wanted, $least)");
	return;
}

sub set_priority
{
	my ($cluster, $victim, $leader, $seconds) = @_;
	$cluster->order_sql($leader, "SELECT haops.set_priority('$victim', " . (1 + int $seconds * 20) . ')');
	return;
}

# The supervisor tries to start the server meanwhile.
sub clone
{
	my ($cluster, $victim, $leader, $seconds) = @_;

	$cluster->stay_away($victim, 1);
	push @{ $cluster->{copying}{$victim} }, $cluster->order($cluster->inside($victim, 'sh', '-c',
			'pg_ctl -D "$0" stop && exec pg_haops rejoin --clone --patience 2 --data "$0"', $cluster->data($victim)));
	return;						# it ends by itself
}

sub statement
{
	my ($text) = @_;
	return sub { $_[0]->order_sql($_[1], $text); return };
}

sub change_limit
{
	my ($cluster, $victim, $leader, $seconds) = @_;
	$cluster->order_sql($victim, 'ALTER SYSTEM SET max_connections = ' . ($seconds < 1 ? 80 : 100));
	return;
}

# As when configuration management has put its own file back: the next start is without the library.
sub start_bare
{
	my ($cluster, $victim, $leader, $seconds) = @_;

	$cluster->stay_away($victim, $seconds + 1);
	$cluster->order($cluster->inside($victim, 'sh', '-c',
			'pg_ctl -D "$0" -t 1 stop && exec timeout -s INT $1 postgres -D "$0" -c shared_preload_libraries= ' .
				'-c primary_conninfo=', $cluster->data($victim), $seconds));
	return sub { return };
}

$kind{'other max_connections'} = { begin => \&change_limit, harmless => 1 };
$kind{'start without library'} = { begin => \&start_bare };
$kind{'rotate-key'} = { begin => sub { program(@_[ 0, 1 ], 'rotate-key'); return }, harmless => 1 };
$kind{switchover} = { harmless => 1,
	begin => sub { push @{ $_[0]{switchovers} }, program(@_[ 0, 1 ], 'switchover'); return } };
$kind{clone} = { begin => \&clone, standby => 1 };
$kind{pause} = { begin => \&pause, all => 1 };
$kind{set_sync} = { begin => \&set_sync, harmless => 1 };
$kind{set_priority} = { begin => \&set_priority, harmless => 1 };
$kind{checkpoint} = { begin => statement('CHECKPOINT'), harmless => 1 };
$kind{pg_switch_wal} = { begin => statement('SELECT pg_switch_wal()'), harmless => 1, leader => 1 };

# ---- Breaches ----

# What breaks a claim for certain, so that the judges of this test are judged themselves: rows that somebody deletes, a
# second primary, members that stay away.
my %breach = (
	rows => sub {
		my ($cluster, $leader) = @_;
		$cluster->sql($leader, 'DELETE FROM haops_bench WHERE seq % 10 = 0');
	},
	primary => sub {
		my ($cluster, $leader, $standby) = @_;
		$cluster->stay_away($standby, 1000);
		$cluster->kill_postmaster($standby);
		$cluster->spawn($standby, 'postgres', '-D', $cluster->data($standby), '-c', 'shared_preload_libraries=',
			'-c', 'primary_conninfo=', '-c', 'restore_command=');
		$cluster->until_true(sub { defined $cluster->sql_or_error($standby, 'SELECT pg_promote()') },
			'a second primary');
	},
	away => sub {
		my ($cluster, $leader, @standbys) = @_;
		for my $name ($leader, @standbys)
		{
			$cluster->stay_away($name, 1000);
			$cluster->kill_postmaster($name);
		}
	},
);

sub breaches { return sort keys %breach }

sub breach
{
	my ($cluster, $which, $leader) = @_;
	$breach{$which}->($cluster, $leader, $cluster->others($leader));
	return;
}

1;
