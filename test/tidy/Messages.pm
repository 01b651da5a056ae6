#
# What the tidy checks know of messages for users: habits that make them hard to read, and their translations.
#
package Messages;

use strict;
use warnings;

# These are the words of a plain failure of a file operation, which only src/common/file_fault.c has.
my $file_verb = qr/access|open|read|write|create|remove|rename|move|copy|link|execute|fsync/;
my $quoted_path = qr/\\"%s\S*\\"/;
my $file_failure = qr/(?:$file_verb)(?: to)?(?: file| directory| link)? $quoted_path(?: to $quoted_path)?: %s$/;

# Each row has words that a message must not contain, and what to write instead.
my @habits = (
	[ qr/\bcan't\b|\bcan not\b/i, '"cannot", or "could not" for one failed attempt' ],
	[ qr/\b(?!can't)[a-z]+n't\b/i, 'both words in full' ],
	[ qr/(?<![Tt]here )\b(?:is|are|was|were) no (?!longer\b)/, '"is not a"' ],
	[ qr/\bthere is no memory\b/i, '"out of memory"' ],
	[ qr/\b[Gg]ive\b(?! up\b)/, '"specify", "grant" or "set"' ],
	[ qr/, for (?:it|they|there)\b/, '"because"' ],
	[ qr/\b(?:no|some|every|any)body\b/i, 'who is meant, such as "no member"' ],
	[ qr/\bany more\b/, '"no longer"' ],
	[ qr/\ball the same\b/, '"anyway"' ],
	[ qr/\bfor good\b/, '"permanently"' ],
	[ qr/\bby hand\b/, '"manually"' ],
	[ qr/\banew\b/, '"again"' ],
	[ qr/\bpass(?:es|ed) over\b/, '"skipped" or "ignored"' ],
	[ qr/^could not(?= $file_failure)/, 'a call of ha_file_fault(), or pass the fault to the file function' ],
	[ qr/\bin the way\b/, 'what conflicts with what' ],
	[ qr/\b(?:go|goes|went) on\b/, '"continue"' ]);

my $c_string = qr/"(?:\\.|[^"\\\n])*"/;
my $sql_string = qr/'(?:''|[^'])*'/;

# Each pattern skips comments, and captures a string with the strings that continue it.
my %token = (
	c => qr{/\*.*?\*/|//[^\n]*|'(?:\\.|[^'\\\n])*'|($c_string(?:(?:\s|\\\n|(?:PRI|HA_|U?INT64_)\w+)*$c_string)*)}s,
	sql => qr{--[^\n]*|/\*.*?\*/|"[^"\n]*"|($sql_string(?:\s*\n\s*$sql_string)*)}s,
	js => qr{/\*.*?\*/|//[^\n]*|($c_string|'(?:\\.|[^'\\\n])*'|`[^`]*`)}s);

# Returns the strings of a source as [line, text, the code just before it].
sub strings
{
	my ($source) = @_;
	my $kind = $source->{path} =~ /\.js$/ ? 'js' : $source->{kind};
	my ($text, $line, $counted, @found) = ($source->{text}, 1, 0);

	return if !$token{$kind};
	utf8::encode($text);    # Offsets into bytes are much faster than offsets into characters.
	while ($text =~ /$token{$kind}/g)
	{
		my ($string, $start) = ($1, $-[0]);
		next if !defined $string;
		$line += substr($text, $counted, $start - $counted) =~ tr/\n//;
		$counted = $start;
		$string = join('', map { /^"(.*)"$/ ? $1 : "<$_>" } $string =~ /$c_string|\w+/g) if $kind eq 'c';
		$string = join('', map { substr($_, 1, -1) =~ s/''/'/gr } $string =~ /$sql_string/g) if $kind eq 'sql';
		push @found, [ $line, $string, substr($text, $start < 24 ? 0 : $start - 24, $start < 24 ? $start : 24) ];
	}
	return @found;
}

# Released texts that programs or other releases read cannot be reworded.
sub _is_frozen
{
	my ($source, $string) = @_;
	my ($line, undef, $before) = @$string;

	return 1 if $before =~ /\.stored =[\s\\]*$/;
	return 0 if $source->{text} !~ /^static [^\n]*\bwording_1_0\[.*?^\};/ms;
	my ($first, $last) = map { 1 + (substr($source->{text}, 0, $_) =~ tr/\n//) } $-[0], $+[0];
	return $line >= $first && $line <= $last;
}

sub _habits
{
	my ($source, @strings) = @_;
	my @found;

	for my $string (grep { $_->[1] =~ /\w \w/ } @strings)
	{
		for my $habit (@habits)
		{
			my ($words) = $string->[1] =~ /($habit->[0])/ or next;
			next if _is_frozen($source, $string);
			push @found, [ $source->{path}, $string->[0], "\"$words\" in a message; write $habit->[1]", $words ];
		}
	}
	return @found;
}

# The strings of a list of translations alternate between an English format and its Chinese.
sub _translations
{
	my ($path, $in_source, $translated, @strings) = @_;
	my @found;

	shift @strings;    # The first string is the name of the header.
	while (my ($english, $chinese) = splice(@strings, 0, 2))
	{
		my ($line, $format) = @$english;
		my $count = () = $format =~ s/%%//gr =~ /%/g;

		push @found, [ $path, $line, 'no message has this text: reword it together with the message' ]
		  if !$in_source->{$format} && $path !~ /_system\.c$/;
		push @found, [ $path, $line, 'this message already has a translation' ] if $translated->{$format}++;
		push @found, [ $path, $line, 'the translation must be Chinese, with %1 to %8 for arguments of the message' ]
		  if !$chinese || $chinese->[1] !~ /[^\x00-\x7F]/ || $chinese->[1] =~ /%[a-z]/ || $count > 8
		  || grep { $_ > $count } $chinese->[1] =~ /%(\d)/g;
	}
	return @found;
}

# Returns what is wrong with the messages of these sources, as [path, line, what, the words of a habit].
sub complaints
{
	my (@all) = @_;
	my @sources = grep { $_->{path} =~ m{^src/} && $_->{path} !~ m{/vendor/} } @all;
	my %strings = map { $_->{path} => [ strings($_) ] } @sources;
	my @lists = sort grep { m{/translation_\w+\.c$} } keys %strings;
	my %is_list = map { $_ => 1 } @lists;
	my @others = grep { !$is_list{ $_->{path} } } @sources;
	my %in_source = map { $_->[1] => 1 } map { @{ $strings{ $_->{path} } } } @others;
	my %translated;

	return (map { _habits($_, @{ $strings{ $_->{path} } }) } @others),
	  map { _translations($_, \%in_source, \%translated, @{ $strings{$_} }) } @lists;
}

1;
