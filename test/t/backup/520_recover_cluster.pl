# All members are lost. The repository has the leader's configuration as of the last change, also from outside the data
# directory, and one command makes a machine the leader of a cluster that is backed up again.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->new(nodes => 2, sync => 1, options => $HaBackup::QUICK);
my $backup = HaBackup->new($cluster);
my $dir = $cluster->dir;
my @place = ('--name', 'n1', '--address', $cluster->place('n1', 'port'), '--peer', $cluster->place('n1', 'peer'));
my $settings = "SELECT current_setting('TimeZone'), current_setting('work_mem'), current_setting('shop.motto')";
my $production = "Asia/Shanghai|9MB|it's #1";

sub append { return HaBackup::write_file($_[0], HaBackup::read_file($_[0]) . $_[1]) }

sub recover
{
	my ($repository, @more) = @_;

	return $cluster->run('pg_haops', 'restore', '--dir', $repository, '--to', 'latest', '--recover-cluster', '--data',
		"$dir/n1", @place, @more);
}

$backup->start('--drill-every', 'never');
my $first = $backup->until_good(1);
$backup->sql('INSERT INTO t SELECT FROM generate_series(1, 100)');

# These changes come after the backup, and the rules need several WAL records.
HaBackup::write_file("$dir/outside.conf", "timezone = 'Asia/Shanghai'\nshop.motto = 'it''s #1'\n");
append("$dir/n1/postgresql.conf", "include '$dir/outside.conf'\nshared_buffers = 4TB\n");
append("$dir/n1/pg_hba.conf", "# the shop\n" . join('', map { "host db$_ tenant$_ 10.0.0.0/8 reject\n" } 1 .. 3000));
append("$dir/n1/pg_ident.conf", "staff \"a b\" app\n");
$backup->sql("ALTER SYSTEM SET work_mem = '9MB'");
$cluster->run_ok('pg_haops', @$_, '--data', "$dir/n1") for [qw(priority n1 120)], [qw(priority n2 40)],
  [qw(tag n2 clone-from)];
$backup->sql('SELECT pg_reload_conf()');
$cluster->until_true(sub { HaBackup::read_file("$dir/n2/pg_haops.saved") =~ /^n2 40 5 .*^work_mem = '9MB'/ms },
	'the standby has the configuration');
is((stat "$dir/n2/pg_haops.saved")[2] & oct(77), 0, 'which no other account can read');
$backup->until_received;
unlink "$dir/outside.conf";

subtest 'a copy' => sub {
	my $query = $settings =~ s/SELECT (.*)/SELECT concat_ws('|', $1)/r;

	is($backup->ask_at('latest', $query), $production, 'has the settings that were changed after the backup');
	like($backup->{said}, qr/setting shared_buffers = '\d+MB', because/, 'and starts on a smaller machine');
	is($backup->ask_at($first->{backup}, "SELECT current_setting('work_mem')"), '4MB',
		'an earlier target has the settings of its time');
};

subtest 'refusals' => sub {
	like((recover($backup->dir))[2], qr/already contains a server/, 'a directory in use');
	$cluster->power_off('n1');
	like((recover($backup->dir, '--replace'))[2], qr/member n2 of the old cluster is still running/, 'an old member');
	ok(-e "$dir/n1/pg_haops/pgsql_tmp/key" && !-e "$dir/n1.before-restore", 'nothing was moved');
};

# The stand-in for ssh runs its command on this machine.
$cluster->power_off('n2');
$backup->stop;
mkdir "$dir/n1.before-restore";
mkdir "$dir/bin";
HaBackup::write_file("$dir/bin/ssh", qq{#!/bin/sh\nfor last; do :; done\nexec sh -c "\$last"\n});
chmod 0755, "$dir/bin/ssh";
local $ENV{PATH} = "$dir/bin:$ENV{PATH}";

subtest 'the first machine' => sub {
	my (undef, undef, $said) = recover("elsewhere:$dir/nothing", '--replace');

	like($said, qr/elsewhere could not send the backup/, 'a wrong path is an error');
	(undef, undef, $said) = recover("elsewhere:$dir/repository", '--replace', '--', '--log', "$dir/n1.log", '--set',
		'shared_buffers=16MB', '--set', 'work_mem=wrong');
	my ($rest) = $said =~ /continue with (pg_haops create .*) --set \S*wrong\S*$/m;
	ok(defined $rest, 'after a wrong option the command says how to continue') or return diag $said;
	$cluster->run_ok('sh', '-ec', $rest);
	is($cluster->until_writable(60, 'n1'), 'n1', 'and that completes the recovery');
	is($cluster->sql('n1', 'SELECT count(*) FROM t'), 100, 'with its rows');
	is($cluster->sql('n1', $settings), $production, 'its settings');
	is($cluster->sql('n1', 'SHOW cluster_name'), 'story', 'its name');
	is($cluster->sql('n1', "SELECT count(*) FROM pg_hba_file_rules WHERE user_name[1] ~ 'tenant'"), 3000, 'its rules');
	like(HaBackup::read_file("$dir/n1/pg_hba.conf"), qr/^# the shop$/m, 'with their comments');
	is($cluster->sql('n1', 'SELECT sys_name FROM pg_ident_file_mappings'), 'a b', 'and its map');
	is(join(' ', map { s{.*/}{}r } glob "$dir/n1.[br]*"), 'n1.before-restore n1.before-restore.2',
		'only the old directories are kept');
};

subtest 'the other machines' => sub {
	$cluster->run_ok('sh', '-ec', 'cat "$0" | pg_haops join --key - "$@"', $cluster->key, '--data', "$dir/n2", '--name',
		'n2', '--through', $cluster->place('n1', 'peer'), '--address', $cluster->place('n2', 'port'), '--peer',
		$cluster->place('n2', 'peer'), '--start', '--replace', '--log', "$dir/n2.log");
	is($cluster->sql('n1', "SELECT string_agg(priority::text, ',' ORDER BY member) FROM haops.cluster"), '120,40',
		'the nodes have their priorities');
	like(($cluster->run('pg_haops', 'status', '--wide', '--data', "$dir/n1"))[1], qr/n2 .*clone-from/, 'and tags');
	$cluster->until_synchronous('n2');
	is($cluster->sql('n2', $settings), $production, 'a node that joins gets the settings');
	$cluster->until_true(sub { $backup->sql("SELECT rolcanlogin FROM pg_roles WHERE rolname = 'haops_backup'") eq 't' },
		'the backup server may log in');
	$backup->renew_key;
	$backup->start;
	$backup->sql('INSERT INTO t DEFAULT VALUES');
	$backup->until_received;
	is($backup->ask_at('latest', 'SELECT count(*) FROM t'), 101, 'the repository follows the recovered cluster');
};
done_testing();
