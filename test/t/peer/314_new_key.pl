# The cluster gets a new key, and its replication role a new password, while clients write: no lease is lost, no commit
# refused. Who knows the old ones, as a member that was removed does, has no access any more. A change that was cut off
# goes on.
use strict;
use warnings;
use File::Copy ();
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3, witnesses => 1, sync => 1);
my $dir = $cluster->dir;

sub rotate
{
	my ($name, @options) = @_;
	return $cluster->run('pg_haops', 'rotate-key', '--data', $cluster->data($name), @options);
}

sub slurp
{
	my ($path) = @_;
	open(my $in, '<', $path) or return '';
	local $/;
	return <$in> // '';
}

sub key_of { my ($name) = @_; return slurp($cluster->state_file($name, 'key')) }

# The role and its password.
sub login_of
{
	my ($name) = @_;
	return slurp($cluster->state_file($name, 'passfile')) =~ /^\*:\*:\*:(haops_\w+:[0-9a-f]{64})$/ ? $1 : '';
}

# What the replication role may do with its password, from another address than the socket.
sub log_in
{
	my ($name, $login, $query) = @_;
	my ($role, $password) = split /:/, $login;
	local $ENV{PGPASSWORD} = $password;
	return ($cluster->run('psql', '-XAtqw', '-d', "host=127.0.0.1 port=" . $cluster->node($name)->{port} .
			" user=$role dbname=postgres sslmode=require", '-c', $query // 'SELECT 1'))[0] == 0;
}

File::Copy::copy($cluster->key, "$dir/stolen") or die $!;
chmod 0600, "$dir/stolen";
my $login = login_of('n1');
ok(log_in('n1', $login), 'the replication role has a password');

$cluster->sql('n1', 'CREATE SCHEMA planted; GRANT CREATE ON SCHEMA planted TO PUBLIC');
ok(!log_in('n1', $login, "CREATE FUNCTION planted.f(p text) RETURNS bytea LANGUAGE sql SECURITY DEFINER
	AS 'SELECT pg_read_binary_file(p)'"), 'it leaves no function behind that would read the next key');

# ---- Under load ----

# Runs the program while a client commits all the time; returns what it printed.
sub under_load
{
	my ($what, $leader, @command) = @_;
	my $term = $cluster->status($leader)->{term};
	my $from = length $cluster->log_of($leader);

	$cluster->sql($leader, 'CREATE TABLE t (); CREATE TABLE enough ()');
	my $client = $cluster->client($leader, 'DO $$ BEGIN WHILE NOT EXISTS (TABLE enough) LOOP
		INSERT INTO t DEFAULT VALUES; COMMIT; PERFORM pg_sleep(0.002); END LOOP; END $$');
	$cluster->until_true(sub { $cluster->sql($leader, 'SELECT count(*) FROM t') }, 'the client writes');
	my ($status, $out, $err) = $cluster->run('pg_haops', @command);
	is($status, 0, $what) or diag "$out$err" . $cluster->logs;
	$cluster->sql($leader, 'INSERT INTO enough DEFAULT VALUES');
	$client->{run}->finish;
	is($client->{err}, '', 'no commit was refused meanwhile');
	is($cluster->status($leader)->{term}, $term, 'no leadership was lost');
	unlike(substr($cluster->log_of($leader), $from), qr/lease has expired/, 'nor a lease');
	$cluster->sql($leader, 'DROP TABLE t, enough');
	return $out;
}

sub shown_by
{
	my @ask = ('sh', '-c', 'openssl s_client -starttls postgres -connect $0 </dev/null',
		$cluster->place($_[0], 'port'));
	return (($cluster->run(@ask))[1] =~ /BEGIN CERTIFICATE(.*)END CERTIFICATE/s)[0] // die 'no certificate';
}

my %certificate = map { $_ => shown_by($_) } $cluster->names;
unlike($cluster->logs, qr/new TLS certificate/, 'a certificate stays as long as the key');
under_load('a new key', 'n1', 'rotate-key', '--data', $cluster->data('n2'));
for my $name ($cluster->names)
{
	$cluster->until_true(sub { shown_by($name) ne $certificate{$name} }, "$name has a new certificate");
}

my $new = key_of('n1');
isnt($new, slurp("$dir/stolen"), 'the key is another');
is(key_of($_), $new, "$_ has it") for 'n2', 'n3';
is(join(' ', glob "$dir/n?/pg_haops/pgsql_tmp/key.* $dir/w1/own_key.*"), '', 'and nobody keeps the old one');
ok(!log_in($_, $login), "the old password opens nothing on $_") for 'n1', 'n2', 'n3';
ok(log_in('n1', login_of('n1')), 'the new one does');
is(login_of('n3'), login_of('n1'), 'and every member has it');
like($cluster->sql('n1', 'CREATE EXTENSION pg_haops') .
	$cluster->sql('n1', "SELECT message FROM haops.events WHERE message LIKE 'rotation of the cluster key%'"),
	qr/^rotation of the cluster key, requested by \S+ from 127\.0\.0\.1/, 'an event says who asked for it');

my @old = ('--key', "$dir/stolen", '--through', $cluster->place('n1', 'peer'));
my ($status, $out, $err) = $cluster->run('pg_haops', 'pause', @old);
isnt($status, 0, 'who has the old key: refused');
like($err, qr/uses a different key|key does not belong to the connecting member/, 'and told why');

# ---- Everything goes on with the new one ----

$cluster->kill_postmaster('n1');
my $leader = $cluster->until_writable(20, 'n2', 'n3');
ok($leader, 'a failover');
$cluster->start('n1');
($status, $out) = $cluster->run('pg_haops', 'status', '--wait', 60, '--data', $cluster->data($leader));
is($status, 0, 'the old leader streams again') or diag $out . $cluster->logs;

# ---- One member does not answer ----

$cluster->freeze('n1');
($status, $out, $err) = rotate($leader, '--timeout', 5);
isnt($status, 0, 'not while a member does not answer');
like($err,
	qr/error: n1: .*\n.*hint: nothing was changed; try again when that member is connected to the leader, or remove/,
	'and it is said which');
is(join(' ', glob "$dir/n?/pg_haops/pgsql_tmp/key.*"), '', 'nothing has begun, which would keep new members out');
$cluster->thaw('n1');

# ---- Cut off: one member can't keep the new key ----

$cluster->run_ok('pg_haops', 'status', '--wait', 60, '--data', $cluster->data($leader));
mkdir $cluster->state_file('n1', 'key.next.new') or die $!;
($status, $out, $err) = rotate($leader, '--timeout', 5);
like($err, qr/error: n1: .*\n.*hint: the old key is still in use/, 'a change fails in its midst');
my $half = slurp($cluster->state_file($leader, 'key.next'));
ok(length $half, 'some have the new key by now');
rmdir $cluster->state_file('n1', 'key.next.new') or die $!;
($status, $out) = $cluster->run('pg_haops', 'status', '--wait', 60, '--data', $cluster->data($leader));
is($status, 0, 'all follow') or diag $out;
like($out, qr/the old key is still valid\n  -> run pg_haops rotate-key/, 'status tells what is left to do');
($status, $out, $err) = $cluster->run('pg_haops', 'witness', '--state', "$dir/w9", '--name', 'w9', '--key',
	$cluster->state_file($leader, 'key'), '--listen', '127.0.0.1:' . HaOps::free_port(), '--join',
	$cluster->place($leader, 'peer'));
like($err, qr/a key rotation is not finished/, 'nobody joins, who would know one key of the two');
($status, $out, $err) = rotate($leader);
is($status, 0, 'the change goes on') or diag "$out$err";
isnt(key_of('n1'), $new, 'another key again');
isnt(key_of('n1'), $half, 'which nobody had before');
is(key_of($_), key_of('n1'), "$_ has it") for 'n2', 'n3';
($status, $out) = $cluster->run('pg_haops', 'status', '--wait', 60, '--data', $cluster->data($leader));
is($status, 0, 'all is well') or diag $out;

# ---- A member is removed ----

my ($gone) = grep { $_ ne $leader } 'n3', 'n2';
File::Copy::copy($cluster->state_file($gone, 'key'), "$dir/gone") or die $!;
chmod 0600, "$dir/gone";
$out = under_load('a member is removed', $leader, 'leave', '--member', $gone, '--data', $cluster->data($leader));
like($out, qr/^the cluster has a new key, so $gone no longer has access$/m, 'which ends its access');
($status, $out, $err) = $cluster->run('pg_haops', 'status', '--key', "$dir/gone", '--through',
	$cluster->place($leader, 'peer'));
like($err, qr/uses a different key|key does not belong to the connecting member/, 'its key opens nothing');

# ---- A thief who hides in his login; a key that is left from an earlier life ----

my ($role, $password) = slurp($cluster->state_file($leader, 'passfile')) =~ /(haops\w+):(\w+)/;
my $thief = $cluster->spawn('thief', 'psql', '-Xc', "SELECT 'he is in'", "host=127.0.0.1 user=$role dbname=postgres " .
		"port=@{[$cluster->node($leader)->{port}]} password=$password options='-c post_auth_delay=100'");
my $hidden = $cluster->until_true(
	sub { (grep { (eval { slurp("/proc/$_/cmdline") } // '') =~ /$role .* startup/ } $cluster->pids($leader))[0] },
	'he has logged in');
kill 'STOP', $hidden;
rotate($leader);
kill 'CONT', $hidden;
$cluster->until_true(sub { kill 'HUP', $hidden; !$cluster->lives($thief) }, 'he goes on');
unlike($cluster->log_of('thief'), qr/he is in/, 'a login that is held up until the key has changed is refused');

$cluster->stop($gone);
File::Copy::cp("$dir/stolen", $cluster->state_file($gone, 'key.old')) or die $!;
$cluster->run_ok('pg_haops', 'join', '--adopt', '--data', $cluster->data($gone), '--name', $gone,
	'--address', $cluster->place($gone, 'port'), '--peer', $cluster->place($gone, 'peer'),
	'--through', $cluster->place($leader, 'peer'), '--key', $cluster->state_file($leader, 'key'));
ok(!-e $cluster->state_file($gone, 'key.old'), 'a member that joins again brings no old key along');

undef $cluster;
done_testing();
