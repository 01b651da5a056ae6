# E24: the old leader loses its power in the midst of a record that crosses the end of a segment, with the first part
# flushed. As a standby it would ask for the next segment, and tell that it holds all before. It counts for nothing
# until it has the new leader's WAL, and gets it: when that one is lost, it leads with every row.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\nautovacuum = off");
my $old = $cluster->until_writable;
my ($new) = $cluster->others($old);
my $segment = 16 << 20;
my $quiet = $ENV{HAOPS_QUIET_LEADER};    # 099_torn_record_quiet.pl

sub left { return $segment - $cluster->sql($old, "SELECT (pg_current_wal_insert_lsn() - '0/0')::bigint % $segment") }
sub emit { return $cluster->sql($old, "SELECT pg_logical_emit_message(true, 'filler', repeat('x', $_[0]))") }

$cluster->sql($old, $_) for 'CREATE TABLE t (i int)', 'INSERT INTO t VALUES (1)', 'SELECT pg_switch_wal()',
	'CHECKPOINT';
$cluster->until_streaming($new, $old);
emit(int((left() - 200_000) * 0.99));
while ((my $left = left()) > 55_000) { emit($left > 90_000 ? $left - 80_000 : 3000) }
$cluster->until_true(sub {
		$cluster->sql($old, 'SELECT replay_lsn = pg_current_wal_lsn() FROM pg_stat_replication') eq 't'
	}, "$new has all");

my $next = $cluster->sql($old, "SELECT pg_walfile_name(pg_current_wal_insert_lsn() + $segment)");
my $before = $cluster->sql($old, 'SELECT pg_current_wal_lsn()');
# The second part is flushed here, and taken back below. A watermark behind it would rightly ask for a clone (S90).
kill 'STOP', $cluster->maintenance_worker($old), split /\n/, $cluster->sql($old, 'SELECT pid FROM pg_stat_replication');
my $client = $cluster->client($old, "SELECT pg_logical_emit_message(true, 'long', repeat('a', 80000))");
$cluster->until_true(sub { $cluster->sql($old, "SELECT pg_current_wal_flush_lsn() - '$before' > 80000") eq 't' },
	'it is written');
kill 'KILL', $cluster->pids($old);
$cluster->until_true(sub { !$cluster->postmaster($old) }, "$old has lost its power");
eval { $client->{run}->finish };
my $file = $cluster->data($old) . "/pg_wal/$next";
truncate $file, 0 or die $!;    # was not flushed
truncate $file, $segment or die $!;

is($cluster->until_writable(undef, $new), $new, "$new leads");
$cluster->sql($new, "INSERT INTO t VALUES ($_)") for 2 .. 5;
$cluster->sql($new, "SELECT pg_logical_emit_message(true, 'beyond the segment', repeat('b', 200000))") if !$quiet;
my $from = length $cluster->log_of($old);
$cluster->start($old);
$cluster->until_true(sub { ($cluster->sql_or_error($old, 'SELECT count(*) FROM t') // '') eq '5' },
	"$old has all rows");
pass("$old follows it, and has all rows");
my $behind = sprintf('0/%X', hex(substr($next, 16)) * $segment);
unlike(substr($cluster->log_of($old), $from), qr/streaming (?:WAL from primary )?at $behind /,
	'no receiver has started behind the gap');
$cluster->until_streaming($old, $new);
$cluster->until_true(sub {
		($cluster->run('pg_haops', 'status', '--data', $cluster->data($new)))[1] =~ /commits wait for 1 of 1/ },
	'it counts');
$cluster->until_synchronous($old);
$cluster->sql($new, 'INSERT INTO t VALUES (6)');
kill 'KILL', $cluster->pids($new);
is($cluster->until_writable(undef, $old), $old, "$old leads when that one is lost");
is($cluster->sql($old, 'SELECT count(*) FROM t'), '6', 'with every row');

undef $cluster;
done_testing();
