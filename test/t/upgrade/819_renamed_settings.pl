# A value under the old name of a setting is carried over, or the start is refused. It is never ignored in silence.
use strict;
use warnings;
use HaBackup;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 1);
my $data = $cluster->data('n1');
my $outside = $cluster->dir . '/outside.conf';
my $TIMES = 'SHOW pg_haops.election_timeout; SHOW pg_haops.heartbeat_interval';

sub append
{
	my ($path, $line) = @_;

	HaBackup::write_file($path, HaBackup::read_file($path) . "$line\n");
	return;
}

sub refusal
{
	my (@options) = @_;
	my ($status, undef, $err) = $cluster->run('postgres', '-D', $data, @options);

	return "$status $err";
}

is($cluster->sql('n1', "SELECT count(*) FROM pg_settings WHERE name IN ('pg_haops.promise', 'pg_haops.beat')"), 0,
	'the old names are no settings');
like(join(' ', $cluster->run(qw(pg_haops config set pg_haops.beat=1s --data), $data)),
	qr/^1 .*pg_haops\.beat was renamed to pg_haops[.]heartbeat_interval/s, 'config set names the new one');
like(join(' ', $cluster->run(qw(pg_haops config reset pg_haops.beat --data), $data)), qr/^1 .*was renamed to/s,
	'and so does config reset');

$cluster->stop('n1');
HaBackup::write_file("$data/included.conf", "# pg_haops.beat was tuned\n  PG_HAOPS.beat=600ms  # here\n");
append("$data/postgresql.conf", "include 'included.conf'\npg_haops.election_timeout = 5s");
append("$data/postgresql.auto.conf", "pg_haops.promise = '4s'");
HaBackup::write_file("$data/included.conf.new", 'a draft');
$cluster->start('n1');
is(HaBackup::read_file("$data/included.conf.new"), 'a draft', 'a file of the DBA beside it stays');
is($cluster->sql('n1', $TIMES), "4s\n600ms", 'a start carries the values over, and the last line still counts');
is(HaBackup::read_file("$data/included.conf"),
	"# pg_haops.beat was tuned\n  pg_haops.heartbeat_interval=600ms  # here\n", 'only the name changes');
like($cluster->log_of('n1'), qr/replaced pg_haops\.beat by its new name \S+ in line 2 of "\S+included[.]conf"/,
	'which is logged');

HaBackup::write_file("$data/included.conf", "pg_haops.beat = 800ms\n");
$cluster->sql('n1', 'SELECT pg_reload_conf()');
ok($cluster->until_true(sub { $cluster->sql('n1', $TIMES) eq "4s\n800ms" }, 'it is in force'),
	'a reload does the same');

my $named = qr/pg_haops\.beat was renamed to pg_haops[.]heartbeat_interval, but is set/;
HaBackup::write_file($outside, "\npg_haops.beat = 900ms\n");
HaBackup::write_file("$data/included.conf", "include '$outside'\n");
$cluster->sql('n1', 'SELECT pg_reload_conf()');
ok($cluster->until_logged('n1', qr/WARNING: .*$named in line 2 of "\Q$outside\E"/),
	'it names a file that is not its own');

$cluster->stop('n1');
like(refusal(), qr/^1 .*FATAL: .*$named in line 2 of "\Q$outside\E"/s, 'with which a member does not start');
HaBackup::write_file("$data/included.conf", "pg_haops.beat = 800ms\n");
chmod 0400, "$data/included.conf";
like(refusal(), qr/^1 .*FATAL: .*$named in line 1 of "\S+included[.]conf"/s, 'nor with a read-only file');
chmod 0600, "$data/included.conf";
HaBackup::write_file("$data/included.conf", "pg_haops.beat = 800ms\n# \0\nwork_mem = 5MB\n");
like(refusal(), qr/^1 .*FATAL: .*$named in line 1 of "\S+included[.]conf"/s, 'nor with one that a rewrite would cut');
HaBackup::write_file("$data/included.conf", '');
like(refusal(@$_), qr/^1 .*FATAL: .*$named on the server's command line/s, "nor with @$_")
  for [ '-c', 'pg_haops.beat=1s' ], ['--pg-haops.beat=1s'];

# A restored copy may include the files of its origin.
my $plain = HaOps->plain(options => "shared_preload_libraries = pg_haops\npg_haops.promise = 7s\ninclude '$outside'");
is($plain->sql('n1', $TIMES), "7s\n500ms", 'a server outside a cluster opens');
like($plain->log_of('n1'), qr/WARNING: .*$named in line 2 of/, 'names the line');
is(HaBackup::read_file($outside), "\npg_haops.beat = 900ms\n", 'and leaves that file alone');
done_testing();
