# A stanza with two repositories, either of which can be lost; a delayed standby; backups from before stanza-upgrade.
use strict;
use warnings;
use Test::More;
use HaBackup;

plan skip_all => 'this pgBackRest is too old for this PostgreSQL'
	if HaOps->run_ok(qw(pgbackrest version)) =~ /2\.4[0-5]/ && HaOps->run_ok(qw(postgres -V)) !~ /\) 15/;

# Only asynchronous archiving goes on while one repository is unreachable.
my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => $HaBackup::QUICK . <<'CONF');
archive_mode = on
archive_command = 'pgbackrest --config=$PWD.conf --stanza=s archive-push %p'
CONF
my $backup = HaBackup->new($cluster);
my $dir = $cluster->dir;
my @stanza = ('--stanza', 's', '--pgbackrest-config', "$dir/server.conf");
my @pgbackrest = ('pgbackrest', "--config=$dir/server.conf", '--stanza=s');
my @second = qw(--pgbackrest-repo 2);
my $global = "[global]\ncompress-type=lz4\nstart-fast=y\nlog-level-file=off\n"
  . join('', map { "repo$_-path=$dir/store$_\nrepo$_-retention-full=2\nrepo$_-bundle=y\n" } 1, 2);
my $config = "${global}lock-path=$dir/lock\n[s]\n"
  . join('', map { "pg$_-path=$dir/n$_\npg$_-socket-path=$dir\npg$_-port=" . $cluster->node("n$_")->{port} . "\n" } 1,
	2);
my $count = 'SELECT count(*) FROM t';

sub labels
{
	my ($repo) = @_;
	my $info = JSON::PP::decode_json($cluster->run_ok(@pgbackrest, 'info', '--output=json', "--repo=$repo"));

	return map { $_->{label} } @{ $info->[0]{backup} };
}

sub begun { my ($repo) = @_; return scalar(() = $backup->log =~ /running pgbackrest backup \S+ --repo=$repo/g) }

sub rows_in
{
	my ($state, @options) = @_;

	return grep { $_->{state} eq $state } @{ $backup->catalog(@options)->{backups} };
}

sub archive_to
{
	my ($repo) = @_;
	my $segment = $backup->fill_segment;

	return $cluster->until_true(sub { my @found = glob "$dir/store$repo/archive/s/*/*/$segment-*.lz4"; @found },
		"$segment is archived", 120);
}

END { chmod 0700, "$dir/store2" if defined $dir }

File::Path::make_path("$dir/store1", "$dir/store2");
HaBackup::write_file("$dir/server.conf", $config);
HaBackup::write_file("$dir/$_.conf",
	"${global}lock-path=$dir/$_.lock\nspool-path=$dir/$_.spool\narchive-async=y\n[s]\npg1-path=$dir/$_\n")
		for qw(n1 n2);
$cluster->run_ok(@pgbackrest, 'stanza-create');

subtest 'both repositories follow the schedule' => sub {
	$backup->start(@stanza, qw(--drill-every never --full-every 5s));
	my $first = $cluster->until_true(sub { (labels(2))[0] }, 'repo2 has a backup', 120);
	ok($cluster->until_true(sub { (labels(2))[0] ne $first }, 'it expires', 180), 'backups in repo2 expire');
	$backup->stop;
	$backup->start(qw(--drill-every never --incremental-every 5s));
	ok($cluster->until_true(sub { grep { /I$/ } labels(2) }, 'an increment', 120), 'repo2 gets incremental backups');
	$backup->stop;
	like(join('', map { $_->{reason} } rows_in('other_repo')), qr/repo2.*--pgbackrest-repo 2/, 'the listing names it');
};

subtest 'a drill counts for its own repository' => sub {
	archive_to(2);
	is($backup->drill(@second)->{verdict}, 'passed', 'a drill of repo2');
	is(scalar(rows_in('proven', @second)), scalar(grep { /^@{[ (labels(2))[-1] =~ s{_.*}{}r ]}/ } labels(2)),
		'proves its newest chain');
	is_deeply($backup->catalog->{drills}, [], 'and is no drill of repo1');
};

