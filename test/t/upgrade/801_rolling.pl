# A cluster and a backup repository of the last release are upgraded under load, with failovers both ways.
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

sub old_command
{
	local $ENV{PATH} = HaRelease::path();
	return $cluster->command(@_);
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
	$cluster->run_ok(qw(pg_haops config set pg_haops.beat=400ms --data), $cluster->data('n1'));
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
	like($cluster->command('n1', qw(config set work_mem=5MB)), qr/^0/, 'the settings change under an old leader');
	is($cluster->sql('n2', 'SHOW pg_haops.heartbeat_interval'), '400ms',
		'and a value under an old name stays in force');
	like(old_command('n2', 'status'), qr/n2 runs version $new/, 'the old program reads the status of a new node');

	is(kill_leader('n1'), 'n2', 'a new node replaces an old leader, which rejoins');
	like(old_command('n1', qw(config set work_mem=6MB)), qr/^0/, 'the old program configures a new leader');
	like($cluster->command('n2', qw(sync auto)), qr/^1 .*a member runs pg_haops 1[.]3/s, 'sync auto has to wait');
	like($cluster->command('n1', 'rotate-key'), qr/^0/, 'both releases take a new key');
	$backup->renew_key;
	ok(fires('old catalog'), 'the new library evaluates the rules of the old catalog');
	ok($cluster->until_true(sub { $cluster->command('n1', 'status') =~ /outdated in 2 databases/ }, 'it is known'),
		'status counts the outdated extensions');
	like($cluster->command('n1', 'doctor'), qr/in database my shop has version $old/, 'doctor names them');
	$backup->sql(q{INSERT INTO haops.alert_rule (name, databases, summary, query)
		VALUES ('elsewhere', '{my shop}', 'x', 'SELECT 1 AS value')});
	ok($backup->until_sql("SELECT state = 'firing' FROM haops.alerts WHERE rule = 'elsewhere'", 'it fires'),
		'a database with the old catalog stays watched');
	$cluster->install('w1');
	$cluster->stop_witness('w1');
	$cluster->start_witness('w1');
	is(kill_leader('n2'), 'n1', 'an old node replaces a new leader, with a new witness');
	return;
}

# The DBA's own files may be read-only for the server, which then could not carry the value over.
sub refuse_old_name
{
	my $path = $cluster->data('n1') . '/postgresql.conf';
	my $text = HaBackup::read_file($path);
	my $line = 1 + ($text =~ tr/\n//);
	my @servers = map { $cluster->postmaster($_) } $cluster->names;

	HaBackup::write_file($path, "${text}pg_haops.promise = 5s\n");
	$cluster->sql('n1', 'SELECT pg_reload_conf()');
	$cluster->until_true(sub { $cluster->sql('n1', 'SHOW pg_haops.promise') eq '5s' }, 'the line is in force');
	like($cluster->command('n2', $_),
		qr/^1 .*promise was renamed to pg_haops[.]election_timeout, but n1 sets it in line $line of "\Q$path\E"/s,
		"$_ names a line with an old name") for qw(upgrade switchover);
	is_deeply([ map { $cluster->postmaster($_) } $cluster->names ], \@servers, 'before it stops a server');
	HaBackup::write_file($path, $text);
	$cluster->sql('n1', $_) for "ALTER SYSTEM SET pg_haops.promise = '4s'", 'SELECT pg_reload_conf()';
	return;
}

sub finish_upgrade
{
	$cluster->install('n1');
	$cluster->until_ready('n1');
	refuse_old_name();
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
	is($cluster->sql('n1', 'SHOW pg_haops.election_timeout; SHOW pg_haops.heartbeat_interval'), "4s\n400ms",
		'the values of ALTER SYSTEM and of the cluster have their new names');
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

sub switch_to_default
{
	my @upgrade = ('pg_haops', 'upgrade', '--data', $cluster->data('n1'));

	is($cluster->status('n1')->{k_wanted} . !$cluster->status('n1')->{sync_auto}, 11, 'the stored mode has stayed');
	$cluster->command('n1', qw(sync 0));
	like($cluster->command('n1', 'upgrade'), qr/^0 .*commits are asynchronous.*run pg_haops sync auto/s,
		'an asynchronous cluster is offered the default');
	ok(!$cluster->status('n1')->{sync}, 'and stays as it is without a terminal');
	$cluster->run_ok('sh', '-c', "echo y | script -qec '@upgrade' /dev/null");
	ok($cluster->status('n1')->{sync_auto}, 'a yes at the terminal switches');
	$cluster->until_ready('n1');
	my @status = (qw(pg_haops status --key), $cluster->key, '--through', $cluster->place('n1', 'peer'));
	local $ENV{PATH} = HaRelease::path();
	like($cluster->run_ok(@status), qr/commits wait for 1 of 1/, 'the old program still reads the status from afar');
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
	switch_to_default();
	$cluster->end;
}
done_testing();
