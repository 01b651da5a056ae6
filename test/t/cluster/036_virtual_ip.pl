# A client that knows only the virtual IP writes again after each fault, and only the leader holds the address.
use strict;
use warnings;
use Cwd ();
use Test::More;
use HaNet;
use HaOps;

my $hindrance = HaNet::own();
plan skip_all => "no network namespaces: $hindrance" if $hindrance;
plan skip_all => 'no arping: test/setup test' if !grep { -x "$_/arping" } qw(/usr/bin /usr/sbin);

my $net = HaNet->new(names => [qw(n1 n2 w1)], run => sub { system(@_) == 0 or die "@_ failed\n" });
{
	package Networked;
	use parent -norequire, 'HaOps';
	sub host { my ($self, $name) = @_; return $net->{ip}{$name} }
	sub inside { my ($self, $name, @command) = @_; return ($net->inside($name), @command) }
}

my $vip = HaNet::ip(100);
my $script = Cwd::abs_path('packaging/scripts/pg_haops_vip');
my $cluster = Networked->new(nodes => 2, witnesses => 1, sync => 1, options => <<"CONF");
pg_haops.election_timeout = 2s
pg_haops.heartbeat_interval = 100ms
pg_haops.on_promote = '$script up $vip eth0'
pg_haops.on_unfence = '$script up $vip eth0'
pg_haops.on_fence = '$script down $vip eth0'
pg_haops.on_demote = '$script down $vip eth0'
CONF

for my $name ($cluster->names)
{
	open(my $hba, '>>', $cluster->data($name) . '/pg_hba.conf') or die "pg_hba.conf: $!\n";
	print $hba 'host postgres app ', HaNet::SWITCH_IP, "/32 trust\n";
	close $hba;
	$cluster->sql($name, $_) for "ALTER SYSTEM SET listen_addresses = '*'", 'SELECT pg_reload_conf()';
}
$cluster->sql('n1', 'CREATE ROLE app LOGIN; CREATE TABLE t (); GRANT INSERT ON t TO app');
$cluster->run_ok('pg_haops', 'restart', '--rolling', '--data', $cluster->data('n1'));

# The client's ARP entry never expires, so only a gratuitous ARP can redirect it.
$cluster->run_ok(qw(ip ntable change name arp_cache dev br0 base_reachable 3600000 delay_probe 3600000));

sub holders
{
	return join ' ', grep { $cluster->run_ok('ip', '-n', $_, qw(-o address show to), $vip) } $cluster->names;
}

# The test library gives each node another port.
sub client_writes
{
	my $ports = join ',', map { $cluster->node($_)->{port} } $cluster->names;
	my ($status) = $cluster->run('psql', '-Xc', 'INSERT INTO t DEFAULT VALUES',
		"host=$vip,$vip port=$ports user=app dbname=postgres connect_timeout=2");
	return $status == 0;
}

sub is_served
{
	my ($what, @among) = @_;
	my $name = $cluster->until_writable(undef, @among);

	$cluster->until_true(sub { holders() eq $name }, "$what: only $name holds the address");
	$cluster->until_true(\&client_writes, "$what: the client writes");
	is(holders(), $name, "$what: the client writes, and only the leader holds the address");
	return $name;
}

my ($leader, $standby);

sub settle
{
	my ($what) = @_;

	($standby) = $cluster->others($leader = $cluster->until_writable);
	$cluster->until_streaming($standby, $leader);
	$cluster->until_synchronous($standby);
	$cluster->until_ready($leader);
	return is_served($what, $leader);
}

settle('start');
$cluster->run_ok('pg_haops', 'switchover', '--data', $cluster->data($leader), '--to', $standby);
settle('switchover');

$cluster->run_ok('ip', '-n', $leader, qw(address del), "$vip/32", qw(dev eth0));
is_served('the network service removes the address', $leader);

for my $fault (qw(kill_postmaster power_off))
{
	$cluster->$fault($leader);
	is_served("$fault, the old leader stays down", $standby);
	$cluster->start($leader);
	settle("$fault, it is back");
}

my $from = length $cluster->log_of($leader);
my $session = $cluster->session($leader);
kill 'KILL', $session->do('SELECT pg_backend_pid()');
$cluster->until_logged($leader, qr/reinitializing/, $from);
settle('backend crash');

$net->cut_off($leader);
is_served('partition', $standby);
$net->heal($leader);
settle('partition healed');

$net->cut_off($_) for $leader, $standby;
$cluster->until_true(sub { holders() eq '' }, 'nobody holds the address without a majority');
$net->heal($leader);
is_served('lease regained', $leader);

for my $case ([ '10.0.0.256', 'eth0', qr/not an IPv4/ ], [ $vip, "eth0\nALL", qr/not an interface/ ],
	[ $vip, 'eth9', qr/could not read interface/ ], [ HaNet::ip(1), 'eth0', qr/is already on eth0/ ])
{
	like(($cluster->run($net->inside('n1'), $script, 'down', @$case[ 0, 1 ]))[2], $case->[2], "refused: $case->[2]");
}

done_testing();
