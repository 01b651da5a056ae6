# Marked values stand in statements, errors and settings of every form. None reaches a card, the page, a report, the
# history or the saved configuration. A report on one database has nothing of another.
use strict;
use warnings;
use HaAlerts;
use HaBackup;
use HaWeb;
use MIME::Base64;
use Test::More;

my $MARK = qr/7707707|hushed/;

HaOps::shorten(HISTORY_FLUSH => 1000, DATABASE_SCAN => 500);
my $story = HaAlerts->new(class => 'HaWeb', channels => { ops => 'feishu' }, receiver => { no_limits => 1 },
	options => "pg_haops.statements_interval = 1s\npg_haops.election_timeout = 6s\napp.api_key = 'hushed in a file'\n"
	  . "archive_command = 'sshpass -p hushed scp %p far:'");
my $cluster = $story->cluster;
my ($dir, $data) = ($cluster->dir, $cluster->data('n1'));

sub program { return $cluster->run_ok('pg_haops', @_, '--data', $data) }
sub files_with_mark { return ($cluster->run(qw(grep -rlaE 7707707|hushed), @_))[1] }

$story->sql($_) for 'CREATE DATABASE shop', 'CREATE DATABASE erp', "ALTER SYSTEM SET app.api_key = 'hushed by SQL'";
my ($app, $blocker, $waiter) = map { $cluster->session('n1', dbname => 'shop') } 1 .. 3;
$app->do('CREATE TABLE customer (id int PRIMARY KEY, phone text, card bigint); INSERT INTO customer VALUES (1)');
$app->do(q{CREATE FUNCTION find(text) RETURNS void LANGUAGE plpgsql AS 'BEGIN EXECUTE $1; END'});

