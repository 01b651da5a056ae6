# /activity.json: who sees what, bad periods, gaps and many readers. Findings of other databases on the page.
# Errors, repeated blockers, and the view of a statement.
use strict;
use warnings;
use HaWeb;
use IO::Socket::INET;
use JSON::PP;
use MIME::Base64;
use Test::More;

HaOps::shorten(HISTORY_FLUSH => 1000, UPKEEP => 6000, JOB_REST => 10000);
my $server = HaWeb->plain(
	options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'\npg_haops.statements_interval = 1s\n"
	  . "pg_haops.min_index_size = 8kB\npg_haops.unused_index_after = 1s\npg_haops.indexes_interval = 1s");
my $dir = $server->dir;

sub until_document
{
	my ($path, $what, $holds) = @_;

	return $server->until_true(sub {
		my $answer = $server->ask('n1', $path, 'GET', Authorization => 'Basic ' . encode_base64('anna:word', ''));
		local $_ = $answer->{success} && decode_json($answer->{content});
		return $_ && $holds->() && $_;
	}, $what);
}

sub in_shop
{
	my ($query) = @_;

	return $server->run_ok(qw(psql -X -d shop -h), $dir, '-p', $server->node('n1')->{port}, '-c', $query);
}

$server->set('n1', "pg_haops.web_address = '" . $server->web('n1') . "'");
$server->sql('n1', $_) for 'CREATE DATABASE shop', q{CREATE EXTENSION pg_haops; CREATE TABLE orders (hidden int);
	UPDATE haops.alert_rule SET enabled = name ~ 'sequence', every = '1 s', pending_for = '1 h'};
my $locker = $server->session('n1', dbname => 'shop');
$locker->do('BEGIN; LOCK pg_class');
my $now = until_document('/now.json', 'shop is not watched', sub { "@{ $_->{unwatched} }" eq 'shop' });
is($now->{verdict}{level}, 'ok', 'for programs, a database that no job reaches does not change the verdict');
$locker->do('ROLLBACK');
in_shop(q{CREATE TABLE t (id serial); SELECT setval('t_id_seq', 2140000000)});
$now = until_document('/now.json', 'a finding', sub { @{ $_->{findings} } });
is("@{ $now->{verdict} }{qw(code level)} $now->{findings}[0]{db}", 'findings critical shop', 'so does a finding');

in_shop($_) for 'CREATE TABLE u AS SELECT g % 9 AS a, g AS b FROM generate_series(1, 1000) g',
  'CREATE INDEX one ON u (a); CREATE INDEX two ON u (a); CREATE INDEX idle ON u (b)';
$locker->error('CREATE UNIQUE INDEX CONCURRENTLY broken ON u (a)');
$server->session('n1')->error($_) for 'SELECT hidden / 0 FROM (SELECT 1 AS hidden) s', 'TABLE hidden';

