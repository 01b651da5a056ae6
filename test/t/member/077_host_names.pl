# A cluster of host names, with a name server of its own: all addresses change, the name server dies, and a member
# joins behind NAT.
use strict;
use warnings;
use Test::More;
use HaBackup;
use HaNet;

my $hindrance = HaNet::own();
plan skip_all => "no namespaces: $hindrance" if $hindrance;

sub must { my (@command) = @_; return system(@command) == 0 || die "failed: @command\n" }

my @names = qw(n1 n2 w1 n3);
my $net = HaNet->new(names => \@names, run => \&must);

package Named
{
	use parent -norequire, 'HaOps';
	sub host { my ($self, $name) = @_; return "$name.test" }
	sub inside { my ($self, $name, @command) = @_; return ($net->{ip}{$name} ? $net->inside($name) : (), @command) }

	# Leaves listen_addresses as create and join have set it.
	sub settle_conf
	{
		my ($self, $node) = @_;
		my $file = $self->data($node->{name}) . '/postgresql.conf';

		return HaBackup::write_file($file, HaBackup::read_file($file)
			  . "unix_socket_directories = '$self->{dir}'\npg_haops.web_address = '$node->{name}.test:8008'\n");
	}
}

sub publish
{
	my ($name, $ip) = @_;

	HaBackup::write_file('/run/record', $ip);
	return rename('/run/record', "/run/a.$name");
}

# Answers by the first label, from the files of publish().
sub serve_names
{
	my ($socket) = @_;

	while (my $from = $socket->recv(my $query, 512))
	{
		my ($id, $name, $type) = unpack('n x10 Z* n', $query);
		my $file = '/run/a.' . unpack('C/a', $name);
		my $answer = $type == 1 && -e $file
		  ? pack('n3 N n C4', 0xC00C, 1, 1, 0, 4, split /[.]/, HaBackup::read_file($file)) : '';

		$socket->send(pack('n6 Z* n2', $id, -e $file ? 0x8580 : 0x8583, 1, $answer ? 1 : 0, 0, 0, $name, $type, 1)
			  . $answer, 0, $from);
	}
	return 0;
}

publish($_, $net->{ip}{$_}) for @names;
HaBackup::write_file('/run/resolv.conf', 'nameserver ' . HaNet::SWITCH_IP . "\n");
HaBackup::write_file('/run/nsswitch.conf', "passwd: files\ngroup: files\nhosts: dns\n");
plan skip_all => '/etc/resolv.conf is missing, or a link into /run' if !-e '/etc/resolv.conf';
must(qw(mount --bind), "/run/$_", "/etc/$_") for qw(resolv.conf nsswitch.conf);
my $socket = IO::Socket::INET->new(LocalAddr => HaNet::SWITCH_IP, LocalPort => 53, Proto => 'udp') or die "$!\n";
my $dns = fork // die "$!\n";
POSIX::_exit(serve_names($socket)) if $dns == 0;
END { kill 'KILL', $dns if $dns }

my $cluster = Named->new(nodes => 2, witnesses => 1);
my $backup = HaBackup->new($cluster);
$backup->start('--drill-every', 'never');
$backup->until_good(1);
like($cluster->member('n2')->{address}, qr/^n2[.]test:/, 'members are known by name');

sub until_whole
{
	my $leader = $cluster->until_writable;

	$cluster->sql($leader, 'INSERT INTO t DEFAULT VALUES');
	my $lsn = $cluster->sql($leader, 'SELECT pg_current_wal_flush_lsn()');
	$backup->until_sql("SELECT count(DISTINCT application_name) = 2 FROM pg_stat_replication WHERE write_lsn >= '$lsn'",
		'the standby and the backup server get new WAL');
	$cluster->until_ready($leader);
	return $leader;
}

