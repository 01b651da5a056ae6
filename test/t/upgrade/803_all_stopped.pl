# A cluster of a release before the last one is incompatible with this one, so it is upgraded with all members stopped.
# Its settings, rules, history and backups stay. The long tier takes each such release, and CI the newest.
# Needs the build of stopped
use strict;
use warnings;
use HaBackup;
use HaRelease;
use Test::More;

$HaOps::DEADLINE *= 3;
my $FIRST_RELEASE = '8d271808';    # It has no TLS and no backups, and keeps its samples in tables.
my ($cluster, $backup, $old, $is_first, $before);

# Half of all keys belong to a role that the first release has not created.
sub HaRelease::run_ok
{
	my ($self, @command) = @_;
	my $out = HaOps::run_ok($self, @command);

	while ($is_first && $command[1] eq 'create' && HaBackup::read_file($self->key) !~ /^.[13579bdf]/)
	{
		File::Path::remove_tree($self->data('n1'));
		$out = HaOps::run_ok($self, @command);
	}
	return $out;
}

sub until_sql
{
	my ($name, $query, $what) = @_;

	return $cluster->until_true(sub { ($cluster->sql_or_error($name, $query) // '') eq 't' }, $what);
}

sub make_history
{
	my $alert = "FROM haops.alerts WHERE rule = 'past' AND state = 'firing'";

	$cluster->sql('n1', q{INSERT INTO haops.alert_rule (name, every, summary, query)
		VALUES ('past', '1 s', 'x', 'SELECT 1 AS value')});
	until_sql('n1', "SELECT EXISTS (SELECT $alert)", 'an alert fires');
	$cluster->sql('n1', "UPDATE haops.alert_rule SET query = 'SELECT 1 AS value WHERE false' WHERE name = 'past'");
	until_sql('n1', "SELECT NOT EXISTS (SELECT $alert)", 'and ends');
	until_sql('n1', "SELECT EXISTS (SELECT FROM haops.statement_activity('1 hour') AS a WHERE a::text ~ 'AS marked')
		AS marked", 'a statement is sampled');
	return;
}

sub set_up
{
	local $ENV{PATH} = HaRelease::path();
	$cluster = HaRelease->new(nodes => 2, witnesses => 1, sync => 1,
		options => "pg_haops.promise = 4s\npg_haops.beat = 700ms\npg_haops.statements_interval = 1s\n"
		  . "shared_preload_libraries = 'pg_haops, pg_stat_statements'");
	$cluster->sql('n1', q{CREATE EXTENSION IF NOT EXISTS pg_stat_statements; CREATE EXTENSION IF NOT EXISTS pg_haops;
		CREATE TABLE kept AS SELECT 1 AS id;
		INSERT INTO haops.alert_rule (name, every, summary, query)
			VALUES ('mine', '1 s', 'x', 'SELECT id AS value FROM public.kept WHERE id > 1')});
	$cluster->sql('n1', sprintf("UPDATE haops.alert_rule SET threshold = 85 WHERE name = '%s'",
		$is_first ? 'disk_used_warning' : 'disk_used'));
	make_history();
	undef $backup;
	if (!$is_first)
	{
		$backup = HaBackup->new($cluster);
		$backup->start('--drill-every', 'never');
		$backup->until_good(1);
		$backup->sql('INSERT INTO t SELECT FROM generate_series(1, 7)');
	}
	$before = $cluster->sql('n1', 'SELECT clock_timestamp()');
	return if $is_first;
	$backup->fill_segment;
	$backup->until_received;
	$backup->stop;
	return;
}

sub mix_versions
{
	my $cause = qr/uses peer protocol [12]|runs pg_haops \Q$old\E, which is incompatible/;

	$cluster->install(qw(n1 n2 w1 backup));
	like($cluster->command('n1', 'upgrade'), qr/^1 .*$cause.*stop all members/s, 'a rolling upgrade is refused');
	$cluster->stop('n2');
	$cluster->start('n2');
	for my $command (qw(status doctor))
	{
		my $said = $cluster->command('n2', $command);

		like($said, qr/^3 .*incompatible peer protocol.*stop all members/s, "$command names the cause and the remedy");
		unlike($said, qr/no leader|--force/i, 'and advises no failover');
	}
	like($cluster->command('n2', qw(failover --force --yes-i-accept-loss story)), qr/^1 .*$cause.*stop all members/s,
		'none is forced');
	ok($cluster->until_logged('n2', qr/no peer protocol version in common: stop all members/), 'the log names it');
	is($cluster->sql('n2', 'SELECT count(*) FROM pg_stat_wal_receiver'), 0, 'the new node does not follow the old one');
	is($cluster->sql('n1', 'SELECT pg_is_in_recovery()'), 'f', 'which still leads');
	return;
}

sub refuse_renewal_without_ssl
{
	my $altered = $cluster->data('n1') . '/postgresql.auto.conf';

	HaBackup::write_file($altered, "ssl = off\n");
	$cluster->begin_start('n1');
	ok($cluster->until_logged('n1', qr/ssl is turned off.*pg_haops upgrade --files/s),
		'what prevents a renewal is logged');
	HaBackup::write_file($altered, '');
	return;
}

# Returns the leader and the standby.
sub upgrade
{
	$cluster->stop($_) for qw(n2 n1);
	$cluster->stop_witness('w1');
	refuse_renewal_without_ssl() if $is_first;
	$cluster->start($_) for qw(n1 n2);
	$cluster->start_witness('w1');
	ok($cluster->until_logged($cluster->until_writable, qr/is outdated: run pg_haops upgrade/),
		'the log asks for the update');
	my $said = $cluster->command('n1', 'upgrade');
	like($said, qr/^0 .*was updated from \Q$old\E/s, 'the extension is updated');
	like($said, qr/GRANT SELECT ON public.kept/, 'and a missing grant is named') if $is_first;

	my $leader = $cluster->until_writable;
	my ($standby) = $cluster->others($leader);
	$cluster->until_streaming($standby, $leader);
	is($cluster->sql($leader, 'SELECT usename FROM pg_stat_replication'), 'haops_replicator_2',
		'the standby has a new role') if $is_first;
	return ($leader, $standby);
}

sub check_kept
{
	my ($leader) = @_;

	is($cluster->sql($_, 'SHOW pg_haops.election_timeout; SHOW pg_haops.heartbeat_interval'), "4s\n700ms",
		"$_ has the values of the old names") for $cluster->names;
	is($cluster->sql($leader, 'SHOW max_worker_processes'), 21, 'and enough workers') if $is_first;
	like($cluster->command($leader, qw(config set work_mem=5MB)), qr/^0/, 'the cluster has common settings');
	is($cluster->sql($leader, "SELECT threshold FROM haops.alert_rule WHERE name = 'disk_used'"), 85,
		'a threshold is kept');
	is($cluster->sql($leader, "SELECT count(*) > 0 FROM haops.alert_history WHERE rule = 'past'"), 't',
		'the history of alerts opens');
	is($cluster->sql($leader, "SELECT count(*) > 0 FROM haops.statement_activity(
		'$before'::timestamptz - '1 h'::interval, '$before') AS a WHERE a::text ~ 'AS marked'"), 't',
		'and that of statements');
	return;
}

# The restored server is started with the library, and so meets the old names in the old backup.
sub check_old_backup
{
	my $node = $cluster->add_node('copy');
	my ($first) = map { $_->{backup} } $backup->good;

	is_deeply([ @{ $backup->drill }{qw(verdict backup)} ], [ 'passed', $first ], 'the old backup passes a drill');
	my ($status, @said) = $backup->run('restore', '--to', $before, '--data', $cluster->data('copy'));
	is($status, 0, 'and is restored') or diag @said;
	$cluster->install('copy');
	$cluster->spawn('copy', 'postgres', '-D', $cluster->data('copy'), '-p', $node->{port}, '-k', $cluster->dir);
	until_sql('copy', 'SELECT true', 'the copy opens');
	is($cluster->sql('copy', 'SELECT count(*) FROM t; SHOW pg_haops.election_timeout'), "7\n4s",
		'with its rows and its settings');
	$cluster->stop('copy');
	pop @{ $cluster->{nodes} };
	return;
}

sub check_failover
{
	my ($leader, $standby) = @_;

	$backup //= HaBackup->new($cluster);
	$backup->start('--drill-every', 'never');
	$backup->until_good(1);
	$cluster->until_synchronous($standby);
	$cluster->until_ready($leader);
	$cluster->sql($leader, 'GRANT SELECT ON kept TO haops_alerts; INSERT INTO kept VALUES (2)');
	$cluster->power_off($leader);
	is($cluster->until_writable, $standby, 'a failover works');
	is($cluster->sql($standby, 'SELECT sum(id) FROM kept'), 3, 'and loses no row');
	ok($backup->until_sql("SELECT state = 'firing' FROM haops.alerts WHERE rule = 'mine'", 'it fires'),
		'the old rule fires');
	$cluster->start($leader);
	$cluster->until_ready($standby);
	$backup->until_received;
	is($backup->drill->{verdict}, 'passed', 'a drill passes with the new WAL');
	return;
}

for my $release (HaRelease::releases('stopped'))
{
	($old, $HaRelease::COMMIT) = @$release;
	$is_first = $HaRelease::COMMIT eq $FIRST_RELEASE;
	note "from $old, $HaRelease::COMMIT";
	set_up();
	mix_versions();
	my ($leader, $standby) = upgrade();
	check_kept($leader);
	check_old_backup() if $backup;
	check_failover($leader, $standby);
	$backup->stop;
	$cluster->end;
}

# The leader goes on committing while its standby cannot follow, so the new members must not elect that standby.
subtest 'a standby crashes after the installation, with asynchronous commits' => sub
{
	$cluster = do
	{
		local $ENV{PATH} = HaRelease::path();
		HaRelease->new(nodes => 2, witnesses => 1, options => 'pg_haops.election_timeout = 2s');
	};
	$cluster->sql('n1', 'CREATE TABLE kept (id int)');
	$cluster->until_replayed('n1', 'n2');
	$cluster->install(qw(n1 n2 w1));
	$cluster->power_off('n2');
	$cluster->sql('n1', 'INSERT INTO kept VALUES (1)');
	$cluster->stop_witness('w1');
	$cluster->start_witness('w1');
	$cluster->start('n2');
	ok($cluster->until_logged('n2', qr/no peer protocol version in common/), 'it finds the old leader');
	$cluster->pass_time(8);
	is($cluster->sql('n2', 'SELECT pg_is_in_recovery()'), 't', 'and is not elected');
	$cluster->stop('n1');
	$cluster->start('n1');
	is($cluster->sql($cluster->until_writable, 'SELECT count(*) FROM kept'), 1, 'the commit survives the upgrade');
};
done_testing();
