# An undo, a table and a dropped table need only their own files from a backup of either engine, and are exact.
use strict;
use warnings;
use Test::More;
use HaBackup;

my ($cluster, $backup, @stanza, $said);

# The ballast has one row in each page, so it is large, and quickly made.
my $TABLES = <<'SQL';
CREATE TABLE ballast WITH (fillfactor = 10) AS
	SELECT g AS id, repeat('x', 500) AS note FROM generate_series(1, 36000) g;
CREATE TABLE orders WITH (fillfactor = 10) AS SELECT g AS id, md5(g::text) AS note FROM generate_series(1, 4000) g;
CREATE TABLE letters (id int, body text);
ALTER TABLE letters ALTER body SET STORAGE EXTERNAL;
INSERT INTO letters SELECT g, repeat(md5(g::text), 1000) FROM generate_series(1, 50) g;
CREATE TABLE events (id int PRIMARY KEY, note text) PARTITION BY HASH (id);
CREATE TABLE events_0 PARTITION OF events FOR VALUES WITH (MODULUS 2, REMAINDER 0) WITH (fillfactor = 10);
CREATE TABLE events_1 PARTITION OF events FOR VALUES WITH (MODULUS 2, REMAINDER 1) WITH (fillfactor = 10)
	TABLESPACE far;
INSERT INTO events SELECT g, md5(g::text) FROM generate_series(1, 8000) g;
ALTER TABLE orders ADD PRIMARY KEY (id);
SQL

