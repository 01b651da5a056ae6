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

sub term { return $cluster->status('n1')->{term} }

File::Copy::copy($cluster->key, "$dir/stolen") or die $!;
chmod 0600, "$dir/stolen";
my $login = login_of('n1');
ok(log_in('n1', $login), 'the replication role has a password');

$cluster->sql('n1', 'CREATE SCHEMA planted; GRANT CREATE ON SCHEMA planted TO PUBLIC');
ok(!log_in('n1', $login, "CREATE FUNCTION planted.f(p text) RETURNS bytea LANGUAGE sql SECURITY DEFINER
	AS 'SELECT pg_read_binary_file(p)'"), 'it leaves no function behind that would read the next key');

# ---- Under load ----

$cluster->sql('n1', 'CREATE TABLE t (i int)');
my $term = term();
my $client = $cluster->client('n1', 'DO $$ BEGIN FOR i IN 1 .. 300 LOOP INSERT INTO t VALUES (i); COMMIT;
	PERFORM pg_sleep(0.01); END LOOP; END $$');
my ($status, $out, $err) = rotate('n2');
is($status, 0, 'a new key') or diag "$out$err" . $cluster->logs;
$client->{run}->finish;
is($client->{err}, '', 'no commit was refused meanwhile');
is($cluster->sql('n1', 'SELECT count(*) FROM t'), '300', 'all rows are there');
is(term(), $term, 'no leadership was lost');
unlike($cluster->log_of('n1'), qr/lease has expired/, 'nor a lease');

my $new = key_of('n1');
isnt($new, slurp("$dir/stolen"), 'the key is another');
is(key_of($_), $new, "$_ has it") for 'n2', 'n3';
is(join(' ', glob "$dir/n?/pg_haops/pgsql_tmp/key.* $dir/w1/own_key.*"), '', 'and nobody keeps the old one');
ok(!log_in($_, $login), "the old password opens nothing on $_") for 'n1', 'n2', 'n3';
ok(log_in('n1', login_of('n1')), 'the new one does');
is(login_of('n3'), login_of('n1'), 'and every member has it');
like($cluster->sql('n1', 'CREATE EXTENSION pg_haops') .
	$cluster->sql('n1', "SELECT message FROM haops.events WHERE message LIKE 'a new key%'"),
	qr/^a new key for the cluster, asked for by \S+ from 127\.0\.0\.1/, 'an event says who asked for it');

my @old = ('--key', "$dir/stolen", '--through', $cluster->place('n1', 'peer'));
($status, $out, $err) = $cluster->run('pg_haops', 'pause', @old);
isnt($status, 0, 'who has the old key: refused');
like($err, qr/the key is another|holds another key/, 'and told why');

# ---- Everything goes on with the new one ----

$cluster->kill_postmaster('n1');
my $leader = $cluster->until_writable(20, 'n2', 'n3');
ok($leader, 'a failover');
$cluster->start('n1');
($status, $out) = $cluster->run('pg_haops', 'status', '--wait', 60, '--data', $cluster->data($leader));
is($status, 0, 'the old leader streams again') or diag $out . $cluster->logs;

# ---- Cut off: one member does not answer ----

$cluster->freeze('n1');
($status, $out, $err) = rotate($leader, '--timeout', 5);
isnt($status, 0, 'not while a member does not answer');
like($err, qr/error: n1: .*\n.*hint: the old key is still in use; try again when that member follows, or remove/,
	'and it is said which');
my $half = slurp($cluster->state_file($leader, 'key.next'));
ok(length $half, 'some have the new key by now');
$cluster->thaw('n1');
($status, $out) = $cluster->run('pg_haops', 'status', '--wait', 60, '--data', $cluster->data($leader));
is($status, 0, 'it is back') or diag $out;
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
($status, $out, $err) = $cluster->run('pg_haops', 'leave', '--member', $gone, '--data', $cluster->data($leader));
is($status, 0, 'a member is removed') or diag "$out$err";
like($out, qr/^the cluster has a new key: $gone has no access any more$/m, 'which ends its access');
($status, $out, $err) = $cluster->run('pg_haops', 'status', '--key', "$dir/gone", '--through',
	$cluster->place($leader, 'peer'));
like($err, qr/the key is another|holds another key/, 'its key opens nothing');

undef $cluster;
done_testing();
