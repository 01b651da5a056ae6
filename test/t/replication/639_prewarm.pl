# A standby that can lead gets the blocks that the leader's clients read, but not at the cost of its own readers.
use strict;
use warnings;
use Test::More;
use HaBackup;

HaOps::shorten(PREWARM => 1000, DATABASE_SCAN => 500);
my $cluster = HaOps->new(nodes => 3, options => "shared_buffers = 32MB\nautovacuum = off\n");

sub on { return $cluster->session($_[0], dbname => 'shop') }

$cluster->run_ok(qw(pg_haops priority n3 0 --data), $cluster->data('n1'));
$cluster->sql('n1', 'CREATE DATABASE shop');
my $leader = on('n1');

# Each row fills a page. Replay writes the last table through the standbys' whole cache, and the leader through a ring.
$leader->do('CREATE EXTENSION pg_buffercache; CREATE EXTENSION pg_prewarm');
for ([ hot => 2000 ], [ own => 2000 ], [ first => 2000 ], [ second => 2000 ], [ third => 2000 ], [ damaged => 200 ],
	[ written => 6000 ])
{
	$leader->do("CREATE TABLE $_->[0] WITH (fillfactor = 10) AS
		SELECT repeat('x', 500) AS note FROM generate_series(1, $_->[1])");
}
$cluster->until_replayed('n1', qw(n2 n3));
my %standby = map { $_ => on($_) } qw(n2 n3);

sub cached
{
	my ($name, $table) = @_;

	return $standby{$name}->do("SELECT count(*) FROM pg_buffercache WHERE relforknumber = 0
		AND relfilenode = pg_relation_filenode('$table')");
}

sub read_often { return $_[0]->do("SELECT pg_prewarm('$_[1]') FROM generate_series(1, 5)") }

read_often($leader, 'hot');
$leader->do('SELECT pg_stat_force_next_flush()');
ok($cluster->until_true(sub { cached('n2', 'hot') > 1900 }, 'n2 is warm'), "a standby follows the leader's cache");
cmp_ok(cached('n3', 'hot'), '<', 100, 'but not one that never leads');
is($standby{n2}->do(q{SELECT heap_blks_read FROM pg_statio_user_tables WHERE relname = 'hot'}), 0,
	"its reads are not counted as the application's");
is($leader->do(q{SET haops_prewarm.part = 0; SHOW pg_haops.shown_blocks}), '', 'only members get the list');

# This reader is hardly ever active.
my $reader = on('n2');
read_often($reader, 'own');

# Once n3 may lead, it shows when the standbys have followed a change.
$cluster->run_ok(qw(pg_haops priority n3 100 --data), $cluster->data('n1'));
for my $table (qw(first second third hot))
{
	read_often($leader, $table);
	$leader->do('SELECT pg_stat_force_next_flush()');
	$cluster->until_true(sub { cached('n3', $table) > 1000 }, "n3 has $table");
}
cmp_ok(cached('n2', 'own'), '>', 1900, 'a standby with readers leaves them their cache');

my $file = $cluster->data('n3') . '/' . $leader->do(q{SELECT pg_relation_filepath('damaged')});
HaBackup::flip_byte($file, 100 * 8192 + 8000);
read_often($leader, 'damaged');
$leader->do('SELECT pg_stat_force_next_flush()');
ok($cluster->until_true(sub { $standby{n3}->do('SELECT sum(checksum_failures) FROM pg_stat_database') > 0 }, 'damage'),
	'a wrong checksum that it meets is counted');
ok($cluster->until_logged('n3', qr/could not prewarm the cache: invalid page in block 100/), 'and its page is named');

done_testing();
