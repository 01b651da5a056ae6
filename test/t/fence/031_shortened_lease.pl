# R22: an answer is held back under a long lease. Then the election timeout is lowered and new voters come, who never
# promised the long one. The answer must not leave when they have elected another leader.
use strict;
use warnings;
use Test::More;
use HaOps;

$SIG{PIPE} = 'IGNORE';
my $cluster = HaOps->new(nodes => 1, options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms");
my ($holder, $client) = map { $cluster->session($cluster->until_writable) } 1, 2;

sub alter
{
	$cluster->sql('n1', $_) for "ALTER SYSTEM $_[0]", 'SELECT pg_reload_conf()';
	return $cluster->pass_time(1);
}

$holder->do('CREATE TABLE t (i int); SELECT pg_advisory_lock(7)');
alter("SET pg_haops.election_timeout = '60s'");
$client->begin('DO $$ BEGIN INSERT INTO t VALUES (1); COMMIT; PERFORM pg_advisory_lock_shared(7); END $$');
$client->until_waiting('Lock');
alter('RESET pg_haops.election_timeout');
$cluster->join_node('n2');
$cluster->join_witness('w1');
$cluster->until_streaming('n2', 'n1');
$cluster->pass_time(2);

# The worker that would end the sessions is held up as well.
my $maintenance = `pgrep -P @{[ $cluster->postmaster('n1') ]} -f 'pg_haops maintenance'`;
my @workers = ($cluster->ha_worker('n1'), $maintenance + 0 || die 'no maintenance worker');
kill 'STOP', @workers;
$cluster->until_writable(30, 'n2');
$holder->do('SELECT pg_advisory_unlock(7)');
isnt($client->error, '', 'the old leader does not acknowledge it');
kill 'CONT', @workers;

undef $cluster;
done_testing();
