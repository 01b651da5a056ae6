# The lists of the surface have every line of the last release, so no line can go unnoticed together with its feature.
# Needs the build of rolling
use strict;
use warnings;
use HaRelease;
use HaSurface;
use Test::More;

my %listed = map { $_ => 1 } HaSurface::listed(), HaSurface::removed();

(my $version, $HaRelease::COMMIT) = @{ (HaRelease::releases('rolling'))[0] };
local $ENV{PATH} = HaRelease::path();
my ($lines, $cluster) = HaSurface::collect();
my %released = map { $_ => 1 } @$lines;

is($cluster->status('n1')->{software}, $version, "this is release $version");
is(join("\n", grep { !$listed{$_} && !/^json / } @$lines), '', 'all of its surface is listed');
is(join("\n", grep { !$released{$_} } HaSurface::removed()), '', 'and it has all that is listed as removed');
done_testing();
