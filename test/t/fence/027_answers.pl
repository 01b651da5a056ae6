# S37: a commit was allowed, and its answer leaves the server much later: a procedure goes on after its COMMIT, several
# statements come in one message, or the next ones of a pipeline run first. When the lease has ended meanwhile, nothing
# that tells of the commit leaves. And statements that change files before they commit are refused before they do.
use strict;
use warnings;
use Test::More;
use HaOps;
use HaWire;

my $cluster = HaOps->new(
	nodes => 1, options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\n"
	  . "pg_haops.fence_wait = 200ms\nwal_level = logical");
$cluster->until_writable;
$cluster->sql('n1', $_) for ('CREATE EXTENSION pg_haops', 'CREATE TABLE t (i int)', 'CREATE DATABASE shop',
	'CREATE TABLE public.orders AS SELECT 1 AS i');

sub fence
{
	my $pid = $cluster->ha_worker('n1');

	kill 'STOP', $pid;
	$cluster->until_true(sub { $cluster->sql('n1', 'SELECT open FROM haops.fence') eq 'f' }, 'the lease is out');
	return $pid;
}

sub unfence
{
	my ($pid) = @_;

	kill 'CONT', $pid;
	$cluster->until_true(sub { $cluster->sql('n1', 'SELECT open FROM haops.fence') eq 't' }, 'the lease is back');
	return;
}

# ---- The answer comes when the lease has ended ----

# What waits for a lock after its commit; the lease ends; the lock is given. Returns what a psql or a socket has read.
sub late
{
	my ($begin, $finish, $lease) = @_;
	my $holder = $cluster->session('n1');
	my $waits = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'advisory'";

	$holder->do('SELECT pg_advisory_lock(7)');
	my $client = $begin->();
	$cluster->until_true(sub { $cluster->sql('n1', $waits) eq '1' }, 'it waits after its commit');
	my $worker = fence();
	unfence($worker) if $lease;
	$holder->do('SELECT pg_advisory_unlock(7)');
	my $answer = $finish->($client);
	unfence($worker) if !$lease;
	return $answer;
}

sub late_psql
{
	my ($query, $lease) = @_;
	my ($out, $err) = ('', '');

	return late(
		sub
		{
			return IPC::Run::start([ 'psql', '-XAt', '-h', $cluster->dir, '-p', $cluster->node('n1')->{port},
				'-d', 'postgres', '-c', $query ], '<', '/dev/null', '>', \$out, '2>', \$err);
		},
		sub { $_[0]->finish; return $out }, $lease);
}

my $do = 'DO $$ BEGIN INSERT INTO t VALUES (%d); COMMIT; PERFORM pg_advisory_lock(7); END $$';
my $several = 'BEGIN; INSERT INTO t VALUES (%d); COMMIT; SELECT repeat(\'x\', %d) FROM pg_advisory_lock(7)';

is(late_psql(sprintf($do, 1), 1), "DO\n", 'the lease is there: the answer comes');
is(late_psql(sprintf($do, 2)), '', 'a COMMIT in a procedure');
is(late_psql("DO \$\$ BEGIN INSERT INTO t VALUES (2); COMMIT; RAISE NOTICE 'x'; PERFORM pg_advisory_lock(7); END \$\$"),
	'', 'a notice that is sent at once does not let the rest out');
is(late_psql(sprintf($several, 3, 10)), '', 'several statements in one message');
is(late_psql(sprintf($several, 4, 100_000)), '', 'and a result that is larger than the buffer');
is(late(
		sub
		{
			my $socket = connect_raw($cluster, 'n1');

			syswrite $socket, join('', map { extended($_) } 'BEGIN', 'INSERT INTO t VALUES (5)', 'COMMIT',
				'SELECT pg_advisory_lock(7)') . message('S', '');
			return $socket;
		},
		sub { return read_until($_[0], qr/Z\x00\x00\x00\x05I$/) =~ /COMMIT/ ? 'acknowledged' : '' }),
	'', 'the next statement of a pipeline');
is($cluster->sql('n1', "SELECT string_agg(i::text, ' ' ORDER BY i) FROM t"), '1 2 2 3 4 5',
	'they are committed, and nobody was told');
cmp_ok($cluster->sql('n1', 'SELECT unacknowledged FROM haops.fence'), '>=', 4, 'which is counted');

# ---- A statement that is refused, and its transaction goes on ----

my $session = $cluster->session('n1');
$session->do('BEGIN; SAVEPOINT s');
like($session->error("COMMIT PREPARED 'none'"), qr/cannot run inside a transaction block/, 'COMMIT PREPARED fails');
$session->do('ROLLBACK TO s; CREATE TABLE after_savepoint ()');
my $stopped = fence();
like($session->error("PREPARE TRANSACTION 'late'"), qr/does not hold the lease|administrator command/,
	'and has not admitted the transaction');
unfence($stopped);
is($cluster->sql('n1', 'SELECT count(*) FROM pg_prepared_xacts'), '0', 'which has left nothing');

is($cluster->sql_or_error('n1', 'ALTER DATABASE shop CONNECTION LIMIT DEFAULT'), '', 'a limit without a number');

# A COMMIT that is refused ends its transaction, as drivers expect.
$stopped = fence();
for my $inside ('SELECT', 'SAVEPOINT s', 'ALTER DATABASE shop CONNECTION LIMIT 1')
{
	my $socket = connect_raw($cluster, 'n1');

	syswrite $socket, message('Q', "BEGIN; $inside; INSERT INTO t VALUES (6); COMMIT AND CHAIN\0");
	like(read_until($socket, qr/Z\x00\x00\x00\x05.$/), qr/does not hold the lease.*\x05I$/s, "after $inside");
}
unfence($stopped);

# ---- What is done before the commit ----

mkdir $cluster->dir . '/space';
mkdir $cluster->dir . '/other';
$cluster->sql('n1', "CREATE TABLESPACE space LOCATION '" . $cluster->dir . "/space'");
my $folders = sub { join ' ', sort map { glob $cluster->data('n1') . "/$_/[0-9]*" } qw(base pg_tblspc) };
my $before = $folders->();
my $worker = fence();

for my $query ('DROP DATABASE shop', 'CREATE DATABASE more', 'ALTER DATABASE shop SET TABLESPACE space',
	'DROP TABLESPACE space', "CREATE TABLESPACE more LOCATION '" . $cluster->dir . "/other'")
{
	is($cluster->sql_or_error('n1', $query), undef, "$query is refused");
	like($cluster->{error}, qr/does not hold the lease of the leader/, 'with the reason');
}
is($folders->(), $before, 'and has changed nothing');
unfence($worker);
is($cluster->sql('n1', "SELECT datconnlimit FROM pg_database WHERE datname = 'shop'"), '-1', 'the database is whole');
is($cluster->sql_or_error('n1', 'CREATE TABLE inside (i int) TABLESPACE space'), '', 'the tablespace is whole');
is($cluster->sql_or_error('n1', 'DROP DATABASE shop'), '', 'with the lease it is dropped');

undef $cluster;
done_testing();
