# haops.inspect() names what an interrupted pg_repack has left, but not the work of one that runs.
use strict;
use warnings;
use HaOps;
use Test::More;

my $server = HaOps->plain(options => "fsync = off\n");
my $found = q{SELECT object, finding FROM haops.inspect() WHERE "check" = 'repack_leftovers'};

sub sql { return $server->sql('n1', @_) }

plan skip_all => 'pg_repack is not installed' if !sql("SELECT 1 FROM pg_available_extensions WHERE name = 'pg_repack'");
sql('CREATE EXTENSION pg_haops; CREATE EXTENSION pg_repack; CREATE TABLE orders (id int PRIMARY KEY)');

# pg_repack waits for older transactions after it has made its trigger.
my $older = $server->session('n1');
$older->do('BEGIN; SELECT 1');
my $pid = $server->spawn('repack', qw(pg_repack -d postgres -t orders -h), $server->dir, '-p',
	$server->node('n1')->{port});
$server->until_true(sub { sql("SELECT count(*) FROM pg_trigger WHERE tgrelid = 'orders'::regclass") }, 'it has begun');
is(sql($found), '', 'a run is no finding');
kill 'KILL', $pid;
waitpid $pid, 0;
like($server->until_true(sub { sql($found) }, 'it is found'), qr/^public.orders\|an interrupted pg_repack has left/,
	'what it leaves when it is killed is one');
$older->do('COMMIT');
sql('DROP EXTENSION pg_repack CASCADE');
is(sql($found), '', 'until the advice is followed');
done_testing();
