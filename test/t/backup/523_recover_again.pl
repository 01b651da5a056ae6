# A recovery goes to a time that was too early, and then to the right one. No time is resolved silently, the machine is
# checked first, and the recovered cluster keeps saying what it lacks.
use strict;
use warnings;
use Test::More;
use HaBackup;

HaOps::shorten(DATABASE_SCAN => 500);
my $cluster = HaOps->new(nodes => 2, sync => 1, options => $HaBackup::QUICK . 'pg_haops.settings_interval = 1s');
my $backup = HaBackup->new($cluster);
my $dir = $cluster->dir;
my @place = ('--name', 'n1', '--address', $cluster->place('n1', 'port'), '--peer', $cluster->place('n1', 'peer'));
my $count = 'SELECT count(*) FROM t';
my $secrets = "$dir/keys.unsaved.conf";

sub ha { return join '', ($cluster->run('pg_haops', @_, '--data', "$dir/n1"))[ 1, 2 ] }
sub append { return HaBackup::write_file($_[0], HaBackup::read_file($_[0]) . $_[1]) }

sub recover
{
	my ($repository, $to, @more) = @_;

	return ($cluster->run('pg_haops', 'restore', '--dir', $repository, '--to', $to, qw(--recover-cluster --replace),
		'--data', "$dir/n1", @place, @more, (grep({ $_ eq '--' } @more) ? () : '--'), '--log', "$dir/n1.log"))[2];
}

sub until_saved
{
	my ($pattern) = @_;

	return $cluster->until_true(sub { $backup->sql('SELECT pg_reload_conf()');
		HaBackup::read_file("$dir/n1/pg_haops.saved") =~ $pattern }, "$pattern is saved");
}

sub add_channel
{
	return $cluster->run_ok('sh', '-c', 'echo http://127.0.0.1:9/ | pg_haops "$@"',
		qw(- channel add ops type=webhook local=on --no-test --data), "$dir/n1");
}

sub keep_secret
{
	my @names = @_;

	HaBackup::write_file($secrets, "pg_haops.on_demote = '/bin/true hush-hush'\n");
	for my $name (@names)
	{
		append("$dir/$name/postgresql.conf", "include_if_exists '$secrets'\n");
		$cluster->sql($name, 'SELECT pg_reload_conf()');
	}
	return;
}

# A recovery to this commit begins its timeline with a record that goes on in the next page of the WAL.
sub commit_near_end_of_page
{
	my $room = "(8192 - (pg_current_wal_insert_lsn() - '0/0') % 8192)::int";
	my $commit = "SELECT pg_logical_emit_message(true, 'pad', repeat('x', ($room + 8192 - 216) % 8192))";

	return $cluster->until_true(sub { $backup->sql($commit); $backup->sql("SELECT $room < 100") eq 't' },
		'a commit ends near the end of a page');
}

sub serve_again
{
	$cluster->until_true(sub { $backup->sql("SELECT rolcanlogin FROM pg_roles WHERE rolname = 'haops_backup'") eq 't' },
		'the backup server may log in');
	$backup->renew_key;
	return $backup->start;
}

