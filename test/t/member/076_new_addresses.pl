# All machines with data get new addresses, while everything is stopped; later one of them alone, while the cluster
# runs. `pg_haops address` leads out of both.
use strict;
use warnings;
use IO::Socket::INET;
use Test::More;
use HaNet;
use HaOps;

my $hindrance = HaNet::own();
plan skip_all => "no network namespaces: $hindrance" if $hindrance;

package Movers;
our @ISA = ('HaOps');
our %net = (n1 => '10.9.0.', n2 => '10.9.0.', w1 => '10.9.9.');

sub host { my ($self, $name) = @_; return $net{$name} . substr($name, 1) }

package main;

sub move
{
	my ($name, $net) = @_;

	system('ip', 'addr', 'del', Movers->host($name) . '/32', 'dev', 'lo') if $Movers::net{$name} ne $net;
	$Movers::net{$name} = $net;
	system('ip', 'addr', 'add', Movers->host($name) . '/32', 'dev', 'lo') == 0 or die 'ip';
	return;
}

move($_, $Movers::net{$_}) for keys %Movers::net;
my $cluster = Movers->new(nodes => 2, witnesses => 1, sync => 0);

# The configuration that a story writes names the old address, as an operator's would.
sub correct
{
	my ($name) = @_;

	open(my $conf, '>>', $cluster->data($name) . '/postgresql.conf') or die $!;
	print $conf "listen_addresses = '" . $cluster->host($name) . "'\n";
	close $conf;
	return;
}

sub address
{
	my ($name, @moved) = @_;
	return $cluster->run('pg_haops', 'address', '--data', $cluster->data($name),
		map { ('--member', "$_=" . $cluster->host($_)) } @moved);
}

$cluster->sql('n1', 'CREATE TABLE t AS SELECT 1 AS i');
$cluster->until_streaming('n2', 'n1');
$cluster->stop($_) for 'n2', 'n1';
move($_, '10.9.1.') for 'n1', 'n2';
correct($_) for 'n1', 'n2';
for my $name ('n1', 'n2')
{
	my ($status, $out, $err) = address($name, 'n1', 'n2');
	is($status, 0, "$name takes the new addresses") or diag $err;
}
$cluster->begin_start($_) for 'n1', 'n2';
my $leader = $cluster->until_writable(60);
my ($standby) = $cluster->others($leader);
$cluster->until_streaming($standby, $leader);
is($cluster->member('w1')->{state}, 'voting', 'the cluster is there again, with its witness');
like(($cluster->run('pg_haops', 'status', '--events', '--data', $cluster->data($leader)))[1],
	qr/ $standby .*address 10\.9\.1\.\d+ for member "$leader", requested by \w+ at /, 'the trail says who did it');

$cluster->stop($standby);
move($standby, '10.9.2.');
correct($standby);
my ($status, $out, $err) = address($standby, $standby);
is($status, 0, 'one of them moves while the cluster runs') or diag $err;
my $saved = 'the new addresses are saved';
like($out, qr/^$saved in the cluster configuration\n$saved on this member, which can now be started$/m,
	'and all know it');
$cluster->start($standby);
$cluster->until_streaming($standby, $leader);
$cluster->run_ok('pg_haops', 'switchover', '--data', $cluster->data($standby));
is($cluster->until_writable(20, $standby), $standby, 'it can lead');

# It hears of its new address from the leader, when it runs.
$cluster->until_streaming($leader, $standby);
$cluster->stop($leader);
move($leader, '10.9.4.');
correct($leader);
is((address($standby, $leader))[0], 0, 'the other one moves, and only the leader is told');
$cluster->start($leader);
$cluster->until_streaming($leader, $standby);
ok(IO::Socket::INET->new($cluster->place($leader, 'peer')), 'it listens at its new address');

# S95: the leader is stopped first, so the witness learns a newer configuration, with the addresses of before.
my ($first, $last) = ($standby, $leader);
$cluster->until_streaming($last, $first);
$cluster->stop($first);
$cluster->until_writable(undef, $last);
$cluster->power_off($last);    # After a clean stop the others would wait for it.
move($_, '10.9.3.') for 'n1', 'n2';
correct($_) for 'n1', 'n2';
address($_, 'n1', 'n2') for 'n1', 'n2';
$cluster->begin_start($first);
$cluster->until_writable(60, $first);
$cluster->begin_start($last);
$cluster->until_streaming($last, $first);
pass('what a witness remembers does not undo the move');

($status, $out, $err) = $cluster->run('pg_haops', 'address', '--data', $cluster->data('n1'), '--member', 'n1=10.9.1');
is($status, 1, 'a name is no address');
like($err, qr/error: "n1=10.9.1" is not of the form NAME=ADDRESS\n/, 'which is said');
{
	my $leads = $cluster->until_writable;

	like(($cluster->run('pg_haops', 'address', '--data', $cluster->data($leads), '--member', "$leads=127.0.0.99"))[2],
		qr/error: $leads is the leader, and does not answer at the new address 127.0.0.99/,
		'a leader is not moved to where nobody finds it');
	my ($follows) = $cluster->others($leads);
	like(($cluster->run('pg_haops', 'address', '--data', $cluster->data($leads), '--member', "$follows=127.0.0.99"))[2],
		qr/error: $follows answers at the old address \S+, but not at the new address 127.0.0.99/,
		'nor is a standby that runs');
}

undef $cluster;
done_testing();
