# R40, S94: the worker of a subscription is not refused at pg_haops.async_lag_limit, it waits. A new limit reaches it,
# and its locks do not keep out the standby that it waits for.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 0, options => "pg_haops.async_lag_limit = 1MB");
my $publisher = HaOps->plain(options => 'wal_level = logical');
my $source = 'host=' . $publisher->dir . ' port=' . $publisher->node('n1')->{port} . ' dbname=postgres user=postgres';
my $processes = 'ps -o args= --ppid ' . $cluster->postmaster('n1');

sub applied
{
	my ($row) = @_;

	return eval { $cluster->until_true(sub { $cluster->sql('n1', "SELECT i FROM t WHERE i = $row") }, 'the row') };
}

sub let_it_wait
{
	my ($row) = @_;
	my $waits = "SELECT count(*) FROM pg_stat_activity WHERE backend_type ~ '^logical' AND wait_event = 'Extension'";

	$cluster->stop('n2');
	$publisher->sql('n1', "INSERT INTO t VALUES ($row)");
	$cluster->until_true(sub { $cluster->sql('n1', $waits) }, 'the worker waits');
	return;
}

$publisher->sql('n1', $_) for 'CREATE TABLE t (i int)', 'CREATE PUBLICATION p FOR TABLE t';
$cluster->sql('n1', $_) for 'CREATE TABLE t (i int)',
	"CREATE SUBSCRIPTION s CONNECTION '$source' PUBLICATION p WITH (copy_data = false, disable_on_error)";
$publisher->sql('n1', 'INSERT INTO t VALUES (1)');
ok(applied(1), 'rows come');

# ---- A queue of locks from the worker to a catalog that logins need ----

my ($migration, $locker) = map { $cluster->session('n1') } 1, 2;
let_it_wait(2);
$migration->begin('BEGIN; CREATE ROLE r; ALTER TABLE t ADD j int; ROLLBACK');
$migration->until_waiting;
$locker->begin('BEGIN; LOCK pg_authid; ROLLBACK');
$cluster->until_true(sub { `$processes` =~ /LOCK TABLE waiting/ }, 'the lock waits');
$cluster->begin_start('n2');
$cluster->until_logged('n1', qr/blocks other processes/);
ok(applied(2), 'the worker is ended, the standby comes in, and the next worker applies the row');

# ---- The limit is lifted ----

$cluster->sql_or_error('n1', "ALTER SYSTEM SET pg_haops.async_lag_limit = '4kB'");
like($cluster->{error}, qr/at least 16 kB/, 'a limit that no commit could keep is refused');
$cluster->until_streaming('n2', 'n1');
let_it_wait(3);
$cluster->sql('n1', $_) for 'ALTER SYSTEM SET pg_haops.async_lag_limit = 0', 'SELECT pg_reload_conf()';
ok(applied(3), 'a waiting worker goes by the new limit');

undef $_ for $cluster, $publisher;
done_testing();
