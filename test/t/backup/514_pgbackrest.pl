# pgBackRest as the engine, with an encrypted repository on an S3 server.
# Needs the conda package minio-server
use strict;
use warnings;
use Test::More;
use HaBackup;
use IO::Socket::INET;

plan skip_all => 'this pgBackRest is too old for this PostgreSQL'
	if HaOps->run_ok(qw(pgbackrest version)) =~ /2\.4[0-5]/ && HaOps->run_ok(qw(postgres -V)) !~ /\) 15/;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => $HaBackup::QUICK . <<'CONF');
archive_mode = on
archive_command = 'test ! -e ../outage && pgbackrest --config=$PWD.conf --stanza=s archive-push %p'
CONF
my $backup = HaBackup->new($cluster);
my ($dir, $port) = ($cluster->dir, HaOps::free_port());
my @stanza = ('--stanza', 's', '--pgbackrest-config', "$dir/server.conf");
my $global = <<"CONF";
[global]
repo1-type=s3
repo1-path=/backups
repo1-s3-endpoint=localhost:$port
repo1-s3-uri-style=path
repo1-s3-bucket=bucket
repo1-s3-region=us-east-1
repo1-s3-key=SECRET-id
repo1-s3-key-secret=SECRET-key
repo1-storage-ca-file=$dir/certs/public.crt
repo1-cipher-type=aes-256-cbc
repo1-cipher-pass=SECRET-passphrase
repo1-bundle=y
repo1-retention-full=2
compress-type=zst
start-fast=y
log-level-file=off
CONF
my $config = "${global}lock-path=$dir/lock\n[s]\n"
  . join('', map { "pg$_-path=$dir/n$_\npg$_-socket-path=$dir\npg$_-port=" . $cluster->node("n$_")->{port} . "\n" } 1,
	2);

sub start_storage
{
	local @ENV{qw(MINIO_ROOT_USER MINIO_ROOT_PASSWORD MINIO_UPDATE MINIO_BROWSER)} = qw(SECRET-id SECRET-key off off);
	my $pid = $cluster->spawn('minio', qw(setpriv --pdeathsig KILL minio server --certs-dir), "$dir/certs",
		'--address', "127.0.0.1:$port", "$dir/s3");

	$cluster->until_true(sub { IO::Socket::INET->new("127.0.0.1:$port") }, 'the storage listens');
	return $pid;
}

sub archive_all
{
	$backup->sql('INSERT INTO t DEFAULT VALUES');
	my $end = $backup->sql('SELECT pg_switch_wal()');
	return $backup->until_sql("SELECT received_lsn >= '$end' FROM haops.backup_server", 'all is archived');
}

sub take
{
	my ($kind) = @_;
	my $now = $backup->now;

	$backup->sql("SELECT haops.backup_now('$kind')");
	return $backup->until_sql(
		"SELECT true FROM haops.backups WHERE started > '$now' AND kind = '$kind' AND state = 'good'",
		"a $kind backup is listed", 120);
}

sub alerts
{
	my ($cause) = @_;
	return ok($backup->until_sql("SELECT true FROM haops.alerts WHERE rule = 'backup_server_stalled'"
		. " AND labels ->> 'reason' ~ '$cause'", $cause, 180), "an alert says: $cause");
}

File::Path::make_path("$dir/certs", "$dir/s3/bucket");
$cluster->run_ok(qw(openssl req -x509 -nodes -subj /CN=localhost -addext subjectAltName=DNS:localhost -keyout),
	"$dir/certs/private.key", '-out', "$dir/certs/public.crt");
HaBackup::write_file("$dir/server.conf", $config);
HaBackup::write_file("$dir/$_.conf",
	"${global}lock-path=$dir/$_.lock\nspool-path=$dir/$_.spool\narchive-async=y\n[s]\npg1-path=$dir/$_\n")
		for qw(n1 n2);
my $storage = start_storage();
like(($cluster->run($backup->command(@stanza)))[2], qr/has no stanza "s".*stanza-create/s, 'the stanza is missing');
$cluster->run_ok('pgbackrest', "--config=$dir/server.conf", '--stanza=s', $_) for qw(stanza-create check);
unlike(($cluster->run(qw(pg_haops doctor --data), $cluster->data('n1')))[1], qr/archive_command/, 'doctor accepts it');

