# A standby with the tag clone-from is copied in the leader's place; the copy is as good as one of the leader.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 0,
	options => $HaBackup::QUICK . 'log_replication_commands = on');

sub told { return join '', ($cluster->run('pg_haops', @_, '--data', $cluster->data('n1')))[ 1, 2 ] }
sub copies { return join ' ', map { scalar(() = $cluster->log_of($_) =~ /command: BASE_BACKUP/g) } qw(n1 n2) }

like(told(qw(tag n2 clone-from)), qr/new copies are taken from n2/, 'a tag');
told(qw(tag n2 never-synchronous));
like(told(qw(status --wide)), qr/n2 .* never-synchronous,clone-from /, 'stays beside another one');
$cluster->sql('n1', 'CREATE TABLE t AS SELECT generate_series(1, 1000)');
$cluster->sql('n1', "ALTER SYSTEM SET work_mem = '7MB'");
$cluster->sql('n2', "ALTER SYSTEM SET temp_buffers = '9MB'");
for (qw(n1 n2))
{
	my $data = $cluster->data($_);

	mkdir "$data/conf.d";
	HaBackup::write_file("$data/admins", "$_\n");
	HaBackup::write_file("$data/conf.d/$_.conf", "# ge\xe4ndert\n" . ($_ eq 'n1' ? '' : "temp_buffers = 10MB\n"));
	HaBackup::write_file("$data/postgresql.conf", HaBackup::read_file("$data/postgresql.conf")
		. "include_dir 'conf.d'\n");
}
$cluster->join_node('n3');
is(HaBackup::read_file($cluster->data('n3') . '/conf.d/n1.conf'), "# ge\xe4ndert\n", "a copy has the leader's files");
is(HaBackup::read_file($cluster->data('n3') . '/admins'), "n1\n", 'whatever their names');
is(copies(), '1 1', 'join copies that standby');
is($cluster->sql('n3', "SELECT count(*), current_setting('work_mem'), current_setting('temp_buffers') FROM t"),
	'1000|7MB|8MB', "with the leader's rows and settings");

told(qw(status --wait 60));
like(told(qw(reinit n3)), qr/n3 is back/, 'reinit');
is(copies(), '1 2', 'does so, too');

# It would give a copy that lacks what n3 has confirmed.
$cluster->sql('n2', 'SELECT pg_wal_replay_pause()');
$cluster->sql('n1', 'INSERT INTO t VALUES (0)');
like(told(qw(reinit n3)), qr/n3 is back.*not back after 1/s, 'a long wait is told');
is(copies(), '2 2', 'one whose replay stands still is passed over');
$cluster->sql('n2', 'SELECT pg_wal_replay_resume()');

told(qw(status --wait 60));
like(told(qw(reinit n3)), qr/n3 is back/, 'and copied again when it is well');
told(qw(status --wait 60));
like(told(qw(switchover --to n3)), qr/n3 leads now/, 'its copy can lead');
is($cluster->sql('n3', 'SELECT count(*) FROM t') . ' ' . copies(), '1001 2 3', 'and has all rows');

# ---- Copies that fail ----

sub spoil
{
	my $file = $cluster->data($_[0]) . '/unreadable';

	HaBackup::write_file($file, 'x');
	chmod 0, $file;
	return $file;
}

told(qw(status --wait 60));
my @spoilt = spoil('n2');
like(told(qw(reinit n1)), qr/n1 is back/, 'when the copy of the standby breaks off, the leader is copied');
told(qw(status --wait 60));
push @spoilt, spoil('n3');
like(told(qw(reinit n1)), qr/n1 was NOT cloned, and is running with its old data.*unreadable/s,
	'no copy is no success');
unlink @spoilt;

# ---- A standby that is delayed on purpose ----

told(qw(tag n2 none));
$cluster->sql('n1', "ALTER SYSTEM SET recovery_min_apply_delay = '1h'");
$cluster->sql('n1', 'SELECT pg_reload_conf()');
told(qw(priority n1 0));
$cluster->until_true(sub { told('status') =~ /n1 .* delayed/ }, 'n1 is delayed');
$cluster->sql('n3', 'INSERT INTO t VALUES (-1)');
is(($cluster->run(qw(pg_haops status --wait 60 --data), $cluster->data('n3')))[0], 0, 'the cluster is well with it');
unlike(told('doctor'), qr/BAD/, 'and doctor does not object');
HaBackup::write_file($cluster->data('n2') . '/conf.d/late.conf', "maintenance_work_mem = 5MB\n");
like(told(qw(config set maintenance_work_mem=6MB)),
	qr/n1 gets it only after its delay.*n2 keeps its own maintenance_work_mem in line 1 of \S*late.conf/s,
	'a setting does not wait for it; and a line that counts more is named');
like(told(qw(config diff)), qr/maintenance_work_mem = '5MB'/, 'and is a difference');
like(told(qw(config set superuser_reserved_connections=900)), qr/would not start: .*must be less/, 'the true cause');
like(told(qw(restart --rolling --wait 60)), qr/done; n2 leads/, 'a rolling restart does not wait for it either');
told('config', 'set', "search_path='app, public'");
is($cluster->sql('n2', 'SHOW search_path'), 'app, public', 'quotes are those of postgresql.conf');

# ---- A certificate that clients can verify ----

my $dir = $cluster->dir;
my @key = qw(openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256);
$cluster->run_ok(@key, qw(-subj /CN=company -keyout), "$dir/ca.key", '-out', "$dir/ca.crt");
$cluster->run_ok(@key, qw(-subj /CN=n2 -keyout), "$dir/n2.key", '-out', "$dir/n2.crt", '-CA', "$dir/ca.crt", '-CAkey',
	"$dir/ca.key");
$cluster->sql('n2', $_) for "ALTER SYSTEM SET ssl_cert_file = '$dir/n2.crt'",
  "ALTER SYSTEM SET ssl_key_file = '$dir/n2.key'", 'SELECT pg_reload_conf()';
ok($cluster->until_true(sub { told(qw(config diff)) =~ /n3 has no certificate issued by \/CN=company/ }, 'it is seen'),
	'a standby that clients would refuse is named');
done_testing();
