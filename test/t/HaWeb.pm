# A cluster whose nodes answer HTTP requests.
package HaWeb;

use strict;
use warnings;
use HTTP::Tiny;
use parent 'HaOps';

sub web { my ($self, $name) = @_; return $self->host($name) . ':' . ($self->node($name)->{web} //= HaOps::free_port()) }

sub run_ok
{
	my ($self, @command) = @_;
	my ($name) = "@command" =~ /^pg_haops (?:create|join) .*--name (\S+)/;

	return $self->SUPER::run_ok(@command, $name && $name ne ($self->{without} // '') ? ('--web',
		$self->web($name)) : ());
}

# As HTTP::Tiny's answer; the status is 599 when there is none.
sub ask
{
	my ($self, $name, $path, $method, %headers) = @_;

	return HTTP::Tiny->new(timeout => 5, map { $_ => undef } qw(proxy http_proxy https_proxy))
	  ->request($method // 'GET', 'http://' . $self->web($name) . $path, { headers => \%headers });
}

sub code { my ($self, @request) = @_; return $self->ask(@request)->{status} }

sub until_code
{
	my ($self, $name, $path, $code) = @_;

	return $self->until_true(sub { $self->code($name, $path) == $code }, "$path of $name is $code");
}

sub metric
{
	my ($self, $name, $series) = @_;

	return ($self->ask($name, '/metrics')->{content} =~ /^\Q$series\E (\S+)$/m)[0];
}

# The pid of the web process, 0 = none.
sub web_process
{
	my ($self, $name) = @_;
	my $parents = join ',', $self->pids($name);

	return (`ps -o pid=,args= --ppid $parents` =~ /(\d+) \S*pg_haops serve/)[0] // 0;
}

# Appends to postgresql.conf, and reloads.
sub set
{
	my ($self, $name, $lines) = @_;

	open(my $conf, '>>', $self->data($name) . '/postgresql.conf') or die $!;
	print $conf "$lines\n";
	close $conf;
	kill 'HUP', $self->postmaster($name);
	return;
}

1;
