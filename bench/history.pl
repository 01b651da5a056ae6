# The measurement behind bench/history.
use strict;
use warnings;
use Getopt::Long;
use HaBackup;
use HaOps;
use HTTP::Tiny;
use JSON::PP;
use List::Util qw(sum);
use POSIX qw(sysconf _SC_CLK_TCK);
use Time::HiRes qw(time);

my ($STATEMENTS, $SESSIONS) = (500, 100);
my %option = (databases => '10,100', seconds => 600, pairs => 30, tables => 0);
GetOptions(\%option, 'databases=s', 'seconds=i', 'pairs=i', 'tables=i', 'compare=s') or exit 2;
my @counts = split /,/, $option{databases};
# One pgbench runs the statements of a database, and takes at most 128 scripts.
die "bench/history: each number of databases must divide $SESSIONS, and be at least 4\n"
  if grep { !/^[1-9]\d*$/ || $SESSIONS % $_ || $_ < 4 } @counts;
our ($server, $dba, @connect);    # of the server whose turn it is
local $HaOps::DEADLINE = 600 + $option{seconds};

sub rounded { my ($number) = @_; return 0 + sprintf '%.3f', $number }
sub quantile { my ($share, @values) = @_; return rounded((sort { $a <=> $b } @values)[ $share * $#values ]) }

# Name => pid.
sub workers
{
	return split /[|\n]/,
	  $dba->do("SELECT substr(backend_type, 10), pid FROM pg_stat_activity WHERE backend_type ~ '^pg_haops [a-z]+\$'");
}

# Jobs are children of the postmaster that have ended; nothing else ends meanwhile.
sub cpu_seconds
{
	my $fields = sub { return split ' ', HaBackup::read_file("/proc/$_[0]/stat") =~ s/.*\)//r };
	my %pid = workers();

	$pid{jobs} = $server->postmaster('n1');
	my $parents = join ',', `ps -o pid= --ppid $pid{jobs}` =~ /\d+/g;
	($pid{web}) = `ps -ww -o pid=,args= --ppid $parents` =~ /(\d+) \S*pg_haops serve/
	  or die "bench/history: the web process is not running\n";
	return { map { $_ => sum(($fields->($pid{$_}))[ $_ eq 'jobs' ? (13, 14) : (11, 12) ]) / sysconf(_SC_CLK_TCK) }
		  keys %pid };
}

sub start_sessions
{
	my ($databases) = @_;
	my @clients;

	for my $database (1 .. $databases)
	{
		my @files = map { $server->dir . "/$database-$_.sql" } 1 .. $STATEMENTS / $databases;

		HaBackup::write_file($files[$_], 'SELECT ' . '1, ' x $_ . 'true, ' x $database . "pg_sleep(1);\n")
		  for 0 .. $#files;
		push @clients, $server->spawn('sessions', qw(pgbench -n -T 86400 -c), $SESSIONS / $databases, @connect,
			map({ ('-f', $_) } @files), "db$database");
	}
	return @clients;
}

# Figures that were taken without the load would look good, and mean nothing.
sub end_clients
{
	my ($name, @pids) = @_;
	my $log = $server->log_of($name);

	die "bench/history: pgbench has failed ($name)\n$log\n" if $log =~ /error:/ || grep { !$server->lives($_) } @pids;
	kill 'TERM', @pids;
	return;
}

# Work that falls due while the workers are stopped is done in their next turn, which counts against them.
sub throughput_ratios
{
	my @workers = values %{ { workers() } };
	my $load = $server->spawn('load', qw(pgbench -n -S -M prepared -c 4 -j 2 -T 86400), @connect, 'postgres');
	my $calls = 'SELECT max(calls), extract(epoch FROM clock_timestamp()) FROM pg_stat_statements(false)';
	my @ratios;

	$server->pass_time(3);
	for my $pair (1 .. $option{pairs})
	{
		my %rate;

		for my $signal ($pair % 2 ? qw(STOP CONT) : qw(CONT STOP))
		{
			my @from = split /\|/, $dba->do($calls);

			kill $signal, @workers;
			$server->pass_time(2);
			my @to = split /\|/, $dba->do($calls);
			$rate{$signal} = ($to[0] - $from[0]) / ($to[1] - $from[1]) || 1;
		}
		push @ratios, $rate{CONT} / $rate{STOP};
	}
	kill 'CONT', @workers;
	end_clients('load', $load);
	return [ map { quantile($_, @ratios) } 0.25, 0.5, 0.75 ];
}

# Returns the rows of the kinds that release 1.1 lacks. $statement has the id and the labels that they share.
sub rows_of_causes
{
	my ($databases, $statement, $numbers) = @_;
	my $place = "0::bigint, 'n1', 'db' || s % $databases";
	my ($first_ms, $last_ms) = map { "(1000 * (extract(epoch FROM at) - $_))::bigint" } 'seconds', 0;
	my $text = sub { return "(SELECT string_agg(md5(concat(at, s, g)), '') FROM generate_series(1, $_[0] / 32) g)" };

	return (
		errors => "$statement, 'application', s % $databases, '23505',
			'duplicate key value violates unique constraint \"table' || s || '_pkey\"', '',
			@{[ $numbers->(1) ]}, $first_ms, $last_ms, 0::bigint, 0::bigint FROM generate_series(1, 5) s",
		ddl => "$statement, 'migration', s % $databases, 1::bigint, $last_ms, $last_ms FROM generate_series(1, 10) s",
		plans => "$statement, s % $databases, $last_ms, hashint8extended(s, 1), @{[ $text->(1024) ]},
			@{[ $text->(128) ]}, '', '', $last_ms, $first_ms FROM generate_series(1, 100) s",
		connections => "$place, 'user' || s % $databases, 'application' || s, s % $databases, @{[ $numbers->(20) ]},
			20::bigint, @{[ $numbers->(5, 1) ]} FROM generate_series(1, 10) s",
		tables => "$place, 'public', 'table' || s, s % $databases, $first_ms, $first_ms / 10 + s, $last_ms,
			$last_ms / 10 + s FROM generate_series(1, 10) s");
}

# Each hour in the resolution of its age, an hour before it would be thinned.
sub generate_week
{
	my ($databases, $has_causes) = @_;
	my $statement = "hashint8extended(s, 0), 'n1', 'db' || s % $databases, 'user' || s % $databases";
	my $numbers = sub { return join ', ', map { "(1 + random() * $_ * seconds)::bigint" } @_ };
	my %rows = (
		load => "0::bigint, 'n1', seconds::bigint, @{[ $numbers->(1e4, (100) x 7, 1e11, 1e11) ]}, 0::bigint",
		databases => "s::bigint, 'n1', 'db' || s, @{[ $numbers->(1e3, 1e5, 1e3, 1e5, 1, 1, 1e3, 1) ]}
			FROM generate_series(1, $databases) s",
		statements => "$statement, 't', s % $databases,
			@{[ $numbers->(100, 1e8, 1e3, 1e4, 100, 100, 1, 1e5) ]}, 0::bigint
			FROM generate_series(1, $STATEMENTS) s",
		sessions => "$statement, 'application', 'IO', 'event' || w, s % $databases,
			greatest(seconds / 25, 1)::bigint, 0::bigint
			FROM generate_series(1, $STATEMENTS) s, generate_series(1, 5) w
			WHERE random() + 0 * (s + w) < seconds / 25.0",
		texts => "hashint8extended(s, 0), repeat(md5(s::text), 16), 2::bigint FROM generate_series(1, $STATEMENTS) s",
		$has_causes ? rows_of_causes($databases, $statement, $numbers) : ());
	my %every_s = (texts => 86400, plans => 86400, ddl => 3600);

	$dba->do("CREATE FUNCTION import(text, text, text) RETURNS void LANGUAGE c AS 'pg_haops', 'ha_api_history_import'");
	for my $kind (sort keys %rows)
	{
		my $finest = $kind =~ /load|sessions|errors/ ? 10 : 60;

		for ($every_s{$kind} ? [ 192, 0, $every_s{$kind} ] : ([ 168, 25, 600 ], [ 25, 7, 60 ], [ 7, 0, $finest ]))
		{
			my ($from, $to, $seconds) = @$_;

			$dba->do("SET jit = off; SET enable_memoize = off;
				SELECT import('$kind', 'week', \$\$SELECT at - interval '$seconds s', at, r.*
				FROM generate_series(now() - interval '$from h -$seconds s', now() - interval '$to h', '$seconds s') t,
					LATERAL (SELECT date_bin('$seconds s', t, 'epoch') AS at, $seconds AS seconds OFFSET 0) i,
					LATERAL (SELECT $rows{$kind} OFFSET 0) r\$\$)");
		}
	}
	return rounded(($server->run_ok(qw(du -sk), $server->data('n1') . '/pg_haops_history') =~ /(\d+)/)[0] / 1024);
}

sub hour_ms
{
	my ($function, $hours) = @_;
	my $began = time;

	die "bench/history: no rows $hours hours ago\n" if $STATEMENTS > $dba->do(
		"SELECT count(h) FROM haops.$function(now() - interval '$hours h', now() - interval '$hours h -60 min') h");
	return (time - $began) * 1000;
}

# Runs the code for each server in turn, with that server's result as its argument.
sub each_of
{
	my ($sides, $code) = @_;

	for my $side (@$sides)
	{
		local ($server, $dba, @connect) = (@$side{qw(server dba)}, @{ $side->{connect} });
		$code->($side->{result}, $side);
	}
	return;
}

sub set_up
{
	my ($databases, $bin) = @_;
	local $ENV{PATH} = join ':', $bin // (), $ENV{PATH};
	my $web = '127.0.0.1:' . HaOps::free_port();
	my $passwords = "$ENV{TMPDIR}/passwords";

	HaBackup::write_file($passwords, 'anna:' . crypt('secret', '$6$salt$') . "\n");
	chmod 0600, $passwords;
	local $server = HaOps->plain(options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'\nfsync = off\n"
		  . "max_connections = 150\nshared_buffers = 256MB\nautovacuum = off\n"
		  . "pg_haops.web_address = '$web'\npg_haops.web_password_file = '$passwords'");
	local @connect = ('-h', $server->dir, '-p', $server->node('n1')->{port});

	# Release 1.1 watches only databases that have the extension.
	$server->run_ok(qw(psql -X -c), 'CREATE EXTENSION pg_haops', @connect, $_)
	  for 'postgres', $bin && $option{compare} eq '2511b2a4' ? 'template1' : ();
	$server->run_ok(qw(psql -X -c), "CREATE TABLE table$_ (id int PRIMARY KEY, note int)", @connect, 'template1')
	  for 1 .. $option{tables} / $databases;
	local $dba = $server->session('n1');
	$dba->do($_) for 'CREATE EXTENSION pg_stat_statements',
	  map { "CREATE DATABASE db$_ STRATEGY file_copy" } 1 .. $databases;
	$server->run_ok(qw(pgbench -i -s 2), @connect, 'postgres');
	return { server => $server, web => $web, dba => $dba, connect => [@connect],
		clients => [ start_sessions($databases) ],
		result => { databases => 0 + $databases, version => $dba->do(
			"SELECT extversion FROM pg_extension WHERE extname = 'pg_haops'") } };
}

sub measure_cpu
{
	my ($sides) = @_;

	$sides->[0]{server}->pass_time(150);    # the first look at each database
	each_of($sides, sub { @{ $_[1] }{qw(cpu began)} = (cpu_seconds(), time) });
	$sides->[0]{server}->pass_time($option{seconds});
	each_of($sides, sub {
		my ($result, $side) = @_;
		my ($later, $seconds) = (cpu_seconds(), time - $side->{began});

		$result->{cpu_percent_of_core}{$_} = rounded(100 * ($later->{$_} - $side->{cpu}{$_}) / $seconds)
		  for keys %{ $side->{cpu} };
		@$result{qw(sessions statements)} = map { 0 + $_ } split /\|/, $dba->do("SELECT sum(load),
			count(DISTINCT queryid) FROM haops.session_history(now() - interval '$option{seconds} s', now())");
	});
	return;
}

sub measure_idle_cpu
{
	my ($sides) = @_;

	$sides->[0]{server}->pass_time(70);    # The last statements and tables are recorded.
	each_of($sides, sub { $_[1]{cpu} = cpu_seconds() });
	$sides->[0]{server}->pass_time($option{seconds});
	each_of($sides, sub {
		my ($result, $side) = @_;
		my $later = cpu_seconds();

		$result->{idle_cpu_by_process}{$_} = rounded(100 * ($later->{$_} - $side->{cpu}{$_}) / $option{seconds})
		  for keys %$later;
		$result->{idle_cpu_percent_of_core} = rounded(sum(values %{ $result->{idle_cpu_by_process} }));
	});
	return;
}

# A real week is added up hour by hour. A changed limit makes the monitor look at this one now.
sub await_sums
{
	my ($side) = @_;
	my $directory = $side->{server}->data('n1') . '/pg_haops_history';
	my ($oldest) = map { m{([^/]+)$} } grep { -s > 100_000 } glob "$directory/*.sessions.week";

	$side->{dba}->do($_) for "ALTER SYSTEM SET pg_haops.history_size = '2000MB'", 'SELECT pg_reload_conf()';
	$side->{server}->until_true(sub { -e "$directory/sums/$oldest" }, 'the week is added up', 600);
	return;
}

# The server keeps an answer for two seconds, so each request has a period of its own.
sub measure_views
{
	my ($side) = @_;
	my $statement = $side->{dba}->do('SELECT hashint8extended(1, 0)');
	my %query = (overview => '', database => 'database=db1', statements => 'view=statements&search=a',
		statement => "statement=$statement&database=db1", tables => 'view=tables',
		table => 'view=tables&database=db1&schema=public&table=table1');
	my $http = HTTP::Tiny->new(no_proxy => '127.0.0.1');

	for my $view (sort keys %query)
	{
		for my $hours (1, 168)
		{
			my @times = map {
				my $began = time;
				my $seconds = 3600 * $hours + $_;
				my $path = "/activity.json?last=${seconds}s&$query{$view}";
				my $answer = $http->get("http://anna:secret\@$side->{web}$path");

				die "bench/history: $view: $answer->{content}\n" if !$answer->{success};
				$side->{result}{tables} = decode_json($answer->{content})->{largest}{count} if $view eq 'tables';
				1000 * (time - $began);
			} 1 .. 3;
			$side->{result}{view_ms}{"$view, $hours h"} = int quantile(0.5, @times);
		}
	}
	return;
}

sub measure_hours
{
	my ($sides, $function) = @_;
	my %times;

	for my $hours (1 .. 167)
	{
		each_of($sides, sub { push @{ $times{ $_[1] } }, hour_ms($function, $hours) });
	}
	each_of($sides, sub {
		$_[0]{slowest_hour_ms}{$function} = quantile(1, @{ $times{ $_[1] } });
		$_[0]{median_hour_ms}{$function} = quantile(0.5, @{ $times{ $_[1] } });
	});
	return;
}

sub add_ratios
{
	my ($ours, $theirs) = @_;

	$ours->{cpu_ratio} = rounded(sum(values %{ $ours->{cpu_percent_of_core} })
		  / sum(values %{ $theirs->{cpu_percent_of_core} }));
	$ours->{hour_ratio}{$_} = rounded($ours->{median_hour_ms}{$_} / $theirs->{median_hour_ms}{$_})
	  for keys %{ $ours->{median_hour_ms} };
	return;
}

for my $databases (@counts)
{
	my @sides = (set_up($databases), $option{compare} ? set_up($databases, $ENV{COMPARED_BIN}) : ());

	measure_cpu(\@sides);
	each_of(\@sides, sub { $_[0]{throughput_ratio_quartiles} = throughput_ratios() });
	each_of(\@sides, sub { end_clients('sessions', @{ $_[1]{clients} }) });
	each_of(\@sides, sub { $_[0]{week_mb} = generate_week($databases, $_[0]{version} ne '1.1') });
	await_sums($sides[0]);
	measure_idle_cpu(\@sides);
	measure_views($sides[0]);
	measure_hours(\@sides, $_) for qw(session_history statement_activity statement_changes);
	add_ratios(map { $_->{result} } @sides) if $option{compare};
	each_of(\@sides, sub {
		print JSON::PP->new->canonical->encode($_[0]), "\n";
		$dba->close;
		$server->end;
	});
}
