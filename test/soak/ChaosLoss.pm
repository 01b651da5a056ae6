#
# ChaosLoss.pm: which acknowledged commits an asynchronous cluster may lose, judged from what its clients saw.
#
# An acknowledgement is [seconds, client, node, seq, warned, timeline, newest row of client "any" that its server had].
#
package ChaosLoss;

use strict;
use warnings;
use List::Util qw(max min);

use constant MAX_LOSS_S => 5;	# the default of pg_haops.max_failover_loss
use constant RESTART_S => 10;	# a leader that is started again within this time loses nothing

sub new
{
	my ($class, $election_timeout_s) = @_;
	return bless { timeout_s => $election_timeout_s, timelines => {} }, $class;
}

# Takes every acknowledgement, in order. An answer can be delayed, so it proves only that the leader held its lease at
# some time after the same client's previous answer.
sub record
{
	my ($self, $ack) = @_;
	my ($at, $client, $node, undef, undef, $id, $newest) = @$ack;
	my $timeline = $self->{timelines}{$id} //= { node => $node, first => $at, inherited => "any $newest", leased => 0 };

	$timeline->{leased} = max($timeline->{leased}, $timeline->{previous}{$client} // 0);
	$timeline->{previous}{$client} = $at;
	return;
}

# The earliest time at which the last leader that had this row can have been last heard. A leader that is cut off goes
# on acknowledging for a lease, 0.8 election timeouts.
sub last_heard
{
	my ($self, $ack, $lost) = @_;
	my $heard = $self->{timelines}{ $ack->[5] }{leased} - 0.8 * $self->{timeout_s};

	for my $id (grep { $_ gt $ack->[5] } keys %{ $self->{timelines} })
	{
		my $inherited = $lost->{ $self->{timelines}{$id}{inherited} } // next;
		next if $inherited->[5] ne $ack->[5] || $inherited->[0] < $ack->[0];
		$heard = max($heard, $self->last_heard([ (0) x 5, $id ], $lost));
	}
	return $heard;
}

# The crash or stop that ended a timeline, if nothing but replication lag interfered until the next one began.
sub sole_restart
{
	my ($self, $id, $faults) = @_;
	my $timeline = $self->{timelines}{$id};
	my $from = max(@$timeline{qw(first leased)}) - $self->{timeout_s};
	my $to = min(map { $self->{timelines}{$_}{first} } grep { $_ gt $id } keys %{ $self->{timelines} }) // return;
	my @near = grep { !$_->{only_lag} && $_->{from} <= $to && $_->{to} >= $from } @$faults;
	my $limit_s = min(RESTART_S, 3.5 * $self->{timeout_s});	# the others' wait shrinks with the election timeout

	return if !@near || grep { !$_->{restarts} || $_->{victim} ne $timeline->{node} } @near;
	return max(map { $_->{to} } @near) - $near[0]{from} <= $limit_s ? $near[0] : undef;
}

# $lost: "client seq" => acknowledgement. Returns a sentence for each violation.
sub violations
{
	my ($self, $lost, $faults) = @_;
	my (%by_timeline, @violations);

	push @{ $by_timeline{ $_->[5] } }, $_ for sort { $a->[0] <=> $b->[0] } values %$lost;
	for my $id (sort keys %by_timeline)
	{
		my ($oldest) = my @acks = @{ $by_timeline{$id} };
		my $what = @acks . " commits of $oldest->[2] on timeline $id are lost";
		my $age = $self->last_heard($oldest, $lost) - $oldest->[0];
		my $restart = $self->sole_restart($id, $faults);

		push @violations, sprintf('%s, the oldest from at least %.1f s before the leader was last heard', $what, $age)
		  if $age > MAX_LOSS_S;
		push @violations, "$what by \"$restart->{what}\", which its machine survived" if $restart;
	}
	return @violations;
}

1;