subtest 'repo2 is unreachable' => sub {
	my ($own, $other) = (begun(1), begun(2));

	chmod 0, "$dir/store2";
	$backup->sql("UPDATE haops.alert_rule SET every = '1 s', pending_for = '0' WHERE name = 'backup_failing'");
	$backup->start(qw(--drill-every never));
	$cluster->until_true(sub { $backup->log =~ /could not back up to repo2: .*Permission denied/ }, 'the log names it');
	is($backup->take('full')->{kind}, 'full', 'repo1 gets a backup');
	ok($backup->until_sql("SELECT true FROM haops.alerts WHERE rule = 'backup_failing'"
		. " AND labels ->> 'reason' ~ 'repo2'", 'the alert fires', 120),
		'an alert names repo2, although the last backup is good');
	archive_to(1);
	is($backup->ask_at('latest', $count), $backup->sql($count), 'repo1 can be restored');
	chmod 0700, "$dir/store2";
	ok($backup->until_sql("SELECT count(*) = 0 FROM haops.backups WHERE backup = 'repo2'", 'repo2 is back', 180),
		'the failure ends with its cause');
	is_deeply([ begun(1) - $own, begun(2) - $other ], [ 1, 0 ], 'no other backup was begun');
};

subtest 'backup-standby with a delayed standby' => sub {
	HaBackup::write_file("$dir/server.conf", $config =~ s/\[global\]\n/$&backup-standby=y\narchive-timeout=600\n/r);
	$backup->take('incremental');
	unlike($backup->log, qr/from the leader/, 'a standby that keeps up is used');

	# pgBackRest never times out on a delayed standby that advances. The long timeout stands in for that.
	$backup->sql('ALTER SYSTEM SET synchronous_commit = local');
	$cluster->sql('n2', "ALTER SYSTEM SET recovery_min_apply_delay = '1h'");
	$cluster->sql($_, 'SELECT pg_reload_conf()') for qw(n1 n2);
	$backup->sql('INSERT INTO t DEFAULT VALUES');
	ok($backup->take('incremental'), 'the backup is taken');
	like($backup->log, qr/is delayed or stuck; backing up from the leader/, 'from the leader');
	HaBackup::write_file("$dir/server.conf", $config);
};

archive_to(2);
my $rows = $backup->sql($count);
$backup->stop;
$cluster->power_off($_) for qw(n2 n1);

subtest 'repo1 is lost' => sub {
	File::Path::remove_tree("$dir/store1");
	is($backup->ask_at('latest', $count, @second), $rows, "a restore from repo2, with the backup server's directory");
	File::Path::remove_tree($backup->dir);
	like($backup->ask_at('latest', $count, @stanza), qr/^refused: .*--pgbackrest-repo/s, 'the error names the option');
	is($backup->ask_at('latest', $count, @stanza, @second), $rows, 'and with a new directory');
};

subtest 'stanza-upgrade' => sub {
	my @old = labels(2);

	$cluster->run_ok(qw(env HAOPS_OWN_INITDB=1 initdb -N), "$dir/new");
	HaBackup::write_file("$dir/server.conf",
		($global =~ s/^repo1.*\n//mgr) . "lock-path=$dir/lock\nspool-path=$dir/spool\n[s]\npg1-path=$dir/new\n");
	$cluster->run_ok(@pgbackrest, qw(--no-online stanza-upgrade));
	$cluster->run_ok(@pgbackrest, 'archive-push', (glob "$dir/new/pg_wal/0*")[0]);
	like(($backup->run('backups'))[2], qr/was upgraded.*new directory/s, 'the old directory says what has happened');
	File::Path::remove_tree($backup->dir);
	my @rows = rows_in('pre_upgrade', @stanza, @second);
	is_deeply([ map { $_->{backup} } @rows ], \@old, 'the earlier backups are listed');

	my ($command) = $rows[-1]{reason} =~ /with: (pgbackrest .*)/;
	$cluster->run_ok(split(' ', $command =~ s{NEW_DIR}{$dir/old}r), "--config=$dir/server.conf");
	ok(-e "$dir/old/backup_label", 'with a command that restores them');
};
done_testing();
