# The members' way in to each other stays open, whoever owns the database, makes roles, or takes all connections.
use strict;
use warnings;
use IO::Socket::UNIX;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 1);
my $port = $cluster->node('n1')->{port};

$cluster->until_writable;
$cluster->sql('n1', 'CREATE ROLE bob LOGIN CREATEROLE; ALTER DATABASE postgres OWNER TO bob');
$cluster->sql('n1', 'CREATE ROLE mallory LOGIN');

# What the members' role gets, with the password in the passfile.
sub log_in
{
	local $ENV{PGPASSFILE} = $cluster->state_file('n1', 'passfile');
	return ($cluster->run('psql', '-XAtqw', '-d',
			"host=127.0.0.1 port=$port user=haops_replicator dbname=postgres sslmode=require", '-c', 'SELECT 1'))[1];
}

is(log_in(), "1\n", 'a member logs in');

for my $statement ('ALTER DATABASE postgres CONNECTION LIMIT 0', 'ALTER DATABASE postgres ALLOW_CONNECTIONS false',
	'ALTER DATABASE postgres RENAME TO mine', 'DROP DATABASE postgres', 'ALTER ROLE haops_replicator RENAME TO mine',
	'DROP ROLE haops_replicator', 'REVOKE CONNECT ON DATABASE postgres FROM PUBLIC, haops_replicator',
	'RESET SESSION AUTHORIZATION; ALTER ROLE haops_replicator NOLOGIN', 'GRANT haops_replicator TO bob')
{
	$cluster->run('psql', '-XAtq', '-h', $cluster->dir, '-p', $port, '-d', 'template1',
		'-c', 'SET SESSION AUTHORIZATION bob', '-c', $statement);
	is(log_in(), "1\n", $statement);
}
$cluster->sql_or_error('n1', 'DROP OWNED BY haops_replicator');
like($cluster->{error}, qr/cannot alter, drop or grant role/,
	'nobody takes the rights that a rewind needs by DROP OWNED');
$cluster->sql_or_error('n1', 'CREATE ROLE heir IN ROLE haops_replicator');
like($cluster->{error}, qr/cannot alter, drop or grant role/, 'no role is born into it');
$cluster->sql_or_error('n1', "SET SESSION AUTHORIZATION haops_replicator; ALTER ROLE CURRENT_USER PASSWORD 'mine'");
like($cluster->{error}, qr/cannot alter, drop or grant role/, 'nor does the role change itself without its name');
$cluster->sql_or_error('n1', "SET SESSION AUTHORIZATION bob; ALTER DATABASE postgres SET work_mem = '64kB'");
like($cluster->{error}, qr/only a superuser can change the settings of database/,
	'its owner sets nothing for the members');
is($cluster->sql_or_error('n1', 'SET SESSION AUTHORIZATION bob; ALTER ROLE ALL IN DATABASE postgres SET work_mem = 64'),
	undef, 'nor in other words');
$cluster->sql('n1', "ALTER DATABASE postgres SET local_preload_libraries = 'nothing'");
is(log_in(), "1\n", 'nor by a library that is not there');
$cluster->sql_or_error('n1', 'SELECT 1');
like($cluster->{error}, qr/nothing/, 'which keeps others out');
$cluster->run_ok('psql', '-XAtq', '-h', $cluster->dir, '-p', $port, '-d', 'template1',
	'-c', 'ALTER DATABASE postgres RESET local_preload_libraries');

for my $setting ('synchronous_standby_names', 'primary_conninfo', 'restore_command')
{
	ok(!defined $cluster->sql_or_error('n1', "ALTER SYSTEM SET $setting = ''"), "ALTER SYSTEM SET $setting");
	like($cluster->{error}, qr/"$setting" cannot be set this way, because pg_haops manages it/,
		'is refused, and said why');
}
for my $setting ('shared_preload_libraries = pg_stat_statements', 'wal_level = minimal')
{
	$cluster->sql_or_error('n1', "ALTER SYSTEM SET $setting");
	like($cluster->{error}, qr/could not start as a member/, "$setting is refused");
}

my $closed = $cluster->data('n1') . '/pg_wal/lost+found';
mkdir($closed, 0) or die $!;
like(($cluster->run('pg_haops', 'doctor', '--data', $cluster->data('n1')))[1], qr/lost\+found"\s+is\s+not\s+readable/,
	'doctor finds what would stop a rewind');
rmdir $closed;

# ---- All connections are taken ----

my $hba = $cluster->data('n1') . '/pg_hba.conf';
open(my $in, '<', $hba) or die $!;
my @lines = <$in>;
open(my $out, '>', $hba) or die $!;
print $out "local all all trust\nhost all haops_backup 127.0.0.1/32 trust\n", @lines;
close $out;
$cluster->sql('n1', 'SELECT pg_reload_conf()');
for my $way ([$cluster->dir, 'haops_replicator'], [$cluster->dir, 'haops_backup'], ['127.0.0.1', 'haops_backup'])
{
	$cluster->until_true(sub {
			($cluster->run(qw(psql -XAtqw -d postgres -c), 'SELECT 1', '-p', $port, '-h', $way->[0], '-U',
				$way->[1]))[2]
			  =~ /requires password authentication/;
		}, 'the login is refused');
	pass("a line for applications lets nobody be $way->[1]");
}

# PostgreSQL's protocol: an answer that begins with R lets one in, and one with E says why not.
my ($answer, @sessions) = ('');
$cluster->until_true(sub {
		my $socket = IO::Socket::UNIX->new(Peer => $cluster->dir . "/.s.PGSQL.$port") or return 0;
		my $options = pack('N', 196608) . "user\0mallory\0database\0template1\0\0";

		$socket->syswrite(pack('N', 4 + length $options) . $options);
		$socket->sysread($answer, 1000);
		push @sessions, $socket;
		return $answer !~ /^R/;
	}, 'nobody else gets in');
like($answer, qr/reserved for superusers and members/, 'an ordinary role has taken all connections that it gets');
is(log_in(), "1\n", 'a member still logs in');

undef $cluster;
done_testing();
