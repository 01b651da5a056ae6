# test/surface.txt has every line of the last release, so a line cannot be removed together with its feature.
# Needs the build of eb54adda
use strict;
use warnings;
use HaRelease;
use HaSurface;
use Test::More;

$HaRelease::COMMIT = 'eb54adda';
local $ENV{PATH} = HaRelease::path();
my ($lines, $cluster) = HaSurface::collect();
my %listed = map { $_ => 1 } HaSurface::listed();

is($cluster->status('n1')->{software}, '1.0', 'this is the old release');
is(join("\n", grep { !$listed{$_} && !/^json / } @$lines), '', 'all of its surface is listed');
done_testing();
