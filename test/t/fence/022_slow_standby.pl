# R61: a standby that answers, but keeps commits waiting, leaves the synchronous set and returns when it has kept up.
use strict;
use warnings;
use Test::More;
use Time::HiRes qw(time);
use HaOps;

# No other timer may end these waits: a silent standby is dropped after the election timeout, a dry one after 15 s.
my $TIMEOUT_S = 6;
my $cluster = HaOps->new(
	nodes => 2, witnesses => 1, sync => 1,
	options => "pg_haops.election_timeout = ${TIMEOUT_S}s\nwal_sender_timeout = 0");
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);
my $client = $cluster->session($leader);

sub command { return join ' ', $cluster->run('pg_haops', @_, '--data', $cluster->data($leader)) }

sub freeze_receiver
{
	$cluster->until_synchronous($standby);
	my $pid = $cluster->sql($standby, 'SELECT pid FROM pg_stat_wal_receiver');

	kill 'STOP', $pid;
	return $pid;
}

sub seconds_of_commit
{
	my $began = time;

	$client->do('INSERT INTO t DEFAULT VALUES');
	return time - $began;
}

sub seconds_until_back
{
	my ($receiver) = @_;
	my $began = time;

	kill 'CONT', $receiver;
	$cluster->until_synchronous($standby);
	return time - $began;
}

$client->do('CREATE TABLE t (id serial)');

subtest 'its disk hangs' => sub
{
	my $receiver = freeze_receiver();
	my $seconds = seconds_of_commit();

	cmp_ok($seconds, '>=', $TIMEOUT_S / 3, 'a commit waits for a third of the election timeout');
	cmp_ok($seconds, '<', 12, 'and not until the standby itself reports that it gets no WAL');
	HaOps::time_limit($seconds, 1.5 * $TIMEOUT_S / 3, 'the wait for a standby that hangs');
	like(command('status'), qr/no synchronous standby.*none has kept up with the leader/s, 'status says why');
	cmp_ok(seconds_until_back($receiver), '>=', $TIMEOUT_S, 'it must keep up for an election timeout');

	$receiver = freeze_receiver();
	seconds_of_commit();
	cmp_ok(seconds_until_back($receiver), '>=', 2 * $TIMEOUT_S, 'and twice as long after a relapse');
};

subtest 'it is stopped cleanly' => sub
{
	$cluster->stop($standby);
	my $seconds = seconds_of_commit();

	unlike(command('status'), qr/following/, 'status knows that at once');
	cmp_ok($seconds, '<', $TIMEOUT_S / 3, 'the leader needs no patience');
	HaOps::time_limit($seconds, 0.2, 'the wait for a standby that was stopped');
	$cluster->start($standby);
};

subtest '--at-least holds the commit' => sub
{
	$cluster->until_synchronous($standby);
	$cluster->require_standbys($leader, 1);
	my $receiver = freeze_receiver();

	$client->begin('INSERT INTO t DEFAULT VALUES');
	ok($cluster->until_true(sub { $cluster->sql($leader, "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'SyncRep'
		AND clock_timestamp() - query_start > interval '$TIMEOUT_S s'") }, 'it waits'), 'far beyond the patience');
	kill 'CONT', $receiver;
	$client->finish;
	$cluster->require_standbys($leader, 0);
};

$cluster->until_ready($leader);
$cluster->power_off($leader);
is($cluster->until_writable, $standby, 'the standby can take over again');
is($cluster->sql($standby, 'SELECT count(*) FROM t'), 4, 'with every commit, also those that did not wait for it');
done_testing();
