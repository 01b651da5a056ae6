# HaFaultyNeighbour.pm: builds faulty_neighbour.c for the PostgreSQL under test.
package HaFaultyNeighbour;

use strict;
use warnings;
use Carp;
use File::Basename ();
use HaOps;

# Returns the line of postgresql.conf with which a server finds the library "faulty_neighbour".
sub build
{
	my $here = File::Basename::dirname(__FILE__);
	my $dir = File::Temp::tempdir('neighbour_XXXXXX', TMPDIR => 1, CLEANUP => 1);
	my $include = HaOps->run_ok(qw(pg_config --includedir-server)) =~ s/\n//r;
	my ($status, undef, $errors) = HaOps->run($ENV{CC} // 'cc', qw(-shared -fPIC -D_GNU_SOURCE -w), "-I$here/../../src",
		"-I$include", '-o', "$dir/faulty_neighbour.so", "$here/faulty_neighbour.c");

	croak "could not compile faulty_neighbour.c: $errors" if $status != 0;
	return "dynamic_library_path = '\$libdir:$dir'\n";
}

1;
