# A joined member gets the files that count on the leader, wherever they lie, and no secret becomes readable by that.
# What leaves the cluster leaves its archive, too, and a partial segment that the archive refuses stops nothing.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->new(nodes => 1, options => $HaBackup::QUICK);
my ($dir, $data) = ($cluster->dir, $cluster->data('n1'));

sub told { return join '', ($cluster->run('pg_haops', @_))[ 1, 2 ] }
sub setting { return $cluster->run_ok('postgres', '-D', $_[0], '-C', $_[1]) =~ s/\n//r }
sub append { return HaBackup::write_file($_[0], HaBackup::read_file($_[0]) . $_[1]) }

sub joined
{
	my ($name, @more) = @_;

	$cluster->add_node($name);
	return told(qw(join --name), $name, '--data', $cluster->data($name), '--key', $cluster->key, '--through',
		$cluster->place('n1', 'peer'), '--address', $cluster->place($name, 'port'), '--peer',
		$cluster->place($name, 'peer'), @more);
}

# The leader's files move out of its data directory, and old ones stay behind.
$cluster->stop('n1');
mkdir $_, 0755 for "$dir/etc", "$dir/etc3", "$dir/archive";
$cluster->run_ok('cp', (map { "$data/$_.conf" } qw(postgresql pg_hba pg_ident)), "$dir/etc");
$cluster->run_ok('sed', '-i', "s|^include_if_exists = '|&$data/|", "$dir/etc/postgresql.conf");
HaBackup::write_file("$dir/etc/secret.conf", "archive_mode = on\n"
	  . "archive_command = 'PGPASSWORD=hush test ! -f $dir/archive/%f && cp %p $dir/archive/%f'\n");
chmod 0600, "$dir/etc/secret.conf";
HaBackup::write_file("$dir/etc/postgresql.conf", "data_directory = '$data'\ninclude 'secret.conf'\n"
	  . HaBackup::read_file("$dir/etc/postgresql.conf"));
append("$dir/etc/pg_hba.conf", "host all live all reject\n");
$cluster->run_ok('pg_ctl', '-D', "$dir/etc", '-l', "$dir/n1.log", '-W', 'start');
$cluster->until_writable;

like(joined('n2'), qr/copied from the leader: archive_mode.*is now a member/s, 'join brings the settings that count');
like(HaBackup::read_file($cluster->data('n2') . '/pg_hba.conf'), qr/live/, 'and the rules');
$cluster->settle_conf($cluster->node('n2'));
$cluster->start('n2');

HaBackup::write_file("$dir/etc3/postgresql.conf", "data_directory = '$dir/n3'\n");
chmod 0644, "$dir/etc3/postgresql.conf";
like(joined('n3', '--config', "$dir/etc3"), qr/in haops_private.conf.*is now a member/s, 'into a public file');
unlike(HaBackup::read_file("$dir/etc3/postgresql.conf"), qr/hush/, 'goes no secret');
like(setting("$dir/etc3", 'archive_command'), qr/hush/, 'which counts all the same');
told(qw(leave --member n3 --data), $data);
told(qw(status --wait 60 --data), $data);

told(qw(config set), $_, '--data', $data) for qw(recovery_end_command=hushed work_mem=5MB work_mem=6MB);
like(told(qw(config undo 2 --data), $data), qr/the later version 3 also changed work_mem/,
	'an undo wipes no later change');
like(told(qw(events --data), $data), qr/version 3 of the cluster-wide settings, requested/, 'a change is an event');

$cluster->run_ok('pg_basebackup', '-h', $dir, '-p', $cluster->node('n2')->{port}, '-c', 'fast', '-D', "$dir/copy");
like(told('uninstall', '--data', "$dir/copy"), qr/now off: archiving \(archive_mode\)/, 'a copy');
is(setting("$dir/copy", 'archive_mode'), 'off', "does not write into the cluster's archive");
is(setting("$dir/copy", 'recovery_end_command'), '', "and lacks a secret of the cluster's settings");

# As if another member had been promoted from this timeline before.
my $segment = $cluster->sql('n1', 'SELECT pg_walfile_name(pg_current_wal_lsn() + 1)');
HaBackup::write_file(sprintf("$dir/archive/%s%08X.partial", substr($segment, 0, 16), hex(substr $segment, 16) + $_), '')
  for 0 .. 3;
like(told(qw(switchover --to n2 --data), $data), qr/n2 leads now/, 'a switchover');
$cluster->until_writable;
$segment = $cluster->sql('n2', 'SELECT pg_walfile_name(pg_switch_wal())');
$cluster->until_logged('n2', qr/partial", which could not be archived/);
ok($cluster->until_true(sub { -e "$dir/archive/$segment" }, 'archiving goes on'),
	'a refused partial segment stops nothing');

$cluster->until_streaming('n1', 'n2');
told(qw(leave --member n1 --data), $cluster->data('n2'));
$cluster->run('pg_ctl', '-D', "$dir/etc", 'stop');
like(told('uninstall', '--data', $data), qr/plain standby/, 'without --config');
is(setting("$dir/etc", 'shared_preload_libraries'), 'pg_stat_statements', 'the files of the last start are meant');

# ---- One member alone; and a new cluster where the extension has stayed ----

$cluster = HaOps->new(nodes => 1, options => $HaBackup::QUICK);
$data = $cluster->data('n1');
$cluster->sql('n1', 'CREATE EXTENSION pg_haops');
told(qw(config set max_connections=40 --data), $data);
$cluster->stop('n1');
$cluster->start('n1');
$cluster->until_writable;
is($cluster->sql('n1', 'SHOW max_connections'), 40, 'the only member lowers a limit by a restart');
$cluster->stop('n1');
told('uninstall', '--data', $data);
like(told(qw(create --cluster again --name n1 --data), $data, '--address', $cluster->place('n1', 'port'), '--peer',
		$cluster->place('n1', 'peer')), qr/first member/, 'a new cluster');
$cluster->start('n1');
ok($cluster->until_true(sub {
		eval { $cluster->sql('n1', q{SELECT 1 WHERE has_function_privilege('haops_backup',
			'haops_internal.backup_report(json)', 'EXECUTE')}) }
	}, 'the rights are back'), 'takes reports of backups again');

$cluster = HaOps->plain(options => "wal_level = minimal\nmax_wal_senders = 0");
$cluster->stop('n1');
like(told(qw(create --cluster small --name n1 --start --data), $cluster->data('n1'), '--address',
		$cluster->place('n1', 'port'), '--peer', '127.0.0.1:' . HaOps::free_port()),
	qr/is the leader and accepts writes/, 'a server with wal_level = minimal becomes a member');
$cluster->run_ok('pg_basebackup', '-h', $cluster->dir, '-p', $cluster->node('n1')->{port}, '-c', 'fast', '-D',
	"$dir/old");
$cluster->stop('n1');
$cluster->run_ok('pg_ctl', '-D', "$dir/old", '-l', "$dir/old.log", 'start');
my ($role, $password) = HaBackup::read_file($cluster->state_file('n1', 'passfile')) =~ /(haops_\w+):(.*)/;
like(($cluster->run('env', "PGPASSWORD=$password", qw(psql -Xw -h 127.0.0.1 -d postgres),
		'-U', $role, '-p', $cluster->node('n1')->{port}, '-c', 'SELECT 1'))[2],
	qr/not a member of a cluster/, "a copy lets no member's role in");
$cluster->run_ok('pg_ctl', '-D', "$dir/old", 'stop');
done_testing();
