# An idle cluster stays idle for its neighbours: no audit records, no WAL that archive_timeout would archive, and few
# logins. What users run stays audited.
use strict;
use warnings;
use HaOps;
use Test::More;

my $library = HaOps->run_ok(qw(pg_config --pkglibdir)) =~ s/\n//r . '/pgaudit.so';
plan skip_all => 'pgaudit is not installed' if !-e $library;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => join "\n",
	"shared_preload_libraries = 'pgaudit, pg_stat_statements, pg_haops'", "pgaudit.log = 'all'", 'log_connections = on',
	'archive_timeout = 1s', 'autovacuum = off', "log_line_prefix = '%b: '",
	map { "pg_haops.${_}_interval = 1s" } qw(health statements settings indexes));
my $dba = $cluster->session($cluster->until_writable);

sub since { my ($name, $from) = @_; return substr($cluster->log_of($name), $from) }

# Each of these samples is taken so many times more.
sub until_sampled
{
	my ($times) = @_;

	for (1 .. $times)
	{
		my $now = $dba->do('SELECT now()');
		$cluster->until_true(sub { $dba->do("SELECT count(*) = 3 FROM haops.monitor WHERE started_at > '$now'
			AND outcome = 'done' AND sample IN ('indexes', 'settings')") eq 't' }, 'the samples are taken');
	}
	return;
}

$dba->do('CREATE EXTENSION pg_haops');
$dba->do('CREATE DATABASE shop');
$cluster->session('n1', dbname => 'shop')->do('CREATE TABLE orders (id int); CREATE INDEX ON orders (id)');
$dba->do("UPDATE haops.alert_rule SET threshold = 95, every = '1 s' WHERE name = 'disk_used'");
$dba->do("INSERT INTO haops.alert_rule (name, query, every, databases)
	VALUES ('own', 'SELECT 1 AS own_rule WHERE false', '1 s', '{*}')");
until_sampled(1);

subtest 'audit' => sub {
	my $from = length $cluster->log_of('n1');

	$cluster->until_logged('n1', qr/^pg_haops $_: .*AUDIT.*own_rule/m, $from) for 'rules', 'monitor job';
	until_sampled(1);
	is(join("\n", grep { !/own_rule/ } since('n1', $from) =~ /^pg_haops .*AUDIT.*/mg), '',
		'of our workers\' statements, only the user\'s rule is audited');
	unlike($cluster->log_of('n2'), qr/AUDIT.*(alert_observed|history_export|shown_|pg_settings s)/,
		'nor are the periodic questions of members');
};

subtest 'a default rule with a user\'s query' => sub {
	my $from = length $cluster->log_of('n1');

	$dba->do("UPDATE haops.alert_rule SET query = '/* disguised */ ' || query, changed_at = 'epoch'
		WHERE name = 'disk_used'");
	ok($cluster->until_logged('n1', qr/^pg_haops rules: .*AUDIT.*disguised/m, $from), 'is audited');
};

subtest 'WAL' => sub {
	my $segment = 'SELECT pg_walfile_name(pg_current_wal_insert_lsn())';
	my $taken = 'SELECT min(taken_at) FROM haops_internal.member_settings';

	ok($cluster->until_true(sub { my $before = $dba->do($segment); until_sampled(3); $dba->do($segment) eq $before },
		'the segment stays', 100), 'samples that find nothing new switch no segment');
	$cluster->sql('n2', $_) for "ALTER SYSTEM SET work_mem = '5MB'", 'SELECT pg_reload_conf()';
	ok($cluster->until_true(sub { $dba->do("SELECT count(*) FROM haops.settings_drift WHERE name = 'work_mem'") },
		'the drift is seen'), 'a change is stored all the same');
	my $before = $dba->do($taken);
	$dba->do("UPDATE haops_internal.member_settings SET taken_at = now() - interval '23.5 h'");
	ok($cluster->until_true(sub { $dba->do("SELECT ($taken) > '$before'") eq 't' }, 'it is renewed'),
		'so is an old one');
};

subtest 'logins' => sub {
	my $sessions = "SELECT string_agg(pid::text, ' ' ORDER BY pid) FROM pg_stat_activity
		WHERE application_name = 'pg_haops monitor' AND query ~ 'alert_observed|history_export' AND state = 'idle'
			AND state_change > backend_start + interval '900 ms' HAVING count(*) = 2";

	ok($cluster->until_true(sub { $cluster->sql('n2', $sessions) }, 'both sessions are used again'),
		'the leader keeps its sessions on a standby');
};

subtest 'a dropped database' => sub {
	my $from = length $cluster->log_of('n1');

	for my $force ('', 'WITH (FORCE)')
	{
		$dba->do('CREATE DATABASE doomed');
		$dba->do("INSERT INTO haops.alert_rule (name, query, every, databases)
			VALUES ('slow', 'SELECT FROM pg_sleep(1.8) s WHERE s IS NULL', '1 s', '{doomed}')");
		$cluster->until_true(sub { $dba->do("SELECT count(*) FROM pg_stat_activity WHERE datname = 'doomed'
			AND wait_event = 'PgSleep'") }, 'a job runs there');
		$dba->do($_) for "DROP DATABASE doomed $force", "DELETE FROM haops.alert_rule WHERE name = 'slow'";
	}
	until_sampled(1);
	unlike(since('n1', $from), qr/^pg_haops [\w ]+: FATAL|exited with exit code/m, 'leaves no FATAL line');
};

undef $cluster;
done_testing();
