# The WAL that the leader writes during a rewind is fetched after it. A fetch that fails goes on where it was; when the
# leader has removed that WAL, the member is cloned.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(lossy => 1, nodes => 2, witnesses => 1, options => <<'CONF');
pg_haops.election_timeout = 1s
pg_haops.heartbeat_interval = 100ms
pg_haops.auto_clone = on
CONF
my $dir = $cluster->dir;

# Returns the member that is being rewound, and the leader. pg_rewind begins when the leader has written five segments.
sub diverge
{
	my $old = $cluster->until_writable;
	my ($new) = $cluster->others($old);
	my $psql = `sh -c 'command -v psql'` =~ s/\n//r . " -XAtq -h $dir -p " . $cluster->node($new)->{port} . ' postgres';

	$cluster->until_streaming($new, $old);
	$cluster->run_ok('pg_haops', 'status', '--wait', 60, '--data', $cluster->data($old));
	kill 'STOP', $cluster->sql($old, 'SELECT pid FROM pg_stat_replication');
	$cluster->sql($old, 'CREATE TABLE lost (i int)');
	$cluster->power_off($old);
	$cluster->until_writable(undef, $new);
	$cluster->replace_program('pg_rewind', <<~"END");
		[[ "\$*" = *--dry-run* ]] || for i in 1 2 3 4 5; do
			PGOPTIONS= $psql -c "SELECT pg_logical_emit_message(true, 'a', 'b')" -c 'SELECT pg_switch_wal()'
		done
		exec "\$real" "\$@"
		END
	return ($old, $new);
}

# Each try brings two segments.
my ($old, $new) = diverge();
$cluster->replace_program('pg_receivewal', <<'END');
"$real" "$@" || exit
ls -d "$2"/000000??0???????0???????* | tail -n +4 | grep . | xargs rm 2>/dev/null && exit 1
exit 0
END
$cluster->begin_start($old);
$cluster->until_streaming($old, $new);
like($cluster->log_of($old), qr/could not fetch the latest WAL.*could not fetch the latest WAL/s,
	'a fetch that is cut off again and again ends');
unlike($cluster->log_of($old), qr/cloning from/, 'without a clone');

($old, $new) = diverge();
my $needed = $cluster->sql($new, "SELECT pg_walfile_name(pg_current_wal_lsn())");
$cluster->replace_program('pg_receivewal',
	'rm -f ' . $cluster->data($new) . '/pg_wal/????????' . substr($needed, 8) . '*; exec "$real" "$@"');
$cluster->begin_start($old);
$cluster->until_logged($old, qr/no longer has the WAL that this member needs.*cloning from $new/s);
$cluster->until_streaming($old, $new);
pass('WAL that is gone meanwhile needs a clone');

undef $cluster;
done_testing();
