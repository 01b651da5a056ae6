# VA4, VA5, VA7, VA10: who holds the horizon, what a crash leaves unknown, who counts as a connection; and views of
# health while somebody has locked what they look at.
use strict;
use warnings;
use HaOps;
use IO::Socket::UNIX;
use Test::More;

my $server = HaOps->plain(options => "autovacuum = off\nfsync = off\nmax_replication_slots = 5\nwal_level = logical\n" .
	"superuser_reserved_connections = 2\nmax_connections = 30");

sub sql { return $server->sql('n1', $_[0]) }

# Who holds the horizon, in a line.
sub holders
{
	return sql("SELECT string_agg(concat_ws(':', kind, coalesce(name, application)), ' ' ORDER BY xid_age DESC, kind)
		FROM haops.horizon") // '';
}

sql('CREATE EXTENSION pg_haops; CREATE TABLE t (i int); INSERT INTO t SELECT generate_series(1, 1000)');
is(holders(), '', 'nobody holds the horizon');

# ---- VA4 ----

my $idle = $server->session('n1', application_name => 'idle');
$idle->do('BEGIN; SELECT count(*) FROM t; SAVEPOINT s; UPDATE t SET i = 0 WHERE i = -1');
is(holders(), '', 'VA4 idle in a transaction, with reads, a savepoint, an UPDATE of nothing: holds nothing');
is(sql("SELECT concat_ws('|', state, has_written, holds_horizon)
	FROM haops.long_transactions WHERE application = 'idle'"),
	'idle in transaction|f|f', 'VA4 ... and the list of transactions says so');
$idle->do('DECLARE c CURSOR FOR SELECT * FROM t; FETCH c');
is(holders(), 'session:idle', 'VA4 an open cursor holds it');
$idle->do('COMMIT');
$idle->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM t');
is(holders(), 'session:idle', 'VA4 so does a repeatable snapshot');
$idle->do('COMMIT');
$idle->do('BEGIN; UPDATE t SET i = 0 WHERE i = 1');
is(holders(), 'session:idle', 'VA4 and a row that was written');
like(sql("SELECT concat_ws('|', is_oldest, coalesce(remedy, 'none'), remedy_note) FROM haops.horizon"),
	qr/^t\|none\|.*its client may continue/, 'VA4 ... a moment ago: it is not to be ended');

# ---- VA5 ----

sql("BEGIN; UPDATE t SET i = 0 WHERE i = 2; PREPARE TRANSACTION 'left over'");
$idle->do('COMMIT');
is(holders(), 'prepared transaction:left over', 'VA5 a prepared transaction');
like(sql('SELECT remedy_note FROM haops.horizon'), qr/transaction manager/, 'VA5 ... and who knows how it is to end');
sql("ROLLBACK PREPARED 'left over'");
$server->plain_standby('n2', 'n1', "hot_standby_feedback = on\nwal_receiver_status_interval = 1s");
my $reader = $server->session('n2');
$reader->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM t');
$server->until_true(sub { holders() eq 'slot:n2' }, 'the feedback of a standby with a slot');
is(sql("SELECT concat_ws('|', state, coalesce(remedy, '-')) FROM haops.horizon"), 'active|-',
	'VA5 the feedback of a standby, by its slot');
is($server->sql('n2', "SELECT kind FROM haops.horizon"), 'session',
	'VA5 ... and on the standby itself the session behind it');
$reader->do('COMMIT');
$server->stop('n2');
$server->until_true(sub { sql("SELECT count(*) FROM haops.horizon WHERE kind = 'slot' AND state = 'inactive'") eq '1' },
	'the slot is left');
like(sql('SELECT remedy_note FROM haops.horizon'), qr/start the slot's standby/, 'VA5 a slot that nobody reads');
sql("SELECT pg_drop_replication_slot('n2')");

# ---- VA10 ----

my @three = map { $server->session('n1') } 1 .. 3;
sql('ALTER DATABASE postgres CONNECTION LIMIT 10');
is(sql("SELECT string_agg(concat_ws(':', scope, name, used, \"limit\"), ' ' ORDER BY scope) FROM haops.connections"),
	'database:postgres:5:10 role:postgres:5 server:5:28', 'VA10 clients only, against what an ordinary role may use');
$_->close for @three;

# Logins that wait are in no view of PostgreSQL's, and take places all the same.
{
	sql('CREATE DATABASE renamed');
	my $owner = $server->session('n1');
	$owner->do('BEGIN; ALTER DATABASE renamed RENAME TO other');
	my @logins = map {
		open(my $login, '-|', 'psql', '-XAtq', '-h', $server->dir, '-p', $server->node('n1')->{port}, '-c', 'SELECT',
			'renamed') or die "psql: $!";
		$login
	} 1 .. 4;
	$server->until_true(sub { sql("SELECT count(*) FROM pg_locks WHERE NOT granted") == 4 }, 'the logins wait');
	is(sql("SELECT used >= 6, logging_in >= 4 FROM haops.connections WHERE scope = 'server'"), 't|t',
		'VA10 logins that wait are counted');
	$owner->do('ROLLBACK');
	$owner->close;
	<$_>, close $_ for @logins;
	sql('DROP DATABASE renamed');
}

# Nor are sockets that send nothing; enough of them lock everybody out.
{
	my $inside = $server->session('n1');
	my $path = $server->dir . '/.s.PGSQL.' . $server->node('n1')->{port};
	my $full = "SELECT percent >= 100 FROM haops.connections WHERE scope = 'server'";
	my @login = ('psql', '-Xh', $server->dir, '-p', $server->node('n1')->{port}, '-c', 'SELECT', 'postgres');
	my @sockets;

	is($inside->do($full), 'f', 'there is room');
	push @sockets, map { IO::Socket::UNIX->new($path) // die $! } 1 .. 10 until ($server->run(@login))[0] != 0;
	is($inside->do($full), 't', 'silent sockets that lock clients out are counted');
	@sockets = ();
	$server->until_true(sub { $inside->do($full) eq 'f' && ($server->run(@login))[0] == 0 }, 'they are gone');
	$inside->close;
}

# ---- Nobody waits ----

sql('CREATE SEQUENCE s');
sql("SELECT nextval('s')");
$idle->do('BEGIN; LOCK TABLE t IN ACCESS EXCLUSIVE MODE; DROP SEQUENCE s');
is(sql("SET lock_timeout = '1ms'; SELECT concat_ws('|', last_value, note) FROM haops.sequences WHERE sequence = 's'"),
	'locked by another session', 'a sequence that somebody has locked: said, not waited for');
is(sql("SET lock_timeout = '1ms'; SELECT count(*) FROM haops.table_age WHERE \"table\" = 't'"), '1',
	'a table, likewise');
$idle->do('ROLLBACK');

# ---- VA7 ----

sql('VACUUM t');
sql('DELETE FROM t');
$server->until_true(sub { sql("SELECT count(*)
	FROM haops.autovacuum_queue WHERE \"table\" = 't' AND 'dead rows' = ANY (due)") eq '1' }, 'dead rows');
$server->kill_postmaster('n1');
$server->start('n1');
sql('INSERT INTO t DEFAULT VALUES; SELECT pg_stat_force_next_flush()');
is(sql("SELECT num_nulls(live_rows, dead_rows) FROM haops.table_stats WHERE \"table\" = 't'"), 2,
	'VA7 one row that comes after a crash does not make the others known');
is(sql("SELECT concat_ws('|', dead_rows, note) FROM haops.autovacuum_queue WHERE \"table\" = 't'"),
	'statistics were lost in a crash or by a reset: the number of dead rows is not known until the next VACUUM',
	'VA7 after a crash dead rows are unknown');
sql('VACUUM t');
is(sql("SELECT count(*) FROM haops.autovacuum_queue WHERE \"table\" = 't'"), '0', 'VA7 ... until the next VACUUM');
done_testing();
