# The backup server follows a cluster to another system identifier and back, with both engines.
#
# Debian 12's pgBackRest supports no later version than PostgreSQL 15, so a second cluster of the same version stands in
# for the upgraded one, and the repository gets its cluster id. upgrade/812 has a real upgrade.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $old = HaOps->new(nodes => 1, options => $HaBackup::QUICK);
my $new = do { local $ENV{HAOPS_OWN_INITDB} = 1; HaOps->new(nodes => 1, options => $HaBackup::QUICK) };
my $dir = $old->dir;
my ($before, $after) = map { HaBackup->new($_, dir => "$dir/repository") } $old, $new;
my $rows = 'SELECT count(*) FROM t';
my $proven = "SELECT count(*) > 0 FROM haops.backups WHERE state = 'proven'";

sub hand_over
{
	my ($from, $to, @options) = @_;
	my $id = $to->sql('SHOW pg_haops.cluster_id');

	$from->stop;
	$to->sql('SELECT haops.forget_backup_server()');
	for my $file (grep { -e } $to->dir . '/cluster', glob $to->dir . '/generations/*/cluster')
	{
		HaBackup::write_file($file, HaBackup::read_file($file) =~ s/("cluster_id": ")\w+/$1$id/r);
	}
	$to->start(@options);
	return;
}

sub insert
{
	my ($backup, $count) = @_;

	$backup->sql("INSERT INTO t SELECT FROM generate_series(1, $count)");
	my $now = $backup->now;
	$backup->until_sql("SELECT to_time > '$now' FROM haops.restore_windows LIMIT 1", 'the rows can be restored');
	return $now;
}

subtest 'the built-in engine' => sub {
	$before->start(qw(--drill-every never));
	my $first = $before->until_good(1)->{backup};
	my $old_time = insert($before, 3);

	hand_over($before, $after, qw(--drill-every never --keep 1s));
	$after->until_sql("SELECT state = 'good' FROM haops.backups", 'a backup starts at once', 120);
	my $new_time = insert($after, 5);
	$after->take;
	$after->take;
	my ($other) = @{ $after->catalog->{other_generations} };
	is($other->{backups}[0]{backup}, $first, 'the old backup outlives --keep while no new one is proven');
	is($after->ask_at($old_time, $rows), 3, 'a time selects the old backups');
	is($after->ask_at($first, $rows), 0, 'and so does a name');
	is($after->ask_at('latest', $rows, '--system-id', $other->{system_identifier}), 3, 'and --system-id');
	is($after->ask_at('latest', $rows), 5, 'latest means the new ones');
	like($after->ask_at('latest', $rows, qw(--system-id 7)), qr/no backups with the system identifier 7/,
		'an unknown one is refused');

	$new_time = insert($after, 2);
	hand_over($after, $before, qw(--drill-every never));
	$old_time = insert($before, 1);
	is_deeply([ map { $_->{backup} } $before->good ], [$first], 'the way back continues the old backup');
	is($before->ask_at($old_time, $rows), 4, 'with the later commits');
	is($before->ask_at($new_time, $rows), 7, 'what the way back has lost can be restored');

	hand_over($before, $after, qw(--keep 1s));
	$after->until_sql($proven, 'a drill passes', 180);
	$after->take for 1 .. 2;
	ok($old->until_true(sub { !@{ $after->catalog->{other_generations} } }, 'the old backup expires'),
		'after a drill the old backup expires');
	$after->stop;
};

subtest pgBackRest => sub {
	plan skip_all => 'this pgBackRest is too old for this PostgreSQL'
		if HaOps->run_ok(qw(pgbackrest version)) =~ /2\.4[0-5]/ && HaOps->run_ok(qw(postgres -V)) !~ /\) 15/;
	my @pgbackrest = ('pgbackrest', "--config=$dir/pgbackrest.conf", '--stanza=s');
	my $use = sub {
		my ($cluster, $command) = @_;
		my $port = $cluster->node('n1')->{port};

		HaBackup::write_file("$dir/pgbackrest.conf",
			"[global]\nrepo1-path=$dir/store\nlock-path=$dir/lock\nlog-level-file=off\nstart-fast=y\n"
			  . "[s]\npg1-path=@{[ $cluster->data('n1') ]}\npg1-socket-path=@{[ $cluster->dir ]}\npg1-port=$port\n");
		$cluster->run_ok(@pgbackrest, $command, '--no-online');
		$cluster->sql('n1', $_)
		  for 'ALTER SYSTEM SET archive_mode = on', "ALTER SYSTEM SET archive_command = '@pgbackrest archive-push %p'";
		$cluster->stop('n1');
		$cluster->start('n1');
		$cluster->until_writable(60, 'n1');
	};
	my $states = sub { return join ' ', map { $_->{state} } @{ $before->catalog->{backups} } };

	$_->{dir} = "$dir/notes" for $before, $after;
	$use->($old, 'stanza-create');
	$before->start('--stanza', 's', '--pgbackrest-config', "$dir/pgbackrest.conf", qw(--drill-every never));
	$before->until_good(1);
	$before->stop;
	$use->($new, 'stanza-upgrade');
	hand_over($before, $after, qw(--drill-every 7d));
	$after->until_sql($proven, 'a drill passes', 180);
	is($states->(), 'pre_upgrade proven', 'the directory continues after stanza-upgrade');
	$after->stop;
	$use->($old, 'stanza-upgrade');
	hand_over($after, $before, qw(--drill-every 7d));
	$before->until_sql($proven, 'a drill passes', 180);
	is($states->(), 'pre_upgrade pre_upgrade proven', 'and after the way back');
};
done_testing();
