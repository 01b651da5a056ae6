# Supervisor.pm: runs one test with a deadline, and ends every process that it leaves.
#
# The supervisor adopts the test's orphans, such as the backends of a killed postmaster. So their CPU time is counted.
package Supervisor;

use strict;
use warnings;
use POSIX ();

require 'syscall.ph';    ## no critic (RequireBarewordIncludes)

my $PR_SET_CHILD_SUBREAPER = 36;
my $LIMIT_S = $ENV{PG_HAOPS_TEST_LIMIT} // ($ENV{PG_HAOPS_LONG} ? 3600 : 900);

sub children
{
	my @pids;

	for my $path (glob '/proc/[0-9]*/stat')
	{
		open(my $file, '<', $path) or next;
		push @pids, (<$file> // '') =~ /^(\d+) .*[)] \S $$ /;
		close($file);
	}
	return @pids;
}

sub supervise
{
	my ($script) = @_;

	syscall(SYS_prctl(), $PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) == 0 or die "prctl: $!\n";
	local @SIG{qw(INT QUIT)} = qw(DEFAULT DEFAULT);    # a shell's background job ignores them
	my $test = fork // die "fork: $!\n";
	exec($^X, $script) or POSIX::_exit(127) if $test == 0;

	local @SIG{qw(INT TERM HUP)} = (sub { kill 'KILL', $test }) x 3;
	local $SIG{ALRM} = sub { warn "# not finished after $LIMIT_S s\n"; kill 'KILL', $test };
	alarm $LIMIT_S;
	1 while wait != $test;
	my $status = $?;
	alarm 0;
	while (waitpid(-1, POSIX::WNOHANG()) >= 0)
	{
		my @pids = children();

		kill 'KILL', @pids;
		waitpid($_, 0) for @pids;
	}
	return $status == 0 ? 0 : 1;
}

# Returns the supervisor's pid. The test's output goes to LOG.tap and LOG.err.
sub start
{
	my ($script, $log) = @_;
	my $pid = fork // die "fork: $!\n";

	return $pid if $pid != 0;
	open(STDIN, '<', '/dev/null') or die "/dev/null: $!\n";
	open(STDOUT, '>', "$log.tap") or die "$log.tap: $!\n";
	open(STDERR, '>', "$log.err") or die "$log.err: $!\n";
	return POSIX::_exit(supervise($script));
}

1;
