# S43: what a rewind needs of the member itself. The last common checkpoint began in a segment that the leader no longer
# has; and tries that were cut off have shortened a table and filled it again, from a source that is lost then.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(lossy => 1, nodes => 3, witnesses => 2, options => "pg_haops.election_timeout = 1s\n"
	  . "pg_haops.heartbeat_interval = 100ms\nautovacuum = off\nwal_keep_size = 0");
my $tries = $cluster->dir . '/tries';
my $old = $cluster->until_writable;

$cluster->sql($old, $_) for 'CREATE TABLE t AS SELECT generate_series(1, 1000) AS i', 'VACUUM FREEZE t';

# A checkpoint that is spread, over the end of a segment.
my $spread = $cluster->client($old, "SELECT pg_backup_start('spread', false)");
$cluster->until_true(sub {
		$cluster->sql($old, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'CheckpointWriteDelay'")
	}, 'it writes');
$cluster->sql($old, $_) for 'CREATE TABLE first ()', 'SELECT pg_switch_wal()';
$spread->{run}->finish;
my $redo = $cluster->sql($old, 'SELECT redo_wal_file FROM pg_control_checkpoint()');
$cluster->sql($old, 'CREATE TABLE last ()');
$cluster->until_true(sub { defined $cluster->sql_or_error($_, 'TABLE last') }, 'replayed') for $cluster->others($old);
kill 'STOP', split ' ', $cluster->sql($old, "SELECT string_agg(pid::text, ' ') FROM pg_stat_replication");
$cluster->sql($old, 'CREATE TABLE lost ()');
$cluster->power_off($old);

my $source = $cluster->until_writable(undef, $cluster->others($old));
my ($next) = grep { $_ ne $source } $cluster->others($old);
$cluster->until_streaming($next, $source);
$cluster->stop($next);
$cluster->sql($source, $_) for 'DELETE FROM t', 'VACUUM t', 'CHECKPOINT';
$cluster->replace_program('pg_rewind', qq{[[ "\$*" = *--dry-run* ]] || { "\$real" "\$@"; echo >>$tries; exit 1; }});
$cluster->begin_start($old);
$cluster->until_true(sub { -s $tries }, 'the first try');
$cluster->sql($source, $_) for 'INSERT INTO t SELECT -generate_series(1, 1000)', 'VACUUM FREEZE t', 'CHECKPOINT';
$cluster->until_true(sub { (-s $tries) > 1 }, 'the second try');
$cluster->power_off($source);

$cluster->start($next);
$cluster->until_writable(undef, $next);
$cluster->sql($next, 'CHECKPOINT');
unlink $cluster->data($next) . "/pg_wal/$redo";
$cluster->replace_program('pg_rewind');
$cluster->until_streaming($old, $next);
pass('it follows, without the WAL of the redo point on the leader');
is($cluster->sql($old, 'SELECT sum(i) FROM t'), '500500', 'and has no rows of the lost source');

undef $cluster;
done_testing();
