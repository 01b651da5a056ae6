# The story of 330_neighbours.pl, with the extensions that only Debian 13 has added. Their schedulers outlast a time
# without a majority, and a session can load PostGIS late. `test/run crowd` runs this test there.
use strict;
use warnings;
use HaNeighbours;
use Test::More;

my @all = (HaNeighbourJobs::common(), HaNeighbourJobs::crowd());
my @missing = grep { !HaNeighbourJobs::is_installed($_) } @all;

plan skip_all => "no @missing: test/run crowd" if @missing;
for my $place (qw(before after))
{
	subtest "they are loaded $place pg_haops" => sub { HaNeighbours->new($place => \@all)->story } or last;
}

# This cluster does not preload PostGIS, and its lease ends early in the 15 seconds without a majority.
my $cluster = HaNeighbours->new(before => ['timescaledb'], after => ['pg_squeeze'],
	options => 'pg_haops.election_timeout = 3s');

$cluster->part('PostGIS is loaded after a commit' => sub {
		$cluster->in(app => 'CREATE EXTENSION postgis');
		$cluster->close_sessions;
		$cluster->begin_round;
		HaNeighbourJobs::check('postgis', $cluster);
	});

$cluster->part('the leader has no majority for 15 seconds' => sub {
		my $witness = $cluster->{witnesses}{w1}{pid};
		my $squeezer = $cluster->in(postgres =>
			  "SELECT pid FROM pg_stat_activity WHERE backend_type = 'squeeze worker'");

		# A synchronous commit would wait for the frozen standby, and so never meet the end of the lease.
		$cluster->run_ok(qw(pg_haops sync 0 --data), $cluster->data($cluster->primary));
		$cluster->until_ready($cluster->primary);
		HaNeighbourJobs::check('timescaledb', $cluster);
		$cluster->in(postgres => q{INSERT INTO squeeze.tables (tabschema, tabname, schedule)
			VALUES ('public', 'loose', (NULL, NULL, NULL, NULL, NULL))});
		$cluster->close_sessions;
		$cluster->freeze($cluster->standby);
		kill 'STOP', $witness;
		$cluster->pass_time(4);
		kill 'HUP', $squeezer;    # It wakes up, and writes a task for that table.
		$cluster->pass_time(11);
		kill 'CONT', $witness;
		$cluster->until_writable(undef, $cluster->primary);
		$cluster->thaw($cluster->standby);
		$cluster->until_row(postgres => 'squeeze.tasks', "pg_squeeze's scheduler has written its task");
		ok($cluster->lives($squeezer), 'and is still the same process');
		$cluster->begin_round;
		HaNeighbourJobs::check($_, $cluster) for qw(timescaledb pg_squeeze);
	});
$cluster->end;
done_testing();
