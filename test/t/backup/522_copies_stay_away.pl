# No kind of copy reaches what production works with: its publisher, pooler, archive, hook, channel and pg_cron job.
# Production is stopped meanwhile, so whatever is contacted then was contacted by a copy.
use strict;
use warnings;
use IO::Socket::INET;
use Test::More;
use HaBackup;

my $libraries = HaOps->run_ok(qw(pg_config --pkglibdir)) =~ s/\n//r;
plan skip_all => 'pg_cron or pglogical is not installed' if grep { !-e "$libraries/$_.so" } qw(pg_cron pglogical);

my %listener = map { $_ => IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 128, Blocking => 0) }
  qw(pooler channel job);
my $publisher = HaOps->plain(options =>
	"wal_level = logical\nlog_connections = on\nshared_preload_libraries = 'pglogical'");
my $outside = $publisher->dir;
my $cluster = HaOps->new(nodes => 1, create => ['--initdb-option=--encoding=UTF8'],
	options => $HaBackup::QUICK . <<"CONF");
shared_preload_libraries = 'pg_cron, pg_haops, pglogical'
max_worker_processes = 24
wal_level = logical
archive_mode = on
archive_command = 'touch $outside/archive'
pg_haops.on_promote = '/usr/bin/touch $outside/hook'
pg_haops.channel_directory = '$outside/channels'
CONF
my $backup = HaBackup->new($cluster);
my $dir = $cluster->dir;
my $source = "host=$outside port=" . $publisher->node('n1')->{port} . ' dbname=postgres user=postgres';
my $logins = 0;

# Returns what was contacted since the last call.
sub contacted
{
	my @names = grep { unlink "$outside/$_" } qw(archive hook);
	my $before = $logins;

	for my $name (keys %listener)
	{
		my $count = 0;

		$count++ while $listener{$name}->accept;
		push @names, $name if $count;
	}
	$logins = () = $publisher->log_of('n1') =~ /replication connection authorized/g;
	return @names, $logins > $before ? 'publisher' : ();
}

