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

# As a template has them: without the marks, with other blanks, and for two sites.
$cluster->run_ok('sed', '-i', '-e', '/^# -.*pg_haops/d', '-e', '/^hostssl.*haops/{p;s, 127.0.0.0/8 ,\t10.9.0.0/16  ,}',
	"$data/pg_hba.conf");
like(($cluster->run(qw(pg_haops config diff --data), $data))[1], qr/n2 accepts members from/, 'a difference is seen');
$cluster->join_node('n3');
is($cluster->sql('n3', "SELECT string_agg(address, ' ') FROM (SELECT address FROM pg_hba_file_rules LIMIT 4) r"),
	'127.0.0.0 127.0.0.0 10.9.0.0 10.9.0.0', 'and those of a template');
$cluster->run_ok(qw(pg_haops leave --member n3 --data), $data);

$cluster->stop('n1');
File::Copy::cp($cluster->key, $_) or die $! for "$data/key", "$dir/key";
for my $case (
	[ "key_file=$data/key", qr/would be included in every base backup/, 'a key in the data directory' ],
	[ "key_file=$dir/key", qr/two key files/, 'a second key' ],
	[ "channel_directory=$data/channels", qr/base backups do not copy/, 'channels in the data directory' ])
{
	my ($setting, $complaint, $what) = @$case;
	like(($cluster->run('timeout', 3, 'postgres', '-D', $data, '-c', "pg_haops.$setting"))[2], $complaint, $what);
}

undef $cluster;
done_testing();
