# A change has its trail although the member that was asked dies, and requests that nobody answers use nothing up. A
# client that does not read why its commit is not acknowledged holds up nobody.
use strict;
use warnings;
use HaOps;
use IO::Socket::UNIX;
use Test::More;

my $cluster = HaOps->new(nodes => 3);

sub waiting
{
	my ($name, $event, $count) = @_;
	my $query = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = '$event' AND client_port = -1";
	return $cluster->until_true(sub { $cluster->sql($name, $query) == $count }, "$event on $name");
}

$cluster->sql('n1', 'CREATE EXTENSION pg_haops; CREATE ROLE "张三" IN ROLE haops_operator; CREATE TABLE p ()');
$cluster->until_true(sub { defined $cluster->sql_or_error('n2', 'TABLE p') }, 'n2 has the functions');
$cluster->freeze('n1');
my $asker = $cluster->client('n2', q{SET SESSION AUTHORIZATION "张三"; SELECT haops.set_priority('n3', 7)});
waiting('n2', 'Extension', 1);
$cluster->power_off('n2');
$cluster->thaw('n1');
ok(eval { $cluster->until_logged('n1', qr/priority 7 .* requested by role with OID \d+/) },
	'the leader tells who asked');
$cluster->start('n2');
$cluster->run_ok('pg_haops', 'status', '--wait', 60, '--data', $cluster->data('n1'));

kill 'STOP', $cluster->ha_worker('n1');
my @askers = map { $cluster->client('n2', "SET statement_timeout = 300; SELECT haops.set_priority('n3', 8)") } 1 .. 8;
$_->{run}->finish for @askers;
$cluster->power_off('n1');
$cluster->start('n1');
my $leader = $cluster->until_writable;
$cluster->run_ok('pg_haops', 'status', '--wait', 60, '--data', $cluster->data($leader));
ok($cluster->sql_or_error('n2', "SELECT haops.set_priority('n3', 9)"), 'lost requests leave room for new ones');

# Runs $first and calls $then; then commits after so many notices, of which it reads none.
sub deaf
{
	my ($first, $then, $notices) = @_;
	my $socket = IO::Socket::UNIX->new(Peer => $cluster->dir . '/.s.PGSQL.' . $cluster->node($leader)->{port});
	my $hello = pack('N', 196608) . "user\0" . getpwuid($>) . "\0database\0postgres\0\0";
	my $send = sub { print $socket 'Q' . pack('N', 5 + length $_[0]) . "$_[0]\0" };
	my $read = '';

	print $socket pack('N', 4 + length $hello) . $hello;
	$send->("CREATE TEMPORARY TABLE j (); $first");
	sysread($socket, $read, 9999, length $read) or die $read until $read =~ /CREATE TABLE.*Z\0\0\0\x05.$/s;
	$then->();
	$send->("DO \$\$ BEGIN FOR i IN 1 .. $notices LOOP PERFORM set_config('application_name', i::text, false);
		RAISE NOTICE 'x'; END LOOP; INSERT INTO j DEFAULT VALUES; END \$\$");
	return $socket;
}

my $client = deaf('', sub { }, 9999);
waiting($leader, 'ClientWrite', 1);
my $room = $cluster->sql($leader, "SELECT application_name FROM pg_stat_activity WHERE wait_event = 'ClientWrite'") - 1;
my $holder = $cluster->session($leader);
$client = deaf('CREATE TEMPORARY TABLE k () INHERITS (p) ON COMMIT DELETE ROWS',
	sub { $holder->do('BEGIN; LOCK p IN ACCESS SHARE MODE') }, $room);
waiting($leader, 'relation', 1);
$cluster->pass_time(3);		# the lease under which it was admitted
$holder->error('SELECT haops.switchover(); ROLLBACK');
ok(eval { $cluster->until_writable(15, $cluster->others($leader)) }, 'a commit with a full socket stops no switchover');

undef $cluster;
done_testing();
