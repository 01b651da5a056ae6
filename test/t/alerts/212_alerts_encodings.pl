# No byte of a name, and none of the Chinese texts, stops the alerts of a database that is not in UTF-8.
use strict;
use warnings;
use utf8;
use Test::More;
use HaAlerts;

for ([ SQL_ASCII => qr/a\\xFF\\x81 is at 95/ ], [ WIN1252 => qr/thing: aÿ\?/ ])
{
	my ($encoding, $expected) = @$_;
	my $story = HaAlerts->new(alone => 1, initdb => [ '-E', $encoding ], channels => { ops => 'feishu' },
		options => "shared_preload_libraries = 'pg_haops'");

	$story->rule('r');
	$story->sql(q{INSERT INTO trouble VALUES ('r', E'a\xff\x81', 95)});
	ok($story->until_taken('feishu', $expected), $encoding);
}

# The last byte of this name announces two more, in a database that is in UTF-8.
my $story = HaAlerts->new(alone => 1, initdb => [qw(-E UTF8)], options => "shared_preload_libraries = 'pg_haops'");
my $cluster = $story->cluster;
$story->sql("CREATE DATABASE latin ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0");
$cluster->run_ok(qw(psql -X -d latin -h), $cluster->dir, '-p', $cluster->node('n1')->{port}, '-c',
	q{DO $$BEGIN EXECUTE format('CREATE ROLE %I', E'foreign\xe9'); END$$});
$story->rule('r', query => "SELECT rolname, 95 AS value FROM pg_catalog.pg_roles ORDER BY oid DESC LIMIT 1",
	summary => '{rolname}.', identified_by => '{rolname}');
is($story->until_sql('SELECT summary FROM haops.alerts', 'it fires'), 'foreign?.', 'a name of another encoding');

$story->sql(q{CREATE TABLE w (); UPDATE haops.alert_rule SET enabled = true, every = '1 s', threshold = 1,
	keep_firing_for = '0' WHERE name = 'lock_wait'});
my $waiter = $cluster->session('n1');
$cluster->run_ok(qw(psql -X -d latin -h), $cluster->dir, '-p', $cluster->node('n1')->{port}, '-c',
	q{DO $$BEGIN EXECUTE format('ALTER ROLE %I LOGIN SUPERUSER', E'foreign\xe9'); END$$});
$cluster->spawn('holder', qw(psql -X -d postgres -U), "foreign\xe9", '-h', $cluster->dir, '-p',
	$cluster->node('n1')->{port}, '-c', 'BEGIN; LOCK w; SELECT pg_sleep(600)');
$story->until_sql("SELECT count(*) FROM pg_locks WHERE relation = 'w'::regclass", 'he has the lock');
$waiter->begin('TABLE w');
$story->until_sql("SELECT count(*) FROM haops.alerts WHERE rule = 'lock_wait'", 'it fires');
$story->sql('SELECT pg_cancel_backend(' . $waiter->pid . ')');
ok($story->until_sql("SELECT count(*) FROM haops.alerts WHERE rule = 'lock_wait' AND state = 'unknown'", 'it stays'),
	'a holder with such a name is known again when nobody waits');
done_testing();
