# Beside common extensions, loaded before or after pg_haops, no process crashes, monitoring has results, and each of
# those extensions does its job, also after a switchover and after a kill of the leader.
use strict;
use warnings;
use HaNeighbours;
use Test::More;

my @neighbours = HaNeighbourJobs::installed(HaNeighbourJobs::common());

for my $place (qw(before after))
{
	subtest "they are loaded $place pg_haops" => sub { HaNeighbours->new($place => \@neighbours)->story } or last;
}
done_testing();
