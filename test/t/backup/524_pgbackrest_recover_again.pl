# With pgBackRest, too, a second recovery does not resolve its time silently. A recovery follows link-map, its first
# backup starts by itself, and scheduled drills reach every repository.
use strict;
use warnings;
use Test::More;
use HaBackup;

plan skip_all => 'this pgBackRest is too old for this PostgreSQL'
	if HaOps->run_ok(qw(pgbackrest version)) =~ /2\.4[0-5]/ && HaOps->run_ok(qw(postgres -V)) !~ /\) 15/;

my $cluster = HaOps->new(nodes => 1, options => $HaBackup::QUICK . <<'CONF');
archive_mode = on
archive_command = 'pgbackrest --config=$PWD.conf --stanza=s archive-push %p'
CONF
my $backup = HaBackup->new($cluster);
my $dir = $cluster->dir;
my @stanza = ('--stanza', 's', '--pgbackrest-config', "$dir/n1.conf");
my $count = 'SELECT count(*) FROM t';

sub recover
{
	my ($to, @more) = @_;

	return ($cluster->run(qw(pg_haops restore --recover-cluster --replace --name n1 --data), "$dir/n1", '--to', $to,
		'--address', $cluster->place('n1', 'port'), '--peer', $cluster->place('n1', 'peer'), @more, '--', '--log',
		"$dir/n1.log"))[2];
}

sub archive_and_lose
{
	my $segment = $backup->sql('SELECT pg_walfile_name(pg_switch_wal())');

	$cluster->until_true(sub { my @found = glob "$dir/store?/archive/s/*/*/$segment-*.lz4"; @found == 2 }, 'archived');
	$backup->stop;
	return $cluster->power_off('n1');
}

File::Path::make_path("$dir/store1", "$dir/store2");
HaBackup::write_file("$dir/n1.conf", "[global]\ncompress-type=lz4\nstart-fast=y\nlog-level-file=off\n"
  . join('', map { "repo$_-path=$dir/store$_\nrepo$_-retention-full=3\nrepo$_-bundle=y\n" } 1, 2)
  . "lock-path=$dir/lock\n[s]\nlink-map=pg_wal=$dir/wal\npg1-path=$dir/n1\npg1-socket-path=$dir\npg1-port="
  . $cluster->node('n1')->{port} . "\n");
$cluster->run_ok('pgbackrest', "--config=$dir/n1.conf", qw(--stanza=s stanza-create));
$backup->start(@stanza);
for my $repo (1, 2)
{
	ok($cluster->until_true(sub { grep { $_->{verdict} eq 'passed' }
		@{ $backup->catalog('--pgbackrest-repo', $repo)->{drills} // [] } }, 'a drill', 180), "repo$repo is drilled");
}
$backup->sql('INSERT INTO t SELECT FROM generate_series(1, 100)');
my $early = $backup->now;
$backup->sql('INSERT INTO t SELECT FROM generate_series(1, 500)');
my $good = $backup->now;
$backup->sql('DELETE FROM t');
archive_and_lose();

note recover($early, @stanza);
is($cluster->until_writable(60, 'n1') && $backup->sql($count), 100, 'the first recovery');
is(readlink "$dir/n1/pg_wal", "$dir/wal", 'follows link-map');
$cluster->until_true(sub { $backup->sql("SELECT rolcanlogin FROM pg_roles WHERE rolname = 'haops_backup'") eq 't' },
	'the backup server may log in');
$backup->renew_key;
$backup->start(qw(--drill-every never));
ok($backup->until_good(2), 'and gets a backup unasked');
archive_and_lose();

my ($timeline) = map { $_->{option} =~ /^--timeline (\d+)/ } @{ $backup->catalog->{other_histories} };
ok($timeline, 'backups lists the abandoned timeline');
like(recover($good, @$_), qr/error: .*abandoned.*specify --timeline $timeline /s,
	"the second one is refused with $_->[0]") for \@stanza, [ '--dir', $backup->dir ];
like(recover($good, @stanza, '--timeline', $timeline + 2),
	qr/error: .*abandoned.*specify --timeline $timeline /s,
	'and with the timeline of the first recovery');
is($backup->ask_at($early, $count), 100, 'a time before the fork is not in doubt');
like(recover($good, @stanza, '--timeline', $timeline), qr/"$dir\/wal" holds the pg_wal of/, 'the old WAL is kept');
note recover($good, @stanza, '--timeline', $timeline, '--wal-directory', "$dir/n1/pg_wal");
is($cluster->until_writable(60, 'n1') && $backup->sql($count), 600, '--timeline gives the rows of that time');
done_testing();
