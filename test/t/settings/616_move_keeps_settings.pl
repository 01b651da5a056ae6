# A new address or directory changes the lines that name the old one, and nothing else.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $server = HaOps->plain;
my $data = $server->dir . '/moved';
my @create = (qw(pg_haops create --initdb --name a --cluster c --data), $data);
my ($sql, $peer, $web) = map { HaOps::free_port() } 1 .. 3;

sub setting { return $server->run_ok('postgres', '-D', $data, '-C', $_[0]) =~ s/\n//r }

$server->run_ok(qw(openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=a -keyout),
	"$data.key", '-out', "$data.crt");
$server->run_ok(@create, '--address', "127.0.0.2:$sql", '--peer', "127.0.0.2:$peer", '--web', "127.0.0.2:$web",
	map { ('--set', $_) } 'listen_addresses=127.0.0.22,127.0.0.2', 'ssl=on', "ssl_cert_file=$data.crt",
	"ssl_key_file=$data.key");
for my $time (1, 2)
{
	$server->run_ok(qw(pg_haops address --member a=127.0.0.5 --data), $data);
	is(join(' ', map { setting($_) } qw(listen_addresses pg_haops.web_address ssl_cert_file)),
		"127.0.0.22,127.0.0.5 127.0.0.5:$web $data.crt", "the settings, time $time");
}

$server->run_ok(qw(pg_haops address --peer a=127.0.0.9 --data), $data);
is(setting('listen_addresses'), '127.0.0.22,127.0.0.5', 'a new peer address leaves that of the clients');
like(($server->run(qw(pg_haops address --member a=127.0.0.7 --data), $data))[2], qr/a has two addresses/,
	'and two are never made one unasked');
$server->run_ok(qw(pg_haops address --peer a=127.0.0.5 --data), $data);

sub append { return HaBackup::write_file($_[0], HaBackup::read_file($_[0]) . "$_[1]\n") }

append("$data/postgresql.conf", 'max_slot_wal_keep_size = -1');
append("$data/postgresql.auto.conf", "listen_addresses = '127.0.0.5'");
$server->run_ok(qw(pg_haops address --member a=127.0.0.6 --data), $data);
is(setting('max_slot_wal_keep_size'), -1, "a member's own value stays");
is(setting('listen_addresses'), '127.0.0.6', 'that of ALTER SYSTEM follows');

my ($old, $new, $etc) = map { $server->dir . "/$_" } qw(old new etc);
$server->run_ok('initdb', '-D', $old);
mkdir $etc;
rename "$old/$_.conf", "$etc/$_.conf" for qw(postgresql pg_hba pg_ident);
append("$etc/postgresql.conf",
	"data_directory = '$old'\nhba_file = '$etc/pg_hba.conf'\nident_file = '$etc/pg_ident.conf'");
$server->run_ok(qw(pg_haops create --name a --cluster c --data), $old, '--config', $etc, '--address', "127.0.0.2:$sql",
	'--peer', "127.0.0.2:$peer");
rename $old, $new;
$server->run_ok('sed', '-i', "/^data_directory/s,$old,$new,", "$etc/postgresql.conf");
$server->run_ok(qw(pg_haops relocate --data), $new, '--config', $etc);
unlike(HaBackup::read_file("$etc/postgresql.conf"), qr/\Q$old/, 'a configuration elsewhere follows its data');
done_testing();
