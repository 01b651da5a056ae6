# Backups continue after members are removed, and the key that those had lets nobody in. A recovery leaves secrets and
# subscriptions missing, and says so.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->new(nodes => 4, options => $HaBackup::QUICK . "app.api_key = 'hushed'");
my $backup = HaBackup->new($cluster);
my $dir = $cluster->dir;

sub program { return join '|', $cluster->run('pg_haops', @_, '--data', "$dir/n1") }

sub backups_continue
{
	my ($what) = @_;

	$backup->sql('INSERT INTO t DEFAULT VALUES');
	$backup->until_received;
	return pass($what);
}

$backup->start('--drill-every', 'never');
$backup->until_good(1);
my $first_key = HaBackup::read_file($backup->{key});

subtest 'members leave' => sub {
	my $public_key = $backup->sql('SELECT public_key FROM haops_internal.backup_server_key');

	$backup->sql(q{SELECT haops_internal.backup_report('{"server": {}, "public_key": "00"}')});
	is($backup->sql('SELECT public_key FROM haops_internal.backup_server_key'), $public_key,
		'nobody takes the place of a running backup server');
	like(program(qw(leave --member n4)), qr/^0.*fetches its new key by itself/s, 'leave passes the key on');
	$cluster->until_true(sub { HaBackup::read_file($backup->{key}) ne $first_key }, 'the key is renewed');
	backups_continue('and backups continue');

	$backup->stop;
	like(program(qw(leave --member), $_), qr/^0/, "$_ leaves while the backup server is down") for qw(n3 n2);
	mkdir "$dir/fixed" or die $!;
	rename $backup->{key}, "$dir/fixed/key" or die $!;
	chmod 0500, "$dir/fixed";
	$backup->{key} = "$dir/fixed/key";
	$backup->start;
	backups_continue('it follows both changes when it is back, although it cannot replace its key file');
	chmod 0700, "$dir/fixed";

	HaBackup::write_file("$dir/old.key", $first_key);
	chmod 0600, "$dir/old.key";
	like(join('|', $cluster->run(qw(pg_haops backup-server --dir), "$dir/other", '--key', "$dir/old.key", '--through',
		$cluster->place('n1', 'port'))), qr/^1/, 'the key that a removed member can derive lets nobody in');
};

subtest 'a recovery' => sub {
	my $lacks = qr/subscriptions are off.*app\.token may hold a secret.*app\.api_key may hold/s;

	program(qw(config set app.token=hushed));
	$backup->sql($_) for "CREATE SUBSCRIPTION s CONNECTION 'host=$dir/none' PUBLICATION p WITH (connect = false)",
	  'ALTER SUBSCRIPTION s ENABLE';
	$cluster->until_true(sub { HaBackup::read_file("$dir/n1/pg_haops.saved") =~ /app\.token/ }, 'its name is saved');
	backups_continue('the subscription is in the backup');
	$backup->stop;
	$cluster->power_off($_) for qw(n4 n3 n2 n1);
	$cluster->run_ok(qw(pg_haops restore --recover-cluster --replace --to latest --name n1 --dir), $backup->dir,
		'--data', "$dir/n1", '--address', $cluster->place('n1', 'port'), '--peer', $cluster->place('n1', 'peer'),
		'--', '--log', "$dir/n1.log");
	$cluster->until_writable(60, 'n1');
	is($cluster->sql('n1', "SELECT current_setting('max_logical_replication_workers'),
		current_setting('app.api_key', true), current_setting('app.token', true)"), '0||',
		'leaves the subscription off, and has no secret');
	ok($cluster->until_true(sub { program('status') =~ $lacks }, 'status tells'), 'status lists them as missing');
	program(qw(config set app.token=again));
	ok($cluster->until_true(sub { program('status') !~ /app\.token/ }, 'it is back'), 'until they are set again');
};
done_testing();
