# Channels of a standalone server: proxies, logins, mentions, and mail servers that are slow or strict.
use strict;
use warnings;
use HaAlerts;
use IO::Socket::INET;
use MIME::Base64 qw(encode_base64);
use Test::More;

my $story = HaAlerts->new(alone => 1, options => "shared_preload_libraries = 'pg_haops'\n");
my ($cluster, $receiver) = ($story->cluster, $story->receiver);

sub channel
{
	my (@words) = @_;

	return join ' ', $cluster->run('pg_haops', 'channel', @words, '--data', $cluster->data('n1'));
}

# In a file as Windows saves it.
sub secret { my ($key, $value) = @_; return "$key=" . $receiver->secret_file($key, "\xEF\xBB\xBF$value\r") }
sub newest { my ($channel) = @_; return ($receiver->taken($channel))[-1] }

subtest 'logins and proxies' => sub {
	my $url = $receiver->url('webhook', 'hook', 1);
	my @add = (qw(add hook type=webhook --replace), secret(url => $url), 'ca_file=' . $receiver->ca_file);
	my ($proxy) = $receiver->url('webhook') =~ m{//([^/]+)};

	like(channel(@add, 'local=on', 'user=db', secret(password => q{'a' #b})), qr/^0 this server: /, 'Basic');
	is(newest('webhook')->{headers}{authorization}, 'Basic ' . encode_base64(q{db:'a' #b}, ''), 'with the password');
	like(channel(@add), qr/^1 .*not public/, 'the receiver is out of direct reach');
	$receiver->control({ set => 'proxy', secret => 'me:pass' });
	like(channel(@add, "proxy=http://$proxy"), qr/^1 .*proxy refuses .*HTTP 407/, 'the proxy wants a login');
	$story->channel('mail', [ 'mail', 'to = a@example.com', 'severity = none', "proxy = http://$proxy" ]);
	like(channel(qw(test mail)), qr/^1 .*proxy refuses .*HTTP 407/, 'also for mail');
	like(channel(@add, secret(proxy => "http://me:pass\@$proxy"), secret(token => 'abc.def')), qr/^0 /, 'and gets it');
	is(newest('webhook')->{headers}{authorization}, 'Bearer abc.def', 'Bearer');
	$story->channel('mail', [ 'mail', 'to = a@example.com', 'severity = none', "proxy = http://me:pass\@$proxy" ]);
	like(channel(qw(test mail)), qr/^0 /, 'mail passes the proxy too');
};

subtest 'a proxy without a port' => sub {
	my $host = join '.', 127, 1, $$ >> 8 & 255, $$ & 255;
	my @add = (qw(add port type=webhook), secret(url => $receiver->url('webhook', 'hook', 1)));

	# These sockets do not listen, so their ports refuse connections.
	my @closed = map { IO::Socket::INET->new(LocalAddr => $host, LocalPort => $_, Proto => 'tcp') } 1080, 0;
	plan skip_all => 'port 1080 is in use' if grep({ defined } @closed) < 2;
	like(channel(@add, secret(proxy => "http://me:pass\@$host/")), qr/^1 .*connect to the proxy.*port 1080/,
		'the error names the default');
	like(channel(@add, "proxy=http://$host:" . $closed[1]->sockport), qr/^1 (?!.*1080).*connect to the proxy/,
		'but not for a proxy with a port');
};

subtest 'mentions and unknown codes' => sub {
	$story->channel($_, [ $_, 'at = @all' ]) for qw(feishu wecom);
	$receiver->control({ set => 'feishu', at_all_code => 12345 });
	like(channel(qw(test feishu)), qr/^1 .*only the owner.*mentions/, 'a test finds a forbidden mention') for 1, 2;
	$story->rule('r', severity => 'critical');
	$story->wrong('r', disk => 95);
	is_deeply(($story->until_taken('feishu', qr/disk is at 95/))[0]{mentions}, [], 'the alert arrives without it');
	is_deeply(($story->until_taken('wecom', qr/disk is at 95/))[0]{mentions}, ['@all'], 'WeCom mentions everybody');
	$receiver->control({ channel => 'feishu', what => 'code', code => 777, words => 'quota of feishu-secret' });
	like(channel(qw(test feishu)), qr/\(code 777\): failed: quota of [.]+;/, "the robot's words, without secrets");
};

subtest 'mail' => sub {
	my @mail = ('mail', 'user = db', q{password = 'pw'}, 'severity = none');

	$story->channel('mail', [ @mail, 'to = a@example.com, gone@example.com, grey@example.com' ]);
	$receiver->control({ set => 'mail', secret => 'db:pw' },
		map { +{ channel => 'mail', what => 'delay', phase => $_, delay_s => 2.5 } } qw(connect auth));
	like(channel(qw(test mail)), qr/^0 /, 'a slow greeting and login');
	like(newest('mail')->{greeting}, qr/\w[.]\w/, 'EHLO has a full name');
	$receiver->control({ set => 'mail', secret => q{db:'pw'} });
	like(channel(qw(test mail)), qr/^0 /, 'a password that really has quotes still works');
	$receiver->control({ channel => 'mail', what => 'rcpt', rcpt => 'gone@example.com', code => 550 },
		{ channel => 'mail', what => 'rcpt', rcpt => 'grey@example.com', code => 450 });
	like(channel(qw(test mail)), qr/^0 .*2 of the recipients/, 'two recipients are refused');
	is_deeply([ map { $_->{to} } ($story->until_taken('mail', qr/test/, 5))[ 3, 4 ] ],
		[ ['a@example.com'], ['grey@example.com'] ], 'a temporary refusal is retried, for that one alone');
};

rename("$story->{channels}/mail.conf", "$story->{channels}/mail.CONF") or BAIL_OUT("rename: $!");
like(channel('list'), qr/^3 .*unusable +rename file "mail.CONF"/s, 'a file in upper case is not skipped silently');
done_testing();
