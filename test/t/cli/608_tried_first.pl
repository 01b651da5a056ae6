# Nothing is made a member, or stopped, that would not start; and what goes back to plain PostgreSQL starts.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->plain(options => "shared_preload_libraries = 'passwordcheck'");
my ($dir, $data) = ($cluster->dir, $cluster->data('n1'));

sub told { return join '', ($cluster->run('pg_haops', @_))[ 1, 2 ] }
sub on_n1 { return told(@_, '--data', $data) }

sub created
{
	return on_n1(qw(create --cluster tried --name n1 --address), $cluster->place('n1', 'port'), '--peer',
		shift() . ':' . HaOps::free_port(), @_);
}

sub with_sql
{
	$cluster->start('n1');
	$cluster->sql('n1', $_[0]);
	return $cluster->stop('n1');
}

$cluster->sql('n1', 'CREATE ROLE haops_replicator; CREATE ROLE eve LOGIN IN ROLE haops_replicator');
$cluster->stop('n1');
like(created('127.0.0.1'), qr/haops_replicator is granted to eve/, 'a role that somebody holds gets no rights');
with_sql('DROP ROLE eve; CREATE SCHEMA planted AUTHORIZATION haops_replicator');
like(created('127.0.0.1'), qr/haops_replicator owns objects/, 'nor one that may own a function');
with_sql('DROP SCHEMA planted');
my $rules = HaBackup::read_file("$data/pg_hba.conf");
HaBackup::write_file("$data/pg_hba.conf", "# old\n\nhostssl all all all trust\n$rules");
like(created('127.0.0.1'), qr/would change who can log in through line 3 of pg_hba.conf/, 'a rule that TLS wakes');
HaBackup::write_file("$data/pg_hba.conf", $rules);
like(created('192.0.2.1', '--start'), qr/could not listen on/, 'an address of another machine');
like(created('127.0.0.1', '--set', 'ssl_ca_file=gone.crt'), qr/would not start.*gone.crt/s, 'a setting that TLS wakes');
like(created('127.0.0.1', '--start'), qr/is the leader and accepts writes/, 'nothing of that stands in the way');
$cluster->stop('n1');

# A copy names the same state directory, when that lies outside.
rename "$data/pg_haops/pgsql_tmp", "$dir/state";
$cluster->run_ok('sed', '-i', '-e', "s|pg_haops/pgsql_tmp/|$dir/state/|",
	'-e', "1i pg_haops.state_directory = '$dir/state'",
	"$data/postgresql.conf");
on_n1('relocate');
$cluster->start('n1');
$cluster->until_true(sub { eval { $cluster->sql('n1', 'SELECT 1 WHERE NOT pg_is_in_recovery()') } }, 'it leads');
$cluster->run_ok('pg_basebackup', '-h', $dir, '-p', $cluster->node('n1')->{port}, '-c', 'fast', '-D', "$dir/twin");
$cluster->stop('n1');
like(($cluster->run('timeout', 20, 'postgres', '-D', "$dir/twin"))[2], qr/belongs to the data directory "\Q$data\E"/,
	'a copy does not start as the member');
like(told('uninstall', '--data', "$dir/twin"), qr/belongs to the data directory/, 'and is not taken for it');

$cluster = HaOps->new(nodes => 2, witnesses => 1, options => $HaBackup::QUICK);
($dir, $data) = ($cluster->dir, $cluster->data('n1'));
$cluster->sql('n1', 'CREATE EXTENSION pg_haops');
on_n1(qw(status --wait 60));
$cluster->add_node('n3');
my $said = told(qw(join --name n3 --set wrk_mem=1MB --key), $cluster->key, '--data', $cluster->data('n3'),
	'--through', $cluster->place('n1', 'peer'), '--address', $cluster->place('n3', 'port'),
	'--peer', $cluster->place('n3', 'peer'));
ok($said =~ /unrecognized.*wrk_mem/ && $said !~ /copying/, 'join tries --set before it copies') or diag $said;

$cluster->sql($_, 'ALTER SYSTEM SET superuser_reserved_connections = 5000') for qw(n1 n2);
like(on_n1(@$_), qr/would not start again: .*superuser_reserved/, "settings that conflict: no @$_")
  for ['switchover'], [qw(drill --fault kill --accept-loss)], [qw(restart --rolling)];
$cluster->sql($_, 'ALTER SYSTEM RESET superuser_reserved_connections') for qw(n1 n2);

like(on_n1(qw(config set wal_sender_timeout=30)), qr/means milliseconds/, 'a timeout that ends all replication');
like(on_n1(qw(config set archive_library=pg_haops)), qr/no WAL would be archived/, 'a library without its command');
on_n1(qw(config set work_mem=5MB));
rename "$data/pg_haops.conf", "$dir/lost.conf";
like(on_n1(qw(config set work_mem=6MB)), qr/n2 has version 1 .* the leader has no settings file/,
	'a lost file wipes no settings');
rename "$dir/lost.conf", "$data/pg_haops.conf";
my $later = $cluster->spawn('later', qw(pg_haops drill --fault switchover --data), $data,
	'--at', '2099-01-01 02:00');
$cluster->until_logged('later', qr/waiting until/);
kill 'HUP', $later;
waitpid $later, 0;
is($? & 127, 1, 'a terminal that closes cancels what was planned there');
chmod 0500, $cluster->data('n2') . '/pg_wal';
ok($cluster->until_true(sub { on_n1('status') =~ /pg_wal is not writable.*NOT ready/s }, 'it is found'),
	'a standby that could not be promoted is not ready');
chmod 0700, $cluster->data('n2') . '/pg_wal';
like(on_n1(qw(status --wide --wait 60)), qr/priority.* 100 .*^ready/ms, 'until it could');

