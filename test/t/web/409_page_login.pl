# pg_haops page: one command gives every member the same page, with a login, and changes nothing for other clients.
use strict;
use warnings;
use HaBackup;
use HaWeb;
use HTTP::Tiny;
use JSON::PP;
use MIME::Base64;
use Test::More;

HaOps::shorten(HISTORY_FLUSH => 1000, UPKEEP => 6000, JOB_REST => 10000, DATABASE_SCAN => 500);
my $options = "shared_preload_libraries = 'pg_haops, pg_stat_statements'\npg_haops.statements_interval = 1s\n"
  . "pg_haops.health_interval = 1s\npg_haops.min_index_size = 8kB\npg_haops.election_timeout = 1s\nautovacuum = off\n"
  . "max_prepared_transactions = 1\n";
my $c = HaWeb->new(nodes => 2, witnesses => 1, sync => 1, options => $options);
my ($port) = map { HaOps::free_port() } 1 .. 4;
my %url;
local $HaOps::DEADLINE = 40;

sub page
{
	my ($server, $input, @words) = @_;
	my ($out, $err);

	IPC::Run::run([ qw(pg_haops page --data), $server->data('n1'), @words ], \$input, \$out, \$err,
		IPC::Run::timeout(60));
	%url = $out =~ /^([\w ]+): (http\S+)\/$/mg if $? == 0;
	return ($? >> 8, $out, $err);
}

