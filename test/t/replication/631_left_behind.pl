# Planned changes of the leader keep the rows of unlogged tables, or refuse. The next leader has its dead rows counted
# again, and a removed member serves no application.
use strict;
use warnings;
use Test::More;
use HaWeb;

HaOps::shorten(DATABASE_SCAN => 500);
my $cluster = HaWeb->new(nodes => 3, options => "autovacuum_naptime = 1s");

sub program { return join '|', $cluster->run('pg_haops', @_, '--data', $cluster->data('n1')) }

sub as_application
{
	my @names = @_;

	return join '|', $cluster->run(qw(psql -XAt -U app -d postgres -c), 'SELECT 42', '-h',
		join(',', ('127.0.0.1') x @names), '-p', join(',', map { $cluster->node($_)->{port} } @names));
}

local $ENV{PGPASSWORD} = 'word';
$cluster->sql('n1', $_) for 'CREATE EXTENSION pg_haops', "CREATE ROLE app LOGIN PASSWORD 'word'",
  'CREATE UNLOGGED TABLE staging (v int)', 'CREATE TABLE orders AS SELECT generate_series(1, 20000) AS id',
  'VACUUM ANALYZE orders';
$cluster->until_ready('n1');

subtest 'unlogged tables' => sub {
	like(program(qw(switchover --dry-run)), qr/^0/, 'an empty one hinders nothing');
	$cluster->sql('n1', 'INSERT INTO staging SELECT generate_series(1, 10000)');
	like(program(@$_), qr/^1.*would empty unlogged tables.*staging in database postgres/s, "@$_ refuses")
	  for ['switchover'], [qw(restart --rolling)], [qw(drill --fault kill)];
	$cluster->sql_or_error('n1', 'SELECT haops.switchover()');
	like($cluster->{error}, qr/would empty unlogged tables/, 'and so does SQL');
	like(program(qw(switchover --dry-run --lose-unlogged)), qr/^0/, 'until the loss is accepted');

	$cluster->stop('n1');
	$cluster->start('n1');
	is($cluster->until_writable, 'n1', 'a leader that is restarted leads again');
	is($cluster->sql('n1', 'SELECT count(*) FROM staging'), 10000, 'with its rows');
	$cluster->until_ready('n1');
};

subtest 'dead rows' => sub {
	$cluster->sql('n1', 'DELETE FROM orders WHERE id <= 1500');
	like(program(qw(config set pg_haops.lose_unlogged=on)), qr/^0/, 'the loss can be accepted for good');
	like(program(qw(switchover --to n2)), qr/^0/, 'the leader changes');
	ok($cluster->until_true(sub { $cluster->sql('n2', "SELECT pg_stat_get_dead_tuples('orders'::regclass)") == 1500 },
		'the dead rows are counted'), 'and autovacuum knows the dead rows again');
	$cluster->until_ready('n2');
};

subtest 'a removed member' => sub {
	my $pooled = $cluster->session('n3', host => '127.0.0.1', user => 'app');
	my $pid = $pooled->do('SELECT pg_backend_pid()');
	my $administrator = $cluster->session('n3');

	like(as_application('n3'), qr/^0\|42/, 'serves readers as a member');
	like(program(qw(leave --member n3)), qr/^0/, 'is removed');
	ok($cluster->until_code('n3', '/replica', 503), 'and fails its health check');
	ok($cluster->until_true(sub { !kill 0, $pid }, 'the session ends'), 'ends the sessions of applications');
	like(as_application('n3'), qr/^2.*no longer receives the changes/s, 'refuses new ones');
	like(as_application(qw(n3 n1)), qr/^0\|42/, 'so that a driver takes the next host');
	is($administrator->do('SELECT 1'), 1, 'keeps those of administrators');
	is($cluster->sql('n3', 'SELECT count(*) FROM orders'), 18500, 'and lets an administrator in');
};
done_testing();
