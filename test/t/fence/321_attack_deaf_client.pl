# A client that does not read its error keeps neither a lock nor a slot against the cluster. Nor does a query that heeds
# no signal hold up a failover.
use strict;
use warnings;
use HaOps;
use IO::Socket::UNIX;
use Test::More;

my $cluster = HaOps->new(nodes => 2, witnesses => 1,
	options => "wal_level = logical\nmax_standby_streaming_delay = -1");

# Sends the statements, and reads nothing.
sub deaf
{
	my ($name, $options, @statements) = @_;
	my $socket = IO::Socket::UNIX->new(Peer => $cluster->dir . '/.s.PGSQL.' . $cluster->node($name)->{port}) or die $!;
	my $hello = pack('N', 196608) . join('', map { "$_\0" } user => scalar getpwuid($>), @$options) . "\0";

	print $socket pack('N', 4 + length $hello) . $hello, map { 'Q' . pack('N', 5 + length) . "$_\0" } @statements;
	return $socket;
}

sub waiting
{
	my ($name, $event) = @_;
	my $query = "SELECT min(pid) FROM pg_stat_activity WHERE wait_event = '$event'";
	return $cluster->until_true(sub { $cluster->sql($name, $query) }, "$event on $name");
}

sub slot { return $cluster->sql('n2', "SELECT active FROM pg_replication_slots WHERE slot_name = 's'") }

$cluster->sql('n1', $_) for 'CREATE TABLE t AS SELECT 1 AS i', 'CREATE DATABASE d';
$cluster->sql_or_error('n1', "BEGIN; PREPARE TRANSACTION E'x\\ndesc: COMMIT_PREPARED 3'");
like($cluster->{error}, qr/must not contain/, 'no name poses as a record of the WAL');

$cluster->session('n1', dbname => 'd')->do("SELECT pg_create_logical_replication_slot('s', 'pgoutput')");
$cluster->until_true(\&slot, 'the slot is copied');
my ($client, $shift);
$cluster->until_true(sub {
		$client = deaf('n2', [ replication => 'true' ], ('SHOW port') x $shift++,
			('START_REPLICATION SLOT s PHYSICAL 0/0') x 1500);
		waiting('n2', 'ClientWrite');
		return slot() eq 't';
	}, 'a client holds the copy');
$cluster->sql('n1', 'DROP DATABASE d (FORCE)');
ok($cluster->until_true(sub { !slot() }, 'it is gone'), 'a standby outlives DROP DATABASE');

for my $case ([ 'n1', 'n2', "repeat('x', 1000000 + i)::int", 'ClientWrite' ],
	[ 'n2', 'n1', 'pg_sleep(999)', 'PgSleep' ])
{
	my ($leader, $standby, $value, $event) = @$case;

	$cluster->until_streaming($standby, $leader);
	$client = deaf($standby, [ database => 'postgres' ], "SELECT $value FROM t");
	my $pid = waiting($standby, $event);
	kill 'STOP', $pid if $event eq 'PgSleep';
	$cluster->sql($leader, "ALTER TABLE t ADD $leader int");
	waiting($standby, 'relation');
	$cluster->power_off($leader);
	is($cluster->until_writable(60, $standby), $standby, "a failover in spite of $event");
	is(!!($cluster->log_of($standby) =~ /did not respond to a cancel request/), $event eq 'PgSleep',
		'with a restart only if need be');
	$cluster->start($leader);
}

undef $cluster;
done_testing();