# Gives a running copy cause to archive and to notify, and the time to do so.
sub stays_away
{
	my ($name) = @_;

	$cluster->until_true(sub { ($cluster->sql_or_error($name, 'SELECT pg_is_in_recovery()') // '') eq 'f' }, 'it runs');
	$cluster->sql_or_error($name, $_) for 'CREATE TABLE written ()', 'SELECT pg_switch_wal()',
	  "SELECT haops.test_alert('ops')";
	$cluster->pass_time(3);
	is(join(' ', contacted()), '', 'nothing of production is contacted');
	return;
}

sub start_copy
{
	my ($name) = @_;
	my $port = $cluster->add_node($name)->{port};

	return $cluster->run_ok('pg_ctl', '-D', "$dir/$name", '-l', "$dir/$name.log", '-o', "-p $port -k $dir", 'start');
}

HaBackup::write_file("$outside/leader.ini",
	"[databases]\npostgres = host=127.0.0.1 port=" . $cluster->node('n1')->{port} . "\n");
mkdir "$outside/channels", 0700;
HaBackup::write_file("$outside/channels/ops.conf",
	"type = webhook\nlocal = on\nurl = http://127.0.0.1:" . $listener{channel}->sockport . "/\n");
chmod 0600, "$outside/channels/ops.conf";
$publisher->sql('n1', 'CREATE TABLE feed (id int PRIMARY KEY); CREATE PUBLICATION p FOR TABLE feed');
# Only recent minor releases have this setting.
$publisher->sql_or_error('n1', $_)
  for "ALTER SYSTEM SET output_plugin_libraries = pgoutput, pglogical_output", 'SELECT pg_reload_conf()';
$publisher->sql('n1', "CREATE EXTENSION pglogical; SELECT pglogical.create_node('provider', '$source')");
$backup->sql("CREATE EXTENSION pglogical; SELECT pglogical.create_node('shop', 'host=$dir dbname=postgres port="
	  . $cluster->node('n1')->{port} . "'),
	pglogical.create_subscription('old', '$source', '{default}', false, false)");
$backup->until_sql("SELECT status = 'replicating' FROM pglogical.show_subscription_status()", 'pglogical replicates');
$backup->sql($_) for 'CREATE TABLE feed (id int PRIMARY KEY)',
  "CREATE SUBSCRIPTION s CONNECTION '$source' PUBLICATION p",
  'CREATE EXTENSION pg_cron', "SELECT cron.schedule('\@reboot', 'SELECT 1')",
  "UPDATE cron.job SET nodename = '127.0.0.1', nodeport = " . $listener{job}->sockport;
$cluster->run_ok(qw(pg_haops config set --data), "$dir/n1",
	'pg_haops.poolers=host=127.0.0.1 port=' . $listener{pooler}->sockport . " user=admin file=$outside/leader.ini");
$backup->start('--drill-every', 'never');
$backup->until_good(1);
$cluster->run_ok(qw(pg_basebackup -c fast -N -h), $dir, '-p', $cluster->node('n1')->{port}, '-D', "$dir/plain");

my %seen;
$cluster->stop('n1');
contacted();
$cluster->start('n1');
$cluster->until_writable;
$cluster->spawn('alert', qw(psql -X postgres -h), $dir, '-p', $cluster->node('n1')->{port},
	map { ('-c', $_) } 'SELECT pg_switch_wal()', "SELECT haops.test_alert('ops')");
ok($cluster->until_true(sub { $seen{$_} = 1 for contacted(); keys %seen == 6 }, 'all six are contacted'),
	'production itself contacts all six');
$backup->until_received;
$backup->stop;
$cluster->power_off('n1');
$cluster->until_true(sub { $cluster->pass_time(1); !contacted() }, 'production is gone');

subtest 'a base backup' => sub {
	start_copy('plain');
	stays_away('plain');
	like($cluster->log_of('plain'), qr/these are off: archiving.*poolers.*on_promote.*pg_cron.*\n.*remove its line/,
		'its log says what is off, and how to turn it on');
	ok($cluster->until_logged('plain', qr/subscriptions of pglogical are off in this copy/), 'pglogical has tried');
	$cluster->run_ok('pg_ctl', '-D', "$dir/plain", 'stop');
	$cluster->run_ok(qw(pg_haops uninstall --data), "$dir/plain");
	is($cluster->run_ok(qw(postgres -C shared_preload_libraries -D), "$dir/plain"), "pg_cron\n",
		'without pg_haops, pglogical is not loaded either');
};

subtest 'a restore' => sub {
	like(($backup->run(qw(restore --to latest --data), "$dir/copy"))[2],
		qr/these are off: archiving.*subscriptions.*channels.*poolers.*on_promote.*pg_cron.*remove its line/,
		'says so');
	start_copy('copy');
	stays_away('copy');
	my $altered = "$dir/copy/postgresql.auto.conf";
	HaBackup::write_file($altered, HaBackup::read_file($altered) =~ s/^max_logical.*\n//mr);
	$cluster->run_ok('pg_ctl', '-D', "$dir/copy", '-l', "$dir/copy.log", 'restart');
	ok($cluster->until_true(sub { grep { /publisher/ } contacted() }, 'it subscribes'),
		'the advice turns one thing on');
	$cluster->run_ok('pg_ctl', '-D', "$dir/copy", 'stop');
	contacted();
};

subtest 'a cluster for tests' => sub {
	$cluster->add_node($_) for qw(t1 t2);
	my @place = map { [ '--data', "$dir/$_", '--name', $_, '--address', $cluster->place($_, 'port'), '--peer',
		$cluster->place($_, 'peer') ] } qw(t1 t2);

	like(($backup->run(qw(restore --to latest --as-cluster), @{ $place[0] }, '--', '--log', "$dir/t1.log",
		'--set', 'pg_haops.on_promote=/bin/true'))[2],
		qr/turns these off.*subscriptions.*poolers/, 'says so');
	$cluster->run_ok(qw(pg_haops join --start), @{ $place[1] }, '--key', "$dir/t1/pg_haops/pgsql_tmp/key", '--through',
		$cluster->place('t1', 'peer'), '--log', "$dir/t2.log");
	$cluster->run_ok(qw(pg_haops switchover --to t2 --data), "$dir/t1");
	stays_away('t2');
	is($cluster->sql('t2', 'SHOW pg_haops.on_promote'), '/bin/true', 'it has its own hook');
	is($cluster->sql('t2', 'SHOW pg_haops.monitor'), 'on', 'it monitors itself');
};

subtest 'a drill and a table export' => sub {
	my @preload = ('--preload', 'pg_cron,pg_haops');

	is($backup->drill(@preload)->{verdict}, 'passed', 'the drill passes');
	is(($backup->run(qw(restore --to latest --table feed), @preload))[0], 0, 'the table is exported');
	is(join(' ', contacted()), '', 'nothing of production is contacted');
};
done_testing();
