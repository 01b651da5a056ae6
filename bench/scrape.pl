#
# The measurement behind bench/scrape, which sets its environment up; see there and bench/README.md.
#
use strict;
use warnings;
use Getopt::Long;
use HaWeb;
use HTTP::Tiny;
use IO::Socket::INET;
use JSON::PP;
use List::Util qw(max sum0);
use Time::HiRes qw(time);

use constant { INTERVAL_S => 15, SCRAPES => 1000, HEARTBEAT_MS => 100 };
use constant EXAMPLE => '/usr/share/doc/prometheus-postgres-exporter/examples/queries.yaml';

my %option = (tables => 100_000, seconds => 60);
GetOptions(\%option, 'tables=i', 'seconds=i', 'json') && !@ARGV or die "usage: see bench/scrape\n";
$HaOps::DEADLINE = 300;
$SIG{PIPE} = 'IGNORE';

my $cluster = HaWeb->new(nodes => 1, witnesses => 2, options => <<"CONF");
shared_preload_libraries = 'pg_haops, pg_stat_statements'
pg_haops.heartbeat_interval = ${\ HEARTBEAT_MS}ms
pg_haops.monitor = off
autovacuum = off
max_wal_size = 4GB
max_locks_per_transaction = 256
CONF
my $session = $cluster->session('n1');
my %figure = (tables => $option{tables});

