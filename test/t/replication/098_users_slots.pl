# Slots that users have made stay, whatever their names.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3);
my $wal = $cluster->dir . '/wal';

sub slot { return $cluster->sql($_[0], "SELECT restart_lsn FROM pg_replication_slots WHERE slot_name = '$_[1]'") }
sub create { return $cluster->sql($_[0], "SELECT pg_create_physical_replication_slot('$_[1]', true)") }

$cluster->sql('n1', 'CREATE EXTENSION pg_haops');
create('n2', $_) for qw(used unused pg_haops_barman);
mkdir $wal;
my $consumer = $cluster->spawn('consumer', qw(pg_receivewal --synchronous -S used -D), $wal, '-h', $cluster->dir, '-p',
	$cluster->node('n2')->{port});
$cluster->until_true(sub { $cluster->sql('n2', "SELECT state FROM pg_stat_replication") eq 'streaming' },
	'the slot has a consumer');
kill 'KILL', $consumer;
$cluster->until_true(sub { $cluster->sql('n2', 'SELECT count(*) FROM pg_stat_replication') == 0 }, 'which is away');
my $position = slot('n2', 'used');

$cluster->sql('n1', $_) for 'SELECT pg_switch_wal()', 'CHECKPOINT';
create('n1', $_) for qw(used unused);
ok($cluster->until_true(sub { slot('n2', 'unused') eq slot('n1', 'unused') }, 'it is copied'),
	"a standby's slot without a consumer gives way to the leader's");
is(slot('n2', 'used'), $position, 'one that has had a consumer stays');
ok($cluster->until_logged('n2',
		qr/slot used cannot be synchronized from the leader: this standby has its own slot/),
	'and the conflict is reported');

my $state = "SELECT state FROM haops.cluster WHERE member = 'n2'";
$cluster->until_true(sub { $cluster->sql('n1', $state) eq 'blocked' }, 'the leader knows');
$cluster->sql('n1', "SELECT pg_drop_replication_slot('used')");
$cluster->until_true(sub { $cluster->sql('n1', $state) eq 'following' }, 'the conflict is over');
for my $to (qw(n2 n1))
{
	$cluster->until_ready($to);
	$cluster->run_ok(qw(pg_haops switchover --to), $to, '--data', $cluster->data($to));
	create($to, "of_$to");
	$cluster->until_true(sub { slot('n3', "of_$to") }, "the slots of $to are copied");
}
is(slot('n1', 'used') . '|' . slot('n2', 'used'), "|$position", 'it stays its own through a switchover and back');

$cluster->stop('n3');
$cluster->run_ok(qw(pg_haops leave --member n3 --data), $cluster->data('n1'));
ok($cluster->until_true(sub { slot('n1', 'pg_haops_n3') eq '' }, 'it is dropped'), "a member's slot goes with it");
isnt(slot('n2', 'pg_haops_barman'), '', "a user's slot with the same prefix stays");

$cluster->plain_standby('old', 'n1');
create('old', 'unused');
$position = slot('old', 'unused');
$cluster->stop('old');
$cluster->run_ok('sed', '-i', '/^primary_/d', $cluster->data('old') . '/postgresql.auto.conf');
$cluster->run_ok(qw(pg_haops join --adopt --name old --data), $cluster->data('old'), '--key', $cluster->key,
	'--through', $cluster->place('n1', 'peer'), '--address', $cluster->place('old', 'port'),
	'--peer', $cluster->place('old', 'peer'));
$cluster->start('old');
$cluster->until_true(sub { slot('old', 'of_n1') }, 'the slots are copied to the adopted standby');
is(slot('old', 'unused'), $position, 'which keeps the slot that it had');

undef $cluster;
done_testing();
