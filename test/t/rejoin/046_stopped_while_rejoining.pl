# S43: whoever stops a server while it rejoins has it stopped, at every moment: while the server shuts down, while the
# process becomes the program, while that works, and while it becomes a server again.
use strict;
use warnings;
use Test::More;
use HaOps;

my $STEPS = HaOps::amount(8, 24);
my @STOPS = ('TERM', 'INT', 'QUIT');
my $cluster = HaOps->new(nodes => 2, witnesses => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms");
my $leader = $cluster->until_writable;
my ($name) = $cluster->others($leader);
my %met;				# which program the signal found: so that a run that tested nothing is seen

sub is_program { my ($pid) = @_; return (readlink("/proc/$pid/exe") // '') =~ /pg_haops$/ }

# The program may run for a few milliseconds only, so this wait does not pause.
sub catch_program
{
	my ($pid) = @_;
	my $end = time + 10;

	while (time < $end)
	{
		return 'program' if is_program($pid);
	}
	return 'server';
}

# Most of them while one program becomes the other. If none has met the program, further ones watch for it.
for (my $step = 0; $step < $STEPS || (!($met{program} && $met{server}) && $step < 3 * $STEPS); $step++)
{
	my $after_ms = int(800 * ($step / $STEPS) ** 2);
	my $stop = $STOPS[$step % @STOPS];

	# It leads for a moment. When it gives that back, it must rejoin.
	$cluster->until_streaming($name, $leader);
	$cluster->run_ok('pg_haops', 'switchover', '--to', $name, '--data', $cluster->data($name));
	$cluster->until_streaming($leader, $name);
	my $from = length $cluster->log_of($name);
	my $pid = $cluster->postmaster($name);
	$cluster->spawn('switchover', 'pg_haops', 'switchover', '--to', $leader, '--data', $cluster->data($leader));

	if ($step < $STEPS)
	{
		$cluster->until_logged($name, qr/received (fast|immediate) shutdown request/, $from);
		$cluster->pass_time($after_ms / 1000);
		$met{ is_program($pid) ? 'program' : 'server' }++;
	}
	else
	{
		$met{ catch_program($pid) }++;
	}
	kill $stop, $pid;
	ok(eval { $cluster->until_true(sub { !$cluster->lives($pid) }, 'it has ended', 20) },
		"stopped by SIG$stop, " . ($step < $STEPS ? "$after_ms ms after the server began to end" : 'as the program'));
	$cluster->start($name);
}
ok($met{program} && $met{server}, 'the signals came to the server and to the program') or diag explain \%met;

undef $cluster;
done_testing();
