#
# backup.pl: what bench/backup measures. The tools take turns, each from the same idle leader.
#
use strict;
use warnings;
use Getopt::Long;
use HaBackup;
use Time::HiRes qw(time);

my ($gb, $rounds, $seconds, $only, $json) = (10, 3, 5, '');
GetOptions('gb=f' => \$gb, 'rounds=i' => \$rounds, 'seconds=i' => \$seconds, 'only=s' => \$only, json => \$json)
  or exit 2;
die "usage: see bench/backup\n" if @ARGV || $only !~ /^(?:speed|copy|increment|cost|undo|range|subset)?$/;
my ($major) = `postgres --version` =~ /(\d+)/;
my $cluster = HaOps->new(nodes => 1, options => "max_wal_size = 1GB\nwal_keep_size = 256MB\narchive_mode = on\n"
	  . "archive_command = 'test ! -e \$HAOPS_STAND_INS/archiving || pgbackrest --config=\$HAOPS_STAND_INS/rest.conf"
	  . " --stanza=s archive-push %p'\n" . ($major >= 17 ? 'summarize_wal = on' : ''));
my $backup = HaBackup->new($cluster);
my ($dir, $port) = ($cluster->dir, $cluster->node('n1')->{port});
my @to_leader = ('-h', $dir, '-p', $port);
my @rest = ('pgbackrest', "--config=$dir/rest.conf", '--stanza=s');
my (%took, %result);