$backup->start('--drill-every', 'never');
add_channel();
keep_secret(qw(n1 n2));
ha(qw(sync 1 --at-least 1));
$backup->until_good(1);
$backup->sql($_) for 'CREATE DATABASE odd', "UPDATE pg_database SET datctype = 'xx_YY' WHERE datname = 'odd'";
until_saved(qr/^locales = .*xx_YY/m);
$backup->sql('INSERT INTO t DEFAULT VALUES');
my $with_odd_locale = $backup->now;
$backup->sql($_) for 'DELETE FROM t', 'DROP DATABASE odd';
until_saved(qr/^protection = 'backup server,--at-least 1,channel ops,file keys.unsaved.conf,'\nlocales = '[^x]*$/m);
$backup->sql('INSERT INTO t SELECT FROM generate_series(1, 100)');
commit_near_end_of_page();
my $early = $backup->now;
$backup->sql('INSERT INTO t SELECT FROM generate_series(1, 500)');
my $good = $backup->now;
$backup->sql('DELETE FROM t');
$backup->until_sql("SELECT min(taken_at) > '$good' FROM haops_internal.member_settings", 'the settings are sampled');
$backup->until_received;
like($backup->sql('SHOW pg_haops.on_demote'), qr/hush-hush/, 'the members have a secret');
is($backup->sql("SELECT count(*) FROM haops_internal.member_settings WHERE taken_at > '$with_odd_locale'
	AND settings::text !~ 'hush'"), 2, 'which the samples of their settings leave out');
is(($cluster->run(qw(grep -rl hush-hush), $backup->dir, "$dir/n1", "$dir/n2"))[1], '',
	'and which is in no WAL, member or backup');
$backup->stop;
$cluster->power_off($_) for qw(n2 n1);
unlink $secrets;

# The stand-in for ssh runs its command on this machine, with a PATH that lacks pg_haops.
mkdir "$dir/bin";
HaBackup::write_file("$dir/bin/ssh", qq{#!/bin/sh\nfor last; do :; done\nPATH=/usr/bin:/bin exec sh -c "\$last"\n});
chmod 0755, "$dir/bin/ssh";
local $ENV{PATH} = "$dir/bin:$ENV{PATH}";

subtest 'the machine is checked first' => sub {
	like(recover($backup->dir, $with_odd_locale), qr/error: this machine lacks a locale.*xx_YY/, 'a missing locale');
	like(recover($backup->dir, $early, '--wal-directory', "$dir/n2"), qr/cannot use directory.*for pg_wal/,
		'a place for the WAL that is in use');
	ok(!-e "$dir/n1.before-restore", 'nothing was moved');
	like(($backup->run(qw(restore --dry-run --to), $with_odd_locale))[2], qr/warning: .*xx_YY/,
		'a copy gets a warning');
};

$backup->ask_at($early, $count);
like($backup->{said}, qr/these are off: .*on_demote/, 'a copy is safe from a hook in a file that may come later');

subtest 'the first recovery' => sub {
	like(recover($backup->dir, $early, '--wal-directory', "$dir/wal", '--', qw(--set work_mem=wrong)),
		qr/continue with/, 'fails at its last step');
	ha(qw(create --start --set work_mem=4MB --log), "$dir/n1.log", @place);
	is($cluster->until_writable(60, 'n1') && $backup->sql($count), 100, 'a create that is typed anew continues it');
	until_saved(qr/^sync = '1'/m);
	is(readlink "$dir/n1/pg_wal", "$dir/wal", 'the WAL has its own directory');
	my $lacks = qr/no backup server.*sync 1 --at-least 1.*channel add ops.*keys\.unsaved\.conf/s;
	ok($cluster->until_true(sub { ha('status') =~ $lacks }, 'status tells'), 'status says what is missing');
	like(ha('doctor'), $lacks, 'and so does doctor');
	is($backup->sql("SELECT count(*) FROM haops_internal.cluster_problems('en') WHERE code ~ 'missing_since'"), 4,
		'and the diagnosis of the page');

	serve_again();
	$backup->until_good(2);
	like($backup->log, qr/starting a full backup: the cluster was recovered/, 'the first backup starts by itself');
	add_channel();
	keep_secret('n1');
	$cluster->stop('n1');
	$cluster->start('n1');
	ok($cluster->until_true(sub { ha('status') =~ /at-least/ && ha('status') !~ /channel|backup server|unsaved/ },
		'the list shrinks'), 'what is back is no longer named, and the rest outlasts a restart');
	HaBackup::write_file("$dir/n1/pg_haops.missing", join '', map { "file 密码$_.unsaved.conf\n" } 1 .. 20);
	$cluster->until_logged('n1', qr/still lacks: file .*1\.unsaved/);
	$cluster->pass_time(5);
	is(scalar(() = $cluster->log_of('n1') =~ /still lacks: file .*1\.unsaved/g), 1, 'a long list is announced once');
	HaBackup::write_file("$dir/n1/pg_haops.missing", "\r\n");
	ok($cluster->until_true(sub { ha('status') !~ /at-least|unsaved/ }, 'it is dismissed'), 'an item can be dismissed');
};

my $later = $backup->sql('INSERT INTO t DEFAULT VALUES RETURNING 1') && $backup->now;
$backup->until_received;
$backup->stop;
$cluster->power_off('n1');
my ($aside) = map { $_->{option} =~ /^--aside (.*)/ } @{ $backup->catalog->{other_histories} };

subtest 'a time on two timelines' => sub {
	my $choice = qr/error: .*abandoned.*specify --aside $aside .*or use --to (\w+\/\w+)/s;

	like(($backup->run('backups'))[1], qr/set aside.*\n  --aside $aside  has commits from/, 'backups lists it');
	like(($backup->run('backups', '--commits', $early))[2], qr/not listed.*--aside $aside/, 'so does --commits');
	like(recover($_, $good), $choice, "a recovery from $_ is refused") for $backup->dir, 'there:' . $backup->dir;
	my ($present) = ($backup->run(qw(restore --table t --to), $good))[2] =~ $choice;
	is($backup->ask_at($present // 'none', $count), 100, 'an export is refused, and names the present history');
	is($backup->ask_at($early, $count), 100, 'a time before the fork is not in doubt');
	is($backup->ask_at($later, $count), 101, 'nor is one after the recovery');
};

subtest 'the second recovery' => sub {
	note recover('there:' . $backup->dir, $good, '--aside', $aside);
	is($cluster->until_writable(60, 'n1') && $backup->sql($count), 600, 'reads the old timeline through ssh');
	serve_again();
	$backup->sql('INSERT INTO t DEFAULT VALUES');
	$backup->until_received;
	$cluster->until_true(sub { $backup->ask_at('latest', $count) eq '601' }, 'the repository follows', 120);
	like($backup->ask_at($later, $count), qr/^refused: .*--aside/s, 'now the first recovery is the abandoned one');
};
done_testing();