sub in_database { return $cluster->session('n1', dbname => $_[0])->do($_[1]) }
sub digest { return in_database($_[1] // 'shop', "SELECT md5(string_agg(t::text, ',' ORDER BY id)) FROM $_[0] t") }

sub settle
{
	return $backup->until_received if !@stanza;
	return $cluster->run_ok('pgbackrest', '--config=' . $cluster->dir . '/n1.conf', qw(--stanza=s check));
}

# Runs a statement, and returns the position of its commit.
sub mistake
{
	my $since = $backup->now;
	my $xid = in_database('shop', "BEGIN; $_[0]; SELECT txid_current(); COMMIT");

	settle();
	return (($backup->run('backups', @stanza, '--commits', $since))[1] =~ /^\S+ \S+ +$xid .* (\S+)$/m)[0];
}

sub restore
{
	my ($database, @options) = @_;
	my $file = $cluster->dir . '/restored.sql';

	(my $status, my $sql, $said) = $backup->run('restore', @stanza, @options);
	note $said;
	die $said if $status != 0;
	HaBackup::write_file($file, $sql);
	return $cluster->run_ok('psql', '-Xq', '-h', $cluster->dir, '-p', $cluster->node('n1')->{port}, '-d', $database,
		'-f', $file);
}

sub is_partial
{
	my ($attempts, $what) = @_;
	my @sizes = $said =~ /restoring (\d+)[.\d]* MB, and leaving out/g;

	ok(@sizes == $attempts && $sizes[-1] < 150 && $said !~ /whole server/, $what) or diag $said;
	return;
}

sub fill
{
	mkdir $cluster->dir . '/far';
	$backup->sql($_) for "CREATE TABLESPACE far LOCATION '" . $cluster->dir . "/far'", 'CREATE DATABASE shop';
	in_database('shop', $TABLES);

	# Each database has a large catalog whose file looks like a table's.
	in_database($_, q{SELECT lo_from_bytea(0, string_agg(sha512(g::text::bytea), '')) FROM generate_series(1, 20000) g;
		VACUUM FULL pg_largeobject}) for qw(postgres template1 shop);
	in_database('shop', $_) for 'VACUUM FULL pg_class', 'CHECKPOINT';
	return;
}

# Restores that need two attempts come first, because more WAL makes a whole restore the faster way for them.
sub check_restores
{
	my %before = map { $_ => digest($_) } qw(orders letters events);

	settle();
	restore('shop', qw(--to latest --table events));
	is_partial(3, 'a table is restored without the others, and one attempt finds the catalogs of all databases');
	is(digest('events_restored'), $before{events}, 'with the rows of all its partitions');

	$said = ($backup->run('restore', @stanza, qw(--to latest --table order)))[2];
	is_partial(2, 'a wrong name does not cost a whole restore');

	restore('shop', '--undo', mistake('ALTER TABLE events DROP note'));
	is_partial(2, 'a dropped column needs only its partitions');
	is(digest('events'), $before{events}, 'and has its values again');

	in_database('shop', $_) for 'DELETE FROM ballast WHERE id % 1000 = 0 OR id > 35000', 'VACUUM (TRUNCATE) ballast';
	restore('shop', '--undo', mistake(q{UPDATE orders SET note = 'wrong' WHERE id % 40 = 0}));
	is_partial(1, 'an undo leaves the other tables out, although replay changes them');
	is(digest('orders'), $before{orders}, 'and is exact');

	restore('shop', '--undo', mistake('UPDATE letters SET id = -id'));
	is_partial(2, 'long values that the WAL does not name are fetched when they are missed');
	is(digest('letters'), $before{letters}, 'and are whole');

	mistake('DROP TABLE orders');
	restore('shop', qw(--table orders --before-drop));
	is_partial(2, 'and so is a dropped one');
	is(digest('orders'), $before{orders}, 'with all its rows');
	return;
}

subtest 'our own backups' => sub {
	$cluster = HaOps->new(nodes => 1, options => $HaBackup::QUICK);
	$backup = HaBackup->new($cluster);
	my $has_chains = $backup->sql('SHOW server_version_num') >= 170_000;

	$backup->sql($_) for $has_chains ? ('ALTER SYSTEM SET summarize_wal = on', 'SELECT pg_reload_conf()') : ();
	fill();
	$backup->start('--drill-every', 'never');
	my $id = $backup->until_good(1)->{backup};
	$backup->take('incremental') if $has_chains;
	check_restores();

	my $letters = digest('letters');
	$backup->sql('CREATE DATABASE twin TEMPLATE shop STRATEGY file_copy');
	settle();
	restore('twin', qw(--to latest --table letters --database twin));
	is(digest('letters_restored', 'twin'), $letters, 'a database that replay copies gets no hole of its template');

	my $file = in_database('shop', q{SELECT pg_relation_filepath('events_0')});
	HaBackup::flip_byte($backup->dir . "/base/$id/$file", 500_000);
	my ($status, $sql, $error) = $backup->run(qw(restore --to latest --table events --database shop));
	ok($status != 0 && $sql eq '' && $error =~ /backup $id is damaged.*\Q$file\E/, 'damage in a needed file is found')
	  or diag $error;
	$backup->stop;
};

subtest 'pgBackRest' => sub {
	plan skip_all => 'this pgBackRest is too old for this PostgreSQL'
	  if HaOps->run_ok(qw(pgbackrest version)) =~ /2\.4[0-5]/ && HaOps->run_ok(qw(postgres -V)) !~ /\) 15/;
	$cluster = HaOps->new(nodes => 1, options => $HaBackup::QUICK . <<'CONF');
archive_mode = on
archive_command = 'pgbackrest --config=$PWD.conf --stanza=s archive-push %p'
CONF
	$backup = HaBackup->new($cluster);
	my $dir = $cluster->dir;

	@stanza = ('--stanza', 's', '--pgbackrest-config', "$dir/n1.conf");
	$backup->configure_pgbackrest(qw(repo1-retention-full=2 repo1-bundle=y compress-type=lz4));
	$cluster->run_ok('pgbackrest', "--config=$dir/n1.conf", qw(--stanza=s stanza-create));
	fill();
	$cluster->run_ok('pgbackrest', "--config=$dir/n1.conf", qw(--stanza=s backup));

	check_restores();
};

done_testing();
