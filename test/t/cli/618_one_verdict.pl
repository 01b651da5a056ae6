# doctor fails where status does, and no server is restarted into an address at which nobody finds it.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3);
$cluster->until_writable;

sub told { return join ' ', $cluster->run('pg_haops', @_, '--data', $cluster->data('n2')) }

sub alter
{
	my ($name, $how) = @_;
	$cluster->sql($name, $_) for "ALTER SYSTEM $how", 'SELECT pg_reload_conf()';
}

like(told(qw(status --wait 60)), qr/^0/, 'well');
for ('wal_level = logical', 'restart_after_crash = off', "listen_addresses = '*'")
{
	alter('n2', "SET $_");
	like(told(qw(doctor --quiet)), qr/^0 .*warning.*${\ (split)[0]}/s, "$_ prevents no failover");
	alter('n2', 'RESET ' . (split)[0]);
}
for ("listen_addresses = '127.0.0.9'", 'port = 9')
{
	alter('n2', "SET $_");
	ok($cluster->until_true(sub { told('status') =~ /^3 .*^n2: .*after a restart/ms }, 'status'), "$_ is named");
	like(told(qw(restart --member n2)), qr/^1 .*after a restart/s, 'and gets no restart');
	alter('n2', 'RESET ' . (split)[0]);
	like(told(qw(status --wait 60)), qr/^0/, 'well again');
}
$cluster->sql('n1', "SELECT pg_create_physical_replication_slot('patroni_node2', true)");
open my $conf, '>>', $cluster->data('n1') . '/postgresql.conf' or die $!;
print $conf "pg_haops.web_address = '127.0.0.1:" . HaOps::free_port() . "'\n";
close $conf;
alter('n1', 'RESET port');
$cluster->until_true(sub { $cluster->sql('n1', 'SHOW pg_haops.web_address') }, 'n1 has health checks');
my $said = told(qw(doctor --quiet));
like($said, qr/inactive replication slots: patroni_node2$/m, 'a slot that was left behind');
like($said, qr/n2 does not serve health checks, but n1 does/, 'a standby that no proxy would find');
done_testing();
