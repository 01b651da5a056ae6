# A standby whose replication slots are all taken has none for a node that joins, and as the leader could not send it
# WAL. That is said beforehand, and another one is elected; or, if it leads all the same, what to do.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1);
my @at_n2 = ('--data', $cluster->data('n2'));
my $told = qr/^n2: all its replication slots are in use, and a member needs one\n.*pg_drop_replication_slot/m;

sub says { return ($cluster->run('pg_haops', 'status', @at_n2))[1] }
sub until_told { return $cluster->until_true(sub { says() =~ $told }, 'status tells it') }

my $count = 1;
$count++ while defined $cluster->sql_or_error('n2', "SELECT pg_create_physical_replication_slot('local_$count')");
$cluster->join_node('n3');
until_told();
isnt(($cluster->run('pg_haops', 'switchover', '--to', 'n2', @at_n2))[0], 0, 'no switchover goes to it');

$cluster->until_synchronous('n2', 'n3');
$cluster->sql('n3', $_) for "ALTER SYSTEM SET recovery_min_apply_delay = '1ms'", 'SELECT pg_reload_conf()';
$cluster->pass_time(1);
$cluster->power_off('n1');
$cluster->until_logged('n2', qr/was promoted/);
until_told();
$cluster->sql('n2', "SELECT pg_drop_replication_slot('local_1')");
$cluster->until_streaming('n3', 'n2');
pass('as the leader it names the way out');

$cluster->stop('n3');
unlink $cluster->data('n3') . '/pg_haops/pgsql_tmp/passfile' or die $!;
$cluster->start('n3');
$cluster->until_streaming('n3', 'n2');
pass('a passfile that is missing is written again');

undef $cluster;
done_testing();
