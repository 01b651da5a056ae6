# No switchover goes to a server that lets nobody in, readers keep no writer out of a new leader,
# and a witness that has left does not pretend to join.
use strict;
use warnings;
use IO::Socket::UNIX;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => 'max_connections = 30');
$cluster->until_writable;

sub told { return join ' ', $cluster->run('pg_haops', @_, '--data', $cluster->data('n1')) }

like(told(qw(status --wait 60)), qr/^0/, 'ready');
my $map = $cluster->data('n2') . '/base/' . $cluster->sql('n1', "SELECT oid FROM pg_database
	WHERE datname = 'postgres'")
  . '/pg_filenode.map';
rename($map, "$map.away") or die $!;
my $refusal = told(qw(switchover --dry-run));
like($refusal, qr/^1 .*because of a server error: .*FATAL:  could not open file.*otherwise restart it/s,
	'a standby that has just begun to fail at each login');
unlike($refusal, qr/58P01|\.c:\d/, 'in the usual words');
rename("$map.away", $map) or die $!;
like(told(qw(status --wait 60)), qr/^0/, 'mended');

# PostgreSQL's protocol: an answer that begins with R lets one in.
my @readers;
sub gets_in
{
	my $socket = IO::Socket::UNIX->new(Peer => $cluster->dir . '/.s.PGSQL.' . $cluster->node('n2')->{port}) or return 0;
	my $options = pack('N', 196608) . "user\0app\0database\0template1\0\0";

	$socket->syswrite(pack('N', 4 + length $options) . $options);
	$socket->sysread(my $answer, 1000);
	push @readers, $socket if $answer =~ /^R/;
	return $answer =~ /^R/;
}

$cluster->sql('n1', 'CREATE ROLE app LOGIN');
$cluster->run_ok('sed', '-i', '1i local all app trust', $cluster->data($_) . '/pg_hba.conf') for qw(n1 n2);
$cluster->sql($_, 'SELECT pg_reload_conf()') for qw(n1 n2);
$cluster->until_true(\&gets_in, 'a reader');
$cluster->until_true(sub { !gets_in() }, 'readers fill the standby');
like(told('switchover'), qr/^0/, 'a full standby takes over');
ok($cluster->until_true(\&gets_in, 'a writer gets in'), 'and makes room');
like(told(qw(status --wait 60)), qr/^0/, 'ready again');

my $other = HaOps->new(nodes => 1);
$other->until_writable;

sub join_again
{
	my ($to) = @_;
	return join ' ', $cluster->run(qw(timeout 5 pg_haops witness --name w1 --state), $cluster->data('w1'),
		'--key', $to->key, '--join', $to->place('n1', 'peer'));
}

kill 'TERM', $cluster->{witnesses}{w1}{pid};
$cluster->until_true(sub { !$cluster->lives($cluster->{witnesses}{w1}{pid}) }, 'the witness ends');
like(join_again($cluster), qr/witness started/, 'a member may be started with its first command');
like(join_again($other), qr/^1 .*witness of another cluster/s, 'not for another cluster');
like(told(qw(leave --member w1)), qr/^only two voters remain.*^stop the witness process of w1/ms,
	'leave says what the removal of a witness means');
like(told('events'), qr/member "w1" was removed/, 'the event names the removed member');
like(join_again($cluster), qr/^1 .*was removed from the cluster.*delete the directory/s, 'nor after it has left');

undef $other;
undef $cluster;
done_testing();
