# HaPooler.pm: a PgBouncer in transaction mode on loopback, for tests and benchmarks.
#
# Clients log in as postgres without a password. The console's user is admin, with a password file.
package HaPooler;

use strict;
use warnings;
use Carp;
use IO::Socket::INET;
use POSIX ();
use Time::HiRes ();

# This is the password "secret". With plain text, PgBouncer would stand still at each login while it derives this.
my $VERIFIER = 'SCRAM-SHA-256$4096:cGdfaGFvcHMtcG9vbGVyIQ==$'
  . 'TiB4iWHsP10YU/lDxFUZJPmrEq4B831605LfoArGwB0=:aHMEqzQTd4zqCkkFDKB6+ozEdpca7mG7h4zrDE1GSlg=';

my @alive;
END { local $? = 0; $_->stop for @alive }

sub write_file
{
	my ($self, $name, $text) = @_;
	my $path = "$self->{dir}/$name";

	open(my $file, '>', $path) or croak "$path: $!";
	print $file $text;
	close($file) or croak "$path: $!";
	chmod(0600, $path);
	chown((getpwnam($self->{user}))[ 2, 3 ], $path) if $> == 0;
	return $path;
}

# HaPooler->new(dir => a new folder, port => its own, server => 'HOST:PORT') starts one; its log is DIR.log.
# via => 1: the server is HAProxy or a virtual IP. Otherwise it is a member, and pg_haops rewrites DIR/leader.ini.
# databases: the names that lead there, by default postgres. others, options: more lines for [databases], [pgbouncer].
# user: the servers' account, if the caller is root. psql: the program, if it is not in PATH.
# host, prefix: an address other than loopback, and the words that run a program in its network namespace.
sub new
{
	my ($class, %args) = @_;
	my $self = bless { databases => ['postgres'], others => '', options => '', psql => 'psql', maker => $$,
		host => '127.0.0.1', prefix => [], %args }, $class;
	my ($host, $port) = $self->{server} =~ /^(.*):(\d+)$/;

	mkdir($self->{dir}) or croak "$self->{dir}: $!";
	chown((getpwnam($self->{user}))[ 2, 3 ], $self->{dir}) if $> == 0;
	$self->write_file('users', qq{"admin" "$VERIFIER"\n"postgres" ""\n});
	$self->write_file('hba', "host pgbouncer admin 0.0.0.0/0 scram-sha-256\nhost all postgres 0.0.0.0/0 trust\n");
	$self->set_password('secret');
	$self->write_file('leader.ini', join('', map { "$_ = host=$host port=$port\n" } @{ $self->{databases} }));
	$self->write_file('pgbouncer.ini', <<~"END");
		[databases]
		%include $self->{dir}/leader.ini
		$self->{others}
		[pgbouncer]
		listen_addr = $self->{host}
		listen_port = $self->{port}
		unix_socket_dir =
		auth_type = hba
		auth_hba_file = $self->{dir}/hba
		auth_file = $self->{dir}/users
		admin_users = admin
		pool_mode = transaction
		server_login_retry = 0.1
		$self->{options}
		END
	push @alive, $self;
	$self->start;
	return $self;
}

# This is the password that pg_haops will use, not the one that PgBouncer expects.
sub set_password { my ($self, $password) = @_; return $self->write_file('pgpass', "*:*:*:admin:$password\n") }

sub name { my ($self) = @_; return "$self->{host}:$self->{port}" }

# This is its entry for pg_haops.poolers.
sub entry
{
	my ($self) = @_;

	return "host=$self->{host} port=$self->{port} user=admin passfile=$self->{dir}/pgpass "
	  . ($self->{via} ? "via=$self->{server}" : "file=$self->{dir}/leader.ini");
}

sub conninfo
{
	my ($self, $database) = @_;
	return "host=$self->{host} port=$self->{port} user=postgres dbname=" . ($database // 'postgres');
}

sub start
{
	my ($self) = @_;
	my $until = Time::HiRes::time() + 30;
	my ($program) = grep { -x } map { "$_/pgbouncer" } split(/:/, $ENV{PATH}), '/usr/sbin';

	croak 'pgbouncer is not installed' if !$program;
	$self->{pid} = fork // croak $!;
	if ($self->{pid} == 0)
	{
		open(STDIN, '<', '/dev/null') or POSIX::_exit(127);
		open(STDOUT, '>>', "$self->{dir}.log") or POSIX::_exit(127);
		open(STDERR, '>&', \*STDOUT) or POSIX::_exit(127);
		exec(@{ $self->{prefix} }, $program, $> == 0 ? ('-u', $self->{user}) : (), "$self->{dir}/pgbouncer.ini")
		  or POSIX::_exit(127);
	}
	until (IO::Socket::INET->new(PeerAddr => $self->name))
	{
		croak "pgbouncer did not start; see $self->{dir}.log" if Time::HiRes::time() > $until;
		Time::HiRes::sleep(0.02);
	}
	return;
}

sub stop
{
	my ($self) = @_;

	return if $self->{maker} != $$ || !$self->{pid};
	kill 'KILL', $self->{pid};
	waitpid(delete $self->{pid}, 0);
	return;
}

# The result is what the console answers, or undef for an error.
sub console
{
	my ($self, $command) = @_;
	my $out = '';
	my $conninfo = "host=$self->{host} port=$self->{port} user=admin password=secret dbname=pgbouncer";

	require IPC::Run;
	return IPC::Run::run([ $self->{psql}, '-XAq', '-P', 'footer=off', '-d', $conninfo, '-c', $command ],
		'<', \undef, '>', \$out, '2>', \my $err, IPC::Run::timeout(30)) ? $out : undef;
}

# The result is the database's row of SHOW DATABASES, by column.
sub database
{
	my ($self, $name) = @_;
	my ($head, @rows) = map { [ split(/\|/, $_, -1) ] } split(/\n/, $self->console('SHOW DATABASES') // '');
	my ($row) = grep { $_->[0] eq $name } @rows;

	return { map { $head->[$_] => $row->[$_] } 0 .. $#{ $row // [] } };
}

1;
