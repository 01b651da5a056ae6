# R62 to R64: the default mode loses no commit that waits, and tells the truth about the others.
use strict;
use warnings;
use Test::More;
use HaBackup;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1,
	options => "wal_sender_timeout = 0\nwal_retrieve_retry_interval = 200ms");
my ($leader, $standby) = qw(n1 n2);

sub command { return join ' ', $cluster->run('pg_haops', @_, '--data', $cluster->data($leader)) }

sub until_lossless
{
	my ($wanted) = @_;
	return $cluster->until_true(sub { !$cluster->status($leader)->{lossless} == !$wanted }, "lossless is $wanted");
}

sub freeze_sender
{
	$cluster->until_ready($leader);
	my $pid = $cluster->until_true(sub { $cluster->sql($leader, 'SELECT pid FROM pg_stat_replication
		WHERE replay_lsn = pg_current_wal_insert_lsn()') }, 'the standby has all WAL');

	kill 'STOP', $pid;
	return $pid;
}

sub begin_waiting_commit
{
	my ($statement) = @_;
	my $client = $cluster->session($leader);

	$client->begin($statement);
	$cluster->until_true(sub { $cluster->sql($leader, "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'SyncRep'") },
		'a commit waits');
	return $client;
}

# Returns what the old leader has logged about its discarded WAL.
sub fail_over
{
	my $from = length $cluster->log_of($leader);

	$cluster->power_off($leader);
	($leader, $standby) = ($standby, $leader);
	$cluster->until_true(sub { $cluster->sql($leader, 'SELECT pg_is_in_recovery()') eq 'f' }, "$leader is promoted");
	$cluster->start($standby);
	$cluster->until_logged($standby, qr/discarded/, $from);
	$cluster->until_ready($leader);
	return substr($cluster->log_of($standby), $from);
}

sub files_of_rows { return glob($cluster->data($standby) . '/pg_haops/pgsql_tmp/lost/*/rows.sql') }

$cluster->sql($leader, $_) for 'CREATE EXTENSION pg_haops', 'CREATE TABLE t (note text PRIMARY KEY)', 'CREATE ROLE app';
$cluster->until_ready($leader);
like(command('status'), qr/commits wait for 1 of 1 standby/, 'commits wait without any option');

subtest 'a setting that relaxes commits is shown' => sub
{
	my $client = $cluster->session($leader);

	$client->do('SET synchronous_commit = on');
	for my $object ('ROLE app', 'DATABASE postgres', 'SYSTEM')
	{
		$cluster->sql($leader, $_) for "ALTER $object SET synchronous_commit = 'Local'", 'SELECT pg_reload_conf()';
		ok(until_lossless(0), "on $object");
		like(command('status'), qr/off or local do not wait, and a failover can lose them/, 'status says so');
		is($cluster->sql($leader, 'SELECT lossless FROM haops.readiness'), 'f', 'and so does SQL');
		$client->do($_) for "ALTER $object RESET synchronous_commit", 'SELECT pg_reload_conf()';
		ok(until_lossless(1), 'until it is reset');
	}
};

# The minimum keeps the frozen standby in the set, so that the tests need not be quicker than the leader's patience.
like(command(qw(sync auto --at-least 1)), qr/^0 commits wait for 1 /, 'the mode takes a minimum');

subtest 'a commit that no client saw succeed is not reported as lost' => sub
{
	freeze_sender();
	my $client = begin_waiting_commit("INSERT INTO t VALUES ('unanswered')");

	like(fail_over(), qr/\b0 commits/, 'none is counted');
	is_deeply([ files_of_rows() ], [], 'and none is offered for loading');
};

subtest 'a relaxed commit waits for nobody, and is saved when it is lost' => sub
{
	freeze_sender();
	$cluster->sql($leader, "SET synchronous_commit = $_; INSERT INTO t VALUES ('with $_')") for qw(off local);
	ok(until_lossless(0), 'a setting of one session is shown, too');
	my $client = begin_waiting_commit("SET synchronous_commit = remote_write; INSERT INTO t VALUES ('unanswered')");

	like(fail_over(), qr/\b2 commits/, 'both are counted');
	my $rows = HaBackup::read_file(files_of_rows());
	like($rows, qr/with off.*with local/s, 'and saved');
	unlike($rows, qr/unanswered/, 'without the one that was still waiting');
};

subtest 'a subscription confirms only what the standby has' => sub
{
	my $publisher = HaOps->plain(options => 'wal_level = logical');
	my $source = 'host=' . $publisher->dir . ' port=' . $publisher->node('n1')->{port} . ' dbname=postgres';
	my $has_row = sub { $cluster->sql($leader, 'SELECT count(*) FROM feed') };

	$publisher->sql('n1', 'CREATE TABLE feed (i int); CREATE PUBLICATION p FOR TABLE feed');
	$cluster->sql($leader, $_) for 'CREATE TABLE feed (i int)',
	  "CREATE SUBSCRIPTION s CONNECTION '$source' PUBLICATION p WITH (copy_data = false)";
	$publisher->until_true(sub { $publisher->sql('n1', 'SELECT flush_lsn FROM pg_stat_replication') }, 'it streams');
	freeze_sender();
	$publisher->sql('n1', 'INSERT INTO feed VALUES (1)');
	my $lsn = $publisher->sql('n1', 'SELECT pg_current_wal_lsn()');
	ok($cluster->until_true($has_row, 'it is applied'), 'applying waits for no standby');
	$publisher->until_true(sub { $publisher->sql('n1', "SELECT 1 FROM pg_stat_replication WHERE write_lsn >= '$lsn'") },
		'feedback');
	$lsn = $cluster->sql($leader, 'SELECT pg_current_wal_insert_lsn()');
	$cluster->until_true(sub { $cluster->sql($leader, "SELECT pg_current_wal_flush_lsn() >= '$lsn'") eq 't' },
		'its commit is on the disk');
	like(fail_over(), qr/\b0 commits/, 'nothing counts as lost');
	is($cluster->until_true($has_row, 'it comes again'), 1, 'because the publisher sends the row again');
	$cluster->sql($leader, 'DROP SUBSCRIPTION s');
};

subtest 'sync 1 binds every commit' => sub
{
	$cluster->require_standbys($leader, 1);
	my $sender = freeze_sender();
	my $client = begin_waiting_commit("SET synchronous_commit = off; INSERT INTO t VALUES ('bound')");

	kill 'CONT', $sender;
	$client->finish;
	$cluster->sql($leader, 'SELECT haops.set_sync(-1)');
	ok($cluster->status($leader)->{sync_auto}, 'and SQL leads back to the default');
};

subtest 'a crash delivers the relaxed commits' => sub
{
	my $sender = freeze_sender();

	$cluster->sql($leader, "SET synchronous_commit = local; INSERT INTO t VALUES ('before the crash')");
	$cluster->kill_postmaster($leader);
	kill 'CONT', $sender;
	is($cluster->until_writable(undef, $standby), $standby, 'the standby takes over');
	is($cluster->sql($standby, "SELECT count(*) FROM t WHERE note = 'before the crash'"), 1, 'with the last one');
	($leader, $standby) = ($standby, $leader);
	$cluster->start($standby);
};

$cluster->until_ready($leader);
like(command(qw(config set pg_haops.election_timeout=6s)), qr/^0/, 'a probation now lasts 6 s');
for my $end (qw(stop kill_postmaster))
{
	subtest "$end of the leader while its standby is on probation" => sub
	{
		my $sender = freeze_sender();

		$cluster->sql($leader, "INSERT INTO t VALUES ('$end')");
		kill 'CONT', $sender;
		$cluster->until_replayed($leader, $standby);
		is($cluster->status($leader)->{k}, 0, 'commits wait for no standby');
		$cluster->$end($leader);
		is($cluster->until_writable(undef, $standby), $standby, 'the standby takes over');
		is($cluster->sql($standby, "SELECT count(*) FROM t WHERE note = '$end'"), 1, 'with the last commit');
		($leader, $standby) = ($standby, $leader);
		$cluster->start($standby);
		$cluster->until_ready($leader);
	};
}

subtest 'a pause with the other members gone' => sub
{
	like(command('pause'), qr/^0/, 'failover is paused');
	kill 'KILL', $cluster->{witnesses}{w1}{pid};
	$cluster->power_off($standby);
	is($cluster->sql($leader, "INSERT INTO t VALUES ('paused') RETURNING note"), 'paused', 'commits go on');
	$cluster->start($standby);
	ok($cluster->until_true(sub { $cluster->status($leader)->{k} == 1 }, 'it is back'), 'and wait for a standby again');
};
done_testing();
