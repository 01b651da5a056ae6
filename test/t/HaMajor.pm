# HaMajor.pm: a cluster on conda-forge's PostgreSQL 16, with 18 installed beside it.
#
# test/check-tap provides both if the test has the line "# Needs the servers of PostgreSQL 16 18".
package HaMajor;

use strict;
use warnings;
use Carp;
use parent 'HaOps';

our $OLD = 16;
our $NEW = 18;

sub programs { my ($major) = @_; return "$ENV{HAOPS_CONDA}/$major/bin" }

# The version of a node's data; a directory that does not exist yet gets the old one.
sub major_of
{
	my ($self, $name) = @_;

	open(my $file, '<', $self->data($name) . '/PG_VERSION') or return $OLD;
	my $major = <$file>;
	close $file;
	return $major ? 0 + $major : $OLD;
}

sub inside
{
	my ($self, $name, $program, @arguments) = @_;

	return ($program =~ /^(postgres|pg_haops)$/ ? programs($self->major_of($name)) . "/$program" : $program,
		@arguments);
}

# A command about a node runs beside the programs of that node's version.
sub run
{
	my ($self, $program, @arguments) = @_;
	my ($name) = grep {
		my $data = $self->data($_);
		grep { $_ eq $data } @arguments
	} $self->names;

	$program = programs($self->major_of($name)) . "/$program" if $name && $program =~ /^(pg_haops|pg_ctl)$/;
	return $self->SUPER::run($program, @arguments);
}

# "EXIT-STATUS OUTPUT" of a command on a node.
sub command
{
	my ($self, $name, @command) = @_;

	return join ' ', $self->run('pg_haops', @command, '--data', $self->data($name));
}

sub upgrade
{
	my ($self, $name, $major, @options) = @_;

	return $self->command($name, 'upgrade', '--major', programs($major), @options);
}

sub upgrade_ok
{
	my ($self, $name, @arguments) = @_;
	my $said = $self->upgrade($name, @arguments);

	return $said =~ /^0 / ? $said : croak "the upgrade of $name has failed: $said" . $self->logs;
}

sub go_back
{
	my ($self, $name) = @_;

	return $self->command($name, qw(upgrade --go-back --yes-i-accept-loss), $ENV{PG_HAOPS_CLUSTER_NAME} // 'story');
}

sub running_major
{
	my ($self, $name) = @_;

	return $self->sql($name, q{SELECT current_setting('server_version_num')::int / 10000});
}

1;
