# R17: each promotion that fails uses up a timeline number, some hundred in an hour with a full disk. After a thousand
# the next one still succeeds. Here a history file stands for the failures.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->plain;

$cluster->stop('n1');
$cluster->run_ok('touch', $cluster->data('n1') . '/pg_wal/00000500.history');
$cluster->run_ok('pg_haops', 'create', '--data', $cluster->data('n1'), '--name', 'n1', '--cluster', 'story',
	'--address', $cluster->place('n1', 'port'), '--peer', $cluster->place('n1', 'peer'));
$cluster->start('n1');
is($cluster->until_writable, 'n1', 'it leads');
cmp_ok(hex $cluster->sql('n1', 'SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)'), '>', 0x500, 'beyond the gap');
$cluster->join_node('n2');
$cluster->run_ok('pg_haops', 'switchover', '--to', 'n2', '--data', $cluster->data('n1'));
$cluster->until_streaming('n1', 'n2');
pass('the cluster goes on');

undef $cluster;
done_testing();
