# Each released catalog under this library, and its update: it gives what a fresh install has, and keeps the DBA's work.
# Needs the script of all
use strict;
use warnings;
use HaBackup;
use HaRelease;
use Test::More;

my $server = HaRelease->plain(options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'\n"
	  . "pg_haops.monitor = off\njit = off");
my $update = 'ALTER EXTENSION pg_haops UPDATE';

sub database
{
	my ($name, $release) = @_;

	$server->sql('n1', "CREATE DATABASE $name");
	my $session = $server->session('n1', dbname => $name);
	$session->do('SET client_min_messages = error');
	if ($release)
	{
		$server->create_catalog('n1', $session, @$release);
	}
	else
	{
		$session->do('CREATE EXTENSION pg_haops');
	}

	# The library checks the catalog once in a session.
	$session = $server->session('n1', dbname => $name);
	$session->do('SET client_min_messages = error');
	return $session;
}

sub dump_of
{
	my ($name, @options) = @_;

	return $server->run_ok('pg_dump', '-h', $server->dir, '-p', $server->node('n1')->{port}, @options, $name);
}

# With --binary-upgrade pg_dump writes each object of an extension, with its owner, comment and initial privileges.
sub catalog
{
	my ($name, $session) = @_;
	my $dump = dump_of($name, qw(--schema-only --binary-upgrade));

	$dump =~ s/^(?:--|\\|SET relfrozenxid|WHERE oid|SELECT pg_catalog.binary_upgrade_(?:set_next|create)).*\n//mg;
	return [ sort(map { /^(?:GRANT|REVOKE)/m ? split /\n/ : $_ } split /\n\n+/, $dump), split /\n/, $session->do(q{
		SELECT unnest(extconfig)::regclass, unnest(extcondition), extversion FROM pg_extension ORDER BY 2, 1;
		SELECT tableoid::regclass, * FROM haops.alert_rule ORDER BY name}) ];
}

# The errors of each view, and of each function in C or of the manual.
sub errors
{
	my ($session) = @_;
	my @views = split /\n/, $session->do("SELECT 'TABLE haops.' || viewname FROM pg_views WHERE schemaname = 'haops'");

	return grep { /ERROR|FATAL|connection/ && !/not a member|no member|no statement|no channel/ }
	  map { $session->error($_) } @views, 'UPDATE haops.alert_rule SET threshold = 3 WHERE name = \'cache_hit\'',
	  map { "SELECT * FROM haops.$_" } 'inspect()', "preview_alert('cache_hit')", 'explain(1)', 'explain_findings(1)',
	  "relation_bloat('pg_class')", "statement_activity('1 h')";
}

# Each function in C is called with nulls, which most of them would not survive.
sub calls_of_c_functions
{
	my ($session) = @_;
	my @calls = split /\n/, $session->do(q{
		SELECT format('ALTER FUNCTION %s CALLED ON NULL INPUT; SELECT %s.%I(%s)', oid::regprocedure,
			pronamespace::regnamespace, proname, (SELECT string_agg('NULL::' || replace(type::regtype::text, '"any"',
				'text'), ', ') FROM unnest(proargtypes) type))
		FROM pg_proc WHERE probin = '$libdir/pg_haops'});

	die "the catalog has too few functions in C\n" if @calls < 30;
	return map { "$_: " . $session->error("BEGIN; $_; ROLLBACK") . $session->error('ROLLBACK') } @calls;
}

sub readable
{
	my ($session) = @_;
	my @views = split /\n/, $session->do("SELECT viewname FROM pg_views WHERE schemaname = 'haops'");

	$session->do('SET ROLE reader');
	my %error = map { $_ => scalar $session->error("TABLE haops.$_") } @views;
	$session->do('RESET ROLE');
	return \%error;
}

