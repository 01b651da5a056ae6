#
# The tidy checks of Markdown pages: links, internal codes, and the commands of the Chinese pages.
#
package Markdown;

use strict;
use warnings;
use Cwd qw(abs_path);
use File::Basename qw(dirname);
use Prose;

my $CHINESE = qr{^(?:README[.]zh-CN[.]md$|docs/zh-CN/)};
my $MANUAL = qr{^(?:README[^/]*$|docs/(?!internals/))};
my %COMMENT = (sql => '--', ini => '[#;]', map { $_ => '#' } qw(sh bash console conf));

# A page as its path, its lines, its fenced blocks, and its prose, in which the blocks are empty lines.
sub parse
{
	my ($source) = @_;
	my (@prose, @blocks, $fence);

	for my $line (@{ $source->{lines} })
	{
		push @prose, '';
		if (defined $fence)
		{
			if ($line =~ /^\s*$fence+\s*$/) { undef $fence }
			else { $blocks[-1]{text} .= "$line\n" }
		}
		elsif ($line =~ /^\s*(`{3,}|~{3,})\s*(\w*)[^`]*$/)
		{
			$fence = $1;
			push @blocks, { line => scalar @prose, language => lc $2, text => '' };
		}
		else { $prose[-1] = $line }
	}
	return { %$source{qw(path lines)}, blocks => \@blocks, prose => join("\n", @prose) };
}

# The anchors of a page, as GitHub derives them from its headings.
sub anchors
{
	my ($page) = @_;
	my %anchors = map { $_ => 1 } $page->{prose} =~ /<a (?:id|name)="([^"]+)"/g;
	my %seen;

	for my $heading ($page->{prose} =~ /^#{1,6} +(.*)/mg)
	{
		my $anchor = lc($heading) =~ s/\]\([^)]*\)//gr =~ s/[^\w -]//gr =~ tr/ /-/r;
		my $earlier = $seen{$anchor}++;

		$anchors{ $earlier ? "$anchor-$earlier" : $anchor } = 1;
	}
	return \%anchors;
}

sub broken_links
{
	my ($page, $root, $anchors) = @_;
	my $prose = $page->{prose} =~ s/(?<!\\)(`+).+?\1//gr;
	my @found;

	while ($prose =~ /(?:\]\(|^\[[^\]^\n]+\]: +|<(?:a|img)\b[^>]*\b(?:href|src)=")([^\s)"]+)/mg)
	{
		my $target = $1;
		my $line = 1 + substr($prose, 0, pos $prose) =~ tr/\n//;

		next if $target =~ /^[a-z]+:/;
		utf8::encode(my $bytes = $target);
		my ($file, $anchor) = map { s/%([[:xdigit:]]{2})/chr hex $1/ger } split /#/, $bytes, 2;
		my $path = "$root/" . ($file eq '' ? $page->{path} : dirname($page->{path}) . "/$file");

		if (!-e $path)
		{
			push @found, [ $line, "broken link: $target" ];
		}
		elsif ($anchor && (my $known = $anchors->{ abs_path($path) }))
		{
			utf8::decode($anchor);
			push @found, [ $line, "broken anchor: $target" ] if !$known->{$anchor};
		}
	}
	return @found;
}

sub internal_codes
{
	my ($page) = @_;
	my @found;

	for my $line (1 .. @{ $page->{lines} })
	{
		# S3 is also an object store.
		push @found, map { [ $line, "the code $_ belongs in docs/internals only" ] }
		  grep { $_ ne 'S3' } Prose::citations($page->{lines}[ $line - 1 ]);
	}
	return @found;
}

# A block without comments, indentation and empty lines. Quoted text holds no comment.
sub commands
{
	my ($text, $language) = @_;

	$text =~ s{('[^']*'|"(?:\\.|[^"\\])*"|\\.)|(?<!\S)$COMMENT{$language}.*}{$1 // ''}ge;
	return join "\n", $text =~ /^\h*(\S.*?)\h*$/mg;
}

sub differing_blocks
{
	my ($page, $english) = @_;
	my @found;

	for my $block (grep { $COMMENT{ $_->{language} } } @{ $page->{blocks} })
	{
		my $commands = commands(@$block{qw(text language)});

		push @found, [ $block->{line}, "this $block->{language} block equals no block of an English page" ]
		  if !grep { commands($_->{text}, $block->{language}) eq $commands } @$english;
	}
	return @found;
}

# What is wrong with the pages among the sources, as a list of [path, line, sentence].
sub complaints
{
	my ($root, @sources) = @_;
	my @pages = map { parse($_) } grep { $_->{path} =~ /[.]md$/ } @sources;
	my %anchors = map { abs_path("$root/$_->{path}") => anchors($_) } @pages;
	my @english = map { @{ $_->{blocks} } } grep { $_->{path} !~ $CHINESE } @pages;
	my @found;

	for my $page (@pages)
	{
		push @found, map { [ $page->{path}, @$_ ] } broken_links($page, $root, \%anchors),
		  $page->{path} =~ $MANUAL ? internal_codes($page) : (),
		  $page->{path} =~ $CHINESE ? differing_blocks($page, \@english) : ();
	}
	return @found;
}

1;
