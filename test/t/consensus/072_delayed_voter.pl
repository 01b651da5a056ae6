# R14: a delayed standby votes after its restart, although it has not found the end of its WAL.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 3, sync => 1);

$cluster->sql('n3', $_) for "ALTER SYSTEM SET recovery_min_apply_delay = '1h'", 'SELECT pg_reload_conf()';
$cluster->until_true(sub {
		$cluster->sql('n1', 'CREATE TABLE t (); DROP TABLE t');
		return $cluster->sql('n3', "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'RecoveryApplyDelay'") &&
		  $cluster->sql('n1', 'SHOW synchronous_standby_names') !~ /n3/;
	}, 'n3 is delayed');
$cluster->stop('n3');
$cluster->start('n3');
$cluster->until_synchronous('n2');
$cluster->power_off('n1');
is($cluster->until_writable(25, 'n2'), 'n2', 'the other standby is elected');

undef $cluster;
done_testing();
