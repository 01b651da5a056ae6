#
# HaWriter.pm: a client that inserts numbers into the table w all the time, on whichever node takes them.
#
package HaWriter;

use strict;
use warnings;
use Carp;
use IPC::Open2 ();
use POSIX ();
use Time::HiRes ();

sub write_rows
{
	my ($log, $conninfo, $parent) = @_;
	my $number = 0;

	local $SIG{PIPE} = 'IGNORE';
	while (getppid() == $parent)
	{
		my $pid = IPC::Open2::open2(my $out, my $in, qw(psql -XAtq -v ON_ERROR_STOP=1), $conninfo);
		while (getppid() == $parent && syswrite($in, 'INSERT INTO w VALUES (' . ++$number . ");\n\\echo done\n")
			&& <$out>)
		{
			syswrite($log, Time::HiRes::time() . " $number\n");
			Time::HiRes::sleep(0.05);
		}
		syswrite($log, Time::HiRes::time() . " 0\n");
		close $in;
		waitpid($pid, 0);
		Time::HiRes::sleep(0.05);
	}
	return;
}

sub new
{
	my ($class, $cluster) = @_;
	my $self = bless { cluster => $cluster, path => $cluster->dir . '/written', since => 0, owner => $$ }, $class;
	my $conninfo = sprintf('dbname=postgres target_session_attrs=read-write connect_timeout=2 host=%s port=%s',
		join(',', map { $cluster->dir } $cluster->names),
			join(',', map { $cluster->node($_)->{port} } $cluster->names));

	$cluster->sql($cluster->until_writable, 'CREATE TABLE w (n int)');
	open(my $log, '>', $self->{path}) or croak $!;
	$self->{pid} = fork // croak $!;
	if (!$self->{pid})
	{
		open(STDOUT, '>', $cluster->dir . '/writer.log') or POSIX::_exit(1);
		open(STDERR, '>&', \*STDOUT) or POSIX::_exit(1);
		write_rows($log, $conninfo, $self->{owner});
		POSIX::_exit(0);
	}
	close $log;
	$self->lap;
	return $self;
}

# [time, number]; number 0 is a failed write.
sub lines
{
	my ($self) = @_;

	open(my $log, '<', $self->{path}) or croak $!;
	my @lines = map { [split] } grep { /\n/ } <$log>;
	close $log;
	return @lines;
}

# Waits for a write. Since the last call: {refused}, the longest {gap} in seconds, and when that {ended}.
sub lap
{
	my ($self) = @_;
	my $now = Time::HiRes::time();
	my @lines;

	$self->{cluster}->until_true(sub { @lines = $self->lines; @lines && $lines[-1][1] && $lines[-1][0] > $now },
		'it writes');
	@lines = grep { $_->[0] >= $self->{since} } @lines;
	my @times = map { $_->[0] } grep { $_->[1] } @lines;
	my %lap = (refused => @lines - @times, gap => 0);
	for my $i (1 .. $#times)
	{
		@lap{qw(gap ended)} = (sprintf('%.2f', $times[$i] - $times[ $i - 1 ]), $times[$i])
			if $times[$i] - $times[ $i - 1 ] > $lap{gap};
	}
	$self->{since} = $times[-1];
	return \%lap;
}

# How many acknowledged rows the leader lacks.
sub lost
{
	my ($self) = @_;
	my @written = grep { $_ } map { $_->[1] } $self->lines;
	my %there = map { $_ => 1 } split /\n/, $self->{cluster}->sql($self->{cluster}->until_writable, 'TABLE w');

	return scalar grep { !$there{$_} } @written;
}

sub DESTROY { my ($self) = @_; return $$ == $self->{owner} && kill 'KILL', $self->{pid} }

1;
