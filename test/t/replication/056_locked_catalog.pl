# S94, E45: strict synchronous mode. A commit waits for the only standby, with a lock that this standby needs to log in.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1);
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);

$cluster->sql($leader, $_) for 'CREATE EXTENSION pg_haops', 'SELECT haops.set_sync(1, 1)';
for my $catalog ('pg_class', 'pg_authid')
{
	my $from = length $cluster->log_of($leader);
	my $postmaster = $cluster->postmaster($leader);
	my ($out, $err) = ('', '');

	$cluster->stop($standby);
	my $client = IPC::Run::start(
		[ 'psql', '-X', '-h', $cluster->dir, '-p', $cluster->node($leader)->{port}, '-d', 'postgres',
			'-c', "VACUUM FULL $catalog" ], '<', \undef, '>', \$out, '2>', \$err);
	$cluster->until_true(sub { `ps -o args= --ppid $postmaster` =~ /VACUUM waiting for/ }, 'its commit waits');
	$cluster->run_ok('pg_haops', 'rejoin', '--clone', '--data', $cluster->data($standby)) if $catalog eq 'pg_class';
	$cluster->begin_start($standby);
	$cluster->until_true(sub { substr($cluster->log_of($leader), $from) =~ /blocks other processes/ }, 'it is ended');
	$client->finish;
	is($out, '', "VACUUM FULL $catalog is not acknowledged");
	$cluster->until_streaming($standby, $leader);
	is($cluster->until_writable, $leader, 'the standby is back, and the leader takes writes');
}

# The commit has a weak lock only, and the strong one waits behind it.
my $processes = 'ps -o args= --ppid ' . $cluster->postmaster($leader);
$cluster->sql($leader, "BEGIN; CREATE ROLE prepared; PREPARE TRANSACTION 'p'");
for my $statement ("COMMIT PREPARED 'p'", 'CREATE ROLE app')
{
	my ($writer, $locker) = map { $cluster->session($leader) } 1, 2;

	$cluster->stop($standby);
	$writer->begin($statement);
	$cluster->until_true(sub { `$processes` =~ /(PREPARED|ROLE) waiting for/ }, 'its commit waits');
	$locker->begin('VACUUM FULL pg_authid');
	$cluster->until_true(sub { `$processes` =~ /VACUUM waiting/ }, 'the lock waits');
	$cluster->begin_start($standby);
	$cluster->until_streaming($standby, $leader);
	pass("the standby comes back past a queue of locks behind $statement");
}

undef $cluster;
done_testing();
