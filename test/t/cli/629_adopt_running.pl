# A running primary and its running standby become a cluster. No data is copied, and the standby never pauses.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->plain;
$cluster->plain_standby('n2', 'n1');
$cluster->sql('n1', 'CREATE TABLE orders AS SELECT 1 AS id');
$cluster->until_replayed('n1', 'n2');

sub command { my (@words) = @_; return join '|', $cluster->run('pg_haops', @words) }
sub started { my ($name) = @_; return $cluster->sql($name, 'SELECT pg_postmaster_start_time()') }
sub inode { return (stat $cluster->data('n2') . '/' . $cluster->sql('n2', "SELECT pg_relation_filepath('orders')"))[1] }

my ($inode, $started) = (inode(), started('n1'));
my @create = ('create', '-D', $cluster->data('n1'), qw(--name n1 --peer), $cluster->place('n1', 'peer'));
my @join = ('join', '--pgdata', $cluster->data('n2'), qw(--name n2 --key), $cluster->key, '--through',
	$cluster->place('n1', 'peer'), '--peer', $cluster->place('n2', 'peer'));

subtest 'refusals change nothing' => sub {
	like(command(@create, '--dry-run'), qr/^0\|.*the standby at 127.0.0.1 will continue to replicate.* join /s,
		'the dry run');
	like(command(@create), qr/^1\|.*a server .* is running.*--restart/s, 'a running server needs --restart');
	like(command(@create, qw(--restart --service)), qr/^1\|.*only root/s, '--service needs root');
	{
		my $busy = HaOps::bound($cluster->node('n1')->{peer});
		like(command(@create, '--restart'), qr/^1\|.*in use/s, 'a busy peer port');
	}
	is(started('n1'), $started, 'the server was not restarted');
	ok(!-e $cluster->data('n1') . '/pg_haops', 'and has no state directory');
};

subtest 'create' => sub {
	$cluster->sql('n1', 'CREATE EXTENSION IF NOT EXISTS pg_haops');
	my $said = command(@create, '--restart');

	unlike($said, qr/CREATE EXTENSION/, 'it does not advise the extension that the server has');
	like($said,
		qr/^0\|.* join .*--restart.* witness .*(?:no service manager will restart|another service manager restarts)/s,
		'it prints the next commands, and says that there is no service');
	cmp_ok($cluster->sql('n1', 'SHOW max_worker_processes'), '>', $cluster->sql('n2', 'SHOW max_worker_processes'),
		'the leader has a higher limit than the standby');
	for my $id (2, 3)
	{
		$cluster->until_writable(30, 'n1');
		$cluster->sql('n1', "INSERT INTO orders VALUES ($id)");
		$cluster->until_replayed('n1', 'n2');
		next if $id == 3;
		$cluster->stop('n1');
		$cluster->start('n1');
	}
	is($cluster->sql('n2', 'SELECT max(id) FROM orders'), 3, 'which replays all the same, also after another start');
};

subtest 'join' => sub {
	like(command(@join), qr/^1\|.*--restart/s, 'a running standby needs --restart');
	like(command(@join, '--restart'),
		qr/^0\|.*replicating from the leader and has a vote.*dropped this standby's former replication slot n2/s,
		'it joins');
	is(inode(), $inode, 'without a copy');
	unlike($cluster->log_of('n2'), qr/has paused|insufficient parameter/, 'and has never paused');
	$cluster->join_witness('w1');
	like($cluster->until_ready('n1'), qr/^ready/m, 'the cluster is ready');
};

subtest 'conventions' => sub {
	like(command(qw(status -h 127.0.0.1)), qr/^2\|\|.*does not accept a host/s, '-h HOST is not a healthy cluster');
	like(command(qw(status -h)), qr/^0\|Usage/, '-h alone is the help');
	for my $name (command('--help') =~ /^  ([a-z-]+)/mg)
	{
		my $help = command('help', $name);
		my ($example) = $help =~ /^Example: pg_haops \Q$name\E(.*)/m;

		$help .= command(qw(drill --fault kill --help)) if $name eq 'drill';
		ok(defined $example && !grep({ $help !~ /^  \Q$_\E /m } $example =~ /(--[a-z-]+)/g), "$name has an example");
	}
};

subtest 'stop --all' => sub {
	my @here = ('-D', $cluster->data('n2'));

	like(command('stop', @here), qr/^2\|.*--all/s, 'it needs --all');
	$cluster->sql('n1', 'INSERT INTO orders VALUES (4)');
	like(command(qw(stop --all), @here), qr/^0\|n1 has stopped\nn2 has stopped\n/, 'the leader stops first');
	$cluster->until_true(sub { !$cluster->postmaster('n1') && !$cluster->postmaster('n2') }, 'both have ended');
	$cluster->start('n2');
	is($cluster->sql('n2', 'SELECT max(id) FROM orders'), 4, 'the standby has the last commit');
	$cluster->pass_time(7);
	is($cluster->leader, '', 'it does not take over, although it has a majority with the witness');
	$cluster->start('n1');
	like($cluster->until_ready('n1'), qr/n1 leads.*^ready/ms, 'the same node leads, and failover is on again');

	$cluster->run_ok(qw(pg_haops pause), @here);
	like(command(qw(stop --all), @here), qr/^0\|.*stays paused/s, "the operator's own pause");
	$cluster->until_true(sub { !$cluster->postmaster('n1') && !$cluster->postmaster('n2') }, 'both have ended');
	$cluster->start($_) for qw(n1 n2);
	$cluster->until_writable(30, 'n1');
	$cluster->pass_time(3);
	like(command('status', @here), qr/paused/, 'outlasts the restart');
};

done_testing();
