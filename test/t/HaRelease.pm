# HaRelease.pm: a cluster in which each member has its own installation, at first of the commit in $HaRelease::COMMIT.
#
# test/check-tap provides a release if the test has a line "# Needs the build of WHICH", or "the script of".
# test/released explains WHICH.
package HaRelease;

use strict;
use warnings;
use File::Basename qw(dirname);
use HaBackup;
use parent 'HaOps';

our $COMMIT;    # undef: this checkout

my $CURRENT = dirname($ENV{HAOPS_RELEASED}) . '/pg';
my $BIN = substr($ENV{HAOPS_BIN}, length $CURRENT);
my @OUR_FILES = split /\n/, qx(find "$CURRENT" -type f -name 'pg_haops*' -printf '%P\n');

our ($NEW_VERSION) = qx(pg_haops --version) =~ /([\d.]+)/;    # of this checkout

# Returns [ version, commit ] for each release, the oldest first.
sub releases
{
	my ($which) = @_;
	my @releases = map { [split] } qx(test/released list $which);

	return @releases ? @releases : die "test/released lists no release for $which\n";
}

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

sub script_path
{
	my ($self, $name, $versions) = @_;
	my ($control) = grep { /[.]control$/ } @OUR_FILES;

	return dirname($self->prefix($name) . "/$control") . "/pg_haops--$versions.sql";
}

# Gives the session's database that commit's catalog. This library refuses an old version, so it is set afterwards.
sub create_catalog
{
	my ($self, $name, $session, $version, $commit) = @_;
	my $script = HaBackup::read_file("$ENV{HAOPS_RELEASED}/$commit.sql");

	# The install script of 1.1 refuses any other library, and the first one checks its rules with other arguments.
	$script =~ s/(pg_haops[.]version', true[)] IS DISTINCT FROM) '1[.]1'/$1 '$NEW_VERSION'/;
	$script =~ s/^CREATE TRIGGER written .*?;\K/ALTER TABLE haops.alert_rule DISABLE TRIGGER written;/ms
	  if $commit eq '8d271808';
	HaBackup::write_file($self->script_path($name, "from_$commit"), $script);
	$session->do("CREATE EXTENSION pg_haops VERSION from_$commit;
		UPDATE pg_extension SET extversion = '$version' WHERE extname = 'pg_haops'");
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
