#
# The checks of the source against the frozen update scripts, which define the SQL objects of each release.
#
package Released;

use strict;
use warnings;
use List::Util qw(max);

sub is_frozen { return $_[0] =~ m{^src/upgrade/released/.*[.]sql$} }

# Returns [ name, line ] for each match of a pattern that captures a name.
sub names
{
	my ($source, $pattern) = @_;
	my @found;

	$source->each_match($pattern, sub { push @found, [ lc $_[1], $_[0] ] });
	return @found;
}

sub functions { return names($_[0], qr/^CREATE (?:OR REPLACE )?FUNCTION (haops(?:_brief)?[.]\w+)/) }

# A second function of one name breaks each GRANT, REVOKE and DROP that names the first without its arguments.
sub overloads
{
	my ($frozen, $sources) = @_;
	my (%released, %count, @complaints);

	for my $script (@$frozen)
	{
		my %in_script;
		$released{ $_->[0] } = max(++$in_script{ $_->[0] }, $released{ $_->[0] } // 0) for functions($script);
	}
	for my $source (grep { $_->{path} =~ m{^src/.*[.]sql$} } @$sources)
	{
		for my $function (functions($source))
		{
			my ($name, $line) = @$function;
			push @complaints, [ $source->{path}, $line, "a new overload of $name; give the function another name" ]
			  if ++$count{$name} > ($released{$name} // 1);
		}
	}
	return @complaints;
}

# An update from an old release runs the frozen scripts, and CREATE FUNCTION fails if its symbol is missing.
sub missing_symbols
{
	my ($frozen, $sources) = @_;
	my %defined = map { $_->[0] => 1 } map { names($_, qr/^PG_FUNCTION_INFO_V1[(](\w+)[)]/) }
	  grep { $_->{path} =~ m{^src/.*[.]c$} } @$sources;
	my @complaints;

	for my $script (@$frozen)
	{
		push @complaints, map { [ $script->{path}, $_->[1], "the library must keep the released symbol $_->[0]" ] }
		  grep { !$defined{ $_->[0] } } names($script, qr/'MODULE_PATHNAME', '(\w+)'/);
	}
	return @complaints;
}

# Returns [ path, line, what ] for each violation.
sub complaints { return overloads(@_), missing_symbols(@_) }

1;
