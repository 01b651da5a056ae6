#
# Prober.pm: reads what bench/prober.c tells: acknowledgements, refusals, and what each node is.
#
package Prober;

use strict;
use warnings;
use Fcntl;
use IPC::Open2;
use Time::HiRes qw(clock_gettime CLOCK_MONOTONIC);

# Prober->new(command => ['.../prober', ...], log => 'a file for every line that it tells')
#
#     acks      [seconds, client, node, seq, warned, what --returning asked for]
#     refused   [seconds, client, node, seq, SQLSTATE]; 00000: the outcome is unknown
#     state     node => primary, standby or down
#     streams   node => { standby that streams from it => since when }
sub new
{
	my ($class, %args) = @_;
	my $self = bless { acks => [], refused => [], state => {}, streams => {}, buffer => '' }, $class;

	$self->{pid} = open2($self->{out}, $self->{in}, @{ $args{command} });
	fcntl($self->{out}, F_SETFL, O_NONBLOCK);
	fcntl($self->{out}, Fcntl::F_SETPIPE_SZ(), 1 << 20);	# clients go on while nobody reads
	if ($args{log})
	{
		open($self->{log}, '>', $args{log}) or die "$args{log}: $!\n";
	}
	return $self;
}

# Seconds of the clock that the prober tells, too.
sub now { return clock_gettime(CLOCK_MONOTONIC) }

# Takes in what has come within $seconds; $idle is called meanwhile.
sub pump
{
	my ($self, $seconds, $idle) = @_;
	my $until = now() + $seconds;

	do
	{
		my $ready = '';
		vec($ready, fileno($self->{out}), 1) = 1;
		select($ready, undef, undef, 0.02);
		$self->take;
		$idle->() if $idle;
	} while (now() < $until);
	return;
}

# Takes in what has come.
sub take
{
	my ($self) = @_;

	while (sysread($self->{out}, my $part, 65536))
	{
		$self->{buffer} .= $part;
		print { $self->{log} } $part if $self->{log};
	}
	$self->take_line($1) while $self->{buffer} =~ s/^(.*)\n//;
	return;
}

sub take_line
{
	my ($self, $line) = @_;
	my ($what, $us, @word) = split(' ', $line);
	my $at = $us / 1e6;

	push @{ $self->{acks} }, [ $at, @word ] if $what eq 'ack';
	push @{ $self->{refused} }, [ $at, @word ] if $what eq 'not';
	return if $what ne 'node';
	my ($node, $role, $standbys) = @word;
	my %now = map { $_ => 1 } grep { $_ ne '-' } split(',', $standbys);
	my $streams = $self->{streams}{$node} //= {};
	$self->{state}{$node} = $role;
	$streams->{$_} //= $at for keys %now;
	delete @$streams{ grep { !$now{$_} } keys %$streams };
	return;
}

# The one primary that acknowledged within the last half second and that all other nodes stream from; or undef.
sub healthy
{
	my ($self) = @_;
	my ($state, $last) = ($self->{state}, $self->{acks}[-1]);
	my @primaries = grep { $state->{$_} eq 'primary' } keys %$state;

	return if @primaries != 1 || grep { $_ eq 'down' } values %$state;
	my ($primary) = @primaries;
	return if !$last || $last->[2] ne $primary || $last->[0] < now() - 0.5;
	return if grep { $_ ne $primary && !$self->{streams}{$primary}{$_} } keys %$state;
	return $primary;
}

sub end
{
	my ($self) = @_;
	close($self->{in});
	waitpid($self->{pid}, 0);
	return;
}

1;
