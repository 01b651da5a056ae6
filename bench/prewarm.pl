#
# prewarm.pl: what bench/prewarm measures. Two nodes hand over to each other, with and without the setting in turns.
#
use strict;
use warnings;
use Getopt::Long;
use HaOps;
use JSON::PP;
use List::Util qw(max);

my $SECONDS = 5;
my $SETTLE_S = 60;    # This is the time between the standby's start and the failover, for both settings.
my $MB_FOR_SCALE = 20;
my $WARM_RUNS = 3;    # A disturbed run before the fault would flatter the ratio, so the best one counts.

my ($scale, $rounds, $json, $only_on) = (100, 1);
GetOptions('scale=i' => \$scale, 'rounds=i' => \$rounds, json => \$json, 'only-on' => \$only_on) or exit 2;
my $cluster = HaOps->new(nodes => 2, witnesses => 1,
	options => 'shared_buffers = ' . $MB_FOR_SCALE * $scale . "MB\nmax_wal_size = 4GB\n");
my ($leader, $standby) = qw(n1 n2);
my %shares;

sub median { my @sorted = sort { $a <=> $b } @_; return ($sorted[ $#sorted / 2 ] + $sorted[ @sorted / 2 ]) / 2 }

sub pgbench
{
	return $cluster->run_ok('pgbench', '-h', $cluster->dir, '-p', $cluster->node($leader)->{port}, @_, 'postgres');
}

sub read_rate { return (pgbench(qw(-n -S -M prepared -c 4 -T), @_) =~ /^tps = ([\d.]+)/m)[0] }

sub blocks_read { return $cluster->sql($_[0], q{SELECT blks_read FROM pg_stat_database WHERE datname = 'postgres'}) }

# Both nodes share the machine's page cache, which a standby of its own would not have filled.
sub start_cold
{
	my ($setting) = @_;

	$cluster->sql($standby, "ALTER SYSTEM SET pg_haops.prewarm = $setting");
	$cluster->stop($standby);
	$cluster->run_ok('sync');
	$cluster->run_ok('find', $cluster->data($standby) . '/base',
		qw(-type f -size +1M -exec dd if={} iflag=nocache count=0 status=none ;));
	$cluster->start($standby);
	$cluster->until_streaming($standby, $leader);
	return;
}

sub hand_over
{
	my ($fault) = @_;

	if ($fault eq 'switchover')
	{
		$cluster->run_ok(qw(pg_haops switchover --data), $cluster->data($leader));
	}
	else
	{
		$cluster->power_off($leader);
	}
	($leader, $standby) = ($standby, $leader);
	$cluster->until_writable(undef, $leader);
	return;
}

sub measure
{
	my ($fault, $setting) = @_;

	$cluster->sql($leader, q{SELECT pg_prewarm('pgbench_accounts'), pg_prewarm('pgbench_accounts_pkey')});
	start_cold($setting);
	read_rate($SETTLE_S, '-R', 200);
	my @warm = map { read_rate($SECONDS) } 1 .. $WARM_RUNS;
	my $blocks = blocks_read($standby);
	hand_over($fault);
	my $rate = read_rate($SECONDS);
	push @{ $shares{"${fault}_$setting"} }, $rate / max(@warm);
	printf STDERR "%s of %s, prewarm %s: %.0f reads a second after %s; %d blocks were not in the buffers\n", $fault,
	  $standby, $setting, $rate, join(', ', map { int } @warm), blocks_read($leader) - $blocks;
	$cluster->start($standby) if $fault eq 'kill';
	$cluster->until_streaming($standby, $leader);
	return;
}

pgbench(qw(-i -q -I dtGvp -s), $scale);
$cluster->sql($leader, $_) for 'CREATE EXTENSION pg_prewarm', 'CHECKPOINT';
$cluster->until_replayed($leader, $standby);

# In this order each node leads once with each setting, so a slower node favours neither.
for (1 .. $rounds)
{
	measure('switchover', $_) for grep { !$only_on || $_ eq 'on' } qw(on off);
	measure('kill', $_) for grep { !$only_on || $_ eq 'on' } qw(off on);
}
my %result = map { ("${_}_ratio" => 0 + sprintf('%.2f', median(@{ $shares{$_} }))) } keys %shares;
print $json ? JSON::PP->new->canonical->encode(\%result) . "\n" : map { "$_ $result{$_}\n" } sort keys %result;
