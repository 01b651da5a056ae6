# No secret gets into base backups, no second key stays behind, and a new member is closed to the same networks.
use strict;
use warnings;
use File::Copy ();
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 1);
my ($dir, $data) = ($cluster->dir, $cluster->data('n1'));

$cluster->run_ok('sed', '-i', '/^hostssl.*haops/s,all scram,127.0.0.0/8 scram,', "$data/pg_hba.conf");
$cluster->join_node('n2');
is($cluster->sql('n2', "SELECT DISTINCT address FROM pg_hba_file_rules WHERE type = 'hostssl'"),
	'127.0.0.0', "join keeps the leader's --network");

$cluster->stop('n1');
File::Copy::cp($cluster->key, $_) or die $! for "$data/key", "$dir/key";
for my $case (
	[ "key_file=$data/key", qr/would be in every base backup/, 'a key in the data directory' ],
	[ "key_file=$dir/key", qr/two key files/, 'a second key' ],
	[ "channel_directory=$data/channels", qr/base backups do not copy/, 'channels in the data directory' ])
{
	my ($setting, $complaint, $what) = @$case;
	like(($cluster->run('timeout', 3, 'postgres', '-D', $data, '-c', "pg_haops.$setting"))[2], $complaint, $what);
}

undef $cluster;
done_testing();
