#
# HaEtcd.pm: a real etcd of three members, for tests and benchmarks.
#
package HaEtcd;

use strict;
use warnings;
use Carp;
use File::Path ();
use IPC::Run ();
use JSON::PP ();
use POSIX ();
use Time::HiRes ();

my @all;

# "local" restores the exit status. With $? on the right side, it would restore 0.
END { local $? = 0; $_->stop for grep { $_->{owner} == $$ } @all }

# dir, ports (six); tls: a folder with ca.crt, server.crt and server.key; options for etcd;
# host, and a prefix for commands, if not on loopback or as this user.
sub new
{
	my ($class, %args) = @_;
	my $self = bless { host => '127.0.0.1', options => [], prefix => [], %args, owner => $$ }, $class;

	push @all, $self;
	$self->start;
	return $self;
}

sub url { my ($self, $i) = @_; return ($self->{tls} ? 'https' : 'http') . "://$self->{host}:$self->{ports}[$i]" }
sub endpoints { my ($self) = @_; return join(',', map { $self->url($_) } 0 .. 2) }
sub peer_url { my ($self, $i) = @_; return "http://$self->{host}:$self->{ports}[$i + 3]" }
sub pids { my ($self, @which) = @_; return grep { $_ } @{ $self->{pid} }{ @which ? @which : 0 .. 2 } }

sub identity
{
	my ($self, $i) = @_;
	return ("--name=e$i", "--data-dir=$self->{dir}/e$i", '--initial-advertise-peer-urls=' . $self->peer_url($i),
		'--initial-cluster=' . join(',', map { "e$_=" . $self->peer_url($_) } 0 .. 2));
}

sub spawn
{
	my ($self, $i) = @_;
	my $tls = $self->{tls};

	$self->{pid}{$i} = fork // croak $!;
	return if $self->{pid}{$i};
	open(STDOUT, '>>', "$self->{dir}/etcd$i.log") or POSIX::_exit(1);
	open(STDERR, '>&', \*STDOUT) or POSIX::_exit(1);
	return exec(@{ $self->{prefix} }, 'etcd', $self->identity($i), '--listen-peer-urls=' . $self->peer_url($i),
		(map { "--$_-client-urls=" . $self->url($i) } qw(listen advertise)), '--bcrypt-cost=4', @{ $self->{options} },
		$tls ? ("--cert-file=$tls/server.crt", "--key-file=$tls/server.key", "--trusted-ca-file=$tls/ca.crt") : ())
		|| POSIX::_exit(127);
}

# Starts the members that do not run, and waits for a quorum.
sub start
{
	my ($self) = @_;
	my $end = time + 60;

	$self->spawn($_) for grep { !$self->{pid}{$_} } 0 .. 2;

	# Each attempt gets more time, because TLS and a login can take over a second on a busy machine.
	for (my $seconds = 1; !eval { $self->ctl(qw(get x), "--command-timeout=${seconds}s"); 1 }; $seconds++)
	{
		croak "etcd does not start: $@" if time > $end;
		Time::HiRes::sleep(0.1);
	}
	return;
}

sub stop
{
	my ($self, @which) = @_;

	for my $pid (grep { $_ } delete @{ $self->{pid} }{ @which ? @which : 0 .. 2 })
	{
		kill 'KILL', $pid;
		waitpid($pid, 0);
	}
	return;
}

sub ctl
{
	my ($self, @arguments) = @_;
	my ($tls, $out, $err) = $self->{tls};

	push @arguments, '--endpoints=' . $self->endpoints if !grep { /^--endpoints/ } @arguments;
	push @arguments, "--cacert=$tls/ca.crt", "--cert=$tls/server.crt", "--key=$tls/server.key" if $tls;
	push @arguments, '--user=root:root' if $self->{auth};
	IPC::Run::run([ @{ $self->{prefix} }, 'etcdctl', @arguments ], \undef, \$out, \$err) or croak "etcdctl: $err";
	return $out;
}

sub statuses
{
	my ($self) = @_;
	return map { $_->{Status} } @{ JSON::PP::decode_json($self->ctl(qw(endpoint status -w json))) };
}

sub revision { my ($self) = @_; return JSON::PP::decode_json($self->ctl(qw(get x -w json)))->{header}{revision} }

sub leader
{
	my ($self) = @_;

	for (1 .. 100)
	{
		my @status = $self->statuses;
		my ($leader) = grep { ($status[$_]{leader} // '') eq $status[$_]{header}{member_id} } 0 .. 2;
		return $leader if defined $leader;
		Time::HiRes::sleep(0.1);
	}
	croak 'etcd has no leader';
}

# A user that may use the keys of pg_haops, and no others.
sub require_login
{
	my ($self, $user, $password) = @_;

	$self->ctl(split ' ') for 'user add root:root', 'user grant-role root root', "user add $user:$password",
		'role add haops', 'role grant-permission haops --prefix readwrite /pg_haops/', "user grant-role $user haops",
		'auth enable';
	$self->{auth} = 1;
	return;
}

sub save { my ($self) = @_; return $self->ctl(qw(snapshot save), "$self->{dir}/snapshot", '--endpoints='
	. $self->url(0)) }

sub restore
{
	my ($self) = @_;

	$self->stop;
	File::Path::remove_tree(map { "$self->{dir}/e$_" } 0 .. 2);
	$self->ctl(qw(snapshot restore), "$self->{dir}/snapshot", $self->identity($_)) for 0 .. 2;
	return $self->start;
}

1;