sub get
{
	my ($name, $path, $login) = @_;

	return HTTP::Tiny->new(timeout => 5, verify_SSL => 0, map { $_ => undef } qw(proxy http_proxy https_proxy))
	  ->get("$url{$name}$path",
		{ headers => { Authorization => 'Basic ' . encode_base64($login // 'anna:s 密', '') } });
}

sub until_document
{
	my ($name, $path, $holds) = @_;

	return $c->until_true(sub {
		my $answer = get($name, $path);
		local $_ = $answer->{success} && decode_json($answer->{content});
		return $_ && $holds->() && $_;
	}, "$path of $name is as expected");
}

sub column { my ($key, $rows) = @_; return join ' ', map { $_->{$key} // '-' } @$rows }

$c->sql('n1', $_) for 'CREATE EXTENSION pg_haops', 'CREATE DATABASE shop';
my $shop = $c->session('n1', dbname => 'shop', application_name => 'till');

subtest 'bad input changes nothing' => sub {
	my $taken = $c->node('n1')->{port};

	like((page($c, @$_[ 1 .. $#$_ ]))[2], $_->[0], "$_->[0]")
	  for [ qr/password is empty/, "\r\n", 'anna', '--port', $port ], [ qr/name of a login/, "x\n", 'a:b' ],
	  [ qr/fewer than 255/, 'x' x 300, 'anna', '--port', $port ], [ qr/specify one name/, '', qw(anna secret) ],
	  [ qr/port $taken of \S+ is in use/, "x\n", 'anna', '--port', $taken ],
		[ qr/no login "bob"/, '', qw(bob --remove) ];
	like((page($c, ''))[1], qr/^the page is off/, 'the page is still off');
};

subtest 'one command' => sub {
	my $process = $c->web_process('n1');
	my ($status, $out, $err) = page($c, "\xEF\xBB\xBFs 密\r\n", 'anna', '--port', $port);

	is("$status $err", '0 ', 'it succeeds without a warning');
	is("@url{qw(n1 n2)}", "https://127.0.0.1:$port https://127.0.0.1:" . ($port + 1), 'and prints the addresses');
	is(get($_, '/now.json')->{status}, 200, "$_ lets the user in, over TLS") for qw(n1 n2);
	is(get('n1', '/now.json', 'anna:wrong')->{status}, 401, 'but not with another password');
	is(join(' ', map { $c->code('n1', $_) } qw(/primary /metrics)), '200 200', 'health checks and metrics stay open');
	is($c->web_process('n1'), $process, 'and were not interrupted');
	is_deeply([ @{ decode_json($c->ask('n1', '/now.json?view=running')->{content}) }{qw(trusted running login)} ],
		[ JSON::PP::false, undef, { port => $port, tls => JSON::PP::true } ], 'the open page points to the login');
	unlike($c->log_of('n1') . $c->log_of('n2') . $c->run_ok(qw(pg_haops config history --data), $c->data('n1')),
		qr/\$6\$/, 'no log and no history shows a hash');
	like($c->run_ok(qw(pg_haops config history --data), $c->data('n1')), qr/page $port anna\b/, 'but the names');
	$c->run_ok(qw(pg_haops config set work_mem=5MB --data), $c->data('n1'));

	my $titles = $c->ask('n1', '/rule_titles.js')->{content};
	is(join(' ', grep { $titles !~ /'$_',/ } split /\n/,
		$c->sql('n1', 'SELECT name FROM haops.alert_rule WHERE is_default')), '', 'each default rule has a title');
};

subtest 'a bad certificate is logged, and spares the health checks' => sub {
	my $process = $c->web_process('n1');

	$c->sql('n1', $_) for "ALTER SYSTEM SET ssl_cert_file = 'none.crt'", 'SELECT pg_reload_conf()';
	ok($c->until_true(sub { $c->log_of('n1') =~ /the page has failed: .*none\.crt/ }, 'it is logged'), 'the cause');
	$c->sql('n1', $_) for 'ALTER SYSTEM RESET ssl_cert_file', 'SELECT pg_reload_conf()';
	is($c->web_process('n1'), $process, 'the process is the same');
};

subtest 'only the transactions of applications count, and a synchronous standby has no lag' => sub {
	my $from = 1000 * (time + 1);

	$c->pass_time(2);
	$shop->do('SELECT pg_logical_emit_message(true, $$t$$, $$$$), pg_sleep(0.05)') for 1 .. 59;
	$shop->do(q{BEGIN; CREATE TABLE parallel WITH (parallel_workers = 2) AS SELECT generate_series(1, 1000) AS id;
		SET LOCAL parallel_setup_cost = 0; SET LOCAL parallel_tuple_cost = 0; SELECT count(*) FROM parallel;
		DROP TABLE parallel; COMMIT});
	my $until = 1000 * (time + 2);
	my $sum = "SELECT value[2] FROM haops_internal.history_of('load', to_timestamp($from / 1000),
		to_timestamp($until / 1000)) WHERE label[1] = 'n1' AND until >= to_timestamp($until / 1000)";
	$c->pass_time(3);
	is($c->until_true(sub { $c->sql('n1', $sum) }, 'they are recorded'), 60, 'sixty transactions');
	cmp_ok($c->sql('n2', "SELECT value[13] FROM haops_internal.history_of('load', to_timestamp($from / 1000), now())
		WHERE label[1] = 'n2'"), '<', 100, 'and no sawtooth');
};

$shop->do($_) for q{CREATE TABLE sale (id int, note text) PARTITION BY HASH (id); CREATE INDEX one ON sale (id);
	CREATE TABLE "<u>客户" AS SELECT g AS id FROM generate_series(1, 20000) g;
	CREATE INDEX a ON "<u>客户" (id); CREATE INDEX b ON "<u>客户" (id)},
  map({ "CREATE TABLE sale_$_ PARTITION OF sale FOR VALUES WITH (MODULUS 4, REMAINDER $_)" } 0 .. 3),
  'INSERT INTO sale SELECT g, md5(g::text) FROM generate_series(1, 40000) g',
  'SELECT pg_stat_force_next_flush()', 'ANALYZE', 'DELETE FROM sale WHERE id <= 100',
  "SET work_mem = '64kB'", 'SELECT count(*) FROM (SELECT DISTINCT note FROM sale) s',
	'SELECT pg_stat_force_next_flush()';

subtest 'a standby shows tables, statements and findings' => sub {
	my $tables = until_document('n2', '/activity.json?view=tables',
		sub { grep { $_->{dead_rows} } @{ $_->{largest}{rows} } });
	is(column('partitions', $tables->{largest}{rows}), '4 0', 'partitions are one table');
	is(column('table', until_document('n2', '/activity.json?view=tables&search=SAL', sub { 1 })->{largest}{rows}),
		'sale', 'a search');
	is(until_document('n2', '/activity.json?view=tables&database=postgres', sub { 1 })->{largest}{count}, 0,
		'a filter');

	my $sale = until_document('n2', '/activity.json?view=tables&database=shop&schema=public&table=sale',
		sub { @{ $_->{costliest}{rows} } >= 3 });
	is("@{ $sale->{table}{tables}[0] }{qw(rows dead_rows)} @{ $sale->{table}{indexes}[0] }{qw(index columns)}",
		'39900 100 one id', 'the view of a table');
	cmp_ok($sale->{table}{sizes}{bytes}[-1], '>', 2e6, 'has its size over time');
	like(column('kind', until_document('n2',
		'/activity.json?view=tables&database=shop&schema=public&table=%3Cu%3E%E5%AE%A2%E6%88%B7',
		sub { @{ $_->{table}{findings} } })->{table}{findings}), qr/redundant/, 'and its findings');

	my %first = map { $_ => until_document('n2', "/activity.json?view=statements&order=$_",
		sub { 1 })->{costliest}{rows}[0] }
	  qw(wal_bytes temp_bytes calls);
	like($first{wal_bytes}{query}, qr/^INSERT INTO sale/, 'statements by WAL');
	like($first{temp_bytes}{query}, qr/DISTINCT note/, 'by temporary files');
	is(until_document('n2', '/activity.json?view=statements&search=distinct+NOTE', sub { 1 })->{costliest}{count}, 1,
		'by a search');
	is(column('table', until_document('n2', "/activity.json?statement=$first{temp_bytes}{id}",
		sub { 1 })->{statement}{tables}),
		'sale', 'a statement leads to its table');
	unlike(encode_json(until_document('n2', '/activity.json?database=postgres', sub { 1 })), qr/"shop"/,
		'the overview keeps to a database');
	unlike(column('schema', until_document('n2', '/activity.json', sub { @{ $_->{tables} } })->{tables}),
		qr/pg_catalog|haops/, 'no catalog has grown');
	unlike($c->ask('n2', '/activity.json?view=statements')->{content}, qr/DISTINCT|costliest/, 'nothing of it is open');
	ok(until_document($_, '/now.json', sub { 2 == grep { $_->{disk} } @{ $_->{members} } }), "$_ knows both disks")
		for qw(n1 n2);
};

subtest 'metrics and the report' => sub {
	my $report = decode_json($c->run_ok(qw(pg_haops report --format json --data), $c->data('n1')));
	my %rows = map { $_->{number} => encode_json($_->{rows}) } @{ $report->{sections} };

	like($rows{94}, qr/INSERT INTO sale.*DISTINCT note|DISTINCT note.*INSERT INTO sale/,
		'the report names the writers');
	like(encode_json($report), qr/"name":"public.sale"/, 'and has the partitioned table');
	unlike(encode_json($report), qr/"name":"public.sale_\d"/, 'instead of its partitions');
};

subtest 'a standby shows what runs on the leader, and how to cancel it' => sub {
	my $reader = $c->session('n1', dbname => 'shop', application_name => 'web');

	$shop->do("BEGIN; LOCK sale; SELECT 'secret'");
	$reader->begin('TABLE sale');
	my $now = until_document('n2', '/now.json?view=running',
		sub { @{ $_->{running}{shared}{n1} // [] } == 2 && @{ $_->{lock_tree}{shared}{n1} // [] } == 2 });
	my ($holder, $waiter) = @{ $now->{running}{shared}{n1} };
	is(column('app', $now->{lock_tree}{shared}{n1}), 'till web', 'the lock tree');
	unlike(encode_json($now), qr/secret/, 'without constants');
	is(column('wait', until_document('n1', '/now.json?view=running', sub { 1 })->{running}{own}), '- Lock: relation',
		'the leader knows the waits');
	is($c->sql('n1', $waiter->{cancel}), 't', 'the command cancels the statement');
	$shop->do('SELECT 1');
	$shop->do('ROLLBACK; BEGIN');
	is($c->sql('n1', $holder->{cancel}), '', 'and spares a session that has moved on');
	$shop->do('ROLLBACK');
};

subtest 'a prepared transaction is listed, though it has no session' => sub {
	$shop->do(q{BEGIN; INSERT INTO sale VALUES (0); PREPARE TRANSACTION 'pay 7'});
	my $now = until_document('n1', '/now.json?view=running', sub { grep { !$_->{pid} } @{ $_->{running}{own} } });

	is(column('app', [ grep { !$_->{pid} } @{ $now->{running}{own} } ]), 'pay 7', 'with its name');
	$shop->do(q{ROLLBACK PREPARED 'pay 7'});
};

subtest 'rules that are all disabled watch nothing' => sub {
	my $enabled = $c->sql('n1', 'SELECT array_agg(name) FROM haops.alert_rule WHERE enabled');

	$c->sql('n1', 'UPDATE haops.alert_rule SET enabled = false');
	is(until_document('n2', '/now.json', sub { $_->{no_rules} })->{no_rules}, 'disabled', 'and the page says so');
	$c->sql('n1', "UPDATE haops.alert_rule SET enabled = true WHERE name = ANY ('$enabled')");
};

subtest 'a later member, and a node that was down' => sub {
	page($c, "word\n", 'bob');
	$c->join_node('n3');
	$c->until_true(sub { page($c, ''); $url{n3} }, 'the command lists n3 as answering');
	ok($c->until_true(sub { get('n3', '/now.json', 'bob:word')->{success} }, 'n3 serves'),
		'a new member has the logins');
	$c->stop('n2');
	ok($c->until_true(sub {
		my $report = decode_json($c->run_ok(qw(pg_haops report --format json --data), $c->data('n1')));
		grep { $_->{message} =~ /There is no answer from n2 now/ } @{ $report->{summary} };
	}, 'the report knows'), 'the summary of the report names the member that is down');
	my %all = %url;
	like(join('', page($c, '', qw(anna --remove))), qr/^0.*logins: bob$/ms, 'a login is removed');
	is(get('n1', '/now.json')->{status}, 401, 'and refused at once');
	%url = %all;
	$c->start('n2');
	ok($c->until_true(sub { get('n2', '/now.json')->{status} == 401 }, 'n2 refuses'), 'also by a node that comes back');
	like((page($c, '', qw(bob --remove)))[1], qr/the page is off/, 'without a login the page is off');
	%url = %all;
	is(get('n1', '/now.json', 'bob:word')->{status}, 599, 'and its port is closed');
};

subtest 'a server without a cluster or a certificate' => sub {
	my $alone = HaWeb->plain(options => "shared_preload_libraries = 'pg_haops'");

	HaBackup::write_file($alone->data('n1') . '/pg_haops.conf', "#page $port old:x\n");    # It is a restored copy.
	like((page($alone, "s 密\n", 'anna', '--port', $port))[2], qr/has no certificate/, 'is warned');
	is(get('this server', '/')->{status}, 200, 'and serves the page');
	is(get('this server', '/metrics')->{status}, 404, 'and nothing else');
};

done_testing();