sub value { return $cluster->sql('n1', $_[0]) }
sub rank { my ($share, @values) = @_; return (sort { $a <=> $b } @values)[ int($share * $#values + 0.5) ] }
sub text_of { open(my $file, '<', $_[0]) or return ''; local $/; return <$file> }
sub pids_of { return split ' ', value("SELECT pid FROM pg_stat_activity WHERE $_[0]") }

# Seconds, of all threads.
sub cpu { return sum0(map { ((split ' ', text_of($_))[0] // 0) / 1e9 } map { glob "/proc/$_/task/*/schedstat" } @_) }

# One request on a connection that is kept: its milliseconds, and the bytes of the answer as Prometheus asks for it.
sub scrape
{
	my ($socket) = @_;
	my $began = time;
	my ($answer, $length) = ('');

	syswrite($socket, "GET /metrics HTTP/1.1\r\nHost: bench\r\nAccept-Encoding: gzip\r\n\r\n");
	while (sysread($socket, $answer, 1 << 20, length $answer))
	{
		my $head = index($answer, "\r\n\r\n") + 4;
		next if $head < 4;
		($length) = substr($answer, 0, $head) =~ /^Content-Length: (\d+)/mi;
		next if defined $length ? length($answer) - $head < $length : substr($answer, -7) ne "\r\n0\r\n\r\n";
		die "bench: a scrape failed\n" if $answer !~ m{^HTTP/1.1 200};
		return (1000 * (time - $began), length($answer) - $head);
	}
	die "bench: no answer\n";
}

sub build
{
	value('CREATE EXTENSION pg_haops; CREATE EXTENSION pg_stat_statements;
		CREATE USER exporter PASSWORD $$bench$$ IN ROLE pg_monitor; UPDATE haops.alert_rule SET enabled = false');
	for (my $first = 1; $first <= $option{tables}; $first += 5000)
	{
		value("DO \$\$ BEGIN FOR i IN $first .. least($first + 4999, $option{tables}) LOOP
			EXECUTE format('CREATE TABLE t%s AS SELECT 1 AS i', i);
			IF i % 500 = 0 THEN COMMIT; END IF; END LOOP; END \$\$");
	}
	value($_) for 'VACUUM ANALYZE pg_class', 'CHECKPOINT';
	return;
}

# A new sampler reads all tables at once, and then rarely. Returns its pid, and the time that this took.
sub first_samples
{
	my $began = time;

	value("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE backend_type = 'pg_haops sampler'");
	$cluster->until_true(sub {
		($cluster->metric('n1', 'haops_sample_age_seconds{sample="indexes"}') // 1e9) < time - $began - 1 }, 'samples');
	my ($pid) = pids_of("backend_type = 'pg_haops sampler'");
	return ($pid, cpu($pid));
}

# Statements and locks: a session looks at pg_locks all the time. What the sampler holds is not the scrape's.
sub measure_scrapes
{
	my $socket = IO::Socket::INET->new($cluster->web('n1')) or die $!;
	my $calls = "SELECT coalesce(sum(calls), 0) FROM pg_stat_statements WHERE query !~ 'pg_stat_statements|pg_locks'";
	my @ms = map { (scrape($socket))[0] } 1 .. SCRAPES;

	@figure{qw(median_ms p99_ms bytes)} = (rank(0.5, @ms), rank(0.99, @ms), (scrape($socket))[1]);
	$figure{series} = () = $cluster->ask('n1', '/metrics')->{content} =~ /^\w/mg;
	$session->do('CREATE TEMP TABLE seen (locks bigint)');
	my $before = value($calls);
	$session->begin(q{DO $$ DECLARE until timestamptz = clock_timestamp() + '2 s'; BEGIN
		WHILE clock_timestamp() < until LOOP
			PERFORM pg_stat_clear_snapshot();
			INSERT INTO seen SELECT count(*) FROM pg_locks JOIN pg_stat_activity USING (pid)
				WHERE pid <> pg_backend_pid() AND backend_type !~ '^pg_haops (sampler|alerts|rules|monitor)';
		END LOOP; END $$});
	for (my $until = time + 2; time < $until;) { scrape($socket) }
	$session->finish;
	$figure{statements} = value($calls) - $before;
	$figure{locks} = $session->do('SELECT max(locks) FROM seen') + 0;
	return;
}

# The exporter's options, with and without series of tables. From 0.13 on they are the default.
sub exporter_options
{
	my ($with_tables) = @_;
	my $path = $cluster->dir . '/queries.yaml';

	return $with_tables ? () : map { "--no-collector.${_}_user_tables" } qw(stat statio)
	  if `prometheus-postgres-exporter --help 2>&1` =~ /stat_user_tables/;
	return if !$with_tables;
	open(my $file, '>', $path) or die $!;
	print $file grep { /^pg_stat(io)?_user_tables:/ } split /^(?=\w)/m, text_of(EXAMPLE);
	close $file;
	return "--extend.query-path=$path";
}

# One scrape of it: seconds of the processor, milliseconds, bytes. Backends that have ended are in the postmaster's time
# for its children.
sub measure_exporter
{
	my ($with_tables, $count) = @_;
	my $port = HaOps::free_port();
	local $ENV{DATA_SOURCE_NAME} = "host=127.0.0.1 port=${\ $cluster->node('n1')->{port}} user=exporter password=bench "
	  . 'dbname=postgres sslmode=disable';
	my $exporter = $cluster->spawn('exporter', 'prometheus-postgres-exporter', "--web.listen-address=127.0.0.1:$port",
		exporter_options($with_tables));
	my $socket = $cluster->until_true(sub { IO::Socket::INET->new("127.0.0.1:$port") }, 'the exporter listens');
	my $cpu = sub {
		my @backends = split ' ', $session->do("SELECT pid FROM pg_stat_activity WHERE usename = 'exporter'");
		my @stat = split ' ', text_of('/proc/' . $cluster->postmaster('n1') . '/stat');
		return cpu($exporter, @backends) + ($stat[15] + $stat[16]) / 100;
	};
	my $text = HTTP::Tiny->new(timeout => 600, map { $_ => undef } qw(proxy http_proxy https_proxy))
	  ->get("http://127.0.0.1:$port/metrics")->{content};

	die "bench: the exporter does not see the server\n" if $text !~ /^pg_up 1/m;
	die "bench: the exporter has no series of tables\n" if $with_tables && $text !~ /^pg_stat_user_tables/m;
	my $before_s = $cpu->();
	my @scrapes = map { [ scrape($socket) ] } 1 .. $count;
	my $cpu_s = ($cpu->() - $before_s) / $count;

	kill 'KILL', $exporter;
	return ($cpu_s, rank(0.5, map { $_->[0] } @scrapes), $scrapes[-1][1]);
}

# Ours is all that sampler and web process do between two scrapes that are 15 s apart.
sub measure_cpu
{
	my ($sampler, $first_s) = @_;
	my $socket = IO::Socket::INET->new($cluster->web('n1')) or die $!;
	my @pids = ($sampler, $cluster->web_process('n1'));
	my $count = max(1, int($option{seconds} / INTERVAL_S));
	my $our_s = -cpu(@pids);

	for (1 .. $count)
	{
		scrape($socket);
		$cluster->pass_time(INTERVAL_S);
	}

	# The three samples that come too rarely for this run, at the most that they may take (web/pure/sampling.h).
	$our_s = ($our_s + cpu(@pids)) / $count + INTERVAL_S * ($first_s / 3600 + 3 / 10_000);
	$figure{cpu_ms} = 1000 * $our_s;
	for my $prefix ('bare_', '')
	{
		my ($cpu_s, @rest) = measure_exporter($prefix eq '', $prefix eq '' ? 1 : $count);

		@figure{ map { "$prefix$_" } qw(cpu_ratio exporter_cpu_ms exporter_median_ms exporter_bytes) } =
		  ($cpu_s / $our_s, 1000 * $cpu_s, @rest);
	}
	return;
}

# Each round of heartbeats that a majority answers makes the lease longer: how much later than planned is that seen?
sub heartbeat_delay_ms
{
	my ($meanwhile) = @_;

	$session->do('CREATE TEMP TABLE look (at timestamptz, lease interval)');
	$session->begin(q{DO $$ DECLARE until timestamptz = clock_timestamp() + '20 s'; BEGIN
		WHILE clock_timestamp() < until LOOP
			INSERT INTO look SELECT clock_timestamp(), lease FROM haops.fence; PERFORM pg_sleep(0.002);
		END LOOP; END $$});
	for (my $until = time + 20; time < $until;) { $meanwhile->(); $cluster->pass_time(0.05) }
	$session->finish;
	my @gaps = split ' ', $session->do('SELECT 1000 * extract(epoch FROM at - lag(at) OVER (ORDER BY at))
		FROM (SELECT at, lease > lag(lease) OVER (ORDER BY at) AS renewed FROM look) b WHERE renewed; DROP TABLE look');
	return max(0, rank(0.99, @gaps) - HEARTBEAT_MS);
}

# 500 connections at a time, more than are kept; each sends a byte now and then, and gives way to a new one.
sub attack
{
	my ($slow) = @_;

	for (1 .. 50)
	{
		push @$slow, IO::Socket::INET->new($cluster->web('n1')) // next;
		syswrite($slow->[-1], "GET /metrics HTTP/1.1\r\nX: ");
		$figure{slow_connections}++;
	}
	splice(@$slow, 0, max(0, @$slow - 500));
	syswrite($_, 'x') for @$slow;
	return;
}

build();
my @sampler = first_samples();
measure_scrapes();
measure_cpu(@sampler);
$figure{quiet_heartbeat_p99_ms} = heartbeat_delay_ms(sub { });
my @slow;
$figure{heartbeat_p99_ms} = heartbeat_delay_ms(sub { attack(\@slow) });
$_ = sprintf('%.3f', $_) + 0 for values %figure;
print $option{json} ? JSON::PP->new->canonical->encode(\%figure) . "\n" : map { "$_ $figure{$_}\n" } sort keys %figure;
