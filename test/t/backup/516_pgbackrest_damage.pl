# The damage of 502 and the fork of 503, with pgBackRest as the engine: no drill passes and no restore succeeds with a
# changed byte or a missing file, and no restore shows a row that a forced failover has lost.
use strict;
use warnings;
use Test::More;
use HaBackup;

plan skip_all => 'this pgBackRest is too old for this PostgreSQL'
	if HaOps->run_ok(qw(pgbackrest version)) =~ /2\.4[0-5]/ && HaOps->run_ok(qw(postgres -V)) !~ /\) 15/;

my $cluster = HaOps->new(nodes => 3, options => $HaBackup::QUICK . <<'CONF');
archive_mode = on
archive_command = 'pgbackrest --config=$PWD.conf --stanza=s archive-push %p'
CONF
my $backup = HaBackup->new($cluster);
my $dir = $cluster->dir;
my $global = "[global]\nrepo1-path=$dir/store\nrepo1-retention-full=5\ncompress-type=lz4\nstart-fast=y\n"
  . "log-level-file=off\n";
my @options = (qw(--drill-every never --stanza s --pgbackrest-config), "$dir/server.conf");
my $rows = "SELECT string_agg(who, ',') FROM w";

sub archived { return (glob "$dir/store/archive/s/*/*/$_[0]-*.lz4")[0] }

sub archive_all
{
	my $segment = $backup->fill_segment;

	$cluster->until_true(sub { archived($segment) }, "$segment is archived");
	return $segment;
}

sub until_listed
{
	archive_all();
	my $end = $backup->sql('SELECT pg_current_wal_lsn()');
	archive_all();
	return $backup->until_sql("SELECT received_lsn >= '$end' FROM haops.backup_server", 'the WAL is listed');
}

sub fails
{
	my ($what, $reason) = @_;
	my $drill = $backup->drill;

	is($drill->{verdict}, 'failed', "$what: the drill fails");
	like($drill->{reason}, $reason, 'and says where');
	return like($backup->ask_at('latest', $rows), qr/^refused/, 'a restore is refused');
}

sub without
{
	my ($path, $then) = @_;

	rename $path, "$dir/away" or die "$path: $!";
	$then->();
	rename "$dir/away", $path or die "$path: $!";
	return;
}

sub with_flipped
{
	my ($path, $then) = @_;

	HaBackup::flip_byte($path, (-s $path) - 20);
	$then->();
	HaBackup::flip_byte($path, (-s $path) - 20);
	return is(($backup->run('backups', '--verify'))[0], 0, 'repaired, all is well again');
}

note($cluster->run_ok(qw(pgbackrest version)));
File::Path::make_path("$dir/store");
HaBackup::write_file("$dir/server.conf", "${global}lock-path=$dir/lock\n[s]\n" . join('',
	map { "pg$_-path=$dir/n$_\npg$_-socket-path=$dir\npg$_-port=" . $cluster->node("n$_")->{port} . "\n" } 1 .. 3));
HaBackup::write_file("$dir/$_.conf", "${global}lock-path=$dir/$_.lock\n[s]\npg1-path=$dir/$_\n") for qw(n1 n2 n3);
$cluster->run_ok('pgbackrest', "--config=$dir/server.conf", qw(--stanza=s stanza-create));
$backup->sql("CREATE TABLE w AS SELECT 'first' AS who");
$backup->start(@options);
my $base = "$dir/store/backup/s/" . $backup->until_good(1)->{backup};
$cluster->pass_time(1);    # pgBackRest notes a backup's end in whole seconds.
$backup->sql("UPDATE w SET who = 'early'");
my $early = $backup->now;
my @segment = map { archive_all() } 1 .. 3;
$backup->sql("UPDATE w SET who = 'both'");
my $late = $backup->now;
until_listed();
$backup->stop;
is($backup->drill->{verdict}, 'passed', 'a drill passes');

# ---- Damage ----

my $table = $backup->sql("SELECT pg_relation_filepath('w')");
with_flipped("$base/pg_data/$table.lz4", sub { fails('a byte of a table', qr/\Q$table\E|lz4|damaged/) });
with_flipped(archived($segment[2]), sub { fails('a byte of WAL', qr/$segment[2]/) });
without(archived($segment[2]), sub {
	fails('a segment is missing', qr/$segment[2]/);
	like($backup->ask_at($late, $rows), qr/^refused/, 'so is a time after it');
	is($backup->ask_at($early, $rows), 'early', 'but not a time before it');
});

# The backup server is stopped, so it has not heard that these two were archived.
my @unreported = map { archive_all() } 1 .. 2;
without(archived($unreported[0]), sub {
	my ($code, $said) = $backup->run('backups');

	is($code, 3, 'a gap after the last report of the leader is a hole, as it is for a restore');
	like($said, qr/$unreported[0]/, 'and the missing file is named');
});
without("$base/pg_data/$table.lz4", sub { fails('a file is missing', qr/\Q$table\E|damaged/) });
is(($backup->run('backups', '--verify'))[0], 0, 'repaired, all is well again');
is($backup->ask_at('latest', $rows), 'both', 'and is restored');

# ---- A fork ----

$backup->start;
$cluster->until_replayed('n1', 'n3');
$cluster->stop('n3');
$backup->sql("INSERT INTO w VALUES ('old')");
my $lost = $backup->now;
archive_all();
my $behind = $backup->take;
until_listed();
is($backup->ask_at('latest', $rows), 'both,old', 'the archive has the row of the old leader');

$cluster->power_off($_) for qw(n1 n2);
$cluster->start('n3');
$cluster->until_true(
	sub { ($cluster->run(qw(pg_haops failover --force --yes-i-accept-loss story --data),
		$cluster->data('n3')))[0] == 0 },
	'n3 is forced');
$backup->sql("INSERT INTO w VALUES ('new')");
my $begun = archive_all();
$backup->until_sql("SELECT state = 'behind_fork' FROM haops.backups WHERE backup = '$behind->{backup}'",
	'the later backup does not count');
until_listed();
$backup->stop;
is($backup->ask_at('latest', $rows), 'both,new', "the latest state is the new leader's");
my ($present) = $backup->ask_at($lost, $rows) =~ /^refused: .*specify --timeline \d+ .*or use --to (\S+)/s;
is($backup->ask_at($present // 'none', $rows), 'both', 'a moment of the lost time needs a choice of its history');
is($backup->drill->{verdict}, 'passed', 'a drill passes across the fork');
without(archived($begun), sub { fails('the first segment of the new timeline is missing', qr/$begun/) });
done_testing();
