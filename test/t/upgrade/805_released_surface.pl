# test/surface.txt has every line of the releases, so a line cannot be removed together with its feature.
# Needs the build of rolling
use strict;
use warnings;
use HaRelease;
use HaSurface;
use Test::More;

my %listed = map { $_ => 1 } HaSurface::listed();

for my $release (HaRelease::releases('rolling'))
{
	(my $version, $HaRelease::COMMIT) = @$release;
	local $ENV{PATH} = HaRelease::path();
	my ($lines, $cluster) = HaSurface::collect();

	is($cluster->status('n1')->{software}, $version, "this is release $version");
	is(join("\n", grep { !$listed{$_} && !/^json / } @$lines), '', 'all of its surface is listed');
}
done_testing();
