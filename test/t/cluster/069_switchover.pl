# A planned switchover under load costs no rewind: the old leader follows at once, and the cluster has its spare again.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 3, options => "autovacuum_naptime = 1s\nautovacuum_vacuum_scale_factor = 0.001");
my $leader = $cluster->until_writable;
$cluster->until_streaming($_, $leader) for $cluster->others($leader);
$cluster->run_ok('pgbench', '-h', $cluster->dir, '-p', $cluster->node($leader)->{port}, qw(-i -q -s 10 postgres));

my $from = { map { $_ => length $cluster->log_of($_) } $cluster->names };
for my $round (1 .. HaOps::amount(2, 4))
{
	my ($target) = $cluster->others($leader);
	$cluster->until_replayed($leader, $cluster->others($leader));
	$cluster->until_ready($leader);
	my @load = map { IPC::Run::start(['pgbench', '-h', $cluster->dir, '-p', $cluster->node($leader)->{port},
				'-n', '-c', 2, '-T', 60, @$_, 'postgres'], '<', \undef, '>', \my $out, '2>', \my $err) } ['-N'], ['-S'];
	$cluster->pass_time(2);
	$cluster->run_ok('pg_haops', 'switchover', '--to', $target, '--data', $cluster->data($leader));
	$cluster->until_streaming($leader, $target);
	$_->finish for @load;
	$leader = $target;
}
my $rewinds = 0;
$rewinds += () = substr($cluster->log_of($_), $from->{$_}) =~ /pg_haops rejoin: rewinding/g for $cluster->names;
is($rewinds, 0, 'no rewind in four switchovers');

undef $cluster;
done_testing();
