# E26: a standby has the history file of the new leader's timeline and has not reached its fork, when that leader is
# lost, too. Its own timeline is no child of that one, so the others are rewound from where its WAL really ended.
use strict;
use warnings;
use Test::More;
use File::Copy qw(copy);
use HaOps;

my $cluster = HaOps->new(lossy => 1, nodes => 3, witnesses => 2,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\nautovacuum = off");
my $first = $cluster->until_writable;
my ($second, $behind) = $cluster->others($first);

sub history { return (glob $cluster->data($_[0]) . '/pg_wal/*.history')[-1] }
sub rows { return $cluster->sql_or_error($_[0], "SELECT count(*) FROM $_[1]") // '' }

$cluster->sql($first, 'CREATE TABLE t AS SELECT generate_series(1, 10)');
$cluster->until_true(sub { rows($behind, 't') eq '10' }, "$behind has the rows");
kill 'STOP', $cluster->sql($first, "SELECT pid FROM pg_stat_replication WHERE application_name = '$behind'");
$cluster->sql($first, $_) for 'INSERT INTO t TABLE t', 'CHECKPOINT', 'CREATE TABLE more ()';
$cluster->until_true(sub { rows($second, 'more') eq '0' }, "$second has more");

my $hba = $cluster->data($second) . '/pg_hba.conf';
$cluster->run_ok('sed', '-i', '1i host replication all all reject', $hba);
$cluster->sql($second, 'SELECT pg_reload_conf()');
my $worker = $cluster->ha_worker($behind);
kill 'STOP', $worker;    # or the two witnesses may elect it now
$cluster->power_off($first);
$cluster->until_writable(undef, $second);
kill 'CONT', $worker;
my $from = length $cluster->log_of($behind);
copy(history($second), $cluster->data($behind) . '/pg_wal/') or die $!;
$cluster->until_logged($behind, qr/new target timeline/, $from);
$cluster->power_off($second);

$cluster->until_writable(undef, $behind);
my $lost = hex((history($second) =~ /(\w+)\.history/)[0]);
unlike($cluster->run_ok('cat', history($behind)), qr/^$lost\t/m, 'its history has no timeline that it has not begun');
for my $name ($first, $second)
{
	$cluster->begin_start($name);
	$cluster->until_streaming($name, $behind);
	is(rows($name, 't'), '10', "$name has the rows of the leader");
}

undef $cluster;
done_testing();
