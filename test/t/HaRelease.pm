# HaRelease.pm: a cluster in which each member has its own installation, at first of the commit in $HaRelease::COMMIT.
#
# test/check-tap provides a release if the test has a line "# Needs the build of COMMIT", or "the script of".
package HaRelease;

use strict;
use warnings;
use File::Basename qw(dirname);
use parent 'HaOps';

our $COMMIT;    # undef: this checkout

my $CURRENT = dirname($ENV{HAOPS_RELEASED}) . '/pg';
my $BIN = substr($ENV{HAOPS_BIN}, length $CURRENT);
my @OUR_FILES = split /\n/, qx(find "$CURRENT" -type f -name 'pg_haops*' -printf '%P\n');

# For PATH, to run that commit's program.
sub path { return "$ENV{HAOPS_RELEASED}/$COMMIT$BIN:$ENV{PATH}" }

# IPC::Run remembers where it has found a program, whatever PATH says later.
sub run
{
	my ($self, $program, @arguments) = @_;

	return $self->SUPER::run($program eq 'pg_haops' ? 'env' : (), $program, @arguments);
}

sub prefix
{
	my ($self, $name) = @_;
	my $prefix = $self->dir . "/$name.pg";

	$self->run_ok('cp', '-al', $COMMIT ? "$ENV{HAOPS_RELEASED}/$COMMIT" : $CURRENT, $prefix) if !-e $prefix;
	return $prefix;
}

sub inside
{
	my ($self, $name, $program, @arguments) = @_;

	return ($program =~ /^(postgres|pg_haops)$/ ? $self->prefix($name) . "$BIN/$program" : $program, @arguments);
}

# As a package does: new files under a running server.
sub install
{
	my ($self, @names) = @_;

	for my $prefix (map { $self->prefix($_) } @names)
	{
		$self->run_ok('env', '-C', $CURRENT, qw(cp --parents --remove-destination), @OUR_FILES, $prefix);
	}
	return;
}

# Makes CREATE EXTENSION pg_haops VERSION '1.0' create that commit's catalog.
sub offer_script
{
	my ($self, $name, $commit) = @_;
	my ($control) = grep { /[.]control$/ } @OUR_FILES;

	$self->run_ok('cp', "$ENV{HAOPS_RELEASED}/$commit.sql",
		dirname($self->prefix($name) . "/$control") . '/pg_haops--1.0.sql');
	return;
}

sub stop_witness
{
	my ($self, $name) = @_;

	kill 'TERM', $self->{witnesses}{$name}{pid};
	return $self->until_true(sub { !$self->lives($self->{witnesses}{$name}{pid}) }, "$name has ended");
}

# "EXIT-STATUS OUTPUT" of a command of the program in PATH.
sub command
{
	my ($self, $name, @command) = @_;

	return join ' ', $self->run('pg_haops', @command, '--data', $self->data($name));
}

1;
