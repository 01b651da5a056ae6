#
# What the tidy checks know of prose: citations that must resolve, and words that were replaced by better ones.
#
package Prose;

use strict;
use warnings;

# Where each kind of citation is defined, and how a definition looks there.
my @citation = (
	[ 'R', 'docs/internals/protocol.md', qr/^- \*\*(R\d+)\.\*\*/, qr/\b(R[1-9]\d?)\b(?!:\w)/ ],
	[ 'E', 'docs/internals/protocol.md', qr/^\| (E[\db, E]+) \|/, qr/\b(?<!%)(E[1-9]\d?b?)\b(?![\/+-])/ ],
	[ 'S', 'docs/internals/failure-modes.md', qr/^\| (S\d+) \|/, qr/\b(S[1-9]\d?)\b/ ]);

# Word as it must not be written any more => what is written instead.
my @replaced = (
	[ qr/\b(?:the|a|one|his|its|own|longest|longer|whole) promises?\b/, 'election timeout' ],
	[ qr/(?<![\w.-])(?<!heart )beats?\b(?! (?:the|it)\b)/, 'heartbeat' ],
	[ qr/\bcandidac(?:y|ies)\b/i, 'campaign' ],
	[ qr/\bhand-?over(?:s)?\b/i, 'switchover; in the core: transfer' ],
	[ qr/\blast[ _]will\b/i, 'resignation' ],
	[ qr/\bepoch chain\b|\bHaEpoch\b|\bHaChain\b/, 'timeline history' ],
	[ qr/\bHaRegister\b|\b(?:the|its|own|newer|leader's) register\b/, 'configuration' ],
	[ qr/\bthe (?:keeper|door|pulse)\b/, 'maintenance worker, admission, watchdog' ]);

# The citations of a tree: { R => { R1 => 1, ... }, ... }. $read->(path) gives the lines of a file.
sub defined_citations
{
	my ($read) = @_;
	my %defined;

	for my $kind (@citation)
	{
		my ($letter, $path, $definition) = @$kind;
		for my $line ($read->($path))
		{
			next unless $line =~ $definition;
			$defined{$letter}{$_} = 1 for split(/, /, $1);
		}
	}
	return \%defined;
}

# The codes that a line cites.
sub citations
{
	my ($line) = @_;
	return map { $line =~ /$_->[3]/g } @citation;
}

# A path of this tree, as it stands in a text; not one that ends in a wildcard or a variable.
my $path_named = qr{(?<![\w./\$\{-])((?:src|test|bench|docs)/[\w./-]*\w)(?![\w*%\$-])};

# What is wrong with a line, as a list of sentences. `root` is the tree's folder, `names` are those of its documents.
sub complaints
{
	my ($line, $defined, $root, $names) = @_;
	my @found;

	for my $kind (@citation)
	{
		my ($letter, $path, undef, $cited) = @$kind;
		while ($line =~ /$cited/g)
		{
			push @found, "$path does not define $1" unless $defined->{$letter}{$1};
		}
	}
	while ($line =~ /([\w-]+(?:\.zh-CN)?\.md)\b/ag)
	{
		push @found, "$1 is no document of this repository" unless $names->{$1};
	}
	while ($line =~ /$path_named/g)
	{
		my $path = $1;
		my @found_there = glob("$root/$path $root/$path.* $root/src/$path");
		push @found, "there is no $path" unless $path =~ /NAME|FLOOR|DOMAIN/ || grep { -e } @found_there;
	}
	push @found, "design documents are not part of this repository" if $line =~ /\(design \d/;
	for my $word (@replaced)
	{
		my ($old, $new) = @$word;
		push @found, "\"$&\" is written: $new" if $line =~ $old;
	}
	return @found;
}

1;
