# The roles of pg_haops work under a site's password policy, which stays in force for everybody else.
use strict;
use warnings;
use HaBackup;
use HaFaultyNeighbour;
use Test::More;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => $HaBackup::QUICK . HaFaultyNeighbour::build()
	  . "shared_preload_libraries = 'pg_haops, faulty_neighbour'\nneighbour.policy = on\n");
my $backup = HaBackup->new($cluster);
my @on_leader = ('--data', $cluster->data($backup->leader));

$cluster->sql_or_error($backup->leader, "CREATE ROLE app PASSWORD 'md5" . '0' x 32 . "'");
like($cluster->{error}, qr/not a plain text/, 'the policy holds for users');
$cluster->run_ok(qw(pg_haops status --wait 60), @on_leader);
$cluster->run_ok(qw(pg_haops rotate-key), @on_leader);
like($cluster->run_ok(qw(pg_haops status --wait 60), @on_leader), qr/^ready/m, 'the members log in with a new key');
$backup->renew_key;
$backup->start('--drill-every', 'never');
ok($backup->until_good(1), 'and so does the backup server');
done_testing();
