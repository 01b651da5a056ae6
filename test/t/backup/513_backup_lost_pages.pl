# Drills find lost table pages; a wrong checksum still gives a backup; a restore has the later settings.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->new(nodes => 1, options => "autovacuum = off\n");
my $backup = HaBackup->new($cluster);
my $dir = $cluster->dir;
my %file;

mkdir "$dir/$_" for qw(space mapped);
$backup->sql("CREATE TABLESPACE space LOCATION '$dir/space'");
for my $table (qw(indexed vacuumed sound))
{
	$backup->sql("CREATE TABLE $table AS SELECT i / 50 AS i, md5(i::text) FROM generate_series(1, 20000) i");
	$file{$table} = $cluster->data('n1') . '/' . $backup->sql("SELECT pg_relation_filepath('$table')");
}
$backup->sql($_) for 'CREATE INDEX ON indexed (i)', 'CREATE INDEX ON sound ((i % 2))',
	'DELETE FROM sound WHERE i > 100',
  'VACUUM vacuumed, sound', 'BEGIN; INSERT INTO sound TABLE indexed LIMIT 500; ROLLBACK', 'CHECKPOINT';
truncate $file{sound}, (-s $file{sound}) + 3 * 8192;    # as PostgreSQL extends a table
$backup->start(qw(--drill-every never --max-rate 1024 --compress));
$backup->until_good(1);
is_deeply([ @{ $backup->drill }{qw(verdict reason unindexed_tables)} ], [ 'passed', undef, 1 ],
	'unused pages are no damage, and the table without an index is counted');

my @cases = ([qw(indexed zeroed)], [qw(vacuumed missing)], [qw(indexed missing)], [qw(vacuumed zeroed)]);
for my $case (@cases[ 0 .. HaOps::amount(1, 3) ])
{
	my ($table, $damage) = @$case;
	my $whole = my $damaged = HaBackup::read_file($file{$table});

	substr($damaged, 5 * 8192, $damage eq 'zeroed' ? 8192 : length $whole, $damage eq 'zeroed' ? "\0" x 8192 : '');
	HaBackup::write_file($file{$table}, $damaged);
	$backup->take;
	like(join(' ', @{ $backup->drill }{qw(verdict reason)}), qr/^failed .*public\.$table .*page 5 of \S+ is $damage/,
		"@$case");
	HaBackup::write_file($file{$table}, $whole);
}

$backup->take;
HaBackup::flip_byte($file{indexed}, 20000);
my ($name) = $file{indexed} =~ m{(base/\d+/\d+)$};
like($backup->take->{reason}, qr/wrong checksums on n1: $name$/, 'the only member has a bad page: the backup names it');
$backup->sql("UPDATE haops.alert_rule SET every = '1 s' WHERE name = 'backup_bad_pages'");
ok($backup->until_sql("SELECT true FROM haops.alerts WHERE rule = 'backup_bad_pages'", 'it fires'), 'so does an alert');
HaBackup::flip_byte($file{indexed}, 20000);

$cluster->run_ok(qw(pg_haops config set work_mem=32MB --data), $cluster->data('n1'));
$backup->sql('INSERT INTO t DEFAULT VALUES');
my $between = $backup->now;
$cluster->run_ok(qw(pg_haops config set work_mem=48MB --data), $cluster->data('n1'));
$backup->sql('INSERT INTO t DEFAULT VALUES');
$backup->until_received;
is($backup->ask_at($between, "SELECT current_setting('work_mem') || ' ' || count(md5) FROM indexed"), '32MB 20000',
	'a restore has the settings of its target, and prefers a sound backup');
like($backup->{said}, qr/pg_hba.conf and pg_ident.conf of the leader n1 are restored/, 'and says whose files it has');

my $node = $cluster->add_node('n2');
$cluster->run_ok(qw(pg_haops join --name n2 --data), $cluster->data('n2'), '--key', $cluster->key, '--through',
	$cluster->place('n1', 'peer'), '--address', $cluster->place('n2', 'port'), '--peer', $cluster->place('n2', 'peer'),
	'--tablespace-mapping', "$dir/space=$dir/mapped");
$cluster->settle_conf($node);
$cluster->start('n2');
$cluster->until_streaming('n2', 'n1');
is($backup->take->{source}, 'n2', 'a standby with a mapped tablespace is copied');
$cluster->pass_time(4);
unlike($backup->log, qr/tablespaces have changed/, 'once');
done_testing();
