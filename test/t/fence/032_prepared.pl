# E1, E40: the gate counts the standbys for the end of a prepared transaction, whatever else the session has bound
# before. It alone does when an error in the configuration keeps PostgreSQL from waiting.
use strict;
use warnings;
use Test::More;
use HaOps;
use HaWire;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 0);
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);

$cluster->sql($leader, 'CREATE EXTENSION pg_haops; CREATE TABLE t (i int)');
$cluster->sql($leader, "BEGIN; INSERT INTO t VALUES (1); PREPARE TRANSACTION '$_'") for 'COMMIT', 'ROLLBACK';
$cluster->sql_or_error($standby, "COMMIT PREPARED 'COMMIT'");
like($cluster->{error}, qr/cannot execute COMMIT PREPARED during recovery/, 'a standby says what it always said');

open(my $conf, '>>', $cluster->data($leader) . '/postgresql.conf') or die $!;
print $conf "work_memm = 1MB\n";
close $conf;
$cluster->sql($leader, 'SELECT haops.set_sync(1, 1)');
$cluster->until_synchronous($standby);
my $sender = $cluster->sql($leader, 'SELECT pid FROM pg_stat_replication');
my $bound = message('P', "s\0SELECT pg_notify('a', 'b')\0\0\0") . message('B', "p\0s\0" . pack('nnn', 0, 0, 0));

for my $end ('COMMIT', 'ROLLBACK')
{
	my $socket = connect_raw($cluster, $leader);
	my $state = "SELECT wait_event_type FROM pg_stat_activity WHERE query LIKE '$end PREPARED%'";
	my $waits;

	kill 'STOP', $sender;
	syswrite $socket, $bound . extended("$end PREPARED '$end'") . message('S', '');
	$cluster->until_true(sub { ($waits) = $cluster->sql($leader, $state) =~ /(Client|Extension)/ }, 'it is done');
	is($waits, 'Extension', "$end PREPARED behind a bound pg_notify() waits for the standby");
	kill 'CONT', $sender;
	like(read_until($socket, qr/Z\0\0\0\x05I$/), qr/$end PREPARED/, 'and is answered then');
}

undef $cluster;
done_testing();
