# A backup server from its first start: a backup, a drill, the catalog on every member, a restore to each kind of
# target, the runbook for deleted rows, a restore by hand, and what it refuses. E46: the reader agrees with pg_waldump.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->new(nodes => 2, options => $HaBackup::QUICK . 'pg_haops.election_timeout = 3s');
my $backup = HaBackup->new($cluster);
my ($dir, $repository) = ($cluster->dir, $backup->dir);
my $count = 'SELECT count(*) FROM shop.orders';

$backup->sql('CREATE SCHEMA shop; CREATE TABLE shop.orders (id int PRIMARY KEY, note text) PARTITION BY HASH (id);
	CREATE TABLE shop.all_orders PARTITION OF shop.orders FOR VALUES WITH (MODULUS 1, REMAINDER 0);
	INSERT INTO shop.orders SELECT i, E\'a\\tb\\n\\\\.\' FROM generate_series(1, 5000) i');
is($backup->sql('SELECT count(*) FROM haops.backup_server'), 0, 'there is no backup server at first');
$backup->start;
$backup->until_sql('SELECT count(*) > 0 FROM haops.drills', 'a drill is reported');
is($backup->sql('SELECT verdict, reason, expected_lsn = reached_lsn, recover > \'0\' FROM haops.drills'), 'passed||t|t',
	'the first drill passes');
