# major-upgrade.pl: what bench/major-upgrade runs. See bench/README.md.
use strict;
use warnings;
use Carp;
use File::Path qw(remove_tree);
use Getopt::Long;
use HaMajor;
use HaPoolerLoad;
use JSON::PP ();
use List::Util qw(max sum);
use Time::HiRes qw(time);

my %option = (scales => '10,100', rounds => 3);
GetOptions(\%option, 'scales=s', 'rounds=i', 'json') or exit 2;

my $CLIENTS = 8;
my $RATE = 200;
my $WARM_S = 5;
my $old = HaMajor::programs($HaMajor::OLD);
my $new = HaMajor::programs($HaMajor::NEW);

sub median
{
	my (@values) = @_;

	return (sort { $a <=> $b } @values)[ $#values / 2 ];
}

sub lines_of
{
	my ($path) = @_;

	open(my $file, '<', $path) or croak "$path: $!";
	my @lines = <$file>;
	close $file;
	return @lines;
}

sub fill
{
	my ($cluster, $scale) = @_;

	return $cluster->run_ok("$new/pgbench", '-iq', '-s', $scale, '-h', $cluster->dir,
		'-p', $cluster->node('n1')->{port}, 'postgres');
}

sub begin_load
{
	my ($cluster, $conninfo) = @_;
	my $pid = $cluster->spawn('pgbench', "$new/pgbench", qw(-n -N -T 3600 -l), '--log-prefix', $cluster->dir . '/acks',
		'-c', $CLIENTS, '-R', $RATE, $conninfo);

	$cluster->pass_time($WARM_S);
	return $pid;
}

# SIGALRM ends pgbench as its own time limit does. The result has the time of each acknowledgement.
sub end_load
{
	my ($cluster, $pid) = @_;

	kill 'ALRM', $pid;
	$cluster->until_true(sub { !$cluster->lives($pid) }, 'pgbench has ended');
	my @times = sort { $a <=> $b } map { $_->[4] + $_->[5] / 1e6 } grep { $_->[2] =~ /^\d+$/ } map { [split] }
	  map { lines_of($_) } glob($cluster->dir . '/acks.*');
	return @times;
}

sub measure_cluster
{
	my ($scale) = @_;
	my $cluster = HaMajor->new(nodes => 3, sync => 1);
	my ($pooler) = HaPoolerLoad::prepare($cluster, {});

	fill($cluster, $scale);
	$cluster->until_replayed('n1', qw(n2 n3));
	$cluster->until_ready('n1');
	my $load = begin_load($cluster, $pooler->conninfo);
	my $began = time;
	$cluster->upgrade_ok('n1', $HaMajor::NEW);
	$cluster->upgrade_ok('n2', $HaMajor::NEW);
	$cluster->upgrade_ok('n3', $HaMajor::NEW, '--finish');
	my $total = time - $began;
	$cluster->until_ready('n1');
	my @times = end_load($cluster, $load);
	my $log = $cluster->log_of('pgbench');
	my %result = (
		write_gap_s => max(map { $times[$_] - $times[ $_ - 1 ] } 1 .. $#times),
		total_s => $total,
		acks => scalar @times,
		lost_acks => max(0, @times - $cluster->sql('n1', 'SELECT count(*) FROM pgbench_history')),
		client_errors => scalar(() = $log =~ /client \d+ .*aborted/g) + ($log =~ /failed transactions: (\d+)/)[0]);

	$pooler->stop;
	$cluster->end;
	remove_tree($cluster->dir, { keep_root => 1 });
	return \%result;
}

# The new directory and a checkpoint come before the stop, as in our command.
sub measure_bare
{
	my ($scale) = @_;
	local $ENV{PATH} = "$old:$ENV{PATH}";
	my $server = HaMajor->plain(initdb => ['--data-checksums']);
	my ($dir, $port) = ($server->dir, $server->node('n1')->{port});

	fill($server, $scale);
	$server->run_ok("$new/initdb", '-D', "$dir/new", qw(-A trust -U postgres --no-locale -E UTF8));
	my $load = begin_load($server, "host=$dir port=$port dbname=postgres");
	$server->sql('n1', 'CHECKPOINT');
	my $began = time;
	$server->stop('n1');
	$server->run_ok('env', '-C', $dir, "$new/pg_upgrade", '--link', '-b', $old, '-d', $server->data('n1'), '-D',
		"$dir/new", '-p', HaOps::free_port(), '-P', HaOps::free_port());
	$server->{data}{n1} = "$dir/new";
	$server->run_ok('pg_ctl', '-D', "$dir/new", '-l', "$dir/new.log", '-o', "-p $port -k $dir", 'start');
	$server->sql('n1', 'UPDATE pgbench_branches SET bbalance = 0');
	my $gap = time - $began;

	end_load($server, $load);
	$server->end;
	remove_tree($dir, { keep_root => 1 });
	return $gap;
}

sub measure
{
	my ($scale) = @_;
	my (@ours, @bare);

	for my $round (1 .. $option{rounds})
	{
		push @ours, measure_cluster($scale);
		push @bare, measure_bare($scale);
		printf STDERR "scale %d, round %d: %.2f s, bare %.2f s\n", $scale, $round, $ours[-1]{write_gap_s}, $bare[-1];
	}
	my %result = (scale => 0 + $scale, rounds => 0 + $option{rounds}, bare_gap_s => median(@bare));
	for my $key (qw(acks lost_acks client_errors))
	{
		$result{$key} = sum(map { $_->{$key} } @ours);
	}
	for my $key (qw(write_gap_s total_s))
	{
		$result{$key} = median(map { $_->{$key} } @ours);
	}
	$result{added_s} = $result{write_gap_s} - $result{bare_gap_s};
	$result{$_} = 0 + sprintf('%.2f', $result{$_}) for grep { /_s$/ } keys %result;
	return \%result;
}

my $failed = 0;
for my $scale (split /,/, $option{scales})
{
	my $result = measure($scale);

	print $option{json} ? JSON::PP->new->canonical->encode($result) : join(', ', map { "$_ $result->{$_}" }
		sort keys %$result), "\n";
	$failed ||= $result->{lost_acks} || $result->{client_errors};
}
exit($failed ? 1 : 0);
