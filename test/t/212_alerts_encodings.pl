# No byte of a name, and none of the Chinese texts, stops the alerts of a database that is not in UTF-8.
use strict;
use warnings;
use utf8;
use Test::More;
use HaAlerts;

for ([ SQL_ASCII => qr/a\\xFF\\x81 is at 95/ ], [ WIN1252 => qr/thing: aÿ\?/ ])
{
	my ($encoding, $expected) = @$_;
	my $story = HaAlerts->new(alone => 1, initdb => [ '-E', $encoding ], channels => { ops => 'feishu' },
		options => "shared_preload_libraries = 'pg_haops'");

	$story->rule('r');
	$story->sql(q{INSERT INTO trouble VALUES ('r', E'a\xff\x81', 95)});
	ok($story->until_taken('feishu', $expected), $encoding);
}
done_testing();
