# From a card's link to the freed waiters in three taps on a phone.
# Only an operator acts, and only by the page's buttons.
use strict;
use warnings;
use HaAlerts;
use HaWeb;
use JSON::PP qw(decode_json);
use MIME::Base64 qw(encode_base64);
use Test::More;

plan skip_all => 'no Playwright: test/setup monitoring' if !-d 'node_modules/playwright-core';
my $story = HaAlerts->new(class => 'HaWeb', nodes => 2, receiver => { no_limits => 1 },
	channels => { ops => 'feishu' });
my $c = $story->cluster;
my $port = HaOps::free_port();
local $ENV{HOME} = $c->dir;

sub set_login
{
	return $c->run_ok('sh', '-c', 'echo secret | pg_haops page "$@"', 'sh', @_, '--port', $port,
		'--data', $c->data('n1'));
}

sub tap
{
	my ($link, $login, $pattern, @buttons) = @_;
	my $picture = $ENV{PG_HAOPS_SCREENSHOTS} ? "$ENV{PG_HAOPS_SCREENSHOTS}/operator_" . length($pattern) . '_' : '';
	my $seen = decode_json($c->run_ok('node', 'test/page/act.js', $link, $login, $pattern, $picture, @buttons));

	ok(!$seen->{too_wide} && !@{ $seen->{errors} }, "it fits a phone: $pattern") or diag("@{ $seen->{errors} }");
	return $seen;
}

HaOps::free_port();    # n2 takes the port after that of n1.
set_login('guest');
like(set_login('anna', '--operator'), qr/^logins: guest anna \(operator\)$/m, 'a login is made an operator');
$story->sql(q{CREATE TABLE orders (id int); UPDATE haops.alert_rule SET enabled = true, every = '1 s', threshold = 2,
	keep_firing_for = '0' WHERE name = 'lock_wait'});
my ($holder, $waiter) = map { $c->session('n1', application_name => $_) } '<u>export', 'web';
$holder->do('BEGIN; LOCK orders');
$waiter->begin('TABLE orders');
my ($link) = @{ ($story->until_taken('feishu:ops', qr/holds a lock/))[0]{buttons} };
my ($origin, $number) = $link =~ m{^(https?://[^/]+)/.*&alert=(\d+)};
ok($number, "the card links to its alert: $link");

sub code_of
{
	my ($login, $method, %headers) = @_;

	return HTTP::Tiny->new(verify_SSL => 0, map { $_ => undef } qw(proxy http_proxy https_proxy))
	  ->request($method, "$origin/act.json?do=silence&alert=$number",
		{ headers => { Authorization => 'Basic ' . encode_base64("$login:secret", ''), %headers } })->{status};
}

is(code_of('anna', 'GET', 'X-Haops-Action' => 1), 404, 'a link does not act');
is(code_of('anna', 'POST'), 405, 'nor does a form');
is(code_of('anna', 'OPTIONS', 'X-Haops-Action' => 1), 404, "nor another site's question for permission");
is(code_of('guest', 'POST', 'X-Haops-Action' => 1), 403, 'nor a login that only reads');
is(code_of('nobody', 'POST', 'X-Haops-Action' => 1), 401, 'nor a stranger');
is(tap($link, 'guest', "pg_haops fix $number")->{buttons}, 0, 'a reader has the command, and no button');
is("@{ tap($link, 'anna', 'cannot be undone', 'End the blocker')->{posts} }", 'show', 'one tap only shows the plan');
is($story->sql('SELECT (SELECT count(*) FROM haops.alert_silence) + count(*) FROM haops.repairs'), 0,
	'nothing has happened so far');

tap($link, 'anna', 'The repair is done', 'End the blocker', 'Yes, end the blocker');
is(eval { $waiter->finish; 'free' }, 'free', 'the link and two more taps free the waiters');
is($story->sql('SELECT started_by FROM haops.repairs'), 'anna (page)', "in the login's name");
tap($link, 'anna', "Alert $number has ended");

$story->rule('queue');
$story->wrong('queue', mail => 95);
tap($origin =~ s/:$port/':' . ($port + 1)/er . '/?lang=zh', 'anna', '已静默至', '静默 2 小时', '确认静默');
is($story->sql('SELECT created_by FROM haops.alert_silence'), 'anna (page)', "a standby's page silences, in Chinese");

unlike(set_login('anna'), qr/operator/, 'without the option the login only reads again');
ok($c->until_true(sub { code_of('anna', 'POST', 'X-Haops-Action' => 1) == 403 }, 'it is refused'), 'without a restart');

done_testing();
