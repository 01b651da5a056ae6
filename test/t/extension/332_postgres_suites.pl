# The leader of a synchronous cluster passes PostgreSQL's own regression and isolation suites, and its standby replays
# all that they write. test/matrix/suites fetches them.
#
# Runs alone: some isolation tests depend on timeouts.
use strict;
use warnings;
use HaOps;
use Test::More;

my $source = $ENV{HAOPS_POSTGRES_SOURCE} or plan skip_all => 'no source of PostgreSQL: test/matrix/suites';
my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1, options => "compute_query_id = regress\n"
	  . "max_prepared_transactions = 10\npg_haops.election_timeout = 30s");
my $leader = $cluster->until_writable;
my $work = $cluster->dir . '/suites';
my $drivers = $ENV{PG_REGRESS} =~ s{/regress/pg_regress$}{}r;

sub pg_config { my ($what) = @_; return $cluster->run_ok('pg_config', "--$what") =~ s/\n//r }

# Returns the differences from the expected output, as a hash by the name of the test.
sub run_suite
{
	my ($suite, $driver, $schedule) = @_;
	local $HaOps::DEADLINE = 1500;

	mkdir "$work/$suite" or die "$work/$suite: $!";
	my ($status, $out, $err) = $cluster->run("$drivers/$suite/$driver", '--bindir=' . pg_config('bindir'),
		'--host=' . $cluster->dir, '--port=' . $cluster->node($leader)->{port}, "--dlpath=$work",
		"--inputdir=$source/src/test/$suite", "--outputdir=$work/$suite",
		"--schedule=$source/src/test/$suite/$schedule");
	my ($count) = $out =~ /(?:All|of) (\d+) tests (?:passed|failed)/;
	my (undef, $diffs) = $cluster->run('cat', "$work/$suite/regression.diffs");

	cmp_ok($count // 0, '>', 100, "the $suite suite runs to its end") or diag("$out$err");
	my %differences = map { m{/([^/\s]+)[.]out$}m ? ($1 => $_) : () } split /^(?=diff )/m, $diffs;
	is($status, %differences ? 1 : 0, 'its exit status agrees with its differences');
	return %differences;
}

# The regression suite loads a library of its own, and older releases also load two of contrib from the same folder.
mkdir $work or die "$work: $!";
$cluster->run_ok(qw(cc -w -shared -fPIC -D_GNU_SOURCE -o), "$work/regress.so", '-I' . $ENV{HAOPS_POSTGRES_INCLUDE},
	"$source/src/test/regress/regress.c");
symlink pg_config('pkglibdir') . "/$_.so", "$work/$_.so" for qw(autoinc refint);
$cluster->sql($leader, 'CREATE EXTENSION pg_haops');

my %regress = run_suite('regress', 'pg_regress', 'parallel_schedule');

# A standby refuses a missing tablespace directory before the leader does, and in other words.
my $changed = join '', ($regress{tablespace} // '') =~ /^[-+](?![-+]{2} ).*\n/mg;
delete $regress{tablespace}
  if $changed =~ /\A-ERROR: +directory ("\S+") .*\n[+]ERROR: +member "n\d" .* \1: .*\n[+]DETAIL: .*\n[+]HINT: .*\n\z/;
is(join('', @regress{ sort keys %regress }), '', 'the regression suite has the expected output');

my %isolation = run_suite('isolation', 'pg_isolation_regress', 'isolation_schedule');
is(join('', @isolation{ sort keys %isolation }), '', 'the isolation suite has the expected output');

$cluster->until_replayed($leader, $cluster->others($leader));
$cluster->until_ready($leader);
is($cluster->leader, $leader, 'the leader has stayed');
is(join('', $cluster->log_of($_) =~ /^(.*(?:terminated by signal|PANIC: ).*\n)/mg), '', "no process of $_ has crashed")
  for $cluster->names;
done_testing();
