# R60: two nodes and a witness with asynchronous commits and default settings, on a network that has short cuts.
use strict;
use warnings;
use Test::More;
use HaNetCluster;
use HaWriter;

my $hindrance = HaNet::own();
plan skip_all => "no network namespaces: $hindrance" if $hindrance;

my $cluster = HaNetCluster->new(nodes => 2, witnesses => 1, sync => 0);
my $net = $cluster->net;
my $writer = HaWriter->new($cluster);

sub acknowledged { return grep { $_->[1] != 0 } $writer->lines }
sub now { return Time::HiRes::time() }

sub until_writing
{
	my $since = now();
	return $cluster->until_true(sub { (grep { $_->[0] > $since } acknowledged()) > 5 }, 'the client writes');
}

# This returns for how long commits were still acknowledged during a cut that the lease outlasts.
sub acknowledges_for
{
	my ($name, @others) = @_;

	until_writing();
	$net->cut_off($name, @others);
	my $began = now();
	$cluster->pass_time(1);
	my $ended = now();
	$net->heal($name);
	until_writing();
	return (grep { $_->[0] < $ended } acknowledged())[-1][0] - $began;
}

$cluster->until_ready('n1');
cmp_ok(acknowledges_for('n1'), '<', 0.6, 'a leader that is cut off holds its commits long before its lease expires');
$cluster->until_ready('n1');
cmp_ok(acknowledges_for('n2'), '>', 0.6, 'the loss of the standby holds nothing');
is(scalar(grep { $_->[1] == 0 } $writer->lines), 0, 'and no commit has failed');
like($cluster->log_of('n1'), qr/no majority answered this leader for \d+ ms/, 'the log says why they waited');
like($cluster->haops('n1', 'doctor'), qr/round trip to n2 is [\d.]+ ms; synchronous mode.*outlasts network cuts/,
	'doctor says what synchronous commits would cost');

subtest 'a standby that is cut off from the leader alone' => sub {
	$net->cut_off('n2', 'n1');
	$cluster->until_logged('n2', qr/did not win the election/);
	my $status = $cluster->haops('n2', 'status');
	like($status, qr/^3 .*n1 leads, but is NOT REACHABLE.*n2 cannot reach the leader n1/, 'knows that it leads');
	unlike($status, qr/NO LEADER|--force/, 'and suggests no forced failover');
	like($status, qr/ n1 leader /, 'the table agrees');
	unlike($cluster->haops('n2', 'doctor'), qr/no leader answers|--force/, 'and so does doctor');
	$net->heal('n2');
	$cluster->until_ready('n1');
};

subtest 'cuts that cause a failover' => sub {
	for my $names ([qw(n1 n2)], [qw(n2 n1)])
	{
		my ($old, $new) = @$names;

		until_writing();
		$net->cut_off($old);
		$cluster->until_writable(30, $new);
		$net->heal($old);
		$cluster->until_streaming($old, $new);
		$cluster->until_ready($new);
	}
	my @acknowledged = acknowledged();
	my %there = map { $_ => 1 } split(/\n/, $cluster->sql('n1', 'SELECT n FROM w'));
	cmp_ok(scalar(grep { !$there{ $_->[1] } } @acknowledged), '<=', 2 * 10, 'lose a few commits each');
	like($cluster->haops('n1', 'doctor'), qr/lost its majority 2 times.*election_timeout=\d+s/,
		'doctor names a timeout that outlasts them');

	my $kept = qr/n2: the WAL of discarded commits takes \d+ MB in "\Q${\ $cluster->state_file('n2', 'lost') }\E"/;
	ok($cluster->until_true(sub { $cluster->haops('n1', 'status') =~ /^0 .*$kept/ }, 'status has the kept WAL'),
		'status shows the kept WAL of another member');
	like($cluster->haops('n1', 'doctor'), $kept, 'and so does doctor');
	File::Path::remove_tree($cluster->state_file('n2', 'lost'));
	ok($cluster->until_true(sub { $cluster->haops('n1', 'status') !~ $kept }, 'it is gone'), 'until it is removed');
};

$cluster->haops('n1', qw(config set pg_haops.silence_limit=0));
cmp_ok(acknowledges_for('n1'), '>', 0.6, 'the setting turns the hold off');

undef $writer;
undef $cluster;
done_testing();
