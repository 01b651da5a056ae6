# The load test: its figures, its guards, and that it leaves nothing behind, however it ends.
use strict;
use warnings;
use HaBackup;
use JSON::PP;
use Test::More;

$HaOps::DEADLINE *= 3;    # one command runs many steps of load
my $cluster = HaOps->new(lossy => 1, nodes => 3);
my $dir = $cluster->dir;
my @bench = (qw(pg_haops bench --scale 1 --warm-up 1 --host), join(',', ($dir) x 3), '--port',
	join(',', map { $cluster->node("n$_")->{port} } 3, 2, 1));
my @long = qw(--clients 2 --seconds 600 --repeat 1);

sub sql { return $cluster->sql($cluster->likely_leader, $_[0]) }
sub bench { return join '', ($cluster->run(@bench, @_))[ 1, 2 ] }
sub left { return sql("SELECT count(*) FROM pg_database WHERE datname = 'haops_bench'") }

# It may begin when the story's own sessions have gone; they come again, which is why it is forced.
sub begin
{
	my ($name, @options) = @_;
	my $pid = $cluster->spawn($name, @bench, '--force', @options);

	$cluster->until_logged($name, qr/run 1 of/);
	$cluster->until_true(
		sub { sql("SELECT count(*) = 2 FROM pg_stat_activity WHERE application_name = 'pgbench'") eq 't' },
		'the load runs');
	return $pid;
}

sub end_of { my ($name, $pid) = @_; waitpid $pid, 0; return ($? >> 8) . ' ' . $cluster->log_of($name) }

sql('CREATE EXTENSION pg_haops; ALTER ROLE CURRENT_USER SET search_path = nowhere');
my @short = ('--clients', '1,4', qw(--seconds 1 --repeat 3));
my $said = bench(@short, '--output', "$dir/first.json");
note($said);
like($said, qr/^ +4 +\d+ +\d+ - +\d+ .*#.* n2: .*throughput (?:levels|did not level) off/ms,
	'a table, the lags and the knee');
my $step = decode_json(HaBackup::read_file("$dir/first.json"))->{steps}[0];
ok(@{ $step->{runs_tps} } == 3 && $step->{p50_ms} < $step->{p99_ms} && $step->{tps} < 2000 / $step->{p50_ms},
	'throughput and latency agree') or diag(explain($step));
