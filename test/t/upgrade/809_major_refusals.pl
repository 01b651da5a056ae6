# A major upgrade refuses bad input before any write stops, and takes a failed pg_upgrade back.
# Needs the servers of PostgreSQL 16 18
use strict;
use warnings;
use File::Basename ();
use HaMajor;
use HaWriter;
use Test::More;

$HaOps::DEADLINE *= 3;
local @HaOps::CACHED = ();
my $cluster = HaMajor->new(nodes => 2, witnesses => 1);
my $writer = HaWriter->new($cluster);
my $postmaster = $cluster->postmaster('n1');

sub refused
{
	my ($pattern, $what, $programs) = @_;
	my $said = $cluster->command('n1', qw(upgrade --major), $programs // HaMajor::programs(18));

	like($said, qr/^1 .*error: .*$pattern/s, $what);
	note $said;
	return;
}

# The file has the line while the code runs. No server reloads it.
sub with_line
{
	my ($path, $line, $code) = @_;
	my $size = -s $path;

	open(my $file, '>>', $path) or die "$path: $!";
	print $file "$line\n";
	close $file;
	$code->();
	truncate($path, $size) or die "$path: $!";
	return;
}

sub in_shop
{
	my ($sql) = @_;

	return $cluster->run_ok(qw(psql -Xq -d 商店 -h), $cluster->dir, '-p', $cluster->node('n1')->{port}, '-c', $sql);
}

subtest 'the programs' => sub
{
	my $copy = $cluster->dir . '/bin';

	mkdir $copy;
	symlink($_, "$copy/" . File::Basename::basename($_)) for glob HaMajor::programs(18) . '/*';
	rename("$copy/pg_upgrade", "$copy/hidden");
	refused('could not find program "pg_upgrade"', 'a program is missing', $copy);
	rename("$copy/hidden", "$copy/pg_upgrade");
	chmod 0777, $copy;
	refused('on n2: another account can change', 'a standby runs nothing from a public directory', $copy);
	unlink "$copy/pg_haops";
	refused('pg_haops is not installed for PostgreSQL 18', 'pg_haops is missing', $copy);
	refused('cannot upgrade PostgreSQL 16 to version 15', 'a lower version', $ENV{HAOPS_BIN})
	  if $cluster->run_ok("$ENV{HAOPS_BIN}/postgres", '--version') =~ / 15[.]/;
};

subtest 'the databases' => sub
{
	$cluster->sql('n1', 'CREATE DATABASE "商店"');
	in_shop('CREATE EXTENSION adminpack');
	refused('extension "adminpack" of database "商店" is not installed for PostgreSQL 18', 'a missing extension');
	in_shop(q{DROP EXTENSION adminpack;
		CREATE FUNCTION f(text) RETURNS void LANGUAGE c AS '$libdir/adminpack', 'pg_file_sync'});
	refused('cannot load library "\$libdir/adminpack", which database "商店" uses', 'a missing library');
	in_shop('DROP FUNCTION f');
	in_shop(q{BEGIN; CREATE TABLE p (); PREPARE TRANSACTION 'p'});
	refused('prepared transactions', 'a prepared transaction');
	in_shop(q{ROLLBACK PREPARED 'p'});
	in_shop('CREATE TABLE r (名 regproc)');
	refused('pg_upgrade --check failed: .*reg\* data types.*商店; public\.r\.名', 'the report of pg_upgrade --check');
	in_shop('DROP TABLE r');
};

subtest 'the nodes' => sub
{
	my ($n1, $n2) = map { $cluster->data($_) } qw(n1 n2);

	with_line("$n1/postgresql.auto.conf", 'old_snapshot_threshold = -1',
		sub { refused('would not start.*"old_snapshot_threshold"', 'a setting that is gone') });
	with_line("$n2/postgresql.conf", q{shared_preload_libraries = 'pg_haops,old_snapshot'},
		sub { refused('on n2: PostgreSQL 18 would not start.*"old_snapshot"', "a standby's preloaded library") });
	with_line("$n2/pg_hba.conf", 'host all all 10.0.0.0/8 nonsense',
		sub { refused('on n2: PostgreSQL 18 refuses line \d+ of .*nonsense', "a standby's pg_hba.conf") });

	open(my $sparse, '>', "$n2/base/large") or die $!;
	truncate($sparse, 15 * 2**40) or die $!;
	close $sparse;
	refused('on n2: not enough disk space', 'no room for a second copy');
	unlink "$n2/base/large";

	$cluster->sql('n1', q{CREATE ROLE tuned; ALTER ROLE tuned SET work_mem = '1MB';
		UPDATE pg_db_role_setting SET setconfig = '{work_mem=1}' WHERE setrole = 'tuned'::regrole});
	refused('refuses the setting "work_mem"', 'a value that the new version does not take');
	$cluster->sql('n1', 'DROP ROLE tuned');

	$cluster->sql('n1', q{ALTER DATABASE template1 SET session_preload_libraries = 'missing'});
	refused('as the bootstrap superuser "postgres"', 'a failing login');
	$cluster->sql('n1', 'ALTER DATABASE template1 RESET ALL');
};

is($cluster->postmaster('n1'), $postmaster, 'the leader was never stopped');
is($writer->lap->{refused}, 0, 'no write has failed');

sub runs_as_before
{
	is($cluster->until_writable, 'n1', 'the same node leads');
	is($cluster->running_major('n1'), 16, 'with the old version');
	$cluster->until_replayed('n1', 'n2');
	$cluster->until_ready('n1');
	unlike($cluster->log_of('n2'), qr/pg_rewind|rewound|cloned/, 'its standby follows without a rewind');
	is($writer->lost, 0, 'no acknowledged row is lost');
	return;
}

# pg_upgrade --check does not see that a view uses a column which the new version lacks.
subtest 'pg_restore fails' => sub
{
	in_shop('CREATE VIEW v AS SELECT buffers_backend FROM pg_stat_bgwriter');
	refused('pg_upgrade failed: .*VIEW v.*buffers_backend', 'the error names the view');
	runs_as_before();
};

subtest 'the command is killed' => sub
{
	my $work = $cluster->state_file('n1', 'major_upgrade');
	my $command = $cluster->spawn('n1', qw(pg_haops upgrade --major), HaMajor::programs(18), '--data',
		$cluster->data('n1'));

	$cluster->until_true(sub { -e "$work/old/PG_VERSION" && -e "$work/new/postmaster.pid" }, 'the new server runs');
	my $sockets = readlink "$work/scratch/sockets";
	kill 'KILL', $command;
	$cluster->until_true(sub { !-e $sockets }, 'the socket directory is removed');
	is(join(' ', grep { (readlink("$_/cwd") // '') =~ /^\Q$work/ } glob '/proc/[0-9]*'), '', 'no process is left');
	refused('pg_upgrade failed', 'the next command starts over');
	runs_as_before();
};

done_testing();