File::Path::make_path($backup->dir . '/questions');
$backup->sql("CREATE FUNCTION peek() RETURNS text SECURITY DEFINER RETURN pg_read_file('$dir/server.conf')");
HaBackup::write_file($backup->dir . '/questions/keys.sql', "SELECT public.peek() = ''")
	if system(qw(unshare -Un true)) == 0;
$backup->start(@stanza);
ok($backup->until_sql("SELECT state = 'proven' FROM haops.backups", 'the first drill passes', 180),
	'a full backup is taken and proven, by a server that cannot read the keys');
$backup->fill_segment;
ok(take('incremental'), 'an increment');

HaBackup::write_file("$dir/outage", '');
$cluster->pass_time(1);    # pgBackRest notes a backup's end in whole seconds
my $inherited = $backup->fill_segment;
my ($before, $rows_before) = ($backup->now, $backup->sql('SELECT count(*) FROM t'));
$backup->fill_segment;
$cluster->until_replayed('n1', 'n2');
$cluster->power_off('n1');
unlink "$dir/outage";
$cluster->until_writable(60, 'n2');
archive_all();
is($backup->drill->{verdict}, 'passed', 'a drill across a failover with a lagging archive');

my ($object) = glob "$dir/s3/bucket/backups/archive/s/*/*/$inherited-*";
$backup->stop;
rename $object, "$dir/object" or die "$inherited: $!";
like(join(' ', @{ $backup->drill }{qw(verdict reason)}), qr/^failed .*WAL gap.*$inherited/, 'a hole fails it');
rename "$dir/object", $object or die $!;
$backup->start(qw(--drill-every never));
HaBackup::write_file("$dir/server.conf", $config =~ s/\[global\]\n/$&backup-standby=y\n/r);
ok(take('incremental'), 'an increment from the new leader, although a standby is asked for');
is($backup->sql('SELECT count(*), count(end_reason) FROM haops.restore_windows'), '1|0', 'one restore window');

subtest 'bad input' => sub {
	my $count = "SELECT count(*) = 3 FROM haops.backups WHERE state IN ('good', 'proven')";

	$backup->sql("UPDATE haops.alert_rule SET every = '1 s', pending_for = '0' WHERE name = 'backup_server_stalled'");
	for my $case ([ 'passphrase', 'other', 'passphrase' ], [ '/backups', '/nothing', 'no stanza' ],
		[ 'SECRET-key', 'SECRET-other', 'SignatureDoesNotMatch' ], [ 'cipher-pass=', 'cipher-pass ', 'at line 12$' ])
	{
		HaBackup::write_file("$dir/server.conf", $config =~ s/$case->[0]/$case->[1]/r);
		alerts($case->[2]);
	}
	$cluster->run_ok(qw(env HAOPS_OWN_INITDB=1 initdb -N), "$dir/other");
	HaBackup::write_file("$dir/server.conf", $config =~ s{/backups}{/other}r =~ s{/n1\n}{/other\n}r);
	$cluster->run_ok('pgbackrest', "--config=$dir/server.conf", qw(--stanza=s --no-online stanza-create));
	alerts('another cluster');
	kill 'KILL', $storage;
	HaBackup::write_file("$dir/server.conf", $config);
	alerts('Connection refused$');
	start_storage();
	ok($backup->until_sql($count, 'the backups are back', 120), 'no backup is lost');
	unlike($backup->log . $backup->sql('TABLE haops.alert_history') . $cluster->log_of('n2'), qr/SECRET/,
		'no secret is shown');
};

archive_all();
my $rows = $backup->sql('SELECT count(*) FROM t');
$backup->stop;
$cluster->power_off('n2');
File::Path::remove_tree($backup->dir, map { $cluster->data($_) } qw(n1 n2));
is($backup->ask_at($before, 'SELECT count(*) FROM t', @stanza), $rows_before,
	'only the bucket is left: a restore to a time');
is($backup->ask_at('latest', 'SELECT count(*) FROM t'), $rows, 'and of everything');
is($backup->drill->{verdict}, 'passed', 'a drill');
is(($backup->run(qw(backups --verify)))[0], 0, 'all files are sound');
done_testing();
