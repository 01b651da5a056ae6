# A witness has a key of its own. Whoever steals its directory can speak as that witness, look at the cluster, and do no
# more: no row, no change of the cluster, no other member's place.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1);
my $witness = $cluster->data('w1');
my $stolen = "$witness/own_key";

sub slurp
{
	my ($path) = @_;
	open(my $in, '<', $path) or return '';
	local $/;
	return <$in> // '';
}

my $key = slurp($cluster->key);
chomp $key;
is(length $key, 64, 'the cluster has a key');
is(scalar(grep { slurp($_) =~ /\Q$key\E/ || index(slurp($_), pack('H*', $key)) >= 0 } glob "$witness/*"), 0,
	'nothing on the witness holds it');

my ($status, $out, $err) = $cluster->run('pg_haops', 'status', '--data', $witness);
is($status, 0, 'the witness shows the cluster') or diag "$out$err";
like($out, qr/n1 leads/, 'as the leader sees it');
unlike((($cluster->run('pg_haops', 'doctor', '--data', $witness))[1]), qr/password|replication login to \S+ works/,
	'doctor asks no PostgreSQL from there');

for my $command ([ 'pause' ], [ 'leave', '--member', 'n2' ], [ 'switchover' ])
{
	($status, $out, $err) = $cluster->run('pg_haops', @$command, '--data', $witness);
	isnt($status, 0, "$command->[0]: refused");
	like($err, qr/a witness key cannot change the cluster: run the command on a node, or specify --key/,
		"$command->[0]: and it is said why");
}

my @through = ('--key', $stolen, '--through', $cluster->place('n1', 'peer'));
my $port = HaOps::free_port();
for my $command ([ 'status' ], [ 'pause' ],
	[ 'join', '--data', $cluster->dir . '/thief', '--name', 'thief', '--address', "127.0.0.1:$port", '--peer',
		'127.0.0.1:' . HaOps::free_port() ])
{
	($status, $out, $err) = $cluster->run('pg_haops', @$command, @through);
	isnt($status, 0, "$command->[0] with the stolen key: refused");
	like($err, qr/uses a different key|key does not belong to the connecting member/,
		"$command->[0]: it is not the cluster's");
}

# It does what it is there for.
$cluster->kill_postmaster('n1');
is($cluster->until_writable(20, 'n2'), 'n2', 'the witness votes');
$cluster->start('n1');
($status, $out) = $cluster->run('pg_haops', 'status', '--wait', 60, '--data', $cluster->data('n2'));
is($status, 0, 'and all is well again') or diag $out;

undef $cluster;
done_testing();
