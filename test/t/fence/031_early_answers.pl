# R22, E25: what tells of a commit may be in the server's buffer before the commit is judged, or stay there while the
# next transaction of the same message runs. Neither a warning nor that transaction takes it along.
use strict;
use warnings;
use Test::More;
use HaOps;
use HaWire;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1,
	options => "pg_haops.election_timeout = 5s\npg_haops.fence_wait = 100ms");
my $leader = $cluster->until_writable;
my ($other) = $cluster->others($leader);
my $ready = qr/Z\x00\x00\x00\x05I$/;

sub until_waiting
{
	my ($event) = @_;

	return $cluster->until_true(sub {
			$cluster->sql($leader, "SELECT pid FROM pg_stat_activity WHERE wait_event = '$event' AND query ~ 'INSERT'")
		}, "it waits for $event");
}

$cluster->sql($leader, <<'END');
CREATE TABLE t (i int);
CREATE TABLE deferred (i int);
CREATE FUNCTION wait() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_advisory_lock(7); RETURN NULL; END';
CREATE CONSTRAINT TRIGGER wait AFTER INSERT ON deferred INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION wait();
END

# ---- The extended protocol: the statement is complete before its transaction commits ----

my $socket = connect_raw($cluster, $leader);
my $insert = extended('INSERT INTO t VALUES (1)') . message('S', '');
syswrite $socket, $insert;
like(read_until($socket, $ready), qr/INSERT 0 1/, 'with the standby the answer comes');

my $sender = $cluster->sql($leader, 'SELECT pid FROM pg_stat_replication');
kill 'STOP', $sender;
syswrite $socket, $insert;
kill 'TERM', until_waiting('SyncRep');
unlike(read_until($socket, $ready), qr/INSERT 0 1/, 'without it nothing of the answer leaves');
kill 'CONT', $sender;

# ---- Two transactions in one message, and the leader resigns with most of its lease left ----

$cluster->pass_time(5);    # the vote lockout of the others
my $holder = $cluster->session($leader);
$holder->do('SELECT pg_advisory_lock(7)');
$socket = connect_raw($cluster, $leader);
syswrite $socket, message('Q', 'BEGIN; INSERT INTO t VALUES (2); COMMIT; '
	  . "BEGIN; INSERT INTO deferred VALUES (3); COMMIT\0");
until_waiting('advisory');

# Without its postmaster the server goes on as it is, and gets no new ha worker.
my $worker = $cluster->ha_worker($leader);
kill 'STOP', $cluster->postmaster($leader);
kill 'TERM', $worker;
$cluster->until_true(sub { $cluster->sql($other, 'SELECT pg_is_in_recovery()') eq 'f' }, "$other is promoted");
$holder->do('SELECT pg_advisory_unlock(7)');
unlike(read_until($socket, $ready), qr/COMMIT/, 'the first one is not acknowledged after the next leader has begun');
kill 'CONT', $cluster->postmaster($leader);

undef $cluster;
done_testing();
