# Background workers commit, too, and have no client. A job of pg_cron succeeds, and a subscription outlasts a moment
# without the lease.
use strict;
use warnings;
use Test::More;
use HaOps;

my $publisher = HaOps->plain(options => 'wal_level = logical');
my $cluster = HaOps->new(nodes => 1, options => "max_worker_processes = 24\npg_haops.fence_wait = 0");
my $source = 'host=' . $publisher->dir . ' port=' . $publisher->node('n1')->{port} . ' dbname=postgres user=postgres';

sub until_sql { my ($query) = @_; return $cluster->until_true(sub { $cluster->sql('n1', $query) eq 't' }, $query) }

$cluster->until_writable;
$publisher->sql('n1', 'CREATE TABLE t (i int); CREATE PUBLICATION p FOR TABLE t');
$cluster->sql('n1', $_) for 'CREATE EXTENSION pg_haops; CREATE TABLE t (i int)',
  "CREATE SUBSCRIPTION s CONNECTION '$source' PUBLICATION p WITH (disable_on_error, copy_data = false)";
$publisher->sql('n1', 'INSERT INTO t VALUES (1)');
until_sql('SELECT count(*) = 1 FROM t');

my $applier = $cluster->sql('n1', 'SELECT pid FROM pg_stat_subscription');
my $worker = $cluster->ha_worker('n1');
kill 'STOP', $worker;
until_sql('SELECT NOT open FROM haops.fence');
$publisher->sql('n1', 'INSERT INTO t VALUES (2)');
until_sql("SELECT count(*) = 0 FROM pg_stat_activity WHERE pid = $applier AND wait_event <> 'Extension'");
$cluster->pass_time(0.3);
kill 'CONT', $worker;
until_sql('SELECT count(*) = 2 FROM t');
unlike($cluster->log_of('n1'), qr/worker ERROR: +the transaction is refused/, 'a subscription waits, without error');

SKIP:
{
	skip 'no pg_cron', 1 if !$cluster->sql('n1', "SELECT count(*) FROM pg_available_extensions WHERE name = 'pg_cron'");
	open(my $conf, '>>', $cluster->data('n1') . '/postgresql.conf') or die $!;
	print $conf "shared_preload_libraries = 'pg_haops, pg_cron'\ncron.use_background_workers = on\n",
	  "pg_haops.fence_wait = 30s\n";
	close $conf;
	for my $query ("CREATE EXTENSION pg_cron; SELECT cron.schedule('\@reboot', 'INSERT INTO t VALUES (3)')", 'SELECT')
	{
		$cluster->stop('n1');
		$cluster->start('n1');
		$cluster->sql($cluster->until_writable, $query);
	}
	until_sql("SELECT count(*) > 0 FROM cron.job_run_details WHERE end_time IS NOT NULL");
	is($cluster->sql('n1', 'SELECT status FROM cron.job_run_details ORDER BY end_time LIMIT 1'), 'succeeded',
		'a job of pg_cron succeeds');
}

undef $cluster;
undef $publisher;
done_testing();
