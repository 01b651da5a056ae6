# R22: a transaction without a commit record can rely on WAL of others: on the numbers that another session has taken
# of a sequence, or on the row of a commit that nobody has acknowledged. It waits for that WAL, and no longer. And the
# fence leaves alone what it does not protect.
use strict;
use warnings;
use Test::More;
use HaOps;

$SIG{PIPE} = 'IGNORE';
my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1, options => "wal_writer_delay = 10s\nautovacuum = off");
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);

$cluster->sql($leader, 'CREATE TABLE t (i serial PRIMARY KEY); CREATE SEQUENCE s; CREATE UNLOGGED TABLE u (i serial)');
$cluster->sql($leader, "SELECT pg_replication_origin_create('o')");

# ---- The standby gets nothing ----

# Otherwise the leader goes on alone after a few seconds.
$cluster->run_ok(qw(pg_haops sync 1 --at-least 1 --data), $cluster->data($leader));
my ($taker, $other, $first, $retry, $temporary) = map { $cluster->session($leader) } 1 .. 5;
my $persistence = $cluster->sql($leader, 'SHOW server_version_num') < 180000 ? 'UNLOGGED' : '';
$temporary->do("CREATE TEMPORARY TABLE own (); CREATE $persistence TABLE parent (i int) PARTITION BY LIST (i)");
my $sender = $cluster->sql($leader, 'SELECT pid FROM pg_stat_replication');
$taker->do("BEGIN; SELECT pg_logical_emit_message(false, 'WAL of its own', '')");
$cluster->sql($leader, 'INSERT INTO t VALUES (-1)');
kill 'STOP', $sender;

$other->do("BEGIN; SELECT nextval('s')");
$taker->begin("SELECT nextval('s'); COMMIT");
ok(eval { $taker->until_waiting('^Extension'); 1 }, 'a number of a sequence waits for the record that has it');

$first->begin('INSERT INTO t VALUES (0)');
$first->until_waiting('SyncRep');
kill 'TERM', $first->pid;
$retry->begin('INSERT INTO t VALUES (0) ON CONFLICT DO NOTHING');
ok(eval { $retry->until_waiting('^Extension'); 1 }, 'a retry that finds its row waits for the commit that wrote it');

my $unlogged = $cluster->session($leader);
$unlogged->begin('UPDATE parent SET i = 1');
ok(eval { $unlogged->until_waiting('^Extension'); 1 }, 'so does one through a partitioned table');

my @others = (
	[ 'DDL that finds its work done', 'DROP TABLE IF EXISTS gone' ],
	[ 'COPY that adds no row', "COPY t FROM PROGRAM 'true'" ],
	[ 'the progress of a replication origin', "SELECT pg_replication_origin_session_setup('o'), "
		  . "pg_replication_origin_xact_setup('1/1', now()), pg_current_xact_id()" ]);
for my $case (@others)
{
	push @$case, $cluster->session($leader);
	$case->[2]->begin($case->[1]);
	ok(eval { $case->[2]->until_waiting('^Extension'); 1 }, "and $case->[0]");
}

$temporary->close;
ok(eval { $cluster->until_true(sub { !$cluster->lives($temporary->pid) }, 'it has ended') },
	'a session that ends with a temporary table waits for nobody');

my $procedure = $cluster->session($leader);
$procedure->begin('DO $$ BEGIN INSERT INTO t VALUES (-2); COMMIT; PERFORM pg_sleep(20); END $$');
$procedure->until_waiting('SyncRep');
kill 'INT', $procedure->pid;

kill 'CONT', $sender;
$_->finish for $unlogged, map { $_->[2] } @others;
is($taker->finish, '2', 'both are answered');
is($retry->error, '', 'when the standby has it');
like($procedure->error, qr/canceling statement/, 'a cancel during the COMMIT of a procedure ends what follows');

# ---- All is well ----

$cluster->run_ok(qw(pg_haops sync 1 --at-least 0 --data), $cluster->data($leader));
my $began = time;
$retry->do($_) for ('NOTIFY x', 'INSERT INTO u DEFAULT VALUES') x 3;
cmp_ok(time - $began, '<', 10, 'nothing waits for the WAL writer');
ok(defined $cluster->sql_or_error($standby, 'EXPLAIN INSERT INTO t DEFAULT VALUES'), 'a standby explains an INSERT');

# ---- A session that began on a standby ----

my ($early, $cursor) = map { $cluster->session($standby) } 1, 2;
$cursor->do("BEGIN; DECLARE c CURSOR FOR SELECT pg_logical_emit_message(false, 'after the promotion', '')");
$cluster->pass_time(3);    # its vote lockout
$other->do("SELECT pg_logical_emit_message(false, 'not flushed', '')");
$cluster->run_ok('pg_haops', 'switchover', '--lose-unlogged', '--data', $cluster->data($leader));
$cluster->until_streaming($leader, $standby);
$early->do('INSERT INTO t VALUES (-3)');
$cursor->do('FETCH c');
my $worker = $cluster->ha_worker($standby);
kill 'STOP', $worker;
$cluster->until_true(sub { $cluster->sql($standby, 'SHOW transaction_read_only') eq 'on' }, 'the lease is out');
$cursor->begin('COMMIT');    # it is ended a second later, which a slow machine may see first
like($cursor->error, qr/does not hold the lease|terminating connection/,
	'what is prepared on a standby and executed later is fenced');
ok(eval { $cluster->until_true(sub { !$cluster->lives($early->pid) }, 'it is ended') },
	'it is ended with the others when the lease is lost');
kill 'CONT', $worker;

undef $cluster;
done_testing();
