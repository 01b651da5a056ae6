# Slow statements are watched as they run, alone and beside other extensions. That changes none of their results.
use strict;
use warnings;
use HaNeighbourJobs;
use HaOps;
use Test::More;

HaOps::shorten(HISTORY_FLUSH => 1000, DATABASE_SCAN => 500);
my $tables = <<'SQL';
CREATE TABLE big (id int, customer int, note text) PARTITION BY HASH (id);
CREATE TABLE big_0 PARTITION OF big FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE big_1 PARTITION OF big FOR VALUES WITH (MODULUS 2, REMAINDER 1);
INSERT INTO big SELECT g, g % 30000, md5(g::text) FROM generate_series(1, 200000) g; CREATE INDEX ON big (id);
CREATE TABLE contact (id int PRIMARY KEY); INSERT INTO contact VALUES (1), (2);
CREATE TABLE consent AS SELECT 1 AS contact FROM generate_series(1, 400000);
ALTER TABLE consent ADD CONSTRAINT of_contact FOREIGN KEY (contact) REFERENCES contact;
CREATE TABLE audited (id int); CREATE TABLE paused (id int); CREATE SEQUENCE turn;
CREATE FUNCTION notes(wanted int) RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN
  BEGIN PERFORM 1 / (id - id) FROM contact; EXCEPTION WHEN division_by_zero THEN END;
  RETURN (SELECT count(*) FROM big WHERE customer = wanted); END $$;
CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM notes(new.id); RETURN new; END $$;
CREATE TRIGGER audit AFTER INSERT ON audited FOR EACH ROW EXECUTE FUNCTION audit();
CREATE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_sleep(0.03); RETURN new; END $$;
CREATE TRIGGER pause BEFORE INSERT ON paused FOR EACH ROW EXECUTE FUNCTION pause();
CREATE FUNCTION opened() RETURNS refcursor LANGUAGE plpgsql AS $$ DECLARE c refcursor := 'left_open'; BEGIN
  PERFORM notes(1); OPEN c FOR SELECT min(id) FROM contact; RETURN c; END $$;
CREATE PROCEDURE nightly() LANGUAGE plpgsql AS $$ DECLARE r record; BEGIN
  FOR r IN TABLE contact LOOP PERFORM notes(r.id); COMMIT; END LOOP; END $$;
CREATE TABLE ticket (id int PRIMARY KEY, owner int, note text);
INSERT INTO ticket SELECT g, CASE WHEN g <= 5000 THEN 0 WHEN g <= 5500 THEN 1 ELSE 2 + g % 197 END, repeat('x', 200)
  FROM generate_series(1, 100000) g;
ANALYZE big, contact, consent, ticket; SELECT pg_stat_force_next_flush()
SQL
my $index = qr/\|SELECT .*CREATE INDEX .*\(customer\).*pg_partition_tree/s;

