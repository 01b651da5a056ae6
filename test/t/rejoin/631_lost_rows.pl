# An old leader saves the rows of the commits that a failover has lost, and a backup can be restored with its kept WAL.
use strict;
use warnings;
use Test::More;
use HaAlerts;
use HaBackup;
use HaRows;

my $story = HaAlerts->new(nodes => 3, sync => 0, receiver => { no_limits => 1 }, channels => { ops => 'feishu' },
	options => $HaBackup::QUICK . 'pg_haops.max_failover_loss = -1');
my $cluster = $story->cluster;
my $backup = HaBackup->new($cluster);

sub settle { return $cluster->run_ok(qw(pg_haops status --wait 90 --data), $cluster->data($_[0])) }

# Commits these statements on the leader alone, and lets another member take over.
sub lose
{
	my (@statements) = @_;

	return HaRows->new($cluster, $backup)->lose(sub { $backup->sql($_) for @statements });
}

sub load
{
	my ($file) = @_;

	return join '', ($cluster->run(qw(psql -XAt -d postgres -h), $cluster->dir, '-p',
		$cluster->node($backup->leader)->{port}, '-f', $file))[ 1, 2 ];
}

$backup->sql(<<'SQL');
CREATE TABLE orders (id serial PRIMARY KEY, note text); INSERT INTO orders (note) VALUES ('a'), ('b'), ('c');
CREATE TABLE visits (page text);
SQL
$backup->start('--drill-every', 'never');
$backup->until_good(1);
settle('n1');

my $old = lose("INSERT INTO orders (note) SELECT 'lost' FROM generate_series(1, 100)",
	"UPDATE orders SET note = 'changed' WHERE id = 1", 'DELETE FROM orders WHERE id = 2',
	"INSERT INTO visits VALUES ('x'), ('x')", 'BEGIN; DELETE FROM orders; ROLLBACK');
my $reused = $backup->sql("INSERT INTO orders (note) VALUES ('new') RETURNING id");
$cluster->start($old);
my ($card) = $story->until_taken('feishu:ops', qr/a failover discarded 4 commits/);
like($card->{text}, qr/public\.orders: INSERT 100, UPDATE 1, DELETE 1; public\.visits: INSERT 2/,
	'the card names the tables and counts');
my ($folder) = $card->{text} =~ m{(/\S+)/rows\.sql} or die $card->{text};
is((stat "$folder/rows.sql")[2] & oct 777, oct 600, 'and a file that only the server can read');
settle($old);
is($cluster->sql($old, 'SELECT count(*) FROM orders'), 4, 'the member follows, and nothing was applied');

like(load("$folder/rows.sql"), qr/id = $reused\|\|the key is in use\|.*lost.*new/, 'a reused key is a conflict');
like(load("$folder/rows.sql"), qr/loaded before/, 'the file loads once');
is($backup->sql("SELECT string_agg(note || count, ' ' ORDER BY note), (SELECT count(*) FROM visits)
	FROM (SELECT note, count(*) FROM orders GROUP BY note) n"), 'c1 changed1 new1|2',
	'its transaction is left out, and all others are back');
cmp_ok($backup->sql('INSERT INTO orders DEFAULT VALUES RETURNING id'), '>=', 104, 'the sequence is beyond them');

my ($status, $sql, $said) = $backup->run(qw(restore --to latest --table orders --aside), $folder);
is(scalar(() = $sql =~ /\tlost$/mg), 100, 'restore --aside takes the kept WAL as it is') or diag $said;
like(($backup->run(qw(backups --commits 00:00 --aside), $cluster->dir))[2], qr/no readable WAL/,
	'but no other directory');

settle($old);
$old = lose("INSERT INTO visits VALUES ('y')");
$cluster->run_ok('mkdir', $cluster->data($old) . '/pg_haops/pgsql_tmp/export');
$cluster->start($old);
($card) = $story->until_taken('feishu:ops', qr/a failover discarded 1 commit/);
like($card->{text}, qr/--aside.*could not save the discarded rows/s, 'the card says when the export has failed');
settle($old);
is($cluster->sql($old, 'SELECT count(*) FROM visits'), 2, 'and the member rejoins all the same');

$backup->sql("CREATE TABLE a_table_with_a_long_name_$_ (id int)") for 1 .. 9;
$old = lose(join ';', map { "INSERT INTO a_table_with_a_long_name_$_ VALUES (1)" } 1 .. 9);
like(join('', $cluster->run(qw(pg_haops rejoin --clone --data), $cluster->data($old))),
	qr/rows are saved in .*_1: INSERT 1; .*\.\.\. \(\+\d\)$/m,
	'a clone of a killed leader saves its rows, and a long list of tables says how many are left out');
done_testing();