for my $number (1 .. 3)
{
	my ($name, $ip) = ($names[ $number - 1 ], HaNet::ip(100 + $number));

	must('ip', '-n', $name, split ' ') for 'addr flush dev eth0', "addr add $ip/24 dev eth0";
	publish($name, $net->{ip}{$name} = $ip);
}
$cluster->until_logged($_, qr/"n1.test" resolves to \S+[.]101/) for qw(n2 w1);
$cluster->until_ready('n1');
ok(my $leader = until_whole(), 'all addresses change under running servers');
my ($standby) = $cluster->others($leader);
ok(IO::Socket::INET->new("$leader.test:8008"), 'the web port is at the new address');
$cluster->until_true(sub { HaBackup::read_file($backup->dir . "/host.$leader.test") eq $net->{ip}{$leader} },
	'the backup server has stored the address');

kill 'STOP', $dns;
my $term = $cluster->status($leader)->{term};
my $writer = $cluster->session($leader);
my $from = length $cluster->log_of($leader);
$cluster->until_true(
	sub {
		$writer->do('INSERT INTO t DEFAULT VALUES');
		substr($cluster->log_of($leader), $from) =~ /could not resolve.*still using/;
	}, 'a lookup has timed out');
is($cluster->status($leader)->{term}, $term, 'a silent name server causes no election');
unlike(substr($cluster->log_of($leader), $from), qr/\blease\b|fenced/, 'and costs no lease');

$backup->stop;
$backup->start;
kill 'TERM', $cluster->{witnesses}{w1}{pid};
$cluster->until_true(sub { !$cluster->lives($cluster->{witnesses}{w1}{pid}) }, 'the witness has ended');
$cluster->stop($_) for $leader, $standby;
$cluster->start_witness('w1');
$cluster->start($_) for $leader, $standby;
ok($leader = until_whole(), 'everything restarts without DNS');

($standby) = $cluster->others($leader);
$writer = $cluster->session($leader);
$writer->do('BEGIN; INSERT INTO t DEFAULT VALUES');
$from = length $cluster->log_of($leader);
$net->unplug($leader);
$writer->do('INSERT INTO t DEFAULT VALUES; SELECT pg_switch_wal()');
$cluster->power_off($leader);
$cluster->until_writable(undef, $standby);
$net->plug($leader);
$cluster->start($leader);
is(until_whole(), $standby, 'a failover without DNS');
like(substr($cluster->log_of($leader), $from), qr/rewinding/, 'and a rewind');
kill 'CONT', $dns;

sub join_n3
{
	my ($address, $peer, @more) = @_;

	return join ' ', $cluster->run($net->inside('n3'), qw(pg_haops join --name n3 --start --data), $cluster->data('n3'),
		'--key', $cluster->key, '--through', $cluster->place('n1', 'peer'), '--log', $cluster->dir . '/n3.log',
		'--address', "$address:15432", '--peer', "$peer:17432", map { ('--set', $_) } @more);
}

sub forward
{
	my ($name) = @_;

	return must($net->inside($name), 'nft', 'table ip nat { chain out { type nat hook output priority -100; '
		  . join('', map { "tcp dport 1$_ dnat to $net->{ip}{n3}:$_; " } 5432, 7432) . '}; }');
}

my $public = HaNet::SWITCH_IP;
like(join_n3('n3.test', 'typo.test'), qr/^1 .*--peer: could not resolve host name "typo.test"/s, 'an unknown name');
like(join_n3('n2.test', 'n3.test'), qr/^1 .*--address n2.test.*did not reach/s, 'the name of another machine');
like(join_n3($public, 'n3.test'), qr/^1 .*not an address of this machine.*NAT/s, 'NAT is named as a cause');
$cluster->add_node('n3')->{port} = 5432;
forward('n3');
like(join_n3($public, $public, 'port=5432', 'pg_haops.listen_address=0.0.0.0:7432',
		'unix_socket_directories=' . $cluster->dir),
	qr/^0 .*the leader cannot connect.*NAT/s, 'also when only the others cannot connect');
forward($_) for qw(n1 n2 w1);
$cluster->until_ready('n1');
$cluster->until_true(
	sub { ($cluster->run($net->inside('n1'), qw(pg_haops switchover --to n3 --data), $cluster->data('n1')))[0] == 0 },
	'a switchover to n3');
$cluster->until_streaming($_, 'n3') for qw(n1 n2);
is($cluster->until_writable, 'n3', 'with forwarded ports it leads, and the others follow');

done_testing();
