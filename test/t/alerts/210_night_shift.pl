# The night shift: a cluster of three is broken in ten ways, one after the other, and mended. Every message is kept in
# night_shift.*.txt, without its numbers of time. The default rules run, with shorter times and three lower thresholds.
# HA_NIGHT=FOLDER writes the messages there, as text and as pages (docs/cards/make).
use strict;
use warnings;
use utf8;
use Test::More;
use Time::HiRes qw(time);
use HaAlerts;
use HaBackup;
use HaNet;

my $hindrance = HaNet::own();
plan skip_all => "no namespaces: $hindrance" if $hindrance;

# The disks are its own: the machine's may be full.
$ENV{TMPDIR} = '/run';
$File::Temp::KEEP_ALL = 1;    # they go with the namespace
system(qw(mount -t tmpfs -o size=4G none /run)) == 0 or die 'no disk';
my $story = HaAlerts->new(nodes => 2, default_rules => 1, keyword => 'pg_haops', receiver => { no_limits => 1 },
	channels => { en => 'feishu', zh => [ 'feishu', 'language = zh' ] },
	options => "cluster_name = 'prod'\nlog_timezone = 'Asia/Shanghai'\nautovacuum = off\n"
	  . "pg_haops.election_timeout = 3s\narchive_mode = on\narchive_command = 'test ! -e /run/broken'");
my ($cluster, $receiver) = ($story->cluster, $story->receiver);
my (%text, $first);

sub program { return $cluster->run_ok('pg_haops', @_, '--data', $cluster->data('n2')) }
sub taken { return $receiver->taken("feishu:$_[0]") }

sub in
{
	my ($database, $query) = @_;

	return $cluster->run_ok('psql', '-XAtq', '-h', $cluster->dir, '-p', $cluster->node($story->leader)->{port},
		'-d', $database, '-c', $query);
}

sub until_messages
{
	my ($count, $what) = @_;

	return $receiver->wait_for(sub { taken('en') >= $count && taken('zh') >= $count }, $what);
}