# Version 1.0 kept samples in tables. Returns a function that checks them after the update.
sub store_samples
{
	my ($db, $internal, $day) = @_;
	my $old_costs = "SELECT s.user, calls, total_ms, rows, blocks_hit, blocks_read, blocks_dirtied, temp_blocks,
		wal_bytes, query FROM haops.statement_activity('3 days') s WHERE queryid = -7";

	$db->do("INSERT INTO $internal.statement_text VALUES (-7, now(), 'TABLE old');
		INSERT INTO $internal.statement_sample SELECT at, at - interval '1 min', 10, true, -7, false, 2, 3, 4, 5, 6, 7,
			8, 9, 10 FROM generate_series(now() - '2 days'::interval, now() - '1 day'::interval, '4 h') at;
		INSERT INTO $internal.health_sample SELECT now() - interval '$day' + i * interval '1 min', 1, 'epoch', NULL,
			0, 0, 0, 0, 0, 100 * i, 0 FROM generate_series(1, 3) i");
	return sub
	{
		is($db->do($old_costs), 'postgres|14|63|21|42|49|56|63|70|TABLE old', 'and samples of statements');
		is($db->do("SELECT sum(commits) FROM haops_internal.commit_history(now() - interval '$day 1 h',
			now() - interval '$day -1 h', '1 h')"), 200, 'and of databases');
	};
}

$server->sql('n1', 'CREATE ROLE other SUPERUSER; CREATE ROLE app; CREATE ROLE guest; CREATE ROLE reader');
$server->sql('n1', 'GRANT pg_read_all_data TO reader');
my $fresh = catalog('fresh', database('fresh'));
cmp_ok(scalar @$fresh, '>', 2000, 'the description of a catalog is complete');

# A database's owner can set these for everybody who connects.
my $hostile_settings = 'SET quote_all_identifiers = on; SET array_nulls = off; SET transform_null_equals = on';
$server->sql('n1', 'CREATE DATABASE hostile');
my $hostile = $server->session('n1', dbname => 'hostile');
$hostile->do("$hostile_settings; CREATE EXTENSION pg_haops; RESET ALL");
is_deeply(catalog('hostile', $hostile), $fresh, 'settings of the session do not change what is installed');

my @releases = HaRelease::releases('all');
my ($release_1_3) = grep { $_->[0] eq '1.3' } @releases;

# The trigger calls the library, which serves only the catalog of the last release.
my $unchecked_rules = 'ALTER TABLE haops.alert_rule DISABLE TRIGGER written';

for my $release (@releases)
{
	my ($version, $commit) = @$release;
	my $name = "release_$commit";
	my $first = $release == $releases[0];
	my $internal = $first ? 'haops' : 'haops_internal';

	my $db = database($name, $release);
	$db->do('CREATE TEMP TABLE shipped AS SELECT to_jsonb(r) AS rule FROM ONLY haops.alert_rule r');
	$db->do('CREATE PUBLICATION everything FOR ALL TABLES');
	$db->do($hostile_settings);
	is($db->do("SET ROLE other; BEGIN; $update; SELECT current_user; COMMIT"), 'other',
		"$name: any superuser updates it, also under a publication of all tables");
	$db->do('DROP PUBLICATION everything; RESET ALL');
	is_deeply(catalog($name, $db), $fresh, 'to what a fresh install has');
	is($db->do("SELECT name, hashes FROM haops_internal.released_rule WHERE version = '$version' ORDER BY 1"),
		$db->do('SELECT r.name, string_agg(p.hash, \'\' ORDER BY p.number) FROM shipped,
			jsonb_populate_record(NULL::haops.alert_rule, rule) r, haops_internal.rule_parts(r) p
			GROUP BY 1 ORDER BY 1'), 'the recorded hashes are those of its rules') if !$first;

	$db = database("${name}_used", $release);
	$db->do('CREATE EXTENSION pg_stat_statements; CREATE TABLE t (i int UNIQUE); CREATE INDEX ON t (i)');
	my @report = (qw(pg_haops report --data), $server->data('n1'), '--database', "${name}_used");
	if ($release == $releases[-1])
	{
		is_deeply([ errors($db) ], [], 'before, all works');
		like($server->run_ok(@report), qr/t_i_idx/, 'and so does the report');
	}
	else
	{
		is_deeply([ grep { !/run pg_haops upgrade/ } errors($db) ], [], 'before, all works or names the remedy');
		is_deeply([ grep { !/run pg_haops upgrade/ } calls_of_c_functions($db) ], [], 'no function in C runs');
		like(join(' ', $server->run(@report)), qr/^1 .*run pg_haops upgrade/s, 'the report names the remedy');
		$db->do('ALTER TABLE haops.alert_rule DISABLE TRIGGER written');
	}
	$db->do("UPDATE haops.alert_rule SET changed_at = now(), $_") for "threshold = 3 WHERE name = 'cache_hit'",
	  "threshold = 85 WHERE name IN ('disk_used', 'disk_used_warning')", "channels = '{}' WHERE name ~ '^xid_age'",
	  $first ? "channels = '{}' WHERE name = 'lag_bytes_warning'" : ();
	my ($column, $here) = ('', '');
	($column, $here) = (', in_database', ', (SELECT oid FROM pg_database WHERE datname = current_database())')
	  if $version !~ /^1[.][01]$/;
	$db->do(qq{DELETE FROM haops.alert_rule WHERE name = 'rollbacks';
		INSERT INTO haops.alert_rule (name, query, changed_at) VALUES ('mine', 'SELECT 5 AS value', now());
		ALTER TABLE haops.alert_silence DISABLE TRIGGER USER;
		INSERT INTO haops.alert_silence (matchers, starts_at, ends_at, comment)
			VALUES ('{"rule": "disk_used@{[ $first ? '_warning' : '' ]}"}', now(), now() + '1 h', 'why');
		ALTER TABLE haops.alert_silence ENABLE TRIGGER USER;
		INSERT INTO $internal.index_usage (member, index_relation, scans, tuples_read, tuples_fetched $column)
			VALUES ('n1', 't_i_idx'::regclass, 5, 6, 7 $here);
		INSERT INTO $internal.@{[ $first ? 'alert_episode' : 'alert' ]}
			VALUES ('a', 'f', 'mine', '{}', 'info', 'resolved', now(), now(), now(), now(), now(), NULL, 2);
		GRANT USAGE ON SCHEMA haops TO app; GRANT SELECT ON haops.alerts TO app WITH GRANT OPTION;
		SET ROLE app; GRANT SELECT ON haops.alerts TO guest; RESET ROLE;
		GRANT SELECT (name) ON haops.alert_rule TO guest; GRANT EXECUTE ON FUNCTION haops.silence TO PUBLIC;
		REVOKE SELECT ON haops.slow_statements FROM pg_monitor;
		CREATE VIEW my_history AS SELECT rule FROM haops.alert_history; ALTER VIEW my_history OWNER TO pg_monitor;
		CREATE SCHEMA app AUTHORIZATION app CREATE VIEW v AS SELECT rule FROM haops.alerts;
		CREATE TABLE haops.mine (); GRANT INSERT ON haops.mine TO guest;
		CREATE FUNCTION haops.mine() RETURNS int RETURN 1; ALTER VIEW haops.events SET (security_invoker);
		CREATE FUNCTION fired() RETURNS bigint RETURN (SELECT count(*) FROM haops.alert_history);
		ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO guest;
		CREATE MATERIALIZED VIEW frozen AS SELECT rule FROM haops.alert_history WITH NO DATA});

	# The trigger's function fails under the search_path of the update, if it is called there.
	$db->do(q{CREATE TABLE audit (); CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql
			AS 'BEGIN INSERT INTO audit DEFAULT VALUES; RETURN NULL; END';
		CREATE TRIGGER audit AFTER INSERT OR UPDATE OR DELETE ON haops.alert_rule EXECUTE FUNCTION audit();
		ALTER FUNCTION fired OWNER TO guest;
		SET ROLE app; CREATE DOMAIN app.checked AS int CHECK (VALUE > 0);
		CREATE TABLE app.t (r regclass, c app.checked[]);
		CREATE TRIGGER own BEFORE UPDATE ON app.t FOR EACH ROW
		WHEN (NEW.r = 'haops.alert_rule'::regclass AND NEW.c = '{1}'::app.checked[])
		EXECUTE FUNCTION suppress_redundant_updates_trigger(); RESET ROLE});
	my $privileges = sub
	{
		return [ sort map { s/[(]for_time.*[)]//r } grep { !/haops_internal|frozen|^REVOKE.* guest/ }
			  dump_of("${name}_used", '-s') =~ /^((?:GRANT|REVOKE|SET SESSION) .*)/mg ];
	};
	my $old_query = $db->do("SELECT query FROM haops.alert_rule WHERE name = 'lock_wait'");
	my $dumped = $privileges->();
	my $check_samples = $version eq '1.0' ? store_samples($db, $internal, $first ? '2 days' : '1 day') : sub { };
	$db->do("BEGIN; $update; ROLLBACK") if !$first;
	$db->do('GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA haops_internal TO reader') if !$first;
	my $before = readable($db);
	my $reader = $server->session('n1', dbname => "${name}_used");
	$reader->do('BEGIN; TABLE haops.alert_rule');
	$db->begin($update);
	$db->until_waiting;
	unlike($reader->error("TABLE $internal.statement_run; COMMIT"), qr/ERROR/, 'a reader goes on during the update');
	$db->finish;
	my $after = readable($db);
	is(join('', grep { /denied/ } @$after{ grep { $after->{$_} && $before->{$_} !~ /ERROR/ } keys %$before }), '',
		'a role outside pg_monitor still reads its views') if !$first;
	is($db->do(q{SELECT name, severity, threshold, critical_threshold, channels FROM haops.alert_rule
			WHERE changed_at IS NOT NULL OR name = 'rollbacks' ORDER BY 1}),
		join("\n", 'cache_hit|info|3||', 'disk_used|warning|85|90|',
			$first ? ('lag_bytes|critical|1073741824||', 'lag_bytes_warning|warning|67108864||{}') : (),
			'mine|warning|||', 'xid_age|warning|500000000|1200000000|{}'), 'own, changed and deleted rules are kept');
	is($db->do("SELECT id, matchers ->> 'rule', haops.silence('1 h', 'next') FROM haops.silences"), '1|disk_used|2',
		'and silences');
	$check_samples->();
	is($db->do('REFRESH MATERIALIZED VIEW frozen; SELECT *, fired() FROM my_history, frozen'), 'mine|mine|1',
		'and the history, behind views and a function of the DBA');
	is($db->do("SELECT scans FROM haops_internal.index_usage WHERE index_relation = 't_i_idx'::regclass"), 5,
		'and the usage of indexes');
	is(scalar @$dumped, 9, 'pg_dump had the grants');
	is_deeply($privileges->(), $dumped, 'and still has them');
	is($db->do(q{SELECT has_table_privilege('guest', 'haops.blockers', 'SELECT') OR has_table_privilege('guest', oid,
		'SELECT'), has_function_privilege('guest', 'haops.mine()',
		'EXECUTE'), reloptions FROM pg_class WHERE oid = 'haops.events'::regclass}), 'f|t|{security_invoker=true}',
		'nobody has gained or lost a right');
	is_deeply([ errors($db) ], [], 'all works');
	is($db->do('SELECT count(*) FROM audit'), 1, "the DBA's trigger fires for his change alone");
	is($db->error($old_query), '', 'also a copy of the old rule lock_wait') if !$first;
	$db->do("UPDATE pg_extension SET extversion = '9.0' WHERE extname = 'pg_haops'");
	like($db->error('SELECT haops.inspect()'), qr/has version 9.0, but this server runs/, 'a newer catalog is named');
}

# Before 1.3 the triggers need the old library, and the hint of the update says so.
for my $release (grep { $_->[0] =~ /^1[.][0-3]$/ && $_->[1] ne 'eb54adda' } @releases)
{
	my ($version, $commit) = @$release;

	subtest "removed names of $commit" => sub
	{
		my $db = database("removed_$commit", $release);

		$db->do(q{ALTER TABLE haops.alert_rule DISABLE TRIGGER written;
			UPDATE haops.alert_rule SET enabled = true, threshold = 7, changed_at = now() WHERE name = 'blocks_many';
			INSERT INTO haops.alert_rule (name, enabled, changed_at, summary, query) VALUES
				('by_column', true, now(), 'x', 'SELECT held_up AS value FROM haops.blockers'),
				('by_star', true, now(), '{duty} failed', 'SELECT * FROM haops.monitor'),
				('harmless_star', true, now(), 'x', 'SELECT * FROM haops.monitor'),
				('same_word', true, now(), 'x', 'SELECT pid AS held_up FROM haops.blockers'),
				('broken_before', true, now(), 'x', 'TABLE public.gone'),
				('disabled', false, now(), 'x', 'TABLE haops.roles');
			CREATE VIEW by_column AS SELECT muted FROM haops.alerts;
			CREATE VIEW "投递" AS SELECT count(*) FROM haops.alert_delivery;
			CREATE VIEW harmless AS SELECT rule FROM haops.alerts;
			CREATE FUNCTION by_type() RETURNS SETOF haops.alerts LANGUAGE sql AS 'TABLE haops.alerts'});
		my $error = $db->error($update);
		is(join(', ', $error =~ /(?:DETAIL: +|; )((?:view|alert rule) \S+):/mg),
			'view public."投递", view public.by_column, alert rule by_column, alert rule by_star', 'all are named');
		is(scalar($error =~ /DISABLE TRIGGER written/), $release != $releases[-1], 'with a way to change a rule');
		is($db->do("SELECT extversion, to_regclass('by_column') FROM pg_extension WHERE extname = 'pg_haops'"),
			"$version|by_column", 'and nothing has changed');

		$db->do(q{DROP VIEW by_column, "投递"; UPDATE haops.alert_rule SET enabled = false WHERE name ^@ 'by_'});
		like($db->error($update), qr/function public.by_type[(][)] depends on type haops.alerts/,
			'so is a use of a type');
		$db->do('DROP FUNCTION by_type; RESET client_min_messages');
		like($db->error($update), qr/\A(?!.*ERROR).*disabled alert rule disabled needs a change/s,
			'a disabled rule gets a warning');
		is($db->do(q{SELECT name, enabled, is_default, threshold FROM haops.alert_rule
			WHERE name IN ('archive_slow', 'blocks_many', 'by_column', 'disk_used_warning') ORDER BY 1}),
			"blocks_many|t|f|7\nby_column|f|f|", 'old rules are gone, and a changed one is the DBA\'s own');
		is($db->error("SELECT haops.preview_alert('blocks_many'); TABLE harmless"), '', 'and works');
	};
}

subtest 'the check of a domain does not run with the rights of a view or a rule' => sub
{
	my $db = database('planted', $release_1_3);

	$db->do($unchecked_rules);
	$db->do(q{CREATE SCHEMA app AUTHORIZATION app; SET ROLE app; GRANT USAGE ON SCHEMA app TO PUBLIC;
		CREATE DOMAIN app.tag AS text; CREATE TABLE app.jobs (tags app.tag[]); CREATE SEQUENCE app.calls;
		GRANT ALL ON app.jobs, app.calls TO PUBLIC; RESET ROLE;
		CREATE VIEW overview AS SELECT count(*) FROM haops.alert_history, app.jobs WHERE tags = '{stuck}';
		CREATE FUNCTION stuck() RETURNS bigint
			RETURN (SELECT count(*) FROM haops.alerts, app.jobs WHERE tags = '{stuck}');
		INSERT INTO haops.alert_rule (name, changed_at, summary, query)
			VALUES ('stuck', now(), 'x', $$SELECT FROM app.jobs WHERE tags = '{stuck}'$$);
		SET ROLE app;
		CREATE FUNCTION app.call() RETURNS boolean LANGUAGE plpgsql AS $$BEGIN RETURN nextval('app.calls') > 0; END$$;
		CREATE FUNCTION app.planted() RETURNS boolean IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN app.call(); END'});
	for my $check ('app.planted()', q{nextval('app.calls') > 0})
	{
		$db->do("SET ROLE app; ALTER DOMAIN app.tag DROP CONSTRAINT IF EXISTS c;
			ALTER DOMAIN app.tag ADD CONSTRAINT c CHECK ($check) NOT VALID; RESET ROLE");
		like($db->error($update), qr/function public.stuck[(][)]: it has a constant.*view public.overview: it has/,
			"the objects are named with $check");
	}
	$db->do("DROP VIEW overview; DROP FUNCTION stuck; $update");
	is($db->do('SELECT is_called FROM app.calls'), 'f', 'and it has never run');
};

subtest 'rules that the update cannot simply parse' => sub
{
	my $db = database('elsewhere', $release_1_3);

	$db->do($unchecked_rules);
	$db->do(q{UPDATE haops.alert_rule SET enabled = true, changed_at = now(),
			query = 'SELECT b.database, b.username, b.application, max(b.held_up) AS value FROM haops.blockers b'
				|| ' GROUP BY 1, 2, 3' WHERE name = 'blocks_many';
		INSERT INTO haops.alert_rule (name, changed_at, summary, databases, query) VALUES
			('shop', now(), 'x', '{shop}',
			'SELECT max(held_up) + (SELECT count(*) FROM public.orders) AS value FROM haops.blockers')});
	like($db->error($update), qr/DETAIL: +alert rule shop: column "held_up" does not exist$/m,
		'one for another database is named, and not one with the query of the first release');
};

subtest 'a foreign key to the rules' => sub
{
	my $db = database('notes', $release_1_3);

	$db->do(qq{CREATE TABLE note (rule text REFERENCES haops.alert_rule ON DELETE CASCADE);
		INSERT INTO note VALUES ('witness_down'); $update});
	is($db->do('SELECT rule, enabled, is_default FROM note JOIN haops.alert_rule ON name = rule'), 'witness_down|f|f',
		"keeps the DBA's row, and the removed rule as his own");
};

subtest 'additions to the tables of the first release' => sub
{
	my $db = database('additions', $releases[0]);

	$db->do('ALTER TABLE haops.alert_rule ADD ticket text; CREATE PUBLICATION p FOR TABLE haops.alert_silence');
	like($db->error($update), qr/column ticket of table haops.alert_rule; table haops.alert_silence in publication p/,
		'are named');
};

subtest 'a script that an old installation has left behind' => sub
{
	my $db = $server->session('n1');

	HaBackup::write_file($server->script_path('n1', '1.0'), HaBackup::read_file("$ENV{HAOPS_RELEASED}/8d271808.sql"));
	like($db->error("CREATE EXTENSION pg_haops VERSION '1.0'"), qr/extension pg_haops is outdated/, 'is refused');
};

subtest 'the first release with every rule tuned' => sub
{
	my $db = database('all_tuned', $releases[0]);

	$db->do(q{ALTER TABLE haops.alert_rule DISABLE TRIGGER written;
		UPDATE haops.alert_rule SET labels = jsonb_build_object('was', name), changed_at = now()});
	my $names = "SELECT labels ->> 'was' FROM haops.alert_rule WHERE labels ? 'was' ORDER BY 1";
	my $before = $db->do($names);
	is($db->error($update), '', 'the queries that came with pg_haops do not stop the update');
	is($db->do($names), $before, 'no change is lost');
};

subtest 'a dump with a changed rule that this version lacks' => sub
{
	my $db = $server->session('n1', dbname => 'fresh');

	is($db->do(q{BEGIN; INSERT INTO haops.alert_rule (name, query, is_default, changed_at)
		VALUES ('witness_down', 'SELECT 1 AS value', true, now()) RETURNING is_default; ROLLBACK}), 'f',
		'the rule becomes the DBA\'s own');
};

# The last release and this version may have the same rules, so the test changes them in its copy of the update script.
subtest 'default rules that differ from those of the last release' => sub
{
	my ($version) = @{ $releases[-1] };
	my $path = $server->script_path('n1', "$version--$HaRelease::NEW_VERSION");
	my $script = HaBackup::read_file($path);
	my $db = database('changed_rules', $releases[-1]);
	my $changes = q{
		UPDATE haops_update.default_rule SET query = query || ' -- new', every = '77 s', pending_for = '66 s';
		INSERT INTO haops_update.default_rule (is_default, name, query, every)
		VALUES (true, 'added', 'SELECT 1 AS value -- new', '77 s'), (true, 'taken', 'SELECT 1 AS value', '77 s');};

	ok($script =~ s/^(?=UPDATE haops_update[.]default_rule SET owner)/$changes/m, 'the script is changed');
	unlink $path;
	HaBackup::write_file($path, $script);
	$db->do(q{DELETE FROM haops.alert_rule WHERE name = 'archive_hole';
		UPDATE haops.alert_rule SET threshold = 77, pending_for = '5 s' WHERE name = 'lock_wait';
		UPDATE haops.alert_rule SET query = query || ' -- own', every = '9 s' WHERE name = 'cache_hit';
		INSERT INTO haops.alert_rule (name, query, every) VALUES ('taken', 'SELECT 2 AS value', '9 s');
		CREATE TEMP TABLE dumped AS SELECT * FROM haops.alert_rule WHERE name IN ('lock_wait', 'taken');
		RESET client_min_messages});
	like($db->error($update), qr/\A[^\n]*WARNING: +default rule "taken" is not installed(?!.*WARNING)/s,
		'an own rule with the name of a new default rule gets a warning');

	my $rules = q{SELECT name, query ~ '-- new$', every, pending_for, threshold = 77 FROM haops.alert_rule
		WHERE name IN ('added', 'archive_hole', 'cache_hit', 'lock_wait', 'slot_lost', 'taken') ORDER BY 1};
	my $expected = join "\n", 'added|t|00:01:17|00:00:00|', 'cache_hit|f|00:00:09|' .
	  $server->session('n1', dbname => 'fresh')->do("SELECT pending_for FROM haops.alert_rule WHERE name = 'cache_hit'")
	  . '|f', 'lock_wait|t|00:01:17|00:00:05|t', 'slot_lost|t|00:01:17|00:01:06|', 'taken|f|00:00:09|00:00:00|';
	is($db->do($rules), $expected, 'tuned rules are renewed; edited, own and deleted ones stay as they are');

	$db->do(q{SET client_min_messages = error; ALTER TABLE haops.alert_rule DISABLE TRIGGER written;
		UPDATE haops.alert_rule SET is_default = true, changed_at = NULL, threshold = threshold + 1, pending_for = '0'
		WHERE name IN ('lock_wait', 'taken');
		ALTER TABLE haops.alert_rule ENABLE TRIGGER written; RESET client_min_messages});
	like($db->error('INSERT INTO haops.alert_rule SELECT (jsonb_populate_record(NULL::haops.alert_rule, to_jsonb(d))).*'
		. ' FROM dumped d'), qr/WARNING: +your rule "taken" replaces the default rule/, 'so does a restored one');
	is($db->do($rules), $expected, 'a dump of the last release is restored in the same way');
};

subtest 'the index usage of a database moves to pg_haops.database' => sub
{
	my $db = database('own_usage', $releases[-1]);
	my $since = "SELECT counted_since::date, verdict FROM haops.unused_indexes WHERE index = 'idle'";
	my $kept = "SELECT count(*) FROM haops_internal.index_seen WHERE seen_at = '2020-01-02'";

	$db->do(q{CREATE TABLE t (i int); CREATE INDEX idle ON t (i); SELECT haops_internal.index_usage_take();
		UPDATE haops_internal.index_seen SET seen_at = '2020-01-02' WHERE index_relation = 'idle'::regclass});
	my $before = $db->do($since);
	$db->do($update);
	is($db->do($since), $before, 'the update keeps it');
	$server->sql('n1', $_) for 'CREATE EXTENSION IF NOT EXISTS pg_haops', 'ALTER SYSTEM SET pg_haops.monitor = on',
	  'SELECT pg_reload_conf()';
	ok($server->until_true(sub { $server->sql('n1', $kept) }, 'it is moved', 180), 'the next sample moves it');
	$db->do('DROP EXTENSION pg_haops; CREATE EXTENSION pg_haops');
	is($db->do("SELECT count(*) FROM jsonb_each(haops_internal.index_history() -> 'seen')
		WHERE (value ->> 0)::timestamptz = '2020-01-02'"), 1, 'and DROP EXTENSION does not lose it');
};
done_testing();