# Both have the same rule. That the standby has not replayed the GRANT yet is no difference.
for (qw(n1 n2))
{
	my $hba = $cluster->data($_) . '/pg_hba.conf';
	HaBackup::write_file($hba, "host all +apps all trust\nhost all app all reject\n" . HaBackup::read_file($hba));
	$cluster->sql($_, 'SELECT pg_reload_conf()');
}
$cluster->sql('n1', 'CREATE ROLE apps; CREATE ROLE app LOGIN IN ROLE apps');
$cluster->run_ok(qw(psql -X -h 127.0.0.1 -U app -d postgres -p), $cluster->node('n1')->{port}, '-c', 'SELECT 1');
my ($role, $password) = HaBackup::read_file($cluster->state_file('n1', 'passfile')) =~ /(haops_\w+):(.*)/;

sub as_member
{
	return $cluster->run_ok('env', "PGPASSWORD=$password", qw(psql -XAtq -h 127.0.0.1 -d postgres -U), $role,
		'-p', $cluster->node($_[0])->{port}, '-c', $_[1]) =~ s/\n//r;
}
my $logins = as_member('n1', 'SHOW pg_haops.shown_logins');
is(as_member('n1', q{SELECT current_setting(reverse('snigol_nwohs.spoah_gp'))}), '',
	'a question is not answered to a statement that does not name it, as in a function that reads pg_settings');
$cluster->sql('n1', 'REVOKE apps FROM app; CREATE TABLE revoked ()');
$cluster->until_true(sub { $cluster->sql('n2', "SELECT to_regclass('revoked')") }, 'the standby has the REVOKE');
is(as_member('n2', "SET haops_trial.logins = '$logins'; SHOW pg_haops.shown_refusal"), '',
	'a change of groups between question and answer blocks no standby');

# More slots than configured: pg_haops holds the limit, and a raise is pending all the same.
$cluster->sql('n2', "SELECT pg_create_physical_replication_slot('s' || i) FROM generate_series(1, 12) i");
like(on_n1(qw(config set max_replication_slots=10)), qr/at least \d+, the number of existing slots/,
	'no limit below what is there');
$cluster->sql('n2', $_) for 'ALTER SYSTEM SET max_replication_slots = 10', 'ALTER SYSTEM SET max_connections = 25';
$cluster->stop('n2');
$cluster->start('n2');
on_n1(qw(status --wait 60));
$cluster->sql('n2', $_) for 'ALTER SYSTEM SET max_replication_slots = 30', 'SELECT pg_reload_conf()';
like(on_n1('doctor'), qr/max_replication_slots/, 'a raise of a held limit waits for a restart');

$cluster->run_ok('pg_basebackup', '-h', $dir, '-p', $cluster->node('n1')->{port}, '-c', 'fast', '-D', "$dir/copy");
$cluster->sql('n2', "ALTER SYSTEM SET pg_haops.language = 'zh'");
on_n1(qw(leave --member n2));
$cluster->stop('n2');
my $conf = $cluster->data('n2') . '/postgresql.conf';
HaBackup::write_file($conf, HaBackup::read_file($conf)
	. "archive_library = pg_haops\npg_haops.archive_command = hush\n");
HaBackup::write_file($conf, HaBackup::read_file($conf) . "recovery_target_time = '2020-01-01'\n");
told('uninstall', '--data', $cluster->data('n2'));
unlike(HaBackup::read_file($cluster->data('n2') . '/postgresql.auto.conf'), qr/^pg_haops/m,
	'no setting of ours is left');
unlike(HaBackup::read_file($conf), qr/hush/, 'the archive command stays private');
$cluster->start('n2');
is($cluster->run_ok('postgres', '-D', $cluster->data('n2'), '-C', 'archive_command'), "hush\n", 'and in force');
is($cluster->sql('n2', 'SHOW max_logical_replication_workers'), 0, 'it would run no subscription');
ok(!eval { as_member('n2', 'SELECT 1') }, "a plain standby lets no member's role in");
is($cluster->sql('n2', 'SHOW max_connections'), $cluster->sql('n1', 'SHOW max_connections'),
	'a plain standby has the limits that its WAL demands');

$cluster->stop('n1');
mkdir "$dir/copy/pg_haops/pgsql_tmp", 0700;    # as some backup tools leave it
for my $start (qw(first second))
{
	$cluster->run_ok('pg_ctl', '-D', "$dir/copy", '-l', "$dir/copy.log", '-o', '-c archive_mode=on', 'start');
	is($cluster->run_ok(qw(psql -XAtq -d postgres -h), $dir, '-p', $cluster->node('n1')->{port},
			map { ('-c', "SHOW $_") } qw(archive_mode max_logical_replication_workers)),
		"off\n0\n", "a copy neither archives nor subscribes at its $start start, whatever its command line says");
	$cluster->run_ok('pg_ctl', '-D', "$dir/copy", 'stop');
}
$conf = "$dir/copy/postgresql.auto.conf";
HaBackup::write_file($conf, HaBackup::read_file($conf) . "recovery_target_name = 'before'\n");
like(told('uninstall', '--data', "$dir/copy"), qr/plain PostgreSQL again/, 'a copy that has run');
like(HaBackup::read_file($conf), qr/^recovery_target_name/m, 'keeps the target of its recovery');
is($cluster->run_ok('postgres', '-D', "$dir/copy", '-C', 'shared_preload_libraries'), "pg_stat_statements\n",
	'loses the library');
ok(!-e "$dir/copy/pg_haops_history", 'and the history');
like(told('uninstall', '--data', "$dir/copy"), qr/neither a member of a cluster nor a copy/, 'once');
done_testing();