subtest 'statements and errors' => sub {
	$app->do($_) for 'CREATE VIEW others AS SELECT id FROM customer WHERE card <> 7707707', 'TABLE others',
	  'SELECT id FROM others', '/* user=hushed */ SELECT count(*) FROM customer', 'SELECT 7707707 AS n INTO copy',
	  "SET app.token = hushed", "COMMENT ON TABLE customer IS 'hushed'";
	$app->error($_) for 'SELECT id FROM customer WHERE phone = "hushed"', 'SELECT "hushed" FROM customer',
	  'INSERT INTO customer VALUES (2, "hushed", "7707707")',
	  'UPDATE customer SET phone = hushed WHERE phone = hushed2',
	  'INSERT INTO gone VALUES ("hushed")', q{SELECT find('SELECT 1 WHERE 1 = hushed')}, 'SELECT nmae FROM customer',
	  'SELECT c."nmae" FROM customer c', 'SELECT 1 FROM customer WHERE phone LIKE "hushed" LIMIT 0, 10',
	  'SELECT 1 FROM customer WHERE phone = hushed.smith', 'SELECT 1 FROM customer WHERE phone = hushed Mr Smith',
	  "SELECT 'hushed'::regclass";
	$blocker->do('BEGIN; UPDATE "customer" SET "card" = 7707707 /* hushed */ WHERE "id" = 1');
	$waiter->begin('UPDATE customer SET card = 7707707');
	$story->until_sql("SELECT sum(errors) = 12 FROM haops.error_history() WHERE database = 'shop'", 'the errors come');
	$story->until_sql("SELECT count(*) > 0 FROM haops.lock_history(now() - interval '1 h', now())", 'and the wait');
	$story->until_sql("SELECT count(*) > 0 FROM haops.statement_activity(now() - interval '1 h', now())
		WHERE query ~ '^SELECT count.*FROM customer'", 'and the statement, without its comment');
	is($story->sql("SELECT string_agg(message, '|' ORDER BY message) FROM haops.error_history()
		WHERE message ~ 'nmae'"), 'column "nmae" does not exist|column c.nmae does not exist',
		'a misspelled column keeps its name');
	is(files_with_mark("$data/pg_haops_history"), '', 'the history has no value');

	$story->sql(q{INSERT INTO haops.alert_rule (name, severity, query, summary, every, pending_for, identified_by)
		VALUES ('failed', 'warning', 'SELECT string_agg(message || query, chr(32)) AS told, database, 1 AS one
			FROM haops.error_history() WHERE sqlstate ^@ ''42'' AND database = ''shop'' GROUP BY database',
			'failed: {told}', '1 s', '0', '{}')});
	unlike(JSON::PP->new->encode([ $story->until_taken('feishu:ops', qr/failed: .*does not exist/s),
		$story->receiver->seen ]), $MARK, 'nor has a card');
	$story->sql("DELETE FROM haops.alert_rule WHERE name = 'failed'");

	my $report = program(qw(report --format json));
	like($report, qr/UPDATE \S*customer\S* SET \S*card\S* = \?/, 'the report has the blocker with its names');
	unlike($report, $MARK, 'and no value');

	HaBackup::write_file("$dir/logins", 'anna:' . crypt('word', '$6$salt') . "\n");
	chmod 0600, "$dir/logins";
	$cluster->set('n1', "pg_haops.web_password_file = '$dir/logins'");
	my $page = $cluster->until_true(sub {
		my @login = (Authorization => 'Basic ' . encode_base64('anna:word', ''));
		my $all = join '', map { $cluster->ask('n1', $_, 'GET', @login)->{content} } '/now.json', '/activity.json';
		return $all =~ /UPDATE customer SET card/ && $all;
	}, 'the page shows the waiting statement');
	unlike($page, $MARK, 'without a value');
};

subtest 'a report on one database' => sub {
	$cluster->session('n1', dbname => 'erp')->error('TABLE ledger');
	$story->until_sql("SELECT count(*) > 0 FROM haops.error_history() WHERE database = 'erp'", 'its error is recorded');
	$cluster->run_ok('sh', '-c', "umask 022; pg_haops report --format json --database erp --data $data >$dir/report");
	like(HaBackup::read_file("$dir/report"), qr/TABLE ledger/, 'has its own errors');
	unlike(HaBackup::read_file("$dir/report"), qr/customer/, 'and no statement of another');
	is((stat "$dir/report")[2] & oct 777, oct 600, 'and only its owner can read the redirected file');
	is($story->sql("BEGIN; SELECT haops.report('json') ~ 'customer'; SELECT count(DISTINCT database) > 1
		FROM haops.error_history(); COMMIT"), "f\nt", 'that of SQL limits nothing that follows it');
};
$blocker->do('ROLLBACK');
$waiter->finish;

subtest settings => sub {
	$story->sql('SELECT pg_switch_wal()');
	my $segment = $story->sql('SELECT pg_walfile_name(pg_current_wal_lsn() + 1)');
	program(qw(config set), 'app.secret=hushed for all');
	HaBackup::write_file("$dir/rules", program(qw(config hba show))
		. "host all all 10.9.0.0/16 ldap ldapserver=x ldapbasedn=y ldapbinddn=z ldapbindpasswd=\"hushed too\"\n");
	program(qw(config hba set), "$dir/rules");
	is($story->sql('SHOW app.secret'), 'hushed for all', 'a secret of the cluster is in force');
	like(HaBackup::read_file("$data/pg_hba.conf"), qr/hushed too/, 'and so is the password of a rule');
	like(program(qw(config set), 'app.secret=hushed for all'), qr/nothing to change/, 'the same value changes nothing');
	$cluster->until_true(sub { HaBackup::read_file("$data/pg_haops.saved") =~ /ldapbindpasswd=/ }, 'it is saved');
	like(HaBackup::read_file("$data/pg_haops.saved"), qr{/16 reject \# ldap }, 'that rule rejects');
	is(files_with_mark("$data/pg_haops.saved", "$data/pg_haops.conf", "$data/pg_wal/$segment"), '',
		'the saved configuration, the shared settings and the WAL have no secret');

	program('rotate-key');
	$cluster->stop('n1');
	unlink $cluster->state_file('n1', 'pg_haops.conf');
	$cluster->start('n1');
	$cluster->until_writable;
	$story->until_sql("SELECT current_setting('app.secret', true) = 'hushed for all'", 'the secret is opened');
	pass('the secrets are sealed for a new key');
	program(qw(config reset app.secret));
	unlike(HaBackup::read_file($cluster->state_file('n1', 'pg_haops.conf')), qr/for all/, 'a reset keeps no old value');
	like(join('', $cluster->run(qw(pg_haops config undo --data), $data)), qr/^1.*has not kept it/s, 'and undo says so');

	program(qw(config set app.token=hushed));
	$cluster->stop('n1');
	program('uninstall');
	like($cluster->run_ok(qw(postgres -C app.token -D), $data), qr/^hushed$/, 'a former member keeps its secrets');
	is(files_with_mark($data . "/PG_VERSION", glob "$data/pg_haops*"), '', 'and no file of pg_haops has one');
};
done_testing();
