# Between members nothing can be read on the wire: no row, no password, no key. And who listens on the port of a stopped
# member, or hands out connections in its place, is told nothing.
use strict;
use warnings;
use HaNet;
use HaOps;
use IO::Socket::SSL;
use Test::More;

my $hindrance = HaNet::own();
plan skip_all => "no network namespaces: $hindrance" if $hindrance;

use constant { PF_PACKET => 17, ALL_PROTOCOLS => 0x0300 };

sub slurp
{
	my ($path) = @_;

	open(my $in, '<:raw', $path) or die "$path: $!";
	local $/ = undef;
	return <$in> // '';
}

# Everything that goes over the loopback interface of our namespace, into a file. Returns its pid.
sub record
{
	my ($path) = @_;

	socket(my $wire, PF_PACKET, Socket::SOCK_RAW, ALL_PROTOCOLS) or die "no packets: $!";
	setsockopt($wire, Socket::SOL_SOCKET, 33, pack('i', 256 * 1024 * 1024));	# SO_RCVBUFFORCE
	my $pid = fork // die $!;
	return $pid if $pid;
	open(STDOUT, '>', '/dev/null');
	open(my $out, '>:raw', $path) or die $!;
	$out->autoflush(1);
	print $out $_ while defined recv($wire, $_, 100_000, 0);
	POSIX::_exit(0);
}

my @listeners;
END { kill 'KILL', @listeners if @listeners }

my $wire = File::Temp::tempdir('haops_wire_XXXXXX', TMPDIR => 1, CLEANUP => 1) . '/packets';
my $recorder = record($wire);
push @listeners, $recorder;

my $cluster = HaOps->new(nodes => 3, sync => 0, options => "pg_haops.election_timeout = 1s\n" .
		"pg_haops.heartbeat_interval = 100ms\npg_haops.settings_interval = 1s");