$cluster->until_true(sub { $cluster->sql('n2', 'SELECT state FROM haops.backups') eq 'proven' }, 'n2 shows it');
is($cluster->sql('n2', 'SELECT b.kind, b.source, s.state, w.end_reason
	FROM haops.backups b, haops.backup_server s,
		haops.restore_windows w'), 'full|n2|receiving|', 'a standby was copied');
ok(!-e "$repository/drill", 'the drill has left nothing');
my $first = ($backup->good)[0];

# ---- Targets ----

my $before = $backup->now;
$backup->sql('INSERT INTO shop.orders VALUES (5001)');
my $at = $backup->sql('SELECT pg_xact_commit_timestamp(xmin) FROM shop.all_orders WHERE id = 5001');
my $lsn = $backup->sql('SELECT pg_current_wal_lsn()');
$backup->sql('INSERT INTO shop.orders VALUES (5002)');
$backup->sql("SELECT pg_create_restore_point('named')");
my $segment = $backup->fill_segment;
$backup->sql('INSERT INTO shop.orders VALUES (5003)');
$backup->until_received;

is($backup->ask_at($backup->sql("SELECT '$at'::timestamptz - interval '1 us'"), $count), 5000, 'just before a commit');
like($backup->{said}, qr/plan: backup $first->{backup} \(\d+ MB\), then .* of WAL; about .*as expected/s,
	'with a plan');
is($backup->ask_at($at, $count), 5001, 'at its time');
is($backup->ask_at($lsn, $count), 5001, 'a position');
is($backup->ask_at('named', $count), 5002, 'a restore point');
is($backup->ask_at($first->{backup}, $count), 5000, 'the end of a backup');
is($backup->ask_at('2099-01-01 00:00Z', $count), 5003, 'the future');
like($backup->{said}, qr/no commit after .*, so the result is the same as with --to latest/,
	'is said to be the latest');
like($backup->ask_at('2020-01-01 00:00Z', $count), qr/before the end of the oldest backup/, 'the past is refused');
like($backup->ask_at('FF/0', $count), qr/the WAL in the repository, which ends at/, 'and a position that is not there');
like($backup->ask_at('yesterday', $count), qr/no restore point "yesterday"/, 'and a name');
ok(!-e "$dir/restored", 'before anything is written');
like(($backup->run('restore', '--to', 'latest', '--data', $cluster->data('n2')))[2], qr/never overwrites files/,
	'a directory that is not empty is refused');

{
	local $ENV{TZ} = 'UTC';
	my @theirs = ($cluster->run('pg_waldump', '-r', 'Transaction', "$repository/wal/$segment"))[1] =~
	  /lsn: (\S+),.*desc: COMMIT (\S+ \S+)/g;
	my $ours = ($backup->run('backups', '--commits', '2020-01-01 00:00'))[1];
	my @missing;

	cmp_ok(scalar @theirs, '>=', 6, 'pg_waldump finds commits');
	while (my ($position, $time) = splice(@theirs, 0, 2))
	{
		$position =~ s{/0+}{/};
		push @missing, $position if $ours !~ /^\Q$time\E\+00 .* $position$/m;
	}
	is("@missing", '', 'the reader finds each of them, with the same time and position');
}

# ---- The runbook, as it is written ----

$backup->sql('DELETE FROM shop.orders WHERE id % 2 = 0');
$backup->sql('INSERT INTO shop.orders VALUES (6001)');
$backup->until_received;
my @words = ('/srv/backup' => $repository, '/srv/scratch' => "$dir/scratch", 'orders.sql' => "$dir/orders.sql",
	psql => "psql -X -v ON_ERROR_STOP=1 -h $dir -d postgres -p " . $cluster->node('n1')->{port});
my ($accident) = ($backup->run('backups', '--commits', $before))[1]
	=~ / \d{3} kB  shop\.orders: \d+ deleted .* (\S+)$/m;
ok($accident, 'the accident is listed with its table and its WAL');
$cluster->run_ok('sh', '-ec', $_) for HaBackup::runbook('Table restore', @words, '0/5A3C9E8' => $accident);
is($backup->sql("SELECT count(*), count(*) FILTER (WHERE note = E'a\\tb\\n\\\\.') FROM shop.orders"), '5004|5000',
	'the rows are back, and the later one is still there');
ok(!-e "$dir/scratch", 'the copy is gone');

my $port = HaOps::free_port();
$backup->until_received;
$cluster->run_ok('sh', '-ec',
	HaBackup::runbook('Repository', '/srv/backup' => $repository, '/srv/pg/copy' => "$dir/copy",
	'20261220T010000Z' => $first->{backup}, 5433 => $port));
my @psql = ('psql', '-XAt', '-h', $dir, '-p', $port, '-d', 'postgres', '-c');
$cluster->until_true(sub { ($cluster->run(@psql, 'SELECT pg_is_in_recovery()'))[1] eq "f\n" }, 'the copy is open');
is($cluster->run_ok(@psql, $count), "5004\n", 'a restore by hand needs no pg_haops');
$cluster->run_ok('pg_ctl', '-D', "$dir/copy", '-m', 'immediate', 'stop');

# ---- Keys, and a second server ----

my $other = bless { %$backup, dir => "$dir/other" }, 'HaBackup';
like(($cluster->run($other->command))[2], qr/already has a backup server, at .*repository/, 'one is enough');
$other->{key} = $cluster->key;
like(($cluster->run($other->command))[2], qr/is not a backup server key file/, "the cluster's key is refused");
my $as_backup = "hostaddr=127.0.0.1 host=haops_backup user=haops_backup dbname=postgres passfile=$dir/old.key"
  . " sslrootcert=$dir/old.key sslmode=require port=" . $cluster->node('n1')->{port};
$cluster->run_ok('cp', '-p', $backup->{key}, "$dir/old.key");
like(($cluster->run('psql', '-Xw', $as_backup, '-c', $_))[2], qr/permission denied/, "its role can't: $_")
  for 'SELECT haops.pause()', "SELECT pg_read_binary_file('pg_haops/pgsql_tmp/key')", 'TABLE shop.orders';
like(($cluster->run('psql', '-Xw', $as_backup, '-c', "BEGIN; PREPARE TRANSACTION 'x'"))[2], qr/not allowed to prepare/,
	'nor prepare');
like(($cluster->run('psql', '-Xw', $as_backup, '-c', $_))[2], qr/not allowed to create or alter/, "nor $_")
  for 'SELECT lo_create(0)', "ALTER ROLE haops_backup IN DATABASE postgres SET work_mem = '64kB'";
like(($cluster->run('psql', '-Xw', "$as_backup dbname=template1", '-c', 'SELECT txid_current()'))[2],
	qr/not allowed to write/,
	'nor write in another database');
like(($cluster->run('psql', '-Xw', $as_backup, '-c', "SELECT pg_logical_emit_message(false, 'a', 'b')"))[2],
	qr/not allowed to call pg_logical_emit_message/, 'nor talk to consumers');
like($cluster->run_ok('psql', '-XAtw', "$as_backup replication=true application_name=n2",
		'-c', 'SHOW application_name'),
	qr/^haops_backup$/, "nor stream under a standby's name");
like(($cluster->run('psql', '-Xw', "$as_backup replication=database", '-c', ''))[2],
	qr/not allowed to open logical replication connections/, 'nor set one later');
like(($cluster->run('psql', '-Xw', $as_backup, '-c',
	q{SELECT haops_internal.backup_report('{"server": {}, "backups": [{"duration_s": "NaN"}]}')}))[2],
	qr/check constraint/, 'nor break the views');
my $hidden = IPC::Run::start([ 'psql', '-XAtw', "$as_backup options='-c post_auth_delay=6'",
		'-c', 'SELECT 4711 FROM pg_sleep(30)' ], '<', \undef, '>', \my $late, '2>&1');
$cluster->pass_time(1);
$cluster->run_ok('pg_haops', 'rotate-key', '--data', $cluster->data('n1'));
$backup->until_sql("SELECT count(*) = 0 FROM pg_stat_activity WHERE usename = 'haops_backup'",
	'its sessions are ended');
isnt(($cluster->run('psql', '-Xw', $as_backup, '-c', 'SELECT'))[0], 0, 'a new key locks it out');
$hidden->finish;
unlike($late, qr/4711/, 'also from a login that was drawn out');
$cluster->until_logged('backup', qr/replace the key file/);
like(($cluster->run(qw(pg_haops doctor --data), $cluster->data('n1')))[1],
	qr/backup server receives no WAL.*backup-key/s, 'doctor says that it is locked out');
$backup->renew_key;
$backup->until_received;
is(scalar @{ $backup->catalog->{restore_windows} }, 1, 'with a new file it goes on, without a hole');

$backup->stop;
$cluster->run_ok($backup->command('--remove'));
$cluster->until_true(sub { $cluster->sql('n2',
	"SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'haops_backup'") == 0 },
	'the slot is gone from the standby, too');
is($backup->sql('SELECT count(*) FROM haops.backups'), 0, 'and the catalog');
done_testing();
