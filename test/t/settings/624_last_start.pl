# A server does not become a member with other login rules than it ran with, and uninstall exposes no command.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->plain(options => "shared_preload_libraries = 'pg_haops'");
my ($dir, $data) = ($cluster->dir, $cluster->data('n1'));

sub told { return join ' ', $cluster->run('pg_haops', @_, '--data', $data) }

sub created_after
{
	my ($options, @more) = @_;
	$cluster->run_ok('pg_ctl', '-D', $data, '-l', "$dir/once.log", '-o', $options, 'start');
	$cluster->run_ok('pg_ctl', '-D', $data, 'stop');
	return told(qw(create --cluster c --name n1 --address), $cluster->place('n1', 'port'), '--peer',
		$cluster->place('n1', 'peer'), @more);
}

my $channels = $cluster->state_file('n1', 'channels');
$cluster->run_ok('mkdir', '-p', $channels);
HaBackup::write_file("$channels/ops.conf", "");
$cluster->stop('n1');
$cluster->start('n1');
is($cluster->sql('n1', 'SELECT pg_is_in_recovery()'), 'f', 'the folder for channels makes no member');
$cluster->stop('n1');
mkdir "$dir/etc" or die $!;
$cluster->run_ok('cp', "$data/pg_hba.conf", "$data/postgresql.conf", "$dir/etc");
like(created_after("-c hba_file=$dir/etc/pg_hba.conf"), qr/^1 .*last started with hba_file/s, 'another pg_hba.conf');
like(created_after("--config-file=$dir/etc/postgresql.conf"), qr/^1 .*last started with config_file/s,
	'other settings');
like(created_after("-k $dir/etc", '--start'), qr/^1 .*last started with unix_socket_directories/s, 'another socket');

sub with_limit
{
	$cluster->start('n1');
	$cluster->sql('n1', "ALTER DATABASE postgres CONNECTION LIMIT $_[0]");
	return $cluster->stop('n1');
}
with_limit(1);
like(created_after(''), qr/^1 .*CONNECTION LIMIT -1/s, "a limit on the members' database");
with_limit(-1);

$cluster->run_ok('sed', '-i', '1i host all postgres, app 0.0.0.0/0 "trust"', "$data/pg_hba.conf");
like(told(qw(create --dry-run --cluster c --name n1 --address 127.0.0.21 --peer), $cluster->place('n1', 'peer')),
	qr/^1 .*line 1 of pg_hba.conf would allow logins at that address/s, 'a new address wakes no line with trust');

HaBackup::write_file("$data/haops_private.conf", "pg_haops.on_promote = 'true secret'\nwork_mem = 5MB\n");
HaBackup::write_file("$data/mine.conf", "pg_haops.on_demote = 'true'\n");
$cluster->run_ok('sed', '-i', '-e', "1i include 'haops_private.conf'", '-e', "1i include 'mine.conf'",
	"$data/postgresql.conf");
like(created_after("-k $dir/etc -c hba_file=$data/pg_hba.conf"), qr/^0 .*command line: unix_socket_directories/s,
	'who starts it himself is told');
$cluster->start('n1');
$cluster->until_writable;
ok(-e "$channels/ops.conf", 'the channel has come along');
$cluster->run_ok('sed', '-i', "s/^listen_addresses.*/listen_addresses = '127.0.0.1, 192.0.2.21, ::'/",
	"$data/postgresql.conf");
$cluster->sql('n1', q{CREATE DATABASE odd TEMPLATE template0 LC_COLLATE 'C.utf8@a;b'});    # setlocale() takes that
$cluster->add_node('n2');
mkdir "$dir/n2";
chmod 0755, "$dir/n2";
like(join(' ', $cluster->run(qw(pg_haops join --name n2 --data), "$dir/n2", '--key', $cluster->key,
			'--through', $cluster->place('n1', 'peer'), '--address', $cluster->place('n2', 'port'),
			'--peer', $cluster->place('n2', 'peer'))),
	qr/^0 .*changed listen_addresses to '127.0.0.1'/s, "a copy does not keep the leader's addresses");
is((stat "$dir/n2")[2] & 0777, 0700, 'and has a mode that PostgreSQL takes');
told(qw(leave --member n2));
$cluster->sql('n1', $_) for 'CREATE ROLE app', 'CREATE DATABASE shop OWNER app';
my @shop = ('-h', $dir, '-p', $cluster->node('n1')->{port}, '-d', 'shop');
$cluster->run_ok('psql', '-X', @shop, '-c', 'CREATE EXTENSION pg_haops');
is(($cluster->run('pg_dump', @shop, '--role', 'app'))[2], '', 'the owner of a database can still dump it');
$cluster->stop('n1');
my $said = told('uninstall');
like($said, qr/^0 .*remove pg_haops.on_demote from/s, "uninstall names a command that the DBA's files keep");
is(HaBackup::read_file("$data/haops_private.conf") =~ s/^#.*\n//mgr, "work_mem = 5MB\n", 'and cleans its own');

undef $cluster;
done_testing();
