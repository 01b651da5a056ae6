# The page has the figures of SQL for a period across midnight, before and after the history is thinned.
# The server's clock is first three days behind, so what it records then is old when it starts with the right one.
use strict;
use warnings;
use Encode ();
use HaBackup;
use HaWeb;
use JSON::PP;
use List::Util qw(sum0);
use MIME::Base64;
use Test::More;

my ($DAY_S, $LISTED, $KINDS_OF_ERROR) = (86_400, 8, 11);

HaOps::shorten(HISTORY_FLUSH => 1000);
my $c = HaWeb->new(nodes => 1,
	options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'\npg_haops.statements_interval = 1s\n");
my $dir = $c->dir;
my $midnight = $DAY_S * (int(time / $DAY_S) - 3);
my @period = ($midnight - 600, $midnight + 600);
my $bounds = join ', ', map { "to_timestamp($_)" } @period;
my $query = sprintf '?from=%d000&to=%d000', @period;

HaBackup::write_file("$dir/passwords", 'anna:' . crypt('secret', '$6$salt$') . "\n");
chmod 0600, "$dir/passwords";
$c->set('n1', "pg_haops.web_password_file = '$dir/passwords'");
$c->sql('n1', $_) for 'CREATE EXTENSION pg_haops', 'CREATE EXTENSION pg_stat_statements', 'CREATE DATABASE shop';
$c->run_ok($ENV{CC} // 'cc', qw(-shared -fPIC -o), "$dir/wall_clock.so", 'test/t/wall_clock.c');

sub set_clock
{
	my ($moment) = @_;

	open my $out, '+<:raw', "$dir/clock" or die "cannot open the clock: $!\n";
	print {$out} pack('q', $moment - time);
	return close $out;
}

sub figures_of_page
{
	my $answer = $c->ask('n1', "/activity.json$query&database=shop", 'GET',
		Authorization => 'Basic ' . encode_base64('anna:secret', ''));

	return '' if !$answer->{success};
	my $page = decode_json($answer->{content});
	return join '|', sum0(map { $_->{seconds} } grep { $_->{event} eq 'PgSleep' } @{ $page->{waits} }),
	  sum0(map { $_->{count} } @{ $page->{errors} }), $page->{left_out}{errors};
}

sub figures_of_sql
{
	return $c->sql('n1', qq{
		WITH error AS (SELECT errors FROM haops.error_history($bounds) WHERE database = 'shop' ORDER BY 1 DESC)
		SELECT (SELECT sum(seconds) FROM haops.session_history($bounds) WHERE wait_event = 'PgSleep'),
			(SELECT sum(errors) FROM (TABLE error LIMIT $LISTED) top), (SELECT count(*) - $LISTED FROM error)});
}

sub stored_bytes
{
	return sum0(map { -s } grep { m{/(\d+)\.[^/]+$} && $1 <= $midnight } glob $c->data('n1') . '/pg_haops_history/*');
}

$c->stop('n1');
HaBackup::write_file("$dir/clock", pack('q', $midnight - 120 - time));
{
	local @ENV{qw(LD_PRELOAD WALL_CLOCK)} = (HaOps::preload("$dir/wall_clock.so"), "$dir/clock");
	$c->start('n1');
}
$c->until_writable;
set_clock($midnight - 5);

# Each kind of error happens twice on either side of midnight.
my $shop = $c->session('n1', dbname => 'shop', application_name => 'till');
for my $half (1, 2)
{
	for my $kind (1 .. $KINDS_OF_ERROR, 1 .. $KINDS_OF_ERROR)
	{
		eval { $shop->do(sprintf q{DO $$BEGIN RAISE SQLSTATE 'P1%03d'; END$$}, $kind); 1 } and die "no error\n";
	}
	$shop->do('SELECT pg_sleep(6)');
}
$c->until_true(sub {
	$c->sql('n1', "SELECT max(until) > to_timestamp($midnight + 10) FROM haops.session_history()") eq 't'
}, 'all is stored');

my $recorded = figures_of_sql();
my $bytes = stored_bytes();
like($recorded, qr/^(?:[89]|1\d)\|32\|3$/, 'SQL has the waits and the errors of both days');
is(figures_of_page(), $recorded, 'and so has the page');

$c->stop('n1');
$c->pass_time(3);
$c->start('n1');
$c->until_writable;
ok($c->until_true(sub { stored_bytes() < $bytes }, 'the history is thinned'), 'three days later it is smaller');
is(figures_of_sql(), $recorded, 'SQL has the same figures');
is($c->until_true(\&figures_of_page, 'the page answers'), $recorded, 'and so has the page');

SKIP:
{
	skip 'no Playwright: test/setup monitoring', 1 if !-d 'node_modules/playwright-core';
	my $address = 'http://' . $c->web('n1') . "/$query&db=shop&lang=zh";
	my $seen = decode_json($c->run_ok('node', 'test/page/look.js', $address, 'P10',
		$ENV{PG_HAOPS_SCREENSHOTS} ? "$ENV{PG_HAOPS_SCREENSHOTS}/old_history.png" : '', 390));

	like(Encode::encode_utf8($seen->{text}), qr/P10.*till.*还有 3 条/s, 'which says how many errors it leaves out');
}

done_testing();