sub median { my @sorted = sort { $a <=> $b } @_; return ($sorted[ $#sorted / 2 ] + $sorted[ @sorted / 2 ]) / 2 }
sub round { return 0 + sprintf('%.3f', $_[0]) }
sub remove { $cluster->run_ok('rm', '-rf', @_); return $cluster->run_ok('sync') }

sub measure
{
	my ($name, $work) = @_;
	my $began = time;

	$work->();
	push @{ $took{$name} }, time - $began;
	printf STDERR "%s: %.1f s\n", $name, $took{$name}[-1];
	return;
}

# Until it is open and has stopped again, as after pg_haops restore.
sub recover
{
	my $pid = $cluster->spawn('copy', 'postgres', '-D', "$dir/copy", '-p', HaOps::free_port(),
		map { ('-c', $_) } 'shared_preload_libraries=', 'archive_mode=off', 'hot_standby=off');

	$cluster->until_true(sub { -e "$dir/copy/postmaster.pid" && HaBackup::read_file("$dir/copy/postmaster.pid")
		=~ /^ready/m },
		'it is open');
	kill 'INT', $pid;
	waitpid $pid, 0;
	return;
}

sub restore_and_drill
{
	measure(restore_ours => sub { $cluster->run_ok(qw(pg_haops restore --to latest --dir), $backup->dir, '--data',
		"$dir/copy") });
	remove("$dir/copy");
	my $drill = $backup->drill;
	die "the drill has not passed: $drill->{reason}" if $drill->{verdict} ne 'passed';
	push @{ $took{"drill_$_"} }, $drill->{"${_}_s"} for qw(duration heap);
	return;
}

# The time that the backup server notes is from its choice of a source to "good": the check is in it.
my %turn = (
	ours => sub {
		remove($backup->dir);
		$backup->start(qw(--drill-every never --max-rate 1024 --report-every 10s));
		$cluster->until_logged('backup', qr/is good/, length $backup->log);
		push @{ $took{backup_ours} }, ($backup->good)[-1]{duration_s};
		push @{ $took{"${_}_ours"} }, ($backup->good)[-1]{"${_}_s"} for qw(copy verify);
		printf STDERR "$_: %.1f s\n", $took{$_}[-1] for qw(copy_ours backup_ours);
		$backup->stop;
		restore_and_drill() if $only ne 'copy';
		$backup->sql('SELECT haops.forget_backup_server()');
		remove($backup->dir);
	},
	# The backup server's login. As in its copy phase, nothing is synced yet.
	tls => sub {
		measure(copy_tls => sub { $cluster->run_ok(qw(pg_basebackup -c fast --no-sync -D), "$dir/plain", '-d',
			"hostaddr=127.0.0.1 port=$port user=haops_backup sslmode=require passfile=$backup->{key}") });
		remove("$dir/plain");
	},
	plain => sub {
		measure(backup_plain => sub { $cluster->run_ok('pg_basebackup', @to_leader, '-c', 'fast', '-D',
			"$dir/plain") });
		measure(restore_plain => sub {
			$cluster->run_ok('sh', '-ec',
				"cp -a $dir/plain $dir/copy; rm -r $dir/copy/standby.signal $dir/copy/pg_haops");
			recover();
		});
		remove("$dir/plain", "$dir/copy");
	},
	pgbackrest => sub {
		HaBackup::write_file("$dir/archiving", '');
		$cluster->run_ok(@rest, 'stanza-create');
		measure(backup_pgbackrest => sub { $cluster->run_ok(@rest, '--type=full', 'backup') });
		measure(restore_pgbackrest => sub {
			$cluster->run_ok(@rest, "--pg1-path=$dir/copy", 'restore');
			File::Path::remove_tree("$dir/copy/pg_haops");
			recover();
		});
		remove("$dir/archiving", "$dir/rest", "$dir/copy");
	});

sub speed
{
	my @order = $only eq 'copy' ? qw(ours tls) : sort keys %turn;

	HaBackup::write_file("$dir/rest.conf", "[global]\nrepo1-path=$dir/rest\nlock-path=$dir/lock\nlog-level-file=off\n"
		  . "compress-type=none\nprocess-max=2\nstart-fast=y\n"
		  . "[s]\npg1-path=$dir/n1\npg1-port=$port\npg1-socket-path=$dir\n");
	for (1 .. $rounds)
	{
		$turn{$_}->() for @order;
		push @order, shift @order;
	}
	$result{"${_}_s"} = round(median(@{ $took{$_} })) for keys %took;
	$result{"${_}_ratio"} = round($result{"${_}_ours_s"}
		/ (sort { $a <=> $b } @result{ "${_}_plain_s", "${_}_pgbackrest_s" })[0])
	  for $only eq 'copy' ? () : qw(backup restore);
	$result{copy_ratio} = round($result{copy_ours_s} / $result{copy_tls_s});
	return;
}

sub increment
{
	return if $major < 17;
	$backup->start(qw(--drill-every never --max-rate 1024));
	$cluster->until_logged('backup', qr/is good/, length $backup->log);
	@result{qw(full_bytes full_s)} = @{ ($backup->good)[-1] }{qw(size_bytes duration_s)};
	$backup->sql('UPDATE pgbench_accounts SET abalance = 1 WHERE aid <= (SELECT max(aid) / 100 FROM pgbench_accounts)');
	@result{qw(increment_kind increment_bytes increment_s)} =
	  @{ $backup->take('incremental') }{qw(kind size_bytes duration_s)};
	$backup->stop;
	$backup->sql('SELECT haops.forget_backup_server()');
	return;
}

# ---- The leader's p95 ----

# After a warm-up, in which a backup server that has just started gets to know the cluster.
sub p95_ms
{
	my @load = (qw(taskset -c 0 pgbench), @to_leader, qw(-n -N -c 2 -R 300));

	$cluster->run_ok(@load, qw(-T 3 postgres));
	$cluster->run_ok(@load, '-l', "--log-prefix=$dir/latency", '-T', $seconds, 'postgres');
	my @us = sort { $a <=> $b } map { HaBackup::read_file($_) =~ /^\S+ \S+ (\d+)/mg } glob "$dir/latency*";
	unlink glob "$dir/latency*";
	return $us[ 0.95 * @us ] / 1000;
}

# As far elsewhere as one machine allows: the leader and its clients have the disk and the first core; the standby and
# the repository lie in memory, and run on the second. "again" is "without" once more, and shows the noise.
sub cost
{
	my $elsewhere = File::Temp::tempdir(DIR => '/dev/shm', CLEANUP => 1);
	my %p95;

	$cluster->run_ok('pgbench', @to_leader, qw(-i -q -I dtGvp -s 40 postgres));
	$cluster->run_ok('taskset', '-pc', 1, $$);
	$cluster->run('taskset', '-pc', 0, $_) for $cluster->pids('n1');
	$cluster->{data}{n2} = "$elsewhere/n2";
	$backup->{dir} = "$elsewhere/repository";
	$cluster->join_node('n2');
	$cluster->until_streaming('n2', 'n1');
	$backup->start(qw(--drill-every never));
	$cluster->until_true(sub { $backup->good }, 'there is a backup');
	for (1 .. 5 * $rounds)
	{
		$backup->stop;
		$cluster->run_ok('sync');
		push @{ $p95{$_} }, p95_ms() for qw(again without);
		$backup->start(qw(--drill-every never --max-rate 32));
		$backup->until_received;
		push @{ $p95{stream} }, p95_ms();
		$backup->sql('SELECT haops.backup_now()');
		$cluster->until_true(
			sub { $cluster->sql('n2', 'SELECT max(backup_streamed) FROM pg_stat_progress_basebackup') }, 'it copies');
		push @{ $p95{backup} }, p95_ms();
		printf STDERR "p95: %s\n", join ', ', map { "$_ $p95{$_}[-1]" } sort keys %p95;
	}
	$backup->stop;
	$cluster->stop('n2');
	$result{"p95_${_}_ms"} = round(median(@{ $p95{$_} })) for keys %p95;
	$result{"p95_${_}_ratio"} = round($result{"p95_${_}_ms"} / $result{p95_without_ms}) for qw(again stream backup);
	return;
}

# A table restore only makes a copy of the table, so the statement that copies the old values back counts for it.
sub undo
{
	my @psql = (qw(psql -Xq -v ON_ERROR_STOP=1 -d postgres), @to_leader);
	my %options = (table => '--table pgbench_accounts --to', undo => '--undo');

	$cluster->run_ok('pgbench', @to_leader, qw(-i -q -I dtGvp -s 10 postgres));
	$backup->start(qw(--drill-every never));
	for my $way ((qw(table undo)) x $rounds)
	{
		$backup->sql('VACUUM FULL pgbench_accounts');
		$backup->take;
		my $since = $backup->now;
		$backup->sql('UPDATE pgbench_accounts SET abalance = 1');
		$backup->until_received;
		my ($position) = ($backup->run('backups', '--commits', $since))[1] =~ /1000000 updated.* (\S+)$/m;
		measure("${way}_export" => sub { $cluster->run_ok('sh', '-c',
			'pg_haops restore --dir ' . $backup->dir . " $options{$way} $position >$dir/rows.sql") });
		measure("${way}_load" => sub { $cluster->run_ok(@psql, '-f', "$dir/rows.sql", $way eq 'undo' ? () : ('-c',
			'UPDATE pgbench_accounts a SET abalance = r.abalance FROM pgbench_accounts_restored r WHERE a.aid = r.aid;
			DROP TABLE pgbench_accounts_restored')) });
		die 'the rows are not back' if $backup->sql('SELECT sum(abalance) FROM pgbench_accounts') != 0;
	}
	$result{"${_}_s"} = round(median(@{ $took{$_} })) for keys %took;
	$result{undo_export_ratio} = round($result{undo_export_s} / $result{table_export_s});
	$result{undo_ratio}
		= round(($result{undo_export_s} + $result{undo_load_s}) / ($result{table_export_s} + $result{table_load_s}));
	return;
}

# A script changes one row in each commit, and the application writes to the same rows in between.
sub range
{
	my @psql = (qw(psql -Xq -v ON_ERROR_STOP=1 -d postgres), @to_leader);
	my %commits = (one => 1, many => 5000);

	$cluster->run_ok('pgbench', @to_leader, qw(-i -q -I dtGvp -s 10 postgres));
	$backup->start(qw(--drill-every never));
	for my $way ((qw(one many)) x $rounds)
	{
		$backup->take;
		my $since = $backup->now;
		HaBackup::write_file("$dir/script.sql", join '', map {
			"SET application_name = script; UPDATE pgbench_accounts SET abalance = 1 WHERE aid = $_;\n"
				. "SET application_name = shop; UPDATE pgbench_accounts SET bid = bid + 1 WHERE aid = $_;\n"
		} map { 199 * $_ } 1 .. $commits{$way});
		$cluster->run_ok(@psql, '-f', "$dir/script.sql");
		$backup->until_received;
		my @positions = ($backup->run(qw(backups --application script --commits), $since))[1] =~ m{ (\w+/\w+)$}mg;
		measure($way => sub {
			$cluster->run_ok('sh', '-c', 'pg_haops restore --dir ' . $backup->dir
				. " --undo $positions[0]..$positions[-1] --application script >$dir/rows.sql");
			$cluster->run_ok(@psql, '-f', "$dir/rows.sql");
		});
		die 'the rows are not back' if $backup->sql('SELECT sum(abalance) FROM pgbench_accounts') != 0;
	}
	$result{"${_}_s"} = round(median(@{ $took{$_} })) for keys %took;
	$result{range_ratio} = round($result{many_s} / $result{one_s});
	return;
}

# A thousand rows of a small table are wrong, on a server that consists mostly of another table.
sub subset
{
	my %options = (whole => "--data $dir/copy --to", table => '--table orders --to', undo => '--undo');

	$backup->sql('CREATE TABLE orders AS SELECT g AS id, md5(g::text) AS note FROM generate_series(1, 100000) g;
		ALTER TABLE orders ADD PRIMARY KEY (id)');
	$backup->start(qw(--drill-every never --max-rate 1024));
	$backup->until_good(1);
	my $since = $backup->now;
	$backup->sql(q{UPDATE orders SET note = 'wrong' WHERE id % 100 = 0});
	$backup->until_received;
	my ($position) = ($backup->run('backups', '--commits', $since))[1] =~ /1000 updated.* (\S+)$/m;
	for my $way ((sort keys %options) x $rounds)
	{
		remove("$dir/copy");
		measure($way => sub { $cluster->run_ok('sh', '-c',
			'pg_haops restore --dir ' . $backup->dir . " $options{$way} $position >$dir/$way.sql") });
	}
	$cluster->run_ok(qw(psql -Xq -d postgres), @to_leader, '-f', "$dir/undo.sql");
	die 'the rows are not back' if $backup->sql(q{SELECT count(*) FROM orders WHERE note = 'wrong'}) != 0;
	$result{"${_}_s"} = round(median(@{ $took{$_} })) for keys %took;
	$result{"${_}_ratio"} = round($result{"${_}_s"} / $result{whole_s}) for qw(table undo);
	return;
}

undo() if $only eq 'undo';
range() if $only eq 'range';
if ($only !~ /^(cost|undo|range)$/)
{
	$cluster->run_ok('pgbench', @to_leader, '-i', '-q', '-I', 'dtGvp', '-s', int($gb * 68.5) || 1, 'postgres');
	$backup->sql('CHECKPOINT');
	$result{size_bytes} = 0 + $backup->sql('SELECT sum(pg_database_size(oid)) FROM pg_database');
}
subset() if $only eq 'subset';
speed() if $only =~ /^(speed|copy)?$/;
increment() if $only =~ /^(increment)?$/;
cost() if $only =~ /^(cost)?$/;
print $json ? JSON::PP->new->canonical->encode(\%result) . "\n" : map { "$_ $result{$_}\n" } sort keys %result;
