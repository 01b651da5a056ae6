# Faults of etcd, alone and together with the loss of a server. Default timeouts.
use strict;
use warnings;
use Test::More;
use HaBackup;
use HaEtcd;
use HaWriter;

my $dir = File::Temp::tempdir(CLEANUP => 1);
my $etcd = HaEtcd->new(dir => $dir, ports => [ map { HaOps::free_port() } 1 .. 6 ]);
my $cluster = HaOps->new(nodes => 2, sync => 1, create => [ '--etcd', $etcd->endpoints ]);
my $writer = HaWriter->new($cluster);
my $rounds = HaOps::amount(2, 20);
my ($leader, $standby);

sub haops { my @words = @_; return $cluster->run_ok('pg_haops', @words, '--data', $cluster->data($leader)) }

sub heal
{
	kill 'CONT', $etcd->pids;
	$etcd->start;
	$cluster->start($_) for $cluster->names;
	$leader = $cluster->until_writable;
	($standby) = $cluster->others($leader);
	$cluster->until_ready($leader);
	$cluster->until_synchronous($standby);
	$cluster->pass_time(4);    # a restarted member does not vote at once
	return $writer->lap;
}

sub limit
{
	my ($name, $limit, @seconds) = @_;
	return HaOps::time_limit(List::Util::max(@seconds), $limit, "$name, worst of @{[ sort { $a <=> $b } @seconds ]}");
}

heal();
my $term = $cluster->status($leader)->{term};
for (1 .. $rounds)
{
	kill 'STOP', $etcd->pids($etcd->leader);
	haops(qw(consensus builtin --force));
	haops(qw(consensus etcd));
	$cluster->pass_time(10);
	kill 'CONT', $etcd->pids;
}
is($writer->lap->{refused}, 0, "to builtin and back, while etcd's leader freezes and resumes: no write is refused");
is($cluster->status($leader)->{term}, $term, 'and the leader stays');

my @gaps;
for my $round (1 .. $rounds)
{
	heal();
	my $victim = $etcd->leader;
	$etcd->stop($victim);
	$cluster->power_off($leader);
	push @gaps, $writer->lap->{gap};
}
limit("a host with the primary and etcd's leader is lost", 3.6, splice @gaps);

heal();
$cluster->stop($standby);
for my $round (1 .. $rounds)
{
	$cluster->pass_time(4);
	$writer->lap;
	$round % 2 ? $etcd->stop($etcd->leader) : kill 'STOP', $etcd->pids($etcd->leader);
	$cluster->pass_time(5);
	push @gaps, $writer->lap->{gap};
	kill 'CONT', $etcd->pids;
	$etcd->start;
}
limit("etcd's leader is lost while the standby is missing", 1, splice @gaps);

for my $back ('etcd', 'the standby')
{
	$etcd->stop;
	$cluster->pass_time(7);
	is($cluster->sql_or_error($leader, 'INSERT INTO w VALUES (0)'), undef, 'a server alone takes no writes');
	$back eq 'etcd' ? $etcd->start : $cluster->start($standby);
	my $began = Time::HiRes::time();
	limit("$back is back", 4, sprintf('%.2f', $writer->lap->{ended} - $began));
}

heal();
haops(qw(sync 0));
$cluster->stop($standby);
$cluster->pass_time(2);
$cluster->stop($leader);
$cluster->start($standby);
$cluster->pass_time(8);
is($cluster->sql($standby, 'SELECT pg_is_in_recovery()'), 't',
	'a standby that was away waits for a leader that restarts');
$cluster->start($leader);
$leader = $cluster->until_writable;
haops(qw(sync 1));

heal();
$etcd->save;
$cluster->power_off($standby);
$cluster->pass_time(3);
heal();
$etcd->restore;
my $began = Time::HiRes::time();
$cluster->until_true(sub { $etcd->ctl(qw(get --prefix --keys-only /)) eq '' }, 'the restore is noticed');
limit('a restore is noticed', 5, sprintf('%.2f', Time::HiRes::time() - $began));
$cluster->power_off($leader);
$cluster->pass_time(10);
is($cluster->sql($standby, 'SELECT pg_is_in_recovery()'), 't', 'a restored etcd elects nobody');
$cluster->start($leader);
is($writer->lost, 0, 'no row is lost');
done_testing();
