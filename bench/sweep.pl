#
# sweep.pl: what bench/sweep measures. It times the same entries on a small installation and on a large one.
#
# The views and functions come from the catalog, so a new one is timed by itself. The commands are listed here.
#
use strict;
use warnings;
use Getopt::Long;
use HaBackup;
use HaWeb;
use JSON::PP;
use List::Util ();
use MIME::Base64 qw(encode_base64);
use Time::HiRes qw(time);

my %USUAL = (tables => 300, databases => 2, sessions => 20, wal_files => 10, backups => 1);
my $REPEATS = 3;
my $SETTLE_S = 70;    # The workers take their first samples.
my $NOISE_S = 0.01;   # Shorter times are not compared.

my ($factor, $json) = (10);
GetOptions('factor=i' => \$factor, 'tables=i' => \$USUAL{tables}, json => \$json) or exit 2;
my ($cluster, $backup, %took, %failed);

# The first time counts too, because a DBA asks once.
sub measure
{
	my ($size, $name, $repeats, $work) = @_;
	my @times;

	for (1 .. $repeats)
	{
		my $began = time;

		$failed{$name} = 1 if !$work->();
		push @times, time - $began;
	}
	$took{$name}{$size} = (sort { $a <=> $b } @times)[ $#times / 2 ];
	return;
}

# ---- The installation ----

# Half of the tables are in the database that is asked, and the others are spread over the rest.
sub make_tables
{
	my ($database, $count) = @_;
	my $session = $cluster->session('n1', dbname => $database);

	$session->do("DO \$\$ BEGIN FOR i IN 1 .. $count LOOP
		EXECUTE format('CREATE TABLE table%s (id serial PRIMARY KEY, parent int REFERENCES table1, note text)', i);
		EXECUTE format('INSERT INTO table%s (note) SELECT md5(g::text) FROM generate_series(1, 50) g', i);
		IF i % 100 = 0 THEN COMMIT; END IF; END LOOP; END \$\$; ANALYZE");
	$session->close;
	return;
}

sub start_sessions
{
	my ($count) = @_;
	my $script = $cluster->dir . '/session.sql';

	HaBackup::write_file($script, "\\set id random(1, 50)\nUPDATE table1 SET note = 'x' WHERE id = :id;\n");
	return $cluster->spawn('sessions', qw(pgbench -n -T 86400 -f), $script, '-c', $count, '-R', $count / 2, '-h',
		$cluster->dir, '-p', $cluster->node('n1')->{port}, 'postgres');
}

sub install
{
	my (%count) = @_;
	my $passwords = "$ENV{TMPDIR}/passwords";

	HaBackup::write_file($passwords, 'anna:' . crypt('secret', '$6$salt$') . "\n");
	chmod 0600, $passwords;
	$cluster = HaWeb->new(nodes => 2, witnesses => 1,
		options => "max_connections = 300\npg_haops.web_password_file = '$passwords'\n");
	$backup = HaBackup->new($cluster);
	$backup->sql('CREATE EXTENSION IF NOT EXISTS pg_stat_statements');
	make_tables('postgres', $count{tables} / 2);
	for my $database (map { "db$_" } 1 .. $count{databases})
	{
		$backup->sql("CREATE DATABASE $database");
		make_tables($database, int($count{tables} / 2 / $count{databases}));
	}
	$backup->start(qw(--drill-every never --max-rate 1024));
	$backup->until_good(1);
	$backup->take for 2 .. $count{backups};
	$backup->fill_segment for 1 .. $count{wal_files};
	$backup->until_received;
	return start_sessions($count{sessions});
}

# ---- The entries ----

sub time_sql
{
	my ($size) = @_;
	my $entries = $backup->sql(q{SELECT oid::regclass::text FROM pg_class
		WHERE relnamespace IN ('haops'::regnamespace, 'haops_brief'::regnamespace) AND relkind = 'v'
		UNION SELECT format('haops.%I()', proname) FROM pg_proc
		WHERE pronamespace = 'haops'::regnamespace AND pronargs = pronargdefaults AND proretset});

	# A new session has no cached catalog. A read-only one cannot change anything by accident.
	for my $entry (split /\n/, $entries)
	{
		my $session = $cluster->session('n1', options => '-c default_transaction_read_only=on');

		$session->do('SELECT');
		measure($size, $entry, 1, sub { $session->error("SELECT count(e::text) FROM $entry e") eq '' });
		$session->close;
	}
	return;
}

sub time_page
{
	my ($size) = @_;
	my %login = (Authorization => 'Basic ' . encode_base64('anna:secret', ''), Accept => 'text/html');
	my @activity = ('', 'database=db1', 'view=statements', 'view=tables',
		'view=tables&database=postgres&schema=public&table=table1');

	for my $path (qw(/?lang=en /metrics /cluster /now.json /now.json?view=running),
		map { "/activity.json?$_" } @activity)
	{
		measure($size, "GET $path", 1, sub { $cluster->ask('n1', $path, 'GET', %login)->{success} });
	}
	return;
}

# Exit code 1 is an answer of doctor and status, too.
sub time_command
{
	my ($size, $repeats, $command, @more) = @_;

	return measure($size, "pg_haops $command", $repeats, sub {
		my ($status, undef, $said) = $cluster->run('pg_haops', split(' ', $command), @more);
		$status == 0 || $said !~ /error:/;
	});
}

sub time_commands
{
	my ($size) = @_;
	my @here = ('--data', $cluster->data('n1'));
	my @repository = ('--dir', $backup->dir);

	time_command($size, $REPEATS, $_, @here) for qw(status doctor events alerts), 'config show', 'config hba show',
	  'channel list';
	time_command($size, 1, 'report', @here, '--output', $cluster->dir . '/report.html');
	time_command($size, $REPEATS, $_, @repository) for 'backups', 'restore --to latest --dry-run --data nowhere';
	time_command($size, 1, 'backups --commits', '2020-01-01 00:00', @repository);
	time_command($size, 1, 'restore --to latest --table table1 --database postgres', @repository);
	time_command($size, 1, 'restore --to latest', @repository, '--data', $cluster->dir . '/copy');
	time_command($size, 1, 'drill', @repository);
	time_command($size, 1, $_, @here) for qw(pause resume install-extension), 'priority n2 90', 'sync 1', 'sync auto',
	  'config set work_mem=8MB', 'upgrade --dry-run', 'reinit n2';
	for my $command ('switchover', 'restart --rolling', 'rotate-key', 'stop --all')
	{
		$cluster->run(qw(pg_haops status --wait 120), @here);
		time_command($size, 1, $command, @here);
	}
	return;
}

for my $size (qw(small large))
{
	my %count = %USUAL;

	$_ *= $factor for $size eq 'large' ? values %count : ();
	my $sessions = install(%count);
	$cluster->pass_time($SETTLE_S);
	time_sql($size);
	time_page($size);
	time_commands($size);
	kill 'TERM', $sessions;
	waitpid $sessions, 0;
	$backup->stop;
	$cluster->end;
}

my @rows = map { { entry => $_, small_s => $took{$_}{small}, large_s => $took{$_}{large}, failed => $failed{$_} // 0,
	growth => $took{$_}{large} / List::Util::max($took{$_}{small}, $NOISE_S) } }
  sort { $took{$b}{large} <=> $took{$a}{large} } keys %took;
if ($json)
{
	print JSON::PP->new->canonical->encode(\@rows), "\n";
	exit;
}
printf "%8s %8s %7s  %s\n", qw(small_s large_s growth entry);
printf "%8.3f %8.3f %7.1f  %s%s\n", @$_{qw(small_s large_s growth entry)}, $_->{failed} ? ' (failed)' : '' for @rows;
