# A server without ssl sends alerts, and becomes a cluster with create --no-tls. test/matrix/source runs this on a
# PostgreSQL that was built without OpenSSL.
use strict;
use warnings;
use File::Path qw(make_path);
use HaBackup;
use HaReceiver;
use Test::More;

my $cluster = HaOps->plain(options => "shared_preload_libraries = 'pg_haops'\npg_haops.max_failover_loss = -1");
my $has_openssl = $cluster->sql('n1', 'SHOW ssl_library') ne '';
my $receiver = HaReceiver->new(secret_feishu => 'secret', token => 'token');
my $rows = q{SELECT string_agg(id::text, ' ' ORDER BY id) FROM t};
my @create = (qw(pg_haops create --name n1 --cluster story --data), $cluster->data('n1'),
	'--address', $cluster->place('n1', 'port'), '--peer', $cluster->place('n1', 'peer'));

umask oct 77;
make_path($cluster->state_file('n1', 'channels'));
HaBackup::write_file($cluster->state_file('n1', 'channels/ops.conf'),
	"type = feishu\nurl = " . $receiver->url('feishu', 'token') . "\nsecret = secret\nlocal = on\n");
$cluster->sql('n1', 'CREATE EXTENSION pg_haops');
is($cluster->sql('n1', q{SELECT delivered FROM haops.test_alert('ops')}), 't', 'a single server sends a Feishu card');

my ($status, $out, $err) = $cluster->run(@create, '--dry-run');
like("$status $out$err", $has_openssl ? qr/^0 .*ssl = 'on'/s : qr/^1 .*without OpenSSL.*--no-tls/s,
	'by default, a cluster gets TLS or is refused');
unlike($cluster->run_ok(@create, '--dry-run', '--no-tls'), qr/ssl =/, '--no-tls leaves ssl alone');
HaBackup::write_file($cluster->dir . '/key', 'a4' x 32 . "\n");
like(($cluster->run(@create, '--dry-run', '--no-tls', '--key', $cluster->dir . '/key'))[2],
	qr/the key belongs to a cluster that was created without --no-tls/, 'an ordinary key never works without TLS');

$cluster->stop('n1');
$cluster->run_ok(@create, '--no-tls', '--sync', 0);
$cluster->start('n1');
$cluster->until_writable;
$cluster->join_node('n2');
$cluster->join_witness('w1');
$cluster->until_ready('n1');
is($cluster->sql('n2', 'SHOW ssl'), 'off', 'join needs no option, and the cluster is ready');
like(($cluster->run(@create, '--dry-run', '--key', $cluster->key))[2],
	qr/the key belongs to a cluster that was created with --no-tls/, 'its key does not turn TLS off for a new cluster');
like(($cluster->run(qw(pg_haops doctor --data), $cluster->data('n2')))[1], qr/not encrypted/, 'doctor says so');
$cluster->run_ok(qw(pg_haops rotate-key --data), $cluster->data('n1'));

my $backup = HaBackup->new($cluster);
$backup->start('--drill-every', 'never');
$backup->until_good(1);
$cluster->sql('n1', 'INSERT INTO t VALUES (1)');
$backup->until_received;
is($cluster->sql('n1', 'SELECT count(*) FROM pg_stat_replication JOIN pg_stat_ssl USING (pid) WHERE NOT ssl'),
	2, 'after a new key, the standby and a backup server stream without TLS');
$backup->stop;
$cluster->until_replayed('n1', 'n2');
$cluster->until_ready('n1');

# Row 2 stays on n1, which makes the rewind necessary.
kill 'STOP', $cluster->sql('n1', q{SELECT pid FROM pg_stat_replication WHERE application_name = 'n2'});
$cluster->sql('n1', 'INSERT INTO t VALUES (2)');
$cluster->power_off('n1');
is($cluster->until_writable, 'n2', 'the standby takes over');
$cluster->sql('n2', 'INSERT INTO t VALUES (3)');
$cluster->start('n1');
$cluster->until_streaming('n1', 'n2');
$cluster->until_replayed('n2', 'n1');
is($cluster->sql('n1', $rows), '1 3', 'the old leader is rewound');
$cluster->until_ready('n2');
$cluster->run_ok(qw(pg_haops switchover --to n1 --data), $cluster->data('n2'));
is($cluster->until_writable, 'n1', 'and can lead again');
done_testing();