# `within`: seconds from the end of $break to the first message. Without $mend it has one message.
sub fault
{
	my ($name, $within, $break, $mend) = @_;
	my %before = map { ($_ => scalar taken($_)) } qw(en zh);

	$break->();
	my $broken = time;
	until_messages($before{en} + 1, "$name is told");
	my $took = (taken('en'))[ $before{en} ]{wall_s} - $broken;
	HaOps::time_limit(sprintf('%.1f', $took), $within, "$name is told");
	$cluster->pass_time(3);
	$mend->() if $mend;
	until_messages($before{en} + ($mend ? 2 : 1), "the end of $name is told");
	program(qw(status --wait 60));
	for my $language (qw(en zh))
	{
		my @all = taken($language);
		$text{$language} .= "==== $name\n" . join('', map { "$_->{text}\n\n" } @all[ $before{$language} .. $#all ]);
	}
	return;
}

mkdir $cluster->data('n3');
system(qw(mount -t tmpfs none -o), 'size=400M,mode=700', $cluster->data('n3')) == 0 or die 'no disk';
$cluster->join_node('n3');
program(qw(priority n3 0));
$story->sql(q{CREATE ROLE app LOGIN PASSWORD 'pw'; CREATE TABLE orders AS SELECT 1 AS id; GRANT ALL ON orders TO app;
	UPDATE haops.alert_rule SET every = '1 s', pending_for = least(pending_for, '2 s'), keep_firing_for = '2 s'
	WHERE name ~ '^(disk|slot|lock|idle|long|archive_|member|standby|connections_used|xid|checksum|lag)';
	UPDATE haops.alert_rule SET pending_for = '15 s' WHERE name ~ '^(standby|lag)';
	UPDATE haops.alert_rule SET pending_for = '10 s' WHERE name = 'connections_used';
	UPDATE haops.alert_rule r SET threshold = t.value FROM (VALUES ('slot_unread', 5e7), ('xid_age', 50000),
		('lock_wait', 2), ('idle_in_transaction', 4), ('long_transaction', 4)) t (name, value) WHERE r.name = t.name});
until_messages(1, 'the first leader is told');
$cluster->until_true(sub { $story->sql("SELECT count(*) FROM haops.alert_evaluation WHERE known AND rule = 'disk_used'")
	  == 3 }, 'all nodes evaluate');
$cluster->pass_time(6);    # the rules are read again
$first = taken('en');

# The leader asks the others every 15 seconds.
fault('disk', 20, sub {
		$cluster->run_ok('sh', '-c',
			'fallocate -l $(($(df -B1 --output=avail $0 | tail -1) - 25000000)) $0/pgsql_tmp.log',
			$cluster->data('n3'));
	},
	sub { unlink $cluster->data('n3') . '/pgsql_tmp.log' });

fault('slot', 8, sub {
		$story->sql($_) for "SELECT pg_create_physical_replication_slot('debezium', true)",
		  ('SELECT txid_current(), pg_switch_wal()') x 5;
	},
	sub { $story->sql("SELECT pg_drop_replication_slot('debezium')") });

my @app = qw(env PGPASSWORD=pw PGSSLMODE=disable psql -X -h 127.0.0.1 -U app -d postgres -p);
my ($holder, $waiter) = map { $cluster->session('n1') } 1, 2;
fault('idle transaction with a lock', 6, sub {
		$holder->do('BEGIN; UPDATE orders SET id = 2');
		$waiter->begin('UPDATE orders SET id = 3');
	},
	sub {
		$story->until_sql("SELECT count(*) = 3 FROM haops.alerts WHERE rule ~ '^(lock|idle|long)'", 'three rules fire');
		$holder->do('COMMIT');
		$waiter->finish;
	});
undef $_ for $holder, $waiter;
$story->sql("UPDATE haops.alert_rule SET threshold = 1800 WHERE name = 'long_transaction'");

fault('archive', 8,
	sub { HaBackup::write_file('/run/broken', ''); $story->sql('SELECT txid_current(), pg_switch_wal()') },
	sub { unlink '/run/broken'; $story->sql('SELECT txid_current(), pg_switch_wal()') });

fault('standby gone', 5, sub { $cluster->kill_postmaster('n3') }, sub { $cluster->start('n3') });
fault('failover', 5, sub { $cluster->kill_postmaster('n1') }, sub {
		$story->until_sql("SELECT count(*) FROM haops.alerts WHERE rule = 'member_down' AND summary ~ '^n1'",
			'n1 is listed as down');
		$cluster->pass_time(3);
		$cluster->start('n1');
	});
fault('switchover', 5, sub { program(qw(switchover --to n1)) });

my @clients;
fault('connections used up', 15, sub {
		# Whoever is being refused, or asks how many there are, takes a place meanwhile: so some must try again.
		my $missing = 96;
		while ($missing > 0)
		{
			push @clients, $cluster->spawn('client', @app, $cluster->node('n1')->{port}, '-c', '\warn admitted', '-c',
				'SELECT pg_sleep(600)') for 1 .. $missing;
			$cluster->until_true(sub { (() = $cluster->log_of('client') =~ /admitted|psql: error/g) == @clients },
				'all clients have an answer');
			$missing = $story->sql(q{SELECT "limit" - (used - 1) FROM haops.connections WHERE scope = 'server'});
		}
	},
	sub {
		$story->sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'app'");
		waitpid $_, 0 for @clients;
	});

fault('wraparound', 5, sub { $story->sql(q{DO 'BEGIN FOR i IN 1 .. 60000 LOOP BEGIN
		INSERT INTO orders VALUES (i); RAISE division_by_zero; EXCEPTION WHEN OTHERS THEN END; END LOOP; END'}) },
	sub {
		$story->sql('ALTER DATABASE template0 ALLOW_CONNECTIONS true');
		$cluster->until_true(sub {
				in($_, 'VACUUM FREEZE') for qw(postgres template0 template1);
				return $story->sql('SELECT max(xid_age) < 1000 FROM haops.wraparound') eq 't';
			}, 'all is frozen');
	});

fault('damaged page', 5, sub {
		$story->sql($_) for 'CREATE TABLE broken AS SELECT 1', 'VACUUM FULL broken', 'CHECKPOINT';
		HaBackup::flip_byte($cluster->data('n1') . '/' . $story->sql("SELECT pg_relation_filepath('broken')"), 8000);
		$cluster->sql_or_error('n1', 'TABLE broken') for 1 .. 4;
	},
	sub { $story->sql('DROP TABLE broken; SELECT pg_stat_reset()') });

$cluster->pass_time(8);
is(taken('en') - $first, 19, 'two messages for each cause, and one for the switchover');
for my $language (qw(en zh))
{
	my $said = $text{$language};

	$said =~ s/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d \+08:00/TIME/g;
	$said =~ s/[0-9a-f]{16}-(\d)/ID-$1/g;
	$said =~ s{\d/\d+/\d+}{ID}g;
	$said =~ s{/run/haops_\w+}{/srv}g;
	$said =~ s/(?:No table is known|Table \S+ in) .*? in the last \w+[.]|(?:最近一天未发现|数据库 \S+ 的表 \S+ 在最近).*?。/GROWTH/g;
	$said =~ s/template[01]/postgres/g;
	$said =~ s/\d+ (?:min|分钟)(?: \d+ (?:s|秒))?|\d+ (?:s\b|秒)/DURATION/g;
	$said =~ s/^(Since TIME)\./$1, for DURATION./mg;    # within its first second it has none
	$said =~ s/^(始于 TIME)。/$1，已持续 DURATION。/mg;
	$said =~ s/[\d.]+( MB| %| transactions| of 94|\s个，)/N$1/g;
	$said =~ s/(session|会话|haops fix|haops silence|The value is now|当前值为|已达) \d+(?:\.\d+)?(?: 万)?/$1 N/g;
	$said =~ tr/\x{1F534}\x{1F7E0}\x{1F7E2}\x{1F535}/!?+./;    # red, orange, green, blue
	utf8::encode($said);
	HaBackup::write_file("$ENV{HA_NIGHT}/night_shift.$language.txt", $said) if $ENV{HA_NIGHT};
	HaBackup::write_file("$ENV{HA_NIGHT}/night_$language.html",
		HTTP::Tiny->new->get("http://127.0.0.1:$receiver->{ready}{http}/?channel=feishu:$language&last=19")->{content})
	  if $ENV{HA_NIGHT};
	next if $ENV{HA_NIGHT};    # This run renews the recorded messages.
	is_deeply([ split /\n/, $said ], [ split /\n/, HaBackup::read_file("test/t/night_shift.$language.txt") ],
		"the messages in $language");
}
done_testing();
