# pg_haops upgrade on a primary and a standby outside a cluster, with and without the preloaded library.
# Needs the build of rolling
use strict;
use warnings;
use HaRelease;
use Test::More;

(my $old, $HaRelease::COMMIT) = @{ (HaRelease::releases('rolling'))[-1] };
my $new = $HaRelease::NEW_VERSION;
my $servers = HaRelease->plain(options => "shared_preload_libraries = 'pg_haops'\npg_haops.monitor = off");
my $version = "SELECT extversion FROM pg_extension WHERE extname = 'pg_haops'";

sub versions
{
	return join ' ', map { $servers->session('n1', dbname => $_)->do($version) || '-' } 'postgres', '商店', 'plain';
}

$servers->sql('n1', $_) for 'CREATE DATABASE "商店"', 'CREATE DATABASE plain', 'CREATE ROLE app LOGIN',
  'CREATE DATABASE closed ALLOW_CONNECTIONS false', 'CREATE EXTENSION pg_haops';
$servers->session('n1', dbname => '商店')->do('CREATE EXTENSION pg_haops');
$servers->plain_standby('n2', 'n1');

like($servers->command('n1', 'upgrade'), qr/^1 .*this program is pg_haops $new, but the server has $old installed/s,
	'the new version must be installed for the server');
$servers->install(qw(n1 n2));
my $postmaster = $servers->postmaster('n1');
like($servers->command('n1', 'upgrade'), qr/^1 .*still runs pg_haops $old.*restart the server/s,
	'a server with the old library must be restarted');
subtest 'removed names are found under the old library' => sub
{
	my $db = $servers->session('n1', dbname => '商店');

	$db->do(q{CREATE VIEW "阻塞" AS SELECT held_up, episode FROM haops.blockers, haops.alerts;
		CREATE VIEW harmless AS SELECT rule FROM haops.alerts;
		CREATE FUNCTION checks() RETURNS bigint RETURN (SELECT count(*) FROM haops.inspect_checks());
		SET client_min_messages = error;
		INSERT INTO haops.alert_rule (name, query) VALUES ('mine', 'SELECT B.HELD_UP AS value FROM haops.blockers b'),
			('by_name', $$SELECT count(*) AS value FROM haops.alerts WHERE rule = 'disk_used_critical'$$)});
	my $said = $servers->command('n1', qw(upgrade --dry-run));
	like($said, qr/^1 .*does not have: 2; nothing was changed/s, 'the dry run fails');
	like($said, qr/商店: view public."阻塞" uses haops.alerts.episode, haops.blockers.held_up$/m, 'it names a view');
	like($said, qr/商店: function public.checks[(][)] uses haops.inspect_checks$/m, 'a function');
	like($said, qr/商店: alert rule mine mentions haops.blockers.held_up;/, 'a rule');
	like($said, qr/商店: alert rule by_name mentions disk_used_critical;/, 'and one that looks for an old rule');
	$db->do('DROP VIEW "阻塞"; DROP FUNCTION checks; DELETE FROM haops.alert_rule WHERE NOT is_default');
};
like($servers->command('n1', qw(upgrade --dry-run)), qr/^0 .*restart it first.*商店: the extension would be updated/s,
	'a dry run shows both steps');
is(versions() . ' ' . $servers->postmaster('n1'), "$old $old - $postmaster", 'and nothing has changed');

$servers->stop('n2');
$servers->start('n2');
like($servers->command('n2', 'upgrade'), qr/^0 this server is a standby/, 'a standby refers to its primary');

$servers->stop('n1');
$servers->start('n1');
{
	local $ENV{PGUSER} = 'app';
	like($servers->command('n1', 'upgrade'), qr/^1 .*only a superuser/s, 'an ordinary role is refused');
}
my $shop = $servers->session('n1', dbname => '商店');
$shop->do('CREATE SCHEMA haops_update');    # The update needs this name for itself.
like($servers->command('n1', 'upgrade'), qr/^1 .*database 商店: .*haops_update.*no database was changed/s,
	'every database is checked first');
is(versions(), "$old $old -", 'so none is updated');
$shop->do('DROP SCHEMA haops_update');

# A sequence outlasts a rollback, so this trigger refuses the dry run, lets the check pass, and refuses the update.
$shop->do(<<'SQL');
CREATE SEQUENCE tries;
CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN
	IF current_setting('test.tried', true) IS NULL AND nextval('public.tries') <> 2 THEN
		RAISE 'not now' USING DETAIL = 'The shop is open.', HINT = 'Wait.';
	END IF;
	PERFORM set_config('test.tried', 'yes', false);
END $$;
CREATE EVENT TRIGGER refuse ON ddl_command_start WHEN TAG IN ('ALTER EXTENSION') EXECUTE FUNCTION refuse();
SQL
like($servers->command('n1', qw(upgrade --dry-run)), qr/^1 .*商店: not now: The shop is open\..*商店: hint: Wait\./s,
	'a dry run fails with the whole error');
like($servers->command('n1', 'upgrade'), qr/^1 .*postgres: the extension was updated.*database 商店: .*not updated: 1/s,
	'a database that fails after the check does not stop the others');
is(versions(), "$new $old -", 'and keeps its version');
$shop->do('DROP EVENT TRIGGER refuse');

$servers->sql('n1', 'ALTER SYSTEM SET shared_preload_libraries = pg_stat_statements');
$servers->stop('n1');
$servers->start('n1');
like($servers->command('n1', 'upgrade'), qr/^0 database 商店: the extension was updated from $old.*closed: skipped/s,
	'a second run does the rest, also without the preloaded library');
is(versions(), "$new $new -", 'a database without the extension does not get it');
done_testing();
