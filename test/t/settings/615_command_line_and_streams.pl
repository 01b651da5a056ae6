# What the command line overrides is named, and no standby is called back that does not stream.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->new(nodes => 3);
my $hba = $cluster->data('n1') . '/pg_hba.conf';
my $rules = HaBackup::read_file($hba);

sub told { return join ' ', $cluster->run('pg_haops', @_, '--data', $cluster->data('n1')) }

sub admit
{
	HaBackup::write_file($hba, $_[0]);
	return $cluster->sql('n1', 'SELECT pg_reload_conf()');
}

like(told(qw(status --wait 60)), qr/^0 /, 'all is well');
admit($rules =~ s/.*replication.*\n//gr);
ok($cluster->until_true(sub { told('status') =~ /^3 .*n1: its pg_hba.conf does not allow standbys to reconnect/s },
	'status'),
	'a leader that no standby could connect to again');
like(told(qw(restart --rolling --timeout 2)), qr/^1 .*no member (?:will be|was) stopped/s, 'begins no rolling restart');

admit("hostssl replication all all reject\n$rules");
told(qw(status --wait 60));
like(told(qw(restart --member n2 --wait 6)), qr/^1 .*n2 is not back yet/s, 'a standby that is refused is not back');
like(told(qw(status --wait 20)), qr/^3 .*n2: it receives no WAL/s, 'and is waited for');
admit($rules);

like(told(qw(switchover --dry-run --at 00:00)), qr/^[01] (?!.*is (in the past|not a valid time))/s,
	'a time of day is the next one');

told(qw(status --wait 60));
$cluster->sql($_, 'ALTER SYSTEM SET default_transaction_read_only = on') for qw(n2 n3);
like(told(qw(restart --rolling --wait 12)), qr/^1 (?!.*restarting n3).*member (?:will be|was) stopped/s,
	'a rolling restart ends at the first member that comes back unfit');

$cluster->stop('n3');
my $data = $cluster->data('n3');
$cluster->run_ok('pg_ctl', '-D', $data, '-l', "$data.other", '-o', '-c shared_preload_libraries=plpgsql', 'start');
like(join('', $cluster->run(qw(pg_haops doctor --data), $data)), qr/command line overrides\s+shared_preload/,
	'doctor reads the command line');
$cluster->run_ok('pg_ctl', '-D', $data, 'stop');

my $server = HaOps->plain(options => "shared_preload_libraries = 'pg_haops'");
$server->sql('n1', 'CREATE DATABASE shop');
like(join('', $server->run(qw(psql -X -d shop -h), $server->dir, '-p', $server->node('n1')->{port}, '-c',
	'CREATE EXTENSION pg_haops', '-c', 'TABLE haops.alerts')), qr/rules of this database are not evaluated/,
	'alerts in another database say that they are dead');
$server->stop('n1');
$data = $server->data('n1');
$server->run_ok('pg_ctl', '-D', $data, '-l', "$data.other", '-o', '-c max_connections=77 --work-mem=5MB', $_)
  for qw(start stop);
like(join('', $server->run(qw(pg_haops create --name a --cluster c --address 127.0.0.1 --data), $data, '--peer',
	'127.0.0.1:' . HaOps::free_port())), qr/on its command line: max_connections work_mem$/m, 'create names them');
done_testing();
