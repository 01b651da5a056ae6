# The cluster's settings reach every member, whatever happens to it; members restart in turns under load; and a base
# backup of a member starts as a server of its own.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->new(nodes => 3, options => "$HaBackup::QUICK\nhot_standby = on");
my $dir = $cluster->dir;
my @all = qw(n1 n2 n3);

sub told { return join '', ($cluster->run('pg_haops', @_, '--data', $cluster->data('n2')))[ 1, 2 ] }
sub everywhere { return join ' ', map { $cluster->sql($_, "SHOW $_[0]") } @all }
sub standby { return (grep { $_ ne $cluster->leader && $_ ne 'n2' } @all)[0] }

sub until_has
{
	my ($name, $value, $why) = @_;

	$cluster->until_true(sub { (eval { $cluster->sql($name, 'SHOW work_mem') } // '') eq $value }, $why);
	return pass($why);
}

# ---- Changes ----

told(qw(status --wait 60));
like(told(qw(config set), @$_[ 1 .. $#$_ ]), qr/nothing was changed.*$_->[0]/, "refused: $_->[1]")
  for ['invalid value', 'work_mem=banana'], ['unrecognized', 'wrk_mem=1MB'], ['each machine', 'port=1'],
  ['each machine', 'include=/etc/passwd'], ['not start.*nothing', 'shared_preload_libraries=pg_haops,nothing'],
  ['as a member', 'shared_preload_libraries='], ['memory', 'shared_buffers=7TB'],
  ['" cannot be set for the whole cluster', 'pg_haops.on_promote=/bin/true'], ['not start.*twice', 'min_wal_size=16MB'],
  ['not start.*root certificate', 'ssl_ca_file=/nope'], ['not start.*access file', 'dynamic_library_path=/opt/x'],
  ['not start.*cipher', 'ssl_ciphers=bad'], ['must be on for cluster members', 'hot_standby=off'],
  ['does not exist', 'pg_haops.database=postgers'], ['without a slash', 'log_filename=/no/x'],
  ['must be at least \d+ for cluster members', 'max_wal_senders=0'],
  ['each machine', 'recovery_min_apply_delay=1h'], ['plugins', 'local_preload_libraries=auto_explain'],
  ['nothing', 'session_preload_libraries=nothing'];
my $origins = $cluster->sql('n1', q{SELECT max(name) FROM pg_settings WHERE name = 'max_active_replication_origins'})
  || 'max_replication_slots';
$cluster->sql('n1', q{SELECT pg_replication_origin_create('o' || i) FROM generate_series(1, 12) i});
like(told(qw(config set), "$origins=11"), qr/nothing was changed.*at least 12,/, 'refused: no room for the origins');
$cluster->sql('n1', 'SELECT pg_replication_origin_drop(roname) FROM pg_replication_origin');
like(told(qw(config set work_mem=7MB shop.motto=cheap), "syslog_ident=it's \\ #1"),
	qr/version 1 .* every member/, 'a change');
is(everywhere('work_mem'), '7MB 7MB 7MB', 'is in force when the command ends');
is($cluster->sql('n3', 'SHOW syslog_ident'), "it's \\ #1", 'with its quotes');
$cluster->sql('n1', $_) for "ALTER SYSTEM SET log_statement = 'all'", 'SELECT pg_reload_conf()';
like(told(qw(config set work_mem=banana)), qr/invalid value/, 'another try');
unlike($cluster->log_of('n1'), qr/statement: DO LANGUAGE/, 'logs no setting');
$cluster->sql('n1', $_) for 'ALTER SYSTEM RESET log_statement', 'SELECT pg_reload_conf()';
like(told(qw(config set work_mem=7MB)), qr/nothing to change/, 'the same again is none');
{
	local $ENV{VISUAL} = 'sed -i -e /motto/d -e s/7MB/8MB/';
	told(qw(config edit));
}
is(everywhere('work_mem'), '8MB 8MB 8MB', 'edit');
{
	local $ENV{VISUAL} = 'sed -i s/work_mem/wrok_mem/';
	my ($kept) = told(qw(config edit)) =~ /is saved in "(.*)"/;

	like(HaBackup::read_file($kept), qr/wrok_mem/, 'a text that is refused is kept');
	unlink $kept;
}
like(told(qw(config history)), qr/version 2: .*- shop.motto = \.\.\.\n  - work_mem = '7MB'\n  \+ work_mem = '8MB'/s,
	'history');
told(qw(config undo));
is(everywhere('work_mem') . $cluster->sql('n1', 'SHOW shop.motto'), '7MB 7MB 7MBcheap', 'undo');
$cluster->sql('n3', "ALTER SYSTEM SET work_mem = '5MB'");
like(told(qw(config reset work_mem)), qr/n3 keeps its own work_mem/, 'ALTER SYSTEM is named');
is(everywhere('work_mem'), '4MB 4MB 5MB', 'reset');
$cluster->sql($_, "ALTER SYSTEM SET work_mem = '5MB'") for qw(n1 n2);
like(told(qw(config set work_mem=6MB)), qr/error: every node that was checked overrides a setting with its own value/,
	'a value that counts nowhere');
$cluster->sql($_, 'ALTER SYSTEM RESET work_mem') for qw(n1 n2 n3);
told(qw(config reset work_mem));
like(told(qw(config set archive_cleanup_command=true)), qr/nothing was changed.*delete WAL from the archive/s,
	'refused: cleanup');
like(join('', $cluster->run('psql', '-h', $dir, '-p', $cluster->node('n1')->{port}, '-d', 'postgres', '-c',
	"DO LANGUAGE pg_haops_store 'pg_haops.settings_version = 5'")), qr/does not exist/, 'only members may');
like(told(qw(config set ssl_max_protocol_version=TLSv1.2 ssl_ciphers=AES256-SHA --timeout 2)),
	qr/reverted, because it prevented members from logging in/, 'a change that locks members out');
is($cluster->sql('n1', 'SHOW ssl_max_protocol_version'), '', 'does not stay');
$cluster->until_true(sub { told(qw(config diff)) !~ /error/ }, 'nor on the standbys');

told(qw(config set max_files_per_process=900));
unlike(told(qw(config undo)), qr/needs a restart/, 'a change that was taken back needs no restart');
my @both = map { IPC::Run::start([ qw(pg_haops restart --data), $cluster->data('n1'), '--member', $_ ],
	'>&', "$dir/restart.$_") } qw(n2 n3);
$_->finish for @both;
like(join('', map { HaBackup::read_file($_) } glob "$dir/restart.*"),
	qr/another restart, reinit, stop or upgrade command is running/,
	'two restarts do not run at once');
told(qw(status --wait 60));

$cluster->stop('n3');
like(told(qw(config set work_mem=9MB)), qr/could not check the change on n3/, 'a member that is away');
like(told(qw(restart --member n2)), qr/no majority/, 'lets no other one restart');
like(told(qw(restart --rolling --timeout 1)), qr/not ready/, 'nor all');
told(qw(config set work_mem=9MB --force));
$cluster->start('n3');
until_has('n3', '9MB', 'and gets the change when it is back');

# ---- Up and down under load ----

told(qw(status --wait 60));
my $conninfo = sprintf('host=%s port=%s dbname=postgres target_session_attrs=read-write',
	join(',', map { $dir } @all), join(',', map { $cluster->node($_)->{port} } @all));
$cluster->run_ok('pgbench', '-iq', $conninfo);
my $load = $cluster->spawn('load', 'bash', '-c',
	'while :; do pgbench -n -N -R 50 -T 600 -l --log-prefix="$1/acked" "$0" 2>>"$1/ends"; read -t 0.05 <> <(:); done',
	$conninfo, $dir);
for my $limit (150, 60)
{
	like(told(qw(config set), "max_connections=$limit"), qr/n3 needs a restart for max_connections/, "$limit waits");
	my $said = told(qw(restart --rolling --pending));

	note $said;
	like($said, qr/^done/m, 'a rolling restart');
	is(everywhere('max_connections'), "$limit $limit $limit", 'brings it into force');
}
kill 'KILL', -$load;
waitpid $load, 0;
is($cluster->sql($cluster->leader, 'BEGIN; CREATE EXTENSION pg_haops; TABLE haops.settings_pending; ROLLBACK'),
	'', 'and nothing is said to wait');
my $broken = () = HaBackup::read_file("$dir/ends") =~ /Run was aborted/g;
my $acked = () = join('', map { HaBackup::read_file($_) } glob "$dir/acked*") =~ /\n/g;
note "pgbench: $acked transactions; its connection broke $broken times, in 2 switchovers";
cmp_ok($broken, '<=', 2, 'no transaction fails but at a switchover');
cmp_ok($cluster->sql($cluster->leader, 'SELECT count(*) FROM pgbench_history'), '>=', $acked || 1, 'none is lost');
like(told(qw(restart --rolling --pending)), qr/no setting is pending/, 'nothing is left');
for my $name (@all)
{
	$cluster->sql($name, $_) for 'ALTER SYSTEM SET max_prepared_transactions = 0', 'SELECT pg_reload_conf()';
}
$cluster->sql($cluster->leader, $_) for "BEGIN; CREATE TABLE two (); PREPARE TRANSACTION 'x'", "COMMIT PREPARED 'x'";
like(told(qw(restart --rolling --pending --wait 60)), qr/^done/m, 'a limit falls below what the last WAL has needed');

# ---- A clone, and a change that a failover has lost ----

my ($leader, $standby) = ($cluster->leader, standby());
like(told('reinit', $leader), qr/$leader is the leader/, 'the leader is not cloned');
my $file = $cluster->data($standby) . '/' . $cluster->sql($standby, "SELECT pg_relation_filepath('pgbench_accounts')");
truncate $file, 0;
like(told('reinit', $standby), qr/$standby is back/, 'a standby is');
is($cluster->sql($standby, 'SELECT count(*) FROM pgbench_accounts'), 100000, 'and has its rows again');
unlike($cluster->log_of($standby), qr/clone-from/, 'from the leader');
like(told('events'), qr/clone of member "$standby", requested by/, 'the events say who asked');

told(qw(status --wait 60));
$cluster->stop($leader);
$file = $cluster->data($leader) . '/pg_haops.conf';
HaBackup::write_file($file, HaBackup::read_file($file) =~ s/^work_mem = .*/work_mem = 3MB/mr);
$cluster->until_true(sub { ($cluster->leader // $leader) ne $leader }, 'another one leads');
$cluster->start($leader);
until_has($leader, '9MB', "an old leader gets the new one's settings");

# ---- A copy ----

$cluster->run_ok(qw(pg_basebackup -c fast -h), $dir, '-p', $cluster->node($cluster->leader)->{port}, '-D', "$dir/copy");
my $port = HaOps::free_port();
my $copy = $cluster->spawn('copy', 'postgres', '-D', "$dir/copy", '-p', $port);
$cluster->until_logged('copy', qr/ready to accept connections/);
is($cluster->run_ok(qw(psql -XAtq -d postgres -h), $dir, '-p', $port, '-c', 'CREATE TABLE mine ()', '-c',
	'SHOW work_mem'),
	"9MB\n", 'a base backup starts, and takes writes');
ok(!-e "$dir/copy/standby.signal" && !-e "$dir/copy/pg_haops", 'as no member');
kill 'INT', $copy;
waitpid $copy, 0;
like(HaBackup::read_file("$dir/copy/postgresql.auto.conf"), qr/^pg_haops.monitor = 'off'/m, 'and raises no alerts');
done_testing();
