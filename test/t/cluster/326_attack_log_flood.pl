# An ordinary role writes to the log faster than its disk takes it. That is no log that hangs: the leader stays.
use strict;
use warnings;
use HaOps;
use POSIX ();
use Test::More;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => 'pg_haops.stall_limit = 3s');
my $dir = $cluster->dir;

POSIX::mkfifo("$dir/slow", 0600) or die $!;
$cluster->spawn('disk', 'perl', '-e',
	'open(LOG, "+<", shift); while ($n = sysread(LOG, $_, 65536)) { select(undef, undef, undef, $n / 5e6) }',
	"$dir/slow");
for my $name ($cluster->names)
{
	$cluster->sql($name, "ALTER SYSTEM SET $_")
	  for 'logging_collector = on', "log_directory = '$dir'", "log_filename = 'slow'", 'log_rotation_size = 0';
	$cluster->stop($name);
	$cluster->start($name);
}
my $leader = $cluster->until_writable;
$cluster->until_streaming($cluster->others($leader), $leader);
$cluster->sql($leader, 'CREATE ROLE eve');
my $term = $cluster->status($leader)->{term};
my $end = $cluster->sql($leader, "SELECT now() + '8 s'");
my @clients = map {
	$cluster->client($leader, "SET ROLE eve; DO \$\$BEGIN WHILE clock_timestamp() < '$end' LOOP
		RAISE LOG '%', repeat('x', 300000); END LOOP; END\$\$")
} 1 .. 8;
$cluster->pass_time(9);
is($cluster->until_writable, $leader, 'the leader stays');
is($cluster->status($leader)->{term}, $term, 'in its term');

undef $cluster;
done_testing();
