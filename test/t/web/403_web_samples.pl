# The metrics of PostgreSQL itself: true, on a standby too, with hostile names, and beside locks.
use strict;
use warnings;
use HaWeb;
use Test::More;

my $cluster = HaWeb->new(nodes => 2, witnesses => 1);
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);

sub metrics { return $cluster->ask($_[0], '/metrics')->{content} }
sub until_metric
{
	my ($name, $pattern) = @_;
	return $cluster->until_true(sub { my $text = metrics($name); $text =~ $pattern && $text }, "a metric $pattern");
}

until_metric($leader, qr/^haops_sample_age_seconds\{sample="indexes"/m);
is($cluster->metric($leader, 'pg_exporter_last_scrape_error'), 0, 'nothing fails without the extension');
$cluster->sql($leader, <<'END');
CREATE EXTENSION pg_haops;
DO $$ BEGIN FOR i IN 1 .. 30 LOOP
	EXECUTE format('CREATE TABLE t%s (i int); INSERT INTO t%s SELECT generate_series(1, %s)', i, i, i);
END LOOP; END $$;
CREATE TABLE other AS SELECT generate_series(1, 100) AS i;
SELECT pg_create_physical_replication_slot('idle', true);
END
$cluster->sql($leader, $_)
  for q{CREATE DATABASE U&"<script>""\000A\005C"}, q{CREATE DATABASE U&"a\000Ab"}, q{CREATE DATABASE "a\nb"},
  qq{CREATE DATABASE "\xE2\x80\xAE"};

# Its samples of tables are taken once a minute, and at its start.
my $session = $cluster->session($leader);
$session->do('BEGIN; LOCK t30, other IN ACCESS EXCLUSIVE MODE');
$cluster->sql($_, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type = 'pg_haops sampler'")
  for $leader, $standby;
my $text = until_metric($leader, qr/^pg_stat_user_tables_n_tup_ins.*relname="t30"\} 30$/m);
pass('a table under AccessExclusiveLock is sampled');
like($text, qr/^pg_locks_count\{datname="postgres",mode="accessexclusivelock"\} 2$/m, 'and its lock is counted');
like($text, qr/^pg_stat_activity_count\{datname="postgres",state="idle in transaction"\} 1$/m, 'and its session');
$session->do('ROLLBACK');
is(scalar(() = $text =~ /^pg_stat_user_tables_n_tup_ins/mg), 21, '20 tables, and the rest');
my $sum = 0;
$sum += $_ for $text =~ /^pg_stat_user_tables_n_tup_ins\S+ (\d+)$/mg;
is($sum, $cluster->sql($leader, q{SELECT sum(n_tup_ins) FROM pg_stat_user_tables WHERE schemaname !~ '^haops'}),
	'which add up');
like($text, qr/^pg_settings_max_connections ${\ $cluster->sql($leader, 'SHOW max_connections')}$/m, 'a setting');
like($text, qr/^pg_replication_slots_active\{slot_name="idle"\} 0$/m, 'a slot');
unlike($text, qr/^haops_slot_time_to_loss_seconds\{slot_name="pg_haops/m, 'one that keeps up loses nothing');

for my $name ($leader, $standby)
{
	my %seen;

	$text = until_metric($name, qr/^pg_database_size_bytes\{datname="<script>/m);
	is(join(' ', grep { $seen{$_}++ } $text =~ /^(\w.*) \S+$/mg), '', "$name: no series comes twice");
	is(scalar(() = $text =~ /^pg_database_size_bytes/mg), 7, "$name: every database has its own");
	unlike($text, qr/\xE2\x80\xAE/, "$name: no mark turns the direction of writing");
	like($text, qr/^pg_up 1\n(?s:.*)^pg_exporter_last_scrape_error 0$/m, "$name: every query works");
  SKIP:
	{
		skip 'no promtool', 1 if !`sh -c 'command -v promtool'`;
		ok(IPC::Run::run([qw(promtool check metrics)], '<', \$text, '>&', \my $said), "$name: promtool agrees");
		diag $said if $said;
	}
}

# A locked catalog costs samples, not answers.
$session->do('BEGIN; LOCK pg_database IN ACCESS EXCLUSIVE MODE');
like(until_metric($leader, qr/^pg_exporter_last_scrape_error 1$/m), qr/^pg_stat_database_xact_commit/m,
	'a failure is told, beside the last values');
$session->do('ROLLBACK');
ok(until_metric($leader, qr/^pg_exporter_last_scrape_error 0$/m), 'and passes');

my $from = length $cluster->log_of($leader);
$cluster->run_ok('pg_haops', 'switchover', '--data', $cluster->data($leader));
$cluster->until_streaming($leader, $standby);
ok(!$cluster->rewound_for_writes($leader, $from), 'the sampler costs a switchover no rewind');
ok(until_metric($standby, qr/^pg_replication_is_replica 0$/m), 'and goes on after the promotion');

undef $cluster;
done_testing();