my $leader = $cluster->leader;
$cluster->sql($leader, 'CREATE EXTENSION pg_haops; CREATE TABLE ledger AS SELECT repeat(\'row-of-the-ledger \', 3) AS t
	FROM generate_series(1, 1000)');
# Where the monitor found no extension it would look again after a minute.
$cluster->sql($leader,
	"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type = 'pg_haops monitor'");
my ($one, $other) = $cluster->others($leader);
$cluster->until_streaming($_, $leader) for $one, $other;

# ---- A join, a rewind, the questions of the monitor and of doctor, an election ----

$cluster->join_node('n4');
$cluster->until_streaming('n4', $leader);
$cluster->until_true(sub { $cluster->sql($leader, 'SELECT count(*) FROM haops_internal.member_settings') >= 4 },
	'the monitor has asked all members');
$cluster->run('pg_haops', 'doctor', '--data', $cluster->data($leader));

# The leader writes what nobody gets, and is rewound.
my @senders = split ' ', $cluster->sql($leader, "SELECT string_agg(pid::text, ' ') FROM pg_stat_replication");
kill 'STOP', @senders;
$cluster->sql($leader, "INSERT INTO ledger VALUES ('row-of-the-ledger that is lost')");
kill 'KILL', $cluster->postmaster($leader), @senders;
$cluster->until_true(sub { !$cluster->postmaster($leader) }, 'the leader is gone');
my $new = $cluster->until_writable(30, $cluster->others($leader));
$cluster->sql($new, "INSERT INTO ledger VALUES ('row-of-the-ledger at the end')");
$cluster->start($leader);
$cluster->until_logged($leader, qr/pg_haops rejoin: WAL from .* was discarded/);
$cluster->until_streaming($leader, $new);

is($cluster->sql($new, "SELECT count(*) FROM pg_stat_replication JOIN pg_stat_ssl USING (pid) WHERE NOT ssl"), '0',
	'replication is encrypted');

# What must be found, or the recorder is deaf: a client without TLS.
$cluster->sql($new, "CREATE ROLE reader LOGIN PASSWORD 'reader'");
$cluster->run_ok('psql', '-XAt', '-d', "host=127.0.0.1 port=@{[$cluster->node($new)->{port}]} user=reader " .
		"password=reader dbname=postgres sslmode=disable", '-c', "SELECT 'in-clear-text'");
$cluster->until_true(sub { slurp($wire) =~ /in-clear-text/ }, 'a client without TLS is heard');
kill 'TERM', pop @listeners;
waitpid $recorder, 0;
my $heard = slurp($wire);
my ($password) = slurp($cluster->state_file('n1', 'passfile')) =~ /:([0-9a-f]{64})$/m;
my ($key) = slurp($cluster->key) =~ /^([0-9a-f]{64})$/m;
cmp_ok(length $heard, '>', 10_000_000, 'the copies of the data directories were recorded');
for ([ 'a row', 'row-of-the-ledger' ], [ 'the password', $password ], [ 'the key', $key ],
	[ 'the key, in binary', pack('H*', $key) ], [ 'the verifier of a password', 'SCRAM-SHA-256$' ])
{
	is(index($heard, $_->[1]), -1, "not heard: $_->[0]");
}

# ---- In the place of a stopped member ----

# Takes connections as PostgreSQL would. Each line of `heard` is what a caller did then.
sub pretend
{
	my ($port, $tls, $file) = @_;
	my $listener = IO::Socket::INET->new(LocalAddr => '127.0.0.1', LocalPort => $port, Listen => 20, ReuseAddr => 1)
	  or die "port $port: $!";
	my $pid = fork // die $!;
	return $pid if $pid;

	open(STDOUT, '>', '/dev/null');
	open(my $out, '>', $file) or die $!;
	$out->autoflush(1);
	while (my $client = $listener->accept)
	{
		my $answer = '';

		sysread($client, my $request, 8) == 8 or next;
		syswrite($client, $tls ? 'S' : 'N');
		if ($tls)
		{
			$client = IO::Socket::SSL->start_SSL($client, SSL_server => 1,
				map { ("SSL_${_}_file" => "$cluster->{dir}/false.$_") } qw(cert key));
		}
		sysread($client, $answer, 8192) if $client;

		# The leader also pings the address of a silent member. That names the role, which is the same in every cluster.
		next if $answer eq "user\0haops_replicator\0database\0haops_replicator\0\0";
		print $out $answer eq '' ? 'left' : 'said ' . unpack('H*', $answer), "\n";
	}
	POSIX::_exit(0);
}

# He has the key and the certificate that a base backup of that member contains.
my ($stopped, $running) = $cluster->others($new);
$cluster->run_ok('cp', $cluster->data($stopped) . '/pg_haops.key', "$cluster->{dir}/false.$_") for qw(cert key);
$cluster->stop($stopped);
for my $tls (0, 1)
{
	my $file = "$cluster->{dir}/heard.$tls";
	my $impostor = pretend($cluster->node($stopped)->{port}, $tls, $file);

	push @listeners, $impostor;
	$cluster->run('pg_haops', 'doctor', '--data', $cluster->data($new));
	$cluster->until_true(sub { -s $file }, 'somebody calls');
	kill 'TERM', pop @listeners;
	waitpid $impostor, 0;
	unlike(slurp($file), qr/said/, $tls ? 'a backup\'s certificate is told nothing' : 'without TLS nothing is said');
}

# Nor does it help him to pass the call on to another member.
my ($role) = slurp($cluster->state_file($new, 'passfile')) =~ /(haops_\w+)/;
for my $called ($running, $stopped)
{
	my (undef, $out, $err) = $cluster->run('psql', '-XAt', '-c', "SELECT 'in'", '-d',
		"hostaddr=127.0.0.1 port=@{[$cluster->node($running)->{port}]} host=$called.$role user=$role " .
			"dbname=postgres password=$password sslmode=verify-full sslrootcert=" .
			$cluster->state_file($new, 'authority.crt'));
	like("$out$err", $called eq $running ? qr/^in$/ : qr/certificate verify failed/, "$running is called as $called");
}

undef $cluster;
done_testing();