my @session = map { $server->session('n1') } 1 .. 4;
$_->do("SET application_name = 'hidden'") for @session;
$session[0]->do('BEGIN; LOCK orders');
$session[1]->begin('SELECT hidden FROM orders');
$session[2]->do('SELECT pg_advisory_lock(987654321)');
$session[3]->begin('SELECT pg_advisory_lock(987654321)');
in_shop('SELECT pg_sleep(1) AS hidden');
my $activity = until_document('/activity.json', 'both blockers, and a statement', sub {
	join(' ', sort map { $_->{on} } @{ $_->{blockers} }) eq 'advisory public.orders'
	  && grep { $_->{db} eq 'shop' && $_->{mean_ms} >= 1000 } @{ $_->{statements} };
});
cmp_ok($activity->{blockers}[0]{pid}, '>', 0, 'a stranger gets the process and the table');
unlike(encode_json($activity), qr/hidden|987654321|"(user|query|client)":"/, 'but no text, name or advisory key');
is_deeply([ grep { defined $_->{id} } @{ $activity->{statements} }, @{ $activity->{active} } ], [],
	'and no query identifier, which would confirm a guess at the text');
is($activity->{chart}{gaps}[0][0], $activity->{chart}{from}, 'the time before the first sample is a gap');
is_deeply(until_document("/activity.json?$_", $_, sub { 1 })->{blockers}, [], "no blockers with $_")
  for 'member=other', 'from=2020-01-01T00:00Z&to=2020-01-02T00:00Z';

$activity = until_document('/activity.json', 'errors', sub { @{ $_->{errors} } >= 3 });
is(join(' ', sort map { $_->{sqlstate} } @{ $activity->{errors} }), '22012 23505 42P01', 'a stranger gets SQLSTATEs');
unlike(encode_json($activity), qr/hidden|division|"(statement|app)":"/, 'but no message, statement or application');
ok(scalar(grep { $_ } @{ $activity->{chart}{errors} }), 'the chart has the errors');
my $id = $server->sql('n1', q{SELECT queryid FROM haops.statement_activity('-infinity', 'infinity')
	WHERE query ~ 'AS hidden' AND query ~ 'pg_sleep'});
my @guesses = map { until_document("/activity.json?statement=$_", 'a guess', sub { 1 }) } $id, 42;
is_deeply([ map { [ sort keys %$_ ] } @guesses ], [ ([ sort keys %$activity ]) x 2 ],
	'a right guess at a statement gets what a wrong one gets');

my %errors = (
	(map { ("statement=$_" => 'bad_statement') } '', qw(0 1x), 9 x 30, '1&database=' . 'x' x 300),
	'from=2020-01-02T00:00Z&to=2020-01-01T00:00Z' => 'empty_period',
	'from=1600000000000&to=1600000000000' => 'empty_period',
	'from=2999-01-01T00:00Z' => 'future_period',
	'member=' . 'x' x 200 => 'bad_member',
	(map { ($_ => 'bad_time') } 'from=', 'to=%3Cb%3E%FF', 'from=-1', 'to=' . 9 x 30),
	(map { ("last=$_" => 'bad_length') } qw(0s -1h soon 99999999d 1h&from=1600000000000)));
for my $query (sort keys %errors)
{
	my $answer = $server->ask('n1', "/activity.json?$query");

	is("$answer->{status} " . decode_json($answer->{content})->{error}, "400 $errors{$query}", substr($query, 0, 50));
}

my @clients = map { IO::Socket::INET->new($server->web('n1')) } 1 .. 60;
my $process = $server->web_process('n1');
kill 'STOP', $process;    # so that they arrive together
print { $clients[$_] } "GET /activity.json?last=1${_}d HTTP/1.0\r\n\r\n" for 0 .. $#clients;
kill 'CONT', $process;
is($server->code('n1', '/health'), 200, 'a health check passes among many readers');
my %codes = map { (split ' ', scalar readline $_)[1] => 1 } @clients;
is(join(' ', sort keys %codes), '200 429', 'of which some are turned away');

open(my $file, '>', "$dir/passwords") or die $!;
print $file 'anna:' . crypt('word', '$6$salt$') . "\n";
close $file;
chmod 0600, "$dir/passwords";
$server->set('n1', "pg_haops.web_password_file = '$dir/passwords'");
$server->stop('n1');
$server->start('n1');
ok($server->until_code('n1', '/activity.json', 401), 'the history is behind the password');
$activity = until_document('/activity.json', 'the history', sub { 1 });
is($activity->{blockers}[0]{app}, 'hidden', 'which reveals names, also after a restart');
$now = until_document('/now.json', 'statements', sub { @{ $_->{statements} } });
like(encode_json($now->{statements}), qr/pg_sleep\(\$1\) AS hidden/, 'and the statements of all databases');
my $view = until_document("/activity.json?statement=$id&database=shop", 'the view', sub { 1 })->{statement};
is("@{ $view->{text} } $view->{trend}{calls}", 'SELECT pg_sleep($1) AS hidden 1', 'and the view of a statement');
is(until_document("/activity.json?statement=$id&database=postgres", 'the view', sub { 1 })->{statement}{trend}{calls},
	0, 'which keeps to its database');

@session = map { $server->session('n1', application_name => $_) } qw(cron till);
for (1 .. 3)
{
	$session[0]->do('BEGIN; LOCK orders');
	$session[1]->begin('TABLE orders');
	$server->until_true(
		sub { $server->sql('n1', "SELECT pid FROM pg_locks WHERE waitstart < clock_timestamp() - interval '3 s'") },
		'one has waited');
	$session[0]->do('COMMIT');
	$session[1]->finish;
}
$activity = until_document('/activity.json', 'three times', sub { grep { $_->{count} == 3 } @{ $_->{blockers} } });
is_deeply([ map { [ map { $_->{app} } @{ $_->{waiters} } ] } grep { $_->{app} eq 'cron' } @{ $activity->{blockers} } ],
	[ ['till'] ], 'a repeated blocker is one row, and so is its waiter');

$now = until_document('/now.json', 'an unused index', sub { grep { $_->{kind} eq 'unused' } @{ $_->{upkeep} } });
like(join(', ', sort map { "$_->{kind} $_->{db} $_->{object}" } grep { $_->{object} } @{ $now->{upkeep} }),
	qr/^invalid shop public.broken, redundant shop public.(one|two), unused shop public.idle$/,
	'the page has the index findings of a database without the extension');

done_testing();
