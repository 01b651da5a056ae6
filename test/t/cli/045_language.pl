# A machine that speaks Chinese: its shell, initdb, and the server's messages. What the program reads of PostgreSQL's
# words does not depend on that, and what it passes on can be read.
use strict;
use warnings;
use File::Temp ();
use HaOps;
use Test::More;

my $locales = File::Temp::tempdir('haops_XXXXXX', TMPDIR => 1, CLEANUP => 1);
is(system('localedef', '-i', 'zh_CN', '-f', 'UTF-8', "$locales/zh_CN.UTF-8"), 0, 'the locale is made');
delete $ENV{LC_ALL};
@ENV{qw(LOCPATH LANG LANGUAGE)} = ($locales, 'zh_CN.UTF-8', 'zh_CN');

# ---- A cluster on new directories ----

my $cluster = HaOps->new(nodes => 2);
is($cluster->sql('n1', 'SHOW lc_messages'), 'zh_CN.UTF-8', 'create --initdb: the server speaks as its machine does');
$cluster->sql_or_error('n1', 'SELECT 1 / 0');
like($cluster->{error}, qr/错误/, '... and says so');
is($cluster->member('n2')->{state}, 'following', 'join: a second one follows');
$cluster->sql('n1', $_)
  for 'CREATE EXTENSION pg_haops', 'ALTER SYSTEM SET max_connections = 150', 'SELECT pg_reload_conf()';
$cluster->until_true(sub { $cluster->sql('n1', "SELECT reason FROM haops.settings_pending") eq 'needs a restart' },
	'the views know a setting that waits for a restart');
$cluster->sql('n1', "UPDATE haops.alert_rule SET pending_for = '0', every = '1 s' WHERE name ~ '^connections_[ru]'");
# If the leader saw the connections run out, that alert would stand in for the one under test.
$cluster->sql('n1', "UPDATE haops.alert_rule SET critical_threshold = 1000 WHERE name = 'connections_used'");
my @fillers;
$cluster->until_true(sub {
		push @fillers, map { $cluster->spawn("filler$_", qw(psql -X -d postgres -h), $cluster->dir,
			'-p', $cluster->node('n2')->{port}, '-c', '\\! exec tail -f /dev/null --pid $PPID') } 1 .. 10
		  if defined $cluster->sql_or_error('n2', 'SELECT 1');
		$cluster->sql('n1', "SELECT count(*) FROM haops.alerts WHERE rule = 'connections_refused'");
	}, 'n2 is full');
pass('a standby that refuses clients is known by the code of its error');
kill 'TERM', @fillers;
waitpid $_, 0 for @fillers;
$cluster->sql('n1', "UPDATE haops.alert_rule SET threshold = -2, critical_threshold = -1, end_threshold = -3
	WHERE name = 'connections_used'");
my $refused = $cluster->sql('n1', "SELECT query FROM haops.alert_rule WHERE name = 'connections_refused'");
ok($cluster->until_true(sub { $cluster->sql('n1', "SELECT count(*) FROM ($refused) r JOIN haops.alert_evaluation e
	USING (node) WHERE node = 'n2' AND e.rule = 'connections_used' AND e.known AND r.value IS NULL") }, 'it has a row'),
	'that the leader gets in does not end it while the use is critical');

# The socket cannot be made: the reason is in the server's log, in its language.
my $port = HaOps::free_port();
like(($cluster->run('pg_haops', 'create', '--data', "$locales/taken", '--name', 'n1', '--cluster', 'story', '--address',
		"127.0.0.1:$port", '--peer', '127.0.0.1:' . HaOps::free_port(), '--initdb', '--set', "port=$port",
		'--set', 'unix_socket_directories=/nowhere', '--start'))[2],
		qr/exited after it was started: .*nowhere.*\(log: /,
	'create --start: the reason of a server that ended is told');
undef $cluster;

like((HaOps->run('pg_haops', 'create', '--data', "$locales/none", '--name', 'n1', '--cluster', 'story', '--address',
		'127.0.0.1:1', '--peer', '127.0.0.1:2', '--initdb', '--initdb-option=--encoding=none'))[2],
	qr/"none" is not a valid server encoding name/, 'create --initdb: a complaint of initdb can be read');

# ---- A server that was there before ----

my $old = HaOps->plain(options => "shared_preload_libraries = ''\nlc_messages = 'zh_CN.UTF-8'");
$old->stop('n1');
my @create = ('pg_haops', 'create', '--data', $old->data('n1'), '--name', 'n1', '--cluster', 'story', '--address',
	$old->place('n1', 'port'), '--peer', $old->place('n1', 'peer'));
open(my $conf, '>>', $old->data('n1') . '/postgresql.conf') or die $!;
print $conf "work_mem = much\n";
close $conf;
like(($old->run(@create))[2], qr/invalid value for parameter "work_mem"/,
	'create: the complaint of a server can be read');
open($conf, '>>', $old->data('n1') . '/postgresql.conf') or die $!;
print $conf "work_mem = 4MB\n";
close $conf;
my ($status, $out, $err) = $old->run(@create);
is($status, 0, 'create: an existing server') or diag "$out$err";
$old->start('n1');
is($old->until_writable, 'n1', '... which leads');
undef $old;
done_testing();
