# A cluster of the first 1.0 release. It has another peer protocol, so all members are stopped.
# Needs the build of 8d271808
use strict;
use warnings;
use HaBackup;
use HaRelease;
use Test::More;

$HaRelease::COMMIT = '8d271808';

# Half of all keys belong to a role that the old release has not created.
sub HaRelease::run_ok
{
	my ($self, @command) = @_;
	my $out = HaOps::run_ok($self, @command);

	while ($command[1] eq 'create' && HaBackup::read_file($self->key) !~ /^.[13579bdf]/)
	{
		File::Path::remove_tree($self->data('n1'));
		$out = HaOps::run_ok($self, @command);
	}
	return $out;
}

my $cluster = do
{
	local $ENV{PATH} = HaRelease::path();
	HaRelease->new(nodes => 2, witnesses => 1, sync => 1, options => "pg_haops.promise = 4s\npg_haops.beat = 700ms");
};
$cluster->sql('n1', q{CREATE EXTENSION pg_haops; CREATE TABLE kept AS SELECT 1 AS id;
	INSERT INTO haops.alert_rule (name, every, query)
		VALUES ('mine', '1 s', 'SELECT id AS value FROM public.kept WHERE id > 1');
	UPDATE haops.alert_rule SET threshold = 85 WHERE name = 'disk_used_warning'});

$cluster->install(qw(n1 n2 w1 backup));
like($cluster->command('n1', 'upgrade'), qr/^1 .*peer protocol 1.*stop all members/s, 'a rolling upgrade is refused');
$cluster->stop('n2');
$cluster->start('n2');
for my $command (qw(status doctor))
{
	my $said = $cluster->command('n2', $command);
	like($said, qr/^3 .*incompatible peer protocol/s, "$command names the protocol");
	unlike($said, qr/no leader|--force/i, 'and advises no failover');
}
like($cluster->command('n2', qw(failover --force --yes-i-accept-loss story)), qr/^1 .*peer protocol 1/s,
	'none is forced');
ok($cluster->until_logged('n2', qr/(?:uses|with) peer protocol 1/), 'the log names it');

$cluster->stop($_) for qw(n2 n1);
$cluster->stop_witness('w1');
HaBackup::write_file($cluster->data('n1') . '/postgresql.auto.conf', "ssl = off\n");
$cluster->begin_start('n1');
ok($cluster->until_logged('n1', qr/ssl is turned off.*pg_haops upgrade --files/s), 'what prevents a renewal is logged');
HaBackup::write_file($cluster->data('n1') . '/postgresql.auto.conf', '');
$cluster->start($_) for qw(n1 n2);
$cluster->start_witness('w1');
ok($cluster->until_logged('n2', qr/run ALTER EXTENSION pg_haops UPDATE/), 'the log asks for the update');
like($cluster->command('n1', 'upgrade'), qr/^0 .*was updated.*GRANT SELECT ON public.kept/s, 'which names a grant');
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);
$cluster->until_streaming($standby, $leader);
is($cluster->sql($leader, 'SELECT usename FROM pg_stat_replication'), 'haops_replicator_2', 'the standby streams');
is($cluster->sql($leader,
	'SHOW pg_haops.election_timeout; SHOW pg_haops.heartbeat_interval; SHOW max_worker_processes'),
	"4s\n700ms\n21", 'with the old settings, and enough workers');
like($cluster->command($leader, qw(config set work_mem=5MB)), qr/^0/, 'the cluster has common settings');
is($cluster->sql($leader, "SELECT threshold FROM haops.alert_rule WHERE name = 'disk_used'"), 85,
	'a threshold is kept');

my $backup = HaBackup->new($cluster);
$backup->start('--drill-every', 'never');
$backup->until_good(1);
$cluster->until_synchronous($standby);
$cluster->until_ready($leader);
$cluster->sql($leader, 'GRANT SELECT ON kept TO haops_alerts; INSERT INTO kept VALUES (2)');
$cluster->power_off($leader);
is($cluster->until_writable, $standby, 'a failover works');
is($cluster->sql($standby, 'SELECT sum(id) FROM kept'), 3, 'and loses no row');
ok($backup->until_sql("SELECT state = 'firing' FROM haops.alerts WHERE rule = 'mine'", 'it fires'),
	'the old rule fires');
$cluster->start($leader);
$cluster->until_ready($standby);
$backup->until_received;
is($backup->drill->{verdict}, 'passed', 'a drill passes');
done_testing();
