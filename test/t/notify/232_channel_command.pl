# pg_haops channel in a cluster with a witness, a node that joins later, and a node that is down.
use strict;
use warnings;
use HaOps;
use HaReceiver;
use Test::More;

my ($token, $secret) = ('T0ken4711', 'S3cret4711');
my $receiver = HaReceiver->new(secret_feishu => $secret);
my $cluster = HaOps->new(nodes => 1, witnesses => 1, options => "log_statement = all\n");
my $url = $receiver->url('feishu', $token);

# Returns the exit code and all output.
sub channel
{
	my ($input, @words) = @_;

	IPC::Run::run([ 'pg_haops', 'channel', @words, '--data', $cluster->data('n1') ], '<', \$input, '>&', \my $out,
		IPC::Run::timeout($HaReceiver::DEADLINE));
	return ($? >> 8) . " $out";
}

sub add { my (@words) = @_; return channel("$url\n$secret\n", 'add', @words, qw(local=true events=off)) }

like(channel('', qw(add ops secret=abc)), qr/^2 .*secret=\@FILE/, 'no secret is taken from the command line');
like(channel("$url\nwrong\n", qw(add ops local=on)), qr/^1 .*signature.*nothing was changed/s, 'a wrong secret');
ok(!-e $cluster->state_file('n1', 'channels/ops.conf'), 'leaves no channel');
like(add('ops'), qr/^0 n1: test of ops delivered.*\nn1: installed ops\n\z/, 'one command installs and tests');
is(scalar($receiver->taken('feishu', qr/this is a test/)), 1, 'the group has the card');

$cluster->join_node('n2');
like(channel('', 'list'), qr/^0 .*ops +n1 +feishu +working.*ops +n2 +feishu +working/s, 'a new node gets it');
like(add(qw(ops language=zh)), qr/^1 .*--replace/s, 'it is not overwritten by accident');
like(channel("$url\nwrong\n", qw(add ops local=on --replace)), qr/^1 .*signature/, 'nor by one that fails');
like(channel('', qw(test ops --member n1)), qr/^0 n1: test of ops delivered/, 'the old one is back');
like(add(qw(ops language=zh --replace)), qr/^0 .*n2: installed ops\nn2: test of ops delivered/s, 'standbys test too');

$cluster->stop('n2');
like(add('late'), qr/^1 .*n2: .*nothing was changed.*--force/s, 'a node is down');
like(add(qw(late --force --no-test)), qr/^0 .*channel copy late/s, '--force says what is left to do');
add(qw(ops --force --no-test --replace));
$cluster->start('n2');
$cluster->until_true(sub { channel('', 'list') =~ /ops +n2/ }, 'n2 has read its channels');
like(channel('', 'list'), qr/^3 .*late +n2 +- +missing.*ops +n2 .*differs from n1/s, 'list shows what it missed');
like(channel('', qw(copy late --no-test)), qr/^0 n1: unchanged\nn2: installed late/, 'copy catches up');
is(channel('', qw(remove ops)), "0 n1: removed ops\nn2: removed ops\n", 'remove');
like(channel('', 'list'), qr/^0 channel.*\n(?:late .*\n){2}\z/, 'the nodes agree again');

like($cluster->log_of('n2'), qr/write late/, 'statements were logged');
my @patterns = map { ('-e', $_, '-e', unpack('H*', $_)) } $token, $secret;
my (undef, $files) = $cluster->run('grep', '-rlF', @patterns, $cluster->dir);
is_deeply([ sort split /\n/, $files ], [ map { $cluster->state_file($_, 'channels/late.conf') } qw(n1 n2) ],
	'but no log, WAL or history has a secret');

my (undef, undef, $error) = $cluster->run('psql', '-h', $cluster->dir, '-p', $cluster->node('n1')->{port}, 'postgres',
	'-Xc', "SET ROLE pg_monitor; SET haops_channel.request = 'read late '",
	'-c', "SELECT pg_catalog.current_setting('pg_haops.shown_channel_reply')");
like($error, qr/must be superuser/, 'other roles have no access');
done_testing();