is(left(), 0, 'nothing is left');
HaBackup::write_file("$dir/slow.sql", 'SELECT pg_sleep(0.2)');
{
	local $ENV{PGOPTIONS} = '-c work_mem=5MB';
	sql('ALTER DATABASE postgres SET enable_nestloop = off');
	$said = bench(@short, '--script', "$dir/slow.sql", '--baseline', "$dir/first.json");
	sql('ALTER DATABASE postgres RESET enable_nestloop');
	like($said, qr/^slower \(-[89].*^the script differs.*^PGOPTIONS differs/ms, 'a comparison');
	unlike($said, qr/enable_nestloop/, 'not of settings that its clients do not have');
}
HaBackup::write_file("$dir/even.sql", 'SELECT pg_sleep(0.04)');
HaBackup::write_file("$dir/uneven.sql", 'SELECT pg_sleep(CASE :client_id WHEN 0 THEN 0.025 ELSE 0.2 END)');
bench(@short, '--script', "$dir/even.sql", '--output', "$dir/even.json");
like(bench(@short, '--script', "$dir/uneven.sql", '--baseline', "$dir/even.json"),
	qr/^it differs by step.*^with \d clients: [-+]\d\d/ms, 'a gain at one step hides no loss at another');
like(bench(qw(--clients 3 --baseline), "$dir/first.json"), qr/not the result of a test with the same --clients/,
	'of like with like');
HaBackup::write_file("$dir/bad.sql", 'SELECT 1 / 0');
like(bench(qw(--clients 1 --seconds 1 --repeat 1 --script), "$dir/bad.sql"), qr/is invalid: .*division by zero/,
	'an error is no lower throughput');
HaBackup::write_file("$dir/conflict.sql", "BEGIN ISOLATION LEVEL REPEATABLE READ;\n"
	  . "UPDATE pgbench_branches SET bbalance = 1;\nCOMMIT;\n");
like(bench(qw(--clients 4 --seconds 1 --repeat 1 --json --script), "$dir/conflict.sql"),
	qr/"conflicts": [1-9].*"invalid": null/s, 'conflicts are counted apart');

my @once = qw(--clients 2 --seconds 2 --repeat 1 --json);
for my $how ([qw(--sysbench)], [qw(--standby)], [qw(--sysbench --standby)])
{
	my $out = $cluster->run_ok(@bench, @once, @$how);

	$step = decode_json($out)->{steps}[0];
	ok($step->{tps} > 0 && $step->{tps} < 4000 / $step->{p50_ms} && $step->{p50_ms} < $step->{p99_ms}, "@$how")
		or diag($out);
	cmp_ok($step->{wal_bytes_per_s}, '<', 300000, 'the leader is left alone') if "@$how" =~ /standby/;
}
mkdir "$dir/false";
HaBackup::write_file("$dir/false/sysbench",
	"#!/bin/sh\necho ' transactions: 100 (50.0 per sec.)'; echo ' queries: 1500'\n");
chmod 0755, "$dir/false/sysbench";
like(join('', $cluster->run('env', "PATH=$dir/false:$ENV{PATH}", @bench, @once, '--sysbench')),
	qr/15.0 statements per tr/,
	'transactions that are not whole');

# ---- Guards ----

like(bench(qw(--clients 500)), qr/free connections for only \d+ clients/, 'too many clients');
my $other = $cluster->session('n1');
$other->do('BEGIN');
like(bench(@long), qr/is active in database postgres/, 'others work');
$other->close;
sql('CREATE DATABASE shop');
my $visited = $cluster->spawn('visited', @bench, @long);
$cluster->until_logged('visited', qr/run 1 of/);
$cluster->until_true(sub {
		$cluster->run_ok(qw(psql -X -d shop -c SELECT -h), $dir, '-p', $cluster->node('n1')->{port});
		$cluster->log_of('visited') =~ /keep connecting to another database|is active in database shop/;
	}, 'it notices');
like(end_of('visited', $visited), qr/^3 /, 'a client that connects for each request');
unlike(bench(qw(--standby --clients 1 --seconds 18 --repeat 1)), qr/keep connecting/, 'the members are none');
sql('DROP DATABASE shop');
sql('CREATE DATABASE haops_bench');
like(bench(@long), qr/was not created by pg_haops bench/, 'a database of that name');
is(left(), 1, 'stays');
sql('DROP DATABASE haops_bench');

my $pid = begin('first', @long);
like(bench(@long, '--force'), qr/another load test is in progress/, 'one at a time');
kill 'KILL', $pid;
waitpid $pid, 0;
$cluster->until_true(sub { sql("SELECT count(*) FROM pg_stat_activity WHERE application_name ~ 'bench'") == 0 },
	'its clients end with it');
$pid = begin('second', qw(--clients 2 --seconds 6 --repeat 1));
$cluster->stop('n3');
like(end_of('second', $pid), qr/^0 .* n3: unknown/s, 'the next one clears up; the lag of a standby that has gone');
$cluster->start('n3');
$cluster->until_streaming('n3', 'n1');

sql($_) for "SELECT pg_create_physical_replication_slot('local_unread', true)",
  "ALTER SYSTEM SET max_slot_wal_keep_size = '256MB'", 'SELECT pg_reload_conf()';
like(join('', $cluster->run(map({ $_ eq '1' ? 20 : $_ } @bench), @long)), qr/error: the slot local_unread would lose/,
	'it does not begin when the data alone would cost a slot');
HaBackup::write_file("$dir/wal.sql", "SELECT pg_logical_emit_message(true, '', repeat('x', 200000)), pg_sleep(0.02)");
like(bench(@long, '--script', "$dir/wal.sql"), qr/slot local_unread would lose WAL/, 'it stops for a slot');
sql('CHECKPOINT');
isnt(sql("SELECT wal_status FROM pg_replication_slots WHERE slot_name = 'local_unread'"), 'lost', 'in time');
sql("SELECT pg_drop_replication_slot('local_unread')");
$cluster->sql('n2', $_) for "SELECT pg_create_physical_replication_slot('local_dr', true)",
  "ALTER SYSTEM SET max_slot_wal_keep_size = '256MB'", "ALTER SYSTEM SET wal_keep_size = 0", 'SELECT pg_reload_conf()';
like(join('', $cluster->run('env', "PGHOST=$bench[-3]", "PGPORT=$bench[-1]", @bench[ 0 .. 5 ], @long, '--script',
	"$dir/wal.sql")), qr/slot local_dr on a standby would lose/, 'and for one of a standby, named as for psql');
$cluster->sql('n2', "SELECT pg_drop_replication_slot('local_dr'); CHECKPOINT");
$cluster->sql('n2', "SELECT pg_create_physical_replication_slot('local_dr', true)");
$pid = begin('again', @long, '--script', "$dir/wal.sql");
$cluster->sql('n2', "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'pg_haops bench'");
$cluster->until_logged('again', qr/slot local_dr on a standby would lose/);
like(end_of('again', $pid), qr/^3 /, 'also when it has lost its connection to that one');
$cluster->sql('n2', "SELECT pg_drop_replication_slot('local_dr')");
sql("SELECT pg_create_physical_replication_slot('keeps_nothing')");
sql('SELECT pg_logical_emit_message(true, 1::text, 1::text); SELECT pg_switch_wal()') for 1 .. 10;
unlike(bench(qw(--force --clients 1 --seconds 1 --repeat 1)), qr/keeps_nothing/, 'a slot without WAL loses none');
sql("SELECT pg_drop_replication_slot('keeps_nothing')");
$cluster->run_ok(qw(pg_haops status --wait 60 --data), $cluster->data('n2'));

my $archiving = HaOps->new(nodes => 1,
	options => "archive_mode = on\narchive_command = 'tail -f /dev/null --pid=`head -1 postmaster.pid`'");
$archiving->sql('n1', $_) for 'CREATE EXTENSION pg_haops', 'SELECT pg_switch_wal()';
utime 1e9, 1e9, glob($archiving->data('n1') . '/pg_wal/archive_status/*.ready');
like(join('', $archiving->run(@bench[ 0 .. 6 ], $archiving->dir, '--port', $archiving->node('n1')->{port}, @once)),
	qr/error: WAL archiving is failing or stuck/, 'an archive that hangs');
$archiving->kill_postmaster('n1');

$cluster->run_ok(qw(pg_haops sync 1 --data), $cluster->data('n2'));
$pid = begin('failover', @long);
$cluster->pass_time(2);
$cluster->kill_postmaster('n1');
$said = end_of('failover', $pid);
note($said);
like($said, qr/^3 .*is invalid.*unavailable [\d.]+ s into the run; writes resumed after \d\.\d+ s.*lost: 0$/ms,
	'a failover makes the run invalid, and is measured');
is(left(), 0, 'and the new leader is left clean');

$cluster->start('n1');
$cluster->run_ok(qw(pg_haops), @$_, '--data', $cluster->data('n2')) for [qw(status --wait 60)], [qw(sync 0)];
$cluster->run_ok(qw(pg_haops status --wait 60 --data), $cluster->data('n2'));
my $leader = $cluster->leader;
# The rewind needs the WAL from the checkpoint before the fork, and the second run makes another one after it.
sql($_) for "ALTER SYSTEM SET wal_keep_size = '128MB'", 'SELECT pg_reload_conf()';
$pid = begin('behind', qw(--clients 2 --seconds 4 --repeat 2));
my @senders = split /\n/, sql('SELECT pid FROM pg_stat_replication');
$cluster->pass_time(3);
kill 'STOP', @senders;
$cluster->until_logged('behind', qr/run 2 of/);
$cluster->until_true(sub { sql("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'pgbench'") },
	'it runs');
$cluster->pass_time(1.5);
$cluster->kill_postmaster($leader);
kill 'KILL', @senders;
like(end_of('behind', $pid), qr/lost: [1-9]/, 'the rows of an earlier run do not make up for those that are lost');

$cluster->start($leader);
$leader = $cluster->until_writable;
$cluster->until_streaming($_, $leader) for $cluster->others($leader);
$pid = begin('silent', @long);
$cluster->freeze($leader);
$cluster->until_logged('silent', qr/writes resumed/);
$cluster->thaw($leader);
like(end_of('silent', $pid), qr/writes resumed after [12]?\d\.\d+ s/, 'a leader that falls silent is noticed');
done_testing();
