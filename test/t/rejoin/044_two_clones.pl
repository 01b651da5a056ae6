# Two standbys come back together, and both need a clone. They copy the leader one after the other, also when
# the first try has failed.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3, witnesses => 2,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.auto_clone = on\n"
	  . "max_slot_wal_keep_size = 16MB\nwal_keep_size = 0\nmin_wal_size = 32MB\nmax_wal_size = 32MB");
my $dir = $cluster->dir;

$cluster->until_streaming($_, 'n1') for qw(n2 n3);
$cluster->stop($_) for qw(n2 n3);
$cluster->sql('n1', $_) for ("SELECT pg_logical_emit_message(true, '', ''), pg_switch_wal()", 'CHECKPOINT') x 6;
$cluster->replace_program('pg_basebackup',
	"mkdir $dir/failed 2>/dev/null && exit 1\n" .
	"echo begin >>$dir/copies.log; \"\$real\" \"\$@\" -r 8M || exit; echo end >>$dir/copies.log; exit");
$cluster->begin_start($_) for qw(n2 n3);
$cluster->until_streaming($_, 'n1') for qw(n2 n3);
is($cluster->log_of('copies'), "begin\nend\n" x 2, 'one at a time');

undef $cluster;
done_testing();