# Each case has its statements, their answer or error, a part of the text, and what its run must show.
my @cases = (
	[ 'a filter', "SELECT count(*) FROM big WHERE note = 'hunter2'", 0, 'WHERE note =',
		qr/^Seq Scan on public\.big\|.*filtered by note .*removed=200000/s ],
	[ 'a foreign key', 'BEGIN; DELETE FROM contact WHERE id = 2 RETURNING id; ROLLBACK', 2, 'DELETE FROM contact',
		qr/^Seq Scan on public\.consent\|CREATE INDEX .* ON public\.consent \(contact\).*Foreign Key of_contact/s ],
	[ 'skipped rows', 'SELECT id FROM big ORDER BY id OFFSET 150000 LIMIT 1', 150001, 'OFFSET', qr/^Limit\|\|/ ],
	[ 'late rows', 'SELECT id FROM ticket WHERE owner = 1 ORDER BY id DESC LIMIT 1', 5500, 'SELECT id FROM ticket',
		qr/^Index Scan using ticket_pkey.*CREATE INDEX .*\(owner, id/ ],
	[ 'late rows for which the planner would use no new index',
		'SELECT owner FROM ticket WHERE owner = 0 ORDER BY id DESC LIMIT 1', 0, 'SELECT owner FROM ticket',
		qr/^Index Scan using ticket_pkey[^|]*\|\|/ ],
	[ 'a spill', 'SELECT count(*) FROM (SELECT FROM big ORDER BY note DESC OFFSET 0) s', 200000, 'note DESC',
		qr/^Sort\|.*spilled=/s ],
	[ 'a function', 'SELECT notes(7)', 7, 'SELECT notes', qr/^Seq Scan on public\.big$index.*Nested statement/s ],
	[ 'a trigger', 'INSERT INTO audited VALUES (7) RETURNING id', 7, 'INTO audited',
		qr/^Seq Scan on public\.big$index.*Trigger audit/s ],
	[ 'a trigger that waits', 'INSERT INTO paused VALUES (7) RETURNING id', 7, 'INTO paused', qr/^Trigger pause\|/ ],
	[ 'a procedure that commits', 'CALL nightly()', '', 'CALL nightly', qr/^Seq Scan on public\.big\|.*Procedure/s ],
	[ 'a cursor that stays open', 'BEGIN; SELECT opened(); FETCH left_open; COMMIT', "left_open\n1", 'SELECT opened',
		qr/^Seq Scan on public\.big\|/ ],
	[ 'a parallel plan', 'BEGIN; SET LOCAL max_parallel_workers_per_gather = 2; SET LOCAL parallel_setup_cost = 0;
		SET LOCAL min_parallel_table_scan_size = 0; SELECT sum(id) FROM big
		WHERE md5(md5(md5(note))) < \'1\' AND id = customer; COMMIT', qr/^\d+$/, 'md5.md5', qr/Gather/ ],
	[ 'a timeout', 'SET statement_timeout = 100; SELECT count(*) FROM big a, big b WHERE a.note < b.note',
		qr/statement timeout/, 'big a, big b', qr/Nested Loop.*\|t$/s ],
	[ 'an error in every other call', "SELECT 1 / (count(*) + nextval('turn') % 2) FROM big WHERE note = ''",
		qr/^1$|division by zero/, 'nextval', qr/^Seq Scan on public\.big/ ]);

sub story
{
	my ($libraries, $settings) = @_;
	my $server = HaOps->plain(options => "shared_preload_libraries = '$libraries'\nfsync = off\nautovacuum = off\n"
		  . "pg_haops.statements_interval = 1s\nmax_parallel_workers_per_gather = 0\nwork_mem = 1MB\njit = off\n"
		  . "log_min_error_statement = panic\n$settings");
	my $dba = $server->session('n1');

	$dba->do('CREATE EXTENSION pg_haops; CREATE ROLE app; CREATE ROLE operator IN ROLE haops_operator');
	$dba->do('CREATE DATABASE shop OWNER app');
	my $app = $server->session('n1', dbname => 'shop', options => '-c role=app');

	$app->do($tables);
	for my $case (@cases)
	{
		my ($name, $statements, $answer, $text, $shown) = @$case;
		my @wrong;
		my $run = $server->until_true(sub {
				for (1 .. 3)
				{
					$app->begin($statements);
					my $got = $app->answer . $app->{error};

					push @wrong, $got if $got !~ (ref $answer ? $answer : qr/\A$answer\z/);
					$app->do('RESET statement_timeout');
				}
				return $dba->do("SELECT step, advice, plan, canceled FROM haops.run_history()
					WHERE query ~ '$text' AND database = 'shop' AND \"user\" = 'app' LIMIT 1");
			}, "$name is watched");

		like($run, $shown, $name);
		is_deeply(\@wrong, [], 'and its answers are right');
	}
	isnt(system('grep', '-rqaF', 'hunter2', $server->data('n1') . '/pg_haops_history'), 0, 'no value is recorded');
	is($dba->do('SET ROLE operator; SELECT count(plan) + count(query) FROM haops.run_history()'), 0,
		'an operator sees no run of another database');
	unlike($server->log_of('n1'), qr/WARNING|terminated by signal/, 'the log has no complaint');
	$server->end;
	return;
}

my @neighbours = grep { HaNeighbourJobs::is_installed($_) }
  qw(pg_stat_statements pgaudit pg_stat_kcache pg_qualstats pg_wait_sampling auto_explain pg_hint_plan);
my $settings = "auto_explain.log_min_duration = '1h'\nauto_explain.log_analyze = on\nauto_explain.log_timing = off\n"
  . "auto_explain.log_nested_statements = on\npgaudit.log = 'ddl'\n";

subtest 'alone' => sub { story('pg_haops, pg_stat_statements', '') };
subtest 'beside neighbours' => sub { story(join(', ', @neighbours, 'pg_haops'), $settings) };

subtest 'a slow COMMIT is no statement' => sub {
	my $server = HaOps->plain(options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'\n");
	my $sleeps = q{FROM haops.session_history() WHERE wait_event = 'PgSleep'};

	$server->sql('n1', q{CREATE EXTENSION pg_haops; CREATE TABLE late (id int);
		CREATE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(3); RETURN NULL; END';
		CREATE CONSTRAINT TRIGGER pause AFTER INSERT ON late INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION pause()});
	$server->session('n1')->do('BEGIN; INSERT INTO late VALUES (1); COMMIT');
	is($server->until_true(sub { $server->sql('n1', "SELECT bool_or(queryid IS NOT NULL) $sleeps") }, 'it is recorded'),
		'f', 'so its waits have no query id');
};
done_testing();
