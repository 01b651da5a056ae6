# The leader's machine loses its network and its power while a client writes: how much of what was acknowledged is not
# in the repository? Then a separate cluster is made from the repository, and moves to that machine.
use strict;
use warnings;
use Test::More;
use HaBackup;
use HaNet;

my $hindrance = HaNet::own();
plan skip_all => "no network namespaces: $hindrance" if $hindrance;

my $net = HaNet->new(names => ['n1'], run => sub { system(@_) == 0 or die "@_ failed\n" });
{
	package Networked;
	our @ISA = ('HaOps');

	sub host { return $net->{ip}{ $_[1] } }
	sub inside { my ($self, $name, @command) = @_; return $name eq 'n1' ? ($net->inside($name), @command) : @command }
}

my $cluster = Networked->new(nodes => 1, options => $HaBackup::QUICK);
my $backup = HaBackup->new($cluster);
my $dir = $cluster->dir;
my (@lost_ms, $last);

$backup->sql("CREATE ROLE writer LOGIN SUPERUSER PASSWORD 'w'");
$cluster->run_ok('sh', '-c',
	"echo 'host all writer all scram-sha-256' >>$dir/n1/pg_hba.conf; pg_ctl -D $dir/n1 reload");
$backup->start('--drill-every', 'never');
$backup->until_good(1);
for my $round (1 .. HaOps::amount(2, 20))
{
	$net->plug('n1');
	$cluster->start('n1');
	$cluster->until_writable;
	$backup->until_received;
	unlink "$dir/writer.log";
	$backup->start_writer('user=writer password=w dbname=postgres host=' . $cluster->place('n1', 'port')
		=~ s/:/ port=/r);
	$cluster->until_logged('writer', qr/(?:.*\|.*\n+){20}/);
	$cluster->pass_time(rand 0.5);
	$net->unplug('n1');
	$cluster->power_off('n1');
	$backup->stop_writer;
	my %at = $cluster->log_of('writer') =~ /^(\d+)\|(\S+)$/mg;
	my ($acknowledged) = sort { $b <=> $a } keys %at;
	$last = $backup->ask_at('latest', 'SELECT max(id) FROM t');
	push @lost_ms, $last >= $acknowledged ? 0 : 1000 * ($at{$acknowledged} - ($at{$last} // 0));
}
@lost_ms = sort { $a <=> $b } @lost_ms;
note(sprintf('lost in %d runs: median %.0f ms of writes, worst %.0f ms', scalar @lost_ms, $lost_ms[ @lost_ms / 2 ],
	$lost_ms[-1]));
cmp_ok($lost_ms[-1], '<=', HaOps::amount(1000, 100), 'next to nothing is lost');

$backup->stop;
File::Path::remove_tree("$dir/n1");
my $b1 = $cluster->add_node('b1');
my $n1 = $cluster->node('n1');
$n1->{port} = HaOps::free_port();
$cluster->run_ok('sh', '-ec', <<"END");
pg_haops restore --dir $dir/repository --to latest --data $dir/b1 --as-cluster --name b1 \\
	--address 127.0.0.1:$b1->{port} --peer 127.0.0.1:$b1->{peer}
pg_haops join --data $dir/n1 --name n1 --key $dir/b1/pg_haops/pgsql_tmp/key --through 127.0.0.1:$b1->{peer} \\
	--address 127.0.0.1:$n1->{port} --peer 127.0.0.1:$n1->{peer} --start
pg_haops switchover --data $dir/n1 --to n1
pg_haops leave --data $dir/n1 --member b1
END
is($cluster->until_writable(60, 'n1'), 'n1', 'the production machine leads a new cluster');
is($cluster->sql('n1', 'SELECT max(id) FROM t'), $last, 'with the rows');
is($cluster->sql('n1', "SELECT string_agg(member, ',') FROM haops.cluster"), 'n1', 'and alone');
$backup->renew_key;
$backup->{join} = "127.0.0.1:$n1->{port}";
like(($cluster->run($backup->command))[2], qr/belongs to a different cluster/, 'the old repository is not given to it');
done_testing();
