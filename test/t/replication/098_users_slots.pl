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
create('n1', 'pg_haops_barman');
create('n2', $_) for qw(used unused);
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
ok($cluster->until_logged('n2', qr/slot used does not follow the leader: this standby has a slot of its own/),
	'and the conflict is reported');

$cluster->stop('n3');
$cluster->run_ok(qw(pg_haops leave --member n3 --data), $cluster->data('n1'));
ok($cluster->until_true(sub { slot('n1', 'pg_haops_n3') eq '' }, 'it is dropped'), "a member's slot goes with it");
isnt(slot('n1', 'pg_haops_barman'), '', "a user's slot with the same prefix stays");

undef $cluster;
done_testing();
