#
# The tidy checks of Markdown pages: links, internal codes, and whether each Chinese page matches its English twin.
#
package Markdown;

use strict;
use warnings;
use Cwd qw(abs_path);
use Digest::SHA qw(sha256_hex);
use File::Basename qw(basename dirname);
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

	$text =~ s{('[^']*'|"(?:\\.|[^"\\])*"|\\.)|(?<!\S)$COMMENT{$language}.*}{$1 // ''}ge if $COMMENT{$language};
	return join "\n", $text =~ /^\h*(\S.*?)\h*$/mg;
}

# The blocks that hold commands, as [line, commands]. A block of the language "text" is output.
sub command_blocks
{
	my ($page) = @_;

	return map { [ $_->{line}, commands(@$_{qw(text language)}) ] }
	  grep { $_->{language} ne 'text' } @{ $page->{blocks} };
}

sub differing_commands
{
	my ($page, $twin) = @_;
	my @ours = command_blocks($page);
	my @theirs = command_blocks($twin);
	my ($first) = grep { ($ours[$_][1] // '') ne ($theirs[$_][1] // '') } 0 .. (@ours > @theirs ? $#ours : $#theirs);
	my @found = map { [ 1, "the command $_ of $twin->{path} is missing" ] }
	  grep { index($page->{prose}, $_) < 0 } $twin->{prose} =~ /(`(?:pg_haops|psql|SELECT) [^`]+`)/g;

	return @found if !defined $first;
	return (@found, [ $ours[$first][0] // scalar @{ $page->{lines} },
		"the commands differ from those of $twin->{path}:" . ($theirs[$first][0] // scalar @{ $twin->{lines} }) ]);
}

# A Chinese page records the English text against which it was last checked.
sub outdated_translation
{
	my ($page, $twin) = @_;

	utf8::encode(my $bytes = join("\n", @{ $twin->{lines} }));
	my $digest = substr(sha256_hex($bytes), 0, 12);
	return () if $page->{prose} =~ /^<!-- Checked against the English page with the digest $digest[.] -->$/m;
	return [ scalar @{ $page->{lines} }, "$twin->{path} has changed: update this page, and then end it with "
		  . "<!-- Checked against the English page with the digest $digest. -->" ];
}

sub differences_from_twin
{
	my ($page, $pages) = @_;
	my $path = $page->{path} =~ s{[.]zh-CN|zh-CN/}{}r;
	my $twin = $pages->{$path} or return [ 1, "the English twin $path is missing" ];
	my ($there, $back) = $path =~ m{^docs/} ? map({ $_ . basename($path) } '../', 'zh-CN/') : ($path, $page->{path});

	return (index($page->{prose}, "]($there)") < 0 ? [ 1, "this page does not link to $path" ] : (),
		index($twin->{prose}, "]($back)") < 0 ? [ 1, "$path does not link to this page" ] : (),
		differing_commands($page, $twin), outdated_translation($page, $twin));
}

# Chinese messages must name the Chinese page, where there is one.
sub english_pages_in_messages
{
	my ($source, $pages) = @_;
	my @found;

	for my $line (1 .. @{ $source->{lines} })
	{
		push @found, map { [ $source->{path}, $line, "a Chinese message must name docs/zh-CN/$_" ] }
		  grep { $pages->{"docs/zh-CN/$_"} } $source->{lines}[ $line - 1 ] =~ m{\p{Han}[^"']*docs/([\w-]+[.]md)}g;
	}
	return @found;
}

# What is wrong with the pages among the sources, as a list of [path, line, sentence].
sub complaints
{
	my ($root, @sources) = @_;
	my @pages = map { parse($_) } grep { $_->{path} =~ /[.]md$/ } @sources;
	my %anchors = map { abs_path("$root/$_->{path}") => anchors($_) } @pages;
	my %pages = map { $_->{path} => $_ } @pages;
	my @found = map { english_pages_in_messages($_, \%pages) } grep { $_->{path} =~ m{^src/} } @sources;

	for my $page (@pages)
	{
		push @found, map { [ $page->{path}, @$_ ] } broken_links($page, $root, \%anchors),
		  $page->{path} =~ $MANUAL ? internal_codes($page) : (),
		  $page->{path} =~ $CHINESE ? differences_from_twin($page, \%pages) : ();
	}
	return @found;
}

1;
