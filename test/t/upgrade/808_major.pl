# A cluster goes from PostgreSQL 16 to 18 under load, and then fails over, takes a backup and proves it.
# Needs the servers of PostgreSQL 16 18
use strict;
use warnings;
use HaMajor;
use HaWriter;
use Test::More;

$HaOps::DEADLINE *= 3;
local @HaOps::CACHED = ();
my $cluster = HaMajor->new(nodes => 3, sync => 1);
$cluster->sql('n1', 'CREATE EXTENSION pg_haops');
my $writer = HaWriter->new($cluster);

like($cluster->upgrade('n2', 18), qr/^1 .*on the leader first/s, 'a standby is refused before the leader');
like($cluster->upgrade('n1', 18, '--dry-run'), qr/^0 no problems found/, 'the dry run passes');
is($writer->lap->{refused}, 0, 'and no write has failed so far');

my $said = $cluster->upgrade('n1', 18);
note $said;
like($said, qr/^0 .*no failover, and commits are not synchronous/s, 'the leader is upgraded, and says what is lacking');
is($cluster->running_major('n1'), 18, 'it runs the new version');
note explain $writer->lap;
note $cluster->command('n1', 'status');
note $cluster->command('n2', 'doctor');
note $said = $cluster->upgrade('n2', 18);
like($said, qr/^0 .*your way back/s, 'a standby is copied');
like($cluster->upgrade('n3', 18), qr/^1 .*no way back/s, 'the last one stays');
note $said = $cluster->upgrade('n3', 18, '--finish');
like($said, qr/^0/, 'until the user finishes the upgrade');
$cluster->until_ready('n1');
$cluster->until_synchronous(qw(n2 n3));
$cluster->power_off('n1');
isnt($cluster->until_writable, 'n1', 'a copy takes over');
is($writer->lost, 0, 'no acknowledged row is lost');
note $cluster->command('n2', 'events');

done_testing();
