#
# No clean-up of a test or benchmark changes its exit status. Otherwise a failure would look like a success.
#
use strict;
use warnings;
use File::Basename qw(basename);
use Test::More;
use HaBackup;

my @libraries = ('test/t', 'test/soak', 'bench');
my @modules = map { glob "$_/*.pm" } @libraries;
my @perl = ($^X, map { "-I$_" } @libraries);

local $ENV{PLACE} = '/nonexistent';
for my $module (map { basename($_, '.pm') } @modules)
{
	is(system(@perl, "-M$module", '-e', 'exit 42') >> 8, 42, "$module keeps the exit status");
}

# Reaping a process sets $?, so the clean-up needs a process to reap.
my $with_child = 'HaEtcd->new(pid => { map { $_ => fork() || exec(qw(tail -f /dev/null)) } 0 .. 2 }); exit 42';
is(system(@perl, '-MHaEtcd', '-e', "*HaEtcd::ctl = sub { }; $with_child") >> 8, 42, 'also when HaEtcd stops members');

# Scripts cannot be loaded without running them, so their text is searched.
my @resetting = grep { HaBackup::read_file($_) =~ /^[^#\n]*\blocal\s*\(?\s*\$[?][^;=]*=[^;]*\$[?]/m }
  @modules, glob 'bench/*.pl test/*/*.pl test/t/*/*.pl';
is("@resetting", '', 'no script assigns the exit status to its own local copy, which resets it');

done_testing();
