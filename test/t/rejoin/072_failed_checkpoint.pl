# E9b: a rewind waits for the new leader's first checkpoint, and in strict mode all writes wait for that rewind. So a
# checkpoint that fails is asked for again. The crash recovery before the rewind takes the memory that the WAL needs.
use strict;
use warnings;
use Test::More;
use HaOps;

$SIG{PIPE} = 'IGNORE';
my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1, options => 'checkpoint_timeout = 30min');
my $old = $cluster->until_writable;
my ($new) = $cluster->others($old);
my $folder = $cluster->data($new) . '/pg_logical/snapshots';

$cluster->sql($old, $_) for 'CREATE EXTENSION pg_haops', 'CREATE TABLE t (i int)', 'SELECT haops.set_sync(1, 1)';
kill 'STOP', $cluster->sql($old, 'SELECT pid FROM pg_stat_replication');
my $writer = $cluster->session($old);
$writer->begin('INSERT INTO t VALUES (1)');
$writer->until_waiting('SyncRep');
chmod 0, $folder;
$cluster->power_off($old);
$cluster->until_logged($new, qr/ERROR:  could not open directory "pg_logical/);
$cluster->pass_time(3);    # the promotion asks for one, too
chmod 0700, $folder;
$cluster->begin_start($old);
is($cluster->until_writable(60, $new), $new, 'after a checkpoint has failed the cluster takes writes again');

undef $cluster;

# A leader is lost before its first checkpoint. Thousands of places for prepared transactions would take 2 GB.
$cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 0, options => 'max_locks_per_transaction = 1024');
$old = $cluster->until_writable;
($new) = $cluster->others($old);
kill 'STOP', $cluster->sql($new, "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'");
$cluster->stop($old);
$cluster->until_writable(60, $new);
$cluster->sql($new, "BEGIN; CREATE TABLE t (); PREPARE TRANSACTION 'p'");
$cluster->power_off($new);
$cluster->start($old);
$cluster->until_writable(60, $old);
my (undef, @said) = $cluster->run('prlimit', '--as=1500000000', 'pg_haops', 'rejoin', '--data', $cluster->data($new));
like("@said", qr/crash recovery first.*the data directory is ready to start as a standby/s,
	'it is rewound on a small machine');

undef $cluster;
done_testing();
