# A cluster and a backup repository of an earlier release are upgraded under load, with failovers both ways.
# Needs the build of rolling
use strict;
use warnings;
use HaBackup;
use HaRelease;
use Test::More;

$HaOps::DEADLINE *= 3;
my ($cluster, $backup, $old);
my $new = $HaRelease::NEW_VERSION;
my $outdated = 'SELECT count(*) FROM haops.extensions_outdated';

sub fires
{
	my ($label) = @_;

	$backup->sql("INSERT INTO trouble VALUES ('$label')");
	return $backup->until_sql("SELECT state = 'firing' FROM haops.alerts WHERE labels ->> 'thing' = '$label'", $label);
}

sub kill_leader
{
	my ($name) = @_;

	$cluster->until_ready($name);
	$cluster->until_synchronous($cluster->others($name));
	$cluster->power_off($name);
	my $next = $cluster->until_writable;
	$cluster->start($name);
	$cluster->until_streaming($name, $next);
	return $next;
}

sub refuses_features_of_1_1
{
	my ($member, $when) = @_;

	return if $old ne '1.0';
	like($cluster->command('n1', 'vote', $member, 'off'), qr/^1 .*1.1 or later/s, "votes stay $when");
	like($cluster->command('n1', qw(address --member w1=localhost)), qr/^1 .*1.1 or later/s, 'host names wait, too');
	return;
}

sub set_up
{
	local $ENV{PATH} = HaRelease::path();
	$cluster = HaRelease->new(nodes => 2, witnesses => 1, sync => 1);
	$backup = HaBackup->new($cluster);
	$backup->sql(q{CREATE TABLE trouble (thing text); GRANT SELECT ON trouble TO haops_alerts;
		INSERT INTO haops.alert_rule (name, every, summary, query)
			VALUES ('mine', '1 s', 'x', 'TABLE public.trouble')});
	$backup->sql($_) for 'CREATE DATABASE "my shop"', 'REVOKE CONNECT ON DATABASE "my shop" FROM PUBLIC';
	$cluster->session('n1', dbname => 'my shop')->do('CREATE EXTENSION pg_haops');
	$backup->start('--drill-every', 'never');
	$backup->until_good(1);
	$backup->sql('INSERT INTO t SELECT FROM generate_series(1, 7)');
	return;
}

sub mix_versions
{
	$cluster->install('n2');
	like($cluster->command('n1', 'upgrade'), qr/^1 .*n1 has pg_haops $old installed/s,
		'a missing package stops it early');
	like($cluster->command('n1', qw(restart --member n2)), qr/^0/, 'a standby restarts into the new version');
	like($cluster->command('n1', $_),
		qr/mixed versions of pg_haops: n1 runs version $old, n2 runs version $new, w1 runs version $old/,
		"$_ says so") for qw(status doctor);
	refuses_features_of_1_1('n2', 'under an old leader');

	is(kill_leader('n1'), 'n2', 'a new node replaces an old leader, which rejoins');
	refuses_features_of_1_1('n1', 'beside old members');
	ok(fires('old catalog'), 'the new library evaluates the rules of the old catalog');
	ok($cluster->until_true(sub { $cluster->command('n1', 'status') =~ /outdated in 2 databases/ }, 'it is known'),
		'status counts the outdated extensions');
	like($cluster->command('n1', 'doctor'), qr/outdated in database my shop/, 'doctor names them');
	if ($old ne '1.0')
	{
		$backup->sql(q{INSERT INTO haops.alert_rule (name, databases, summary, query)
			VALUES ('elsewhere', '{my shop}', 'x', 'SELECT 1 AS value')});
		ok($backup->until_sql("SELECT state = 'firing' FROM haops.alerts WHERE rule = 'elsewhere'", 'it fires'),
			'a database with the old catalog stays watched');
	}
	$cluster->install('w1');
	$cluster->stop_witness('w1');
	$cluster->start_witness('w1');
	is(kill_leader('n2'), 'n1', 'an old node replaces a new leader, with a new witness');
	return;
}

sub finish_upgrade
{
	$cluster->install('n1');
	$cluster->until_ready('n1');
	$cluster->sql_or_error('n1', 'ALTER EXTENSION pg_haops UPDATE');
	like($cluster->{error}, qr/still runs an older version/, 'the extension is not updated under the old library');
	like($cluster->command('n2', qw(upgrade --dry-run)), qr/^0 n1 runs $old and would be restarted/, 'a dry run');
	is($cluster->status('n1')->{software} . ' ' . $backup->sql($outdated), "$old 1", 'changes nothing');
	$backup->sql('ALTER DATABASE "my shop" ALLOW_CONNECTIONS false');
	like($cluster->command('n2', 'upgrade'), qr/^0 .*my shop: the extension was updated.*postgres: /s, 'the upgrade');
	$backup->sql('ALTER DATABASE "my shop" ALLOW_CONNECTIONS true');
	is($cluster->session('n2', dbname => $_)->do($outdated), 0, "has updated $_") for 'postgres', 'my shop';
	ok($cluster->until_true(sub { $cluster->command('n1', 'status') !~ /mixed|outdated/ }, 'it is known'),
		'status agrees');
	like($cluster->command('n2', 'upgrade'), qr/^0 all nodes/, 'a second one has nothing to do');
	ok(fires('new catalog'), 'the old rule fires');
	my $now = $backup->now;
	ok($backup->until_sql("SELECT last_seen > '$now' FROM haops.backup_server", 'a report'),
		'the old backup server reports');
	$backup->stop;
	$cluster->install('backup');
	$backup->start;
	return;
}

for my $release (HaRelease::releases('rolling'))
{
	($old, $HaRelease::COMMIT) = @$release;
	note "from $old";
	set_up();
	my $before = $backup->now;
	$backup->start_writer;
	mix_versions();
	finish_upgrade();
	$backup->stop_writer;

	my %stored = map { $_ => 1 } split /\n/, $backup->sql('SELECT id, extract(epoch FROM at) FROM t');
	my @acknowledged = $cluster->log_of('writer') =~ /^(\d+[|][\d.]+)\n/mg;
	cmp_ok(scalar @acknowledged, '>', 100, 'rows were acknowledged: ' . @acknowledged);
	is_deeply([ grep { !$stored{$_} } @acknowledged ], [], 'none is lost');
	$backup->until_received;
	my ($first) = map { $_->{backup} } $backup->good;
	is($backup->ask_at($before, 'SELECT count(*) FROM t'), 7, 'the old backup restores');
	is_deeply([ @{ $backup->drill }{qw(verdict backup)} ], [ 'passed', $first ], 'and its drill passes');
	$backup->stop;
	$cluster->end;
}
done_testing();
