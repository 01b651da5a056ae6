# R48: two servers and no witness. Only the leader votes, whichever of them leads.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, sync => 1);

# The exit status and the output.
sub command
{
	my ($name, @words) = @_;
	return join ' ', $cluster->run('pg_haops', @words, '--data', $cluster->data($name));
}

sub settled_voters
{
	my ($leader) = @_;

	$cluster->until_true(
		sub { ($cluster->sql_or_error($leader, 'SELECT verdict FROM haops.readiness') // '') eq 'manual' },
		'failover is manual');
	return $cluster->sql($leader, 'SELECT member FROM haops.cluster WHERE votes');
}

$cluster->sql('n1', 'CREATE EXTENSION pg_haops; CREATE TABLE t (i int)');
like(command(qw(n1 vote n1 off)), qr/^1 .*run pg_haops switchover first/s, 'the leader keeps its vote');
like(command(qw(n1 vote n2 maybe)), qr/^2 .*on or off/s, 'a bad value');
like(command(qw(n1 vote n2 off)), qr/^0 voters: n1\nfailover is manual/, 'the standby gives up its vote');
like(command(qw(n2 status --wait 60)), qr/^0 .*no vote.*quorum.*manual failover: /s, 'and stays synchronous');
is($cluster->sql('n1', "SELECT code FROM haops_internal.cluster_problems('en')"), '', 'the mode is no problem');

$cluster->power_off('n2');
$cluster->sql_or_error('n1', "SELECT haops.switchover('n2')");
like($cluster->{error}, qr/refused/, 'a standby that has just died gets no vote for a switchover');
is($cluster->until_writable(30, 'n1'), 'n1', 'writes continue without it');
$cluster->stop('n1');
$cluster->start('n1');
is($cluster->until_writable(30, 'n1'), 'n1', 'also after a restart');
like(command(qw(n1 status)), qr/^[^0].*NOT ready/s, 'its absence is reported');
$cluster->start('n2');
settled_voters('n1');

like(command(qw(n1 switchover)), qr/^0 .*n2 leads now/s, 'a switchover');
is(settled_voters('n2'), 'n2', 'moves the vote');

$cluster->until_synchronous('n1');
$cluster->sql('n2', 'INSERT INTO t VALUES (1)');
my @force = qw(n1 failover --force --yes-i-accept-loss story);
like(command(@force), qr/^1 .*n2 is the leader/s, 'no manual failover while the leader answers');
$cluster->power_off('n2');
ok($cluster->until_true(sub { command(qw(n1 status --timeout 1)) =~ /answer, and failover is manual/ }, 'noticed'),
	'status says what to do');
like(command(@force), qr/^0 .*only cut off.*n1 leads/s, 'a manual failover');
$cluster->begin_start('n2');
is(settled_voters('n1'), 'n1', 'the old leader rejoins without a vote');
is($cluster->sql('n1', 'TABLE t'), 1, 'the synchronous commit is kept');

if (HaOps::amount(0, 1))
{
	$cluster->stop('n2');
	$cluster->until_writable(30, 'n1');
	$cluster->sql('n1', 'INSERT INTO t VALUES (2)');
	$cluster->freeze('n1');
	$cluster->start('n2');
	$cluster->until_true(sub { command('n2', @force[ 1 .. $#force ]) =~ /^0/ }, 'forced');
	$cluster->thaw('n1');
	is(settled_voters('n2'), 'n2', 'an old leader that still ran gives way');
	like(command(qw(n2 restart --rolling)), qr/^0/, 'a rolling restart');
	is(settled_voters('n1'), 'n1', 'keeps the mode');
	is($cluster->sql('n1', 'TABLE t'), 1, 'the commit that only the old leader had is discarded');
	like(command(qw(n1 doctor)), qr/^0 .*only the leader votes/s, 'doctor accepts the mode');
}

$cluster->until_streaming('n2', 'n1');
$cluster->until_true(sub { $cluster->sql_or_error('n2', "SELECT haops.set_vote('n2', true)") }, 'accepted');
ok($cluster->until_true(sub { $cluster->member('n2')->{voter} }, 'n2 votes'), 'SQL on the standby ends the mode');

undef $cluster;
done_testing();
