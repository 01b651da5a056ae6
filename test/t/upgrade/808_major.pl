# A cluster goes from PostgreSQL 16 to 18 behind PgBouncer, and then fails over, takes a backup and proves it.
# Needs the servers of PostgreSQL 16 18
use strict;
use warnings;
use HaBackup;
use HaMajor;
use HaPoolerLoad;
use HaWriter;
use Test::More;

$HaOps::DEADLINE *= 3;
local @HaOps::CACHED = ();
my $cluster = HaMajor->new(nodes => 2, witnesses => 1, sync => 1);
my ($pooler) = HaPoolerLoad::prepare($cluster, { options => 'query_wait_timeout = 0' });
my $backup = HaBackup->new($cluster);
my $kept = q{SELECT current_setting('cluster_name'), current_setting('work_mem'),
	(SELECT threshold FROM haops.alert_rule WHERE name = 'drill_old'), (SELECT count(*) FROM haops.silences),
	(SELECT count(*) FROM pg_hba_file_rules), (SELECT string_agg(member, ',' ORDER BY member) FROM haops.cluster)};

$cluster->run_ok(qw(pg_haops config set work_mem=7MB --data), $cluster->data('n1'));
$cluster->sql('n1', q{UPDATE haops.alert_rule SET threshold = 77 WHERE name = 'drill_old';
	SELECT haops.silence('1 day', 'the upgrade')});
$backup->start('--programs', HaMajor::programs(16), '--drill-every', 'never');
$backup->until_good(1);
my $before = $cluster->sql('n1', $kept);
my $key = HaBackup::read_file($cluster->key);
my $writer = HaWriter->new($cluster);
my $load = HaPoolerLoad->start($cluster, $pooler);

like($cluster->upgrade('n2', 18), qr/^1 .*on the leader first/s, 'a standby is refused before the leader');
like($cluster->upgrade_ok('n1', 18), qr/no failover, and commits are not synchronous/,
	'the leader is upgraded, and says what is lacking');
is($cluster->running_major('n1') . ' ' . $cluster->running_major('n2'), '18 16', 'the standby is untouched');
like($cluster->upgrade('n2', 18), qr/^1 .*no way back/s, 'and stays so');
$cluster->upgrade_ok('n2', 18, '--finish');
is($cluster->running_major('n2'), 18, 'until the user finishes the upgrade');
like($cluster->command('n2', 'events'), qr/stops for an upgrade to PostgreSQL 18/, 'an event has announced it');
is($load->finish, '', 'no client of the pooler has seen an error');

$cluster->until_ready('n1');
$cluster->until_synchronous('n2');
$cluster->power_off('n1');
is($cluster->until_writable, 'n2', 'the copy takes over');
is($writer->lost, 0, 'no acknowledged row is lost');
is($cluster->sql('n2', $kept), $before, 'name, settings, rules, silences, login rules and members are kept');
is(HaBackup::read_file($cluster->state_file('n2', 'key')), $key, 'and so is the key');

$cluster->until_true(sub { $backup->catalog->{major_version} == 18 && $backup->good }, 'the new version has a backup');
is($backup->drill('--programs', HaMajor::programs(18))->{verdict}, 'passed', 'which passes a drill');

done_testing();
