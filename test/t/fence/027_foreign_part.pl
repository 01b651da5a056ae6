# A transaction writes here and, through postgres_fdw, on another server, and the lease has ended. A COMMIT is refused
# before the other server commits. Without one PostgreSQL gives no such moment: then the error claims nothing of it.
use strict;
use warnings;
use Test::More;
use HaOps;

my $other = HaOps->plain;
my $cluster = HaOps->new(nodes => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 200ms");
my ($host, $port) = ($other->dir, $other->node('n1')->{port});

$other->sql('n1', 'CREATE TABLE there (i int)');
$cluster->until_writable;
$cluster->sql('n1', "CREATE EXTENSION pg_haops; CREATE EXTENSION postgres_fdw; CREATE TABLE here (i int);
	CREATE SERVER other FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '$host', port '$port', dbname 'postgres');
	CREATE USER MAPPING FOR postgres SERVER other; CREATE FOREIGN TABLE there (i int) SERVER other");

my $both = 'WITH h AS (INSERT INTO here VALUES (%d) RETURNING i) INSERT INTO there TABLE h';
my $there = sub { return $other->sql('n1', "SELECT count(*) FROM there WHERE i = $_[0]") };

$cluster->sql('n1', sprintf("BEGIN; $both; COMMIT", 1));
is($there->(1), '1', 'with the lease both parts are committed');

my $worker = $cluster->ha_worker('n1');
kill 'STOP', $worker;
$cluster->until_true(sub { $cluster->sql('n1', 'SELECT open FROM haops.fence') eq 'f' }, 'the lease is out');

$cluster->sql_or_error('n1', sprintf("BEGIN; $both; COMMIT", 2));
like($cluster->{error}, qr/does not hold the lease/, 'without it a COMMIT is refused');
is($there->(2), '0', 'before the other server commits');

$cluster->sql_or_error('n1', sprintf($both, 3));
is($there->(3), '1', 'in autocommit the other server is first, as limits.md says');
like($cluster->{error}, qr/does not hold the lease.*Nothing was committed on this server\./s,
	'and the error speaks of this one only');

kill 'CONT', $worker;
is($cluster->sql('n1', 'SELECT sum(i) FROM here'), '1', 'where it is true');

undef $_ for $cluster, $other;
done_testing();
