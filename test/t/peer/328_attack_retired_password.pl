# The members' roles are used in turns. A standby that is behind in replay does not take the password of two keys ago
# when its role's turn comes again.
use strict;
use warnings;
use HaOps;
use IO::Select;
use IO::Socket::INET;
use Test::More;

my $cluster = HaOps->new(nodes => 2, witnesses => 1);
my @rotate = ('pg_haops', 'rotate-key', '--data', $cluster->data('n1'));

open(my $file, '<', $cluster->state_file('n1', 'passfile')) or die $!;
my ($role, $password) = <$file> =~ /(haops\w+):(\w+)/;

sub gets_in
{
	my $port = $cluster->node('n2')->{port};

	return !($cluster->run('psql', '-Xw', '-c', 'SELECT',
			"host=127.0.0.1 port=$port user=$role password=$password dbname=postgres sslmode=require"))[0];
}

$cluster->until_streaming('n2', 'n1');
ok(gets_in(), 'the password opens the standby');
$cluster->sql('n2', $_) for "ALTER SYSTEM SET recovery_min_apply_delay = '3s'", 'SELECT pg_reload_conf()';
$cluster->run_ok(@rotate);
my $second = $cluster->spawn('second', @rotate);
my $logins = 0;
$cluster->until_true(sub { $logins += gets_in(); !$cluster->lives($second) }, 'the second change has ended');
is($logins, 0, 'not during the second change after it');
like($cluster->log_of('second'), qr/the cluster has a new key/, 'which succeeds');

# ---- A login that begins while the catalog is old, and ends when it is new, on a leader ----

# If the leader had to prune this catalog meanwhile, replay would wait for the snapshot of that login.
$cluster->sql('n1', 'VACUUM pg_authid');
open($file, '<', $cluster->state_file('n1', 'passfile')) or die $!;
($role, $password) = <$file> =~ /(haops\w+):(\w+)/;
$cluster->run_ok(@rotate);
$cluster->sql('n2', 'SELECT pg_wal_replay_pause()');
$second = $cluster->spawn('third', @rotate);
$cluster->until_true(sub { $cluster->sql('n1', "SELECT rolcanlogin FROM pg_roles WHERE rolname = '$role'") eq 't' },
	'its role is in turn again');
$cluster->until_true(sub { -e $cluster->state_file('n2', 'key.next') }, 'on the standby, too');
$cluster->pass_time(0.2);

my $door = IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 1) or die $!;
my $late = $cluster->spawn('late', 'psql', '-Xw', '-c', 'SELECT', 'host=127.0.0.1 port=' . $door->sockport
	  . " user=$role password=$password dbname=postgres sslmode=require gssencmode=disable");
my @ends = (scalar $door->accept, IO::Socket::INET->new($cluster->place('n2', 'port')));

# Passes on what has come, until $enough says so; false when an end is closed.
sub relay
{
	my ($enough) = @_;

	while (my ($ready) = IO::Select->new(@ends)->can_read(5))
	{
		sysread($ready, my $bytes, 65536) or return;
		syswrite($ends[ $ready == $ends[0] ], $bytes);
		return 1 if $ready == $ends[0] && $enough->();
	}
	return;
}
ok(relay(sub { $cluster->pass_time(0.2); `ps -eo args` =~ /$role postgres \S+\(@{[ $ends[1]->sockport ]}\) auth/ }),
	'the server has read the old password, and waits for the proof');
$cluster->sql('n2', 'SELECT pg_wal_replay_resume()');
$cluster->until_true(sub { !$cluster->lives($second) }, 'the change has ended');
$cluster->sql('n2', $_) for 'ALTER SYSTEM RESET recovery_min_apply_delay', 'SELECT pg_reload_conf()';
$cluster->run_ok('pg_haops', 'status', '--wait', 30, '--data', $cluster->data('n1'));
$cluster->run_ok('pg_haops', 'switchover', '--to', 'n2', '--data', $cluster->data('n1'));
relay(sub { 0 });
$cluster->until_true(sub { !$cluster->lives($late) }, 'the login has ended');
like($cluster->log_of('late'), qr/does not match this member's cluster key/, 'it is refused');

undef $cluster;
done_testing();
