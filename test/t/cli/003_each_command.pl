# The ordinary use of commands whose own tests are too slow for `make test`, on one cluster with default settings.
use strict;
use warnings;
use HaBackup;
use Test::More;

my $cluster = HaOps->new(nodes => 2, witnesses => 1);
my $dir = $cluster->dir;

sub command
{
	my (@words) = @_;
	return $cluster->run_ok('pg_haops', @words, '--data', $cluster->data('n1'));
}

$cluster->sql('n1', 'CREATE EXTENSION pg_haops; CREATE TABLE orders (id int PRIMARY KEY); CREATE INDEX ON orders (id)');
$cluster->until_ready('n1');

subtest 'config and restart' => sub {
	command(qw(config set), "max_connections = '120'; # pasted",
		qw(log_connections = on --timeout 1min));
	command(qw(restart --rolling));
	is($cluster->sql($_, 'SHOW max_connections'), 120, "$_ has the setting") for $cluster->names;
	$cluster->until_ready('n1');
};

subtest doctor => sub {
	my $trials = $cluster->data('n2') . '/base/pgsql_tmp';
	my $logged = length $cluster->log_of('n2');

	ok(rmdir($trials), 'the restart has tried a start of the server');
	like(command('doctor'), qr/has the same settings and login rules as/, 'it compares the members');
	ok(!-e $trials, 'reading pg_settings tries no start');
	my $logins = () = substr($cluster->log_of('n2'), $logged) =~ /database=postgres application_name=pg_haops SSL/g;
	is($logins, 1, 'its queries share one login');
	like(substr($cluster->log_of('n2'), $logged), qr/application_name=pg_haops doctor/, 'its login check has a name');
};

subtest 'install-extension' => sub {
	my $leader = $cluster->until_writable;

	$cluster->sql($leader, $_) for 'CREATE DATABASE shop', 'REVOKE CONNECT ON DATABASE shop FROM PUBLIC';
	unlike(command('doctor'), qr/extension/, 'doctor asks for no extension in that database');
	like(command('install-extension'), qr/postgres: up to date.*shop: installed.*template1: installed/s, 'it installs');
	is($cluster->session($leader, dbname => 'shop')->do('SELECT count(*) > 0 FROM haops.slow_statements'),
		't', 'with pg_stat_statements, which create has preloaded');
};

subtest report => sub {
	command('report', '--output', "$dir/report.html");
	like(HaBackup::read_file("$dir/report.html"), qr/orders_id_idx/, 'it names the redundant index');
	like(HaBackup::read_file("$dir/report.html"), qr/grant CONNECT.*shop/, 'and a database that it may not enter');
};

subtest 'rotate-key' => sub {
	my $old = HaBackup::read_file($cluster->key);

	command('rotate-key');
	isnt(HaBackup::read_file($cluster->key), $old, 'the key is new');
	is(HaBackup::read_file($cluster->state_file('n2', 'key')), HaBackup::read_file($cluster->key), 'on both nodes');
	$cluster->until_ready('n1');
};

subtest 'failover drill' => sub {
	command(qw(drill --fault switchover));
	is($cluster->sql($cluster->until_writable, 'SELECT kind, verdict, lost_commits FROM haops.drills'),
		'switchover|passed|0', 'it passes, and is recorded');
};

subtest 'bench, with a first host that never answers' => sub {
	my $leader = $cluster->until_writable;
	my $silent = HaOps::bound(HaOps::free_port());
	my $ports = join ',', $silent->sockport, $cluster->node($leader)->{port};

	$cluster->run_ok(qw(pg_haops bench --scale 1 --warm-up 1 --clients 1 --seconds 1 --repeat 1 --force --host),
		"127.0.0.1,$dir", '--port', $ports, '--output', "$dir/bench.json");
	cmp_ok(JSON::XS::decode_json(HaBackup::read_file("$dir/bench.json"))->{steps}[0]{tps}, '>', 0, 'it measures');
	is($cluster->sql($leader, q{SELECT count(*) FROM pg_database WHERE datname = 'haops_bench'}), 0, 'and cleans up');
};

done_testing();
