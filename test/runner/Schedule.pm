# Schedule.pm: test/t/schedule, which gives each server test its tier and its measured cost.
package Schedule;

use strict;
use warnings;
use autodie qw(open close);

my $FILE = 'test/t/schedule';
my @COLUMNS = qw(name tier wall cpu setup checks);
my @TIERS = qw(test ci long);

sub read_lines
{
	my ($path) = @_;
	open(my $file, '<', $path);
	my @lines = map { split /^/, s/\r\n?/\n/gr } <$file>;
	close($file);
	return @lines;
}

sub read_rows
{
	my ($path) = @_;
	my %rows;

	for my $line (grep { /^\s*[^#\s]/ } map { s/^\xEF\xBB\xBF//r } read_lines($path))
	{
		my %row = (wall => 0, cpu => 0, setup => 0, checks => 0);
		my ($name, $tier, @figures) = split ' ', $line =~ s/#.*//sr;

		die "$path: there is no test test/t/$name.pl; delete its line\n" if !-e "test/t/$name.pl";
		die "$path: $name is listed twice\n" if $rows{$name};
		die "$path: the tier of $name must be one of: @TIERS\n" if !grep { $_ eq ($tier // '') } @TIERS;
		die "$path: up to four numbers may follow the tier of $name\n"
		  if @figures > 4 || grep { !/^\d+(?:[.]\d+)?$/ } @figures;
		@row{ @COLUMNS[ 0 .. 1 + @figures ] } = ($name, $tier, @figures);
		$rows{$name} = \%row;
	}
	return \%rows;
}

sub write_rows
{
	my ($path, @rows) = @_;
	my @header = grep { /^#/ } read_lines($FILE);

	open(my $file, '>', $path);
	print {$file} @header,
	  map { sprintf "%-44s %-4s %5.0f %5.0f %5.0f %6d\n", @$_{@COLUMNS} } sort { $a->{name} cmp $b->{name} } @rows;
	close($file);
	return;
}

# A test that is not listed yet runs in `make test`.
sub all_tests
{
	my $rows = read_rows($FILE);

	return map { $rows->{$_} // { name => $_, tier => 'test', wall => 0, cpu => 0, setup => 0, checks => 0 } }
	  map { m{^test/t/(.*)[.]pl$} } glob 'test/t/*/*.pl';
}

# A word is "all", a tier, a domain, or a test's path, name or number. The longest test comes first.
sub select_tests
{
	my (@words) = @_;
	my @all = all_tests();
	my %chosen;

	for my $word (@words)
	{
		my $part = $word =~ s{^(?:.*/)?test/t/|[.]pl$|/$}{}gr;
		my $pattern = $part =~ /^\d+$/ ? qr{/${part}_} : qr{(?:^|/)\Q$part\E(?:/|$)};
		my @found = grep { $word eq 'all' || $_->{tier} eq $word || $_->{name} =~ $pattern } @all;

		die "no test matches \"$word\"; name a test, a tier (@TIERS) or a domain: ",
		  join(' ', map { m{(\w+)/$} } glob 'test/t/*/'), "\n"
		  if !@found;
		$chosen{ $_->{name} } = $_ for @found;
	}
	my @tests = sort { $b->{wall} <=> $a->{wall} || $a->{name} cmp $b->{name} } values %chosen;
	return @tests;
}

# Copies the figures of a run into the schedule.
sub update
{
	my ($path) = @_;
	my %rows = (%{ read_rows($FILE) }, %{ read_rows($path) });

	return write_rows($FILE, values %rows);
}

1;
