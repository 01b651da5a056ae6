#
# The measurement behind bench/overhead.
#
use strict;
use warnings;
use BareCluster;
use Bench qw(now);
use Getopt::Long;
use HTTP::Tiny;
use IPC::Run ();
use JSON::PP;
use List::Util qw(sum0 uniq);
use POSIX ();
use Time::HiRes ();

use constant SETTLE_S => 70;    # until each rule has run, and autovacuum has visited the new tables
use constant SCRAPE_S => 15;
use constant EXIT_S => 0.1;     # The sessions of pgbench exit in this time, and the standby replays the rest.

my %option = ('idle-s' => 120, pairs => 30, rate => 300, port => 26600, consensus => 'builtin');
die "usage: see bench/overhead\n"
	if !GetOptions(\%option, qw(json idle-s=i pairs=i seconds=i port=i consensus=s compare=s rate=i)) || @ARGV ||
	$option{consensus} !~ /^(?:builtin|etcd)$/ || $option{compare} && (!$ENV{COMPARED_BIN} || $option{pairs} < 1);
$option{seconds} //= $option{compare} ? 60 : 2;
my $with_etcd = $option{consensus} eq 'etcd';
my $ours = Bench->new(mode => $option{compare} ? 'sync' : 'auto', port => $option{port},
	topology => $with_etcd ? '2' : '2w', etcd => $with_etcd, web => 1);
my $plain = BareCluster->new(topology => '2', label => 'plain', port => $option{port} + 40,
	settings => "synchronous_standby_names = '*'\nshared_preload_libraries = 'pg_stat_statements'");
my $theirs = $option{compare} && Bench->new(%$ours{qw(mode topology etcd web)}, label => 'compared',
	bin => $ENV{COMPARED_BIN}, port => $option{port} + 40);
my %result;

END { local $? = 0; $_ && $_->remove for $ours, $plain, $theirs }
local @SIG{qw(INT TERM)} = (sub { exit 130 }) x 2;

sub rounded { my ($number) = @_; return sprintf('%.3f', $number) + 0 }

sub slurp
{
	my ($path) = @_;

	open(my $file, '<', $path) or return '';
	my $text = join('', <$file>);
	close($file);
	return $text;
}

sub kind_of
{
	my ($title) = @_;

	return $title =~ / postgres shop / ? 'backends' : ($title =~ /pg_haops[ \0](\w+)/)[0] // 'postgres';
}

# This function also tells PostgreSQL's own processes apart.
sub kind_in_detail
{
	my ($title) = @_;

	return 'postmaster' if $title !~ /^postgres: |pg_haops\0/;
	return ($title =~ /: (startup|wal(?:sender|receiver|writer)|checkpointer|autovacuum)\b/)[0] // kind_of($title);
}

# CPU seconds and megabytes by kind of process.
sub usage
{
	my ($cluster, $node, $kind_of) = @_;
	my %usage;

	for my $pid ($cluster->processes($node))
	{
		my $kind = ($kind_of // \&kind_of)->(slurp("/proc/$pid/cmdline"));
		my @stat = split(' ', slurp("/proc/$pid/stat") =~ s/.*\) //r) or next;

		$usage{cpu}{$kind} += (slurp($_) =~ /(\d*)/)[0] / 1e9 for glob("/proc/$pid/task/*/schedstat");
		$usage{cpu}{ended} += ($stat[13] + $stat[14]) / POSIX::sysconf(POSIX::_SC_CLK_TCK());
		$usage{pss}{$kind} += sum0(slurp("/proc/$pid/smaps_rollup") =~ /^Pss: +(\d+)/m) / 1024;
	}
	return \%usage;
}

sub transactions
{
	my ($cluster, $node) = @_;
	return $cluster->sql($node, 'SELECT sum(xact_commit + xact_rollback) FROM pg_stat_database');
}

sub measure_idle
{
	my %server = map { ("$_->[0]leader" => [ $_->[1], ($_->[1]->nodes)[0] ],
		"$_->[0]standby" => [ $_->[1], ($_->[1]->nodes)[1] ]) } [ '', $ours ], [ 'plain_', $plain ];

	sleep SETTLE_S;
	my %count = map { $_ => transactions(@{ $server{$_} }) } keys %server;
	my %before = map { $_ => usage(@{ $server{$_} }) } keys %server;
	my $began = now();
	while (now() - $began < $option{'idle-s'})
	{
		for my $port (map { $ours->web_port($_) } $ours->nodes)
		{
			HTTP::Tiny->new(no_proxy => '127.0.0.1')->get("http://127.0.0.1:$port/metrics")->{success}
				or die "bench: no metrics\n";
		}
		sleep SCRAPE_S;
	}
	for my $name (keys %server)
	{
		my ($after, $seconds) = (usage(@{ $server{$name} }), now() - $began);
		my %cpu = map { $_ => rounded(100 * ($after->{cpu}{$_} - ($before{$name}{cpu}{$_} // 0)) / $seconds) }
			keys %{ $after->{cpu} };

		$result{$name} = { cpu_percent => rounded(sum0(values %cpu)), cpu_by_process => \%cpu,
			pss_mb => rounded(sum0(values %{ $after->{pss} })),
			pss_by_process => { map { $_ => rounded($after->{pss}{$_}) } keys %{ $after->{pss} } },
			transactions_per_s => rounded((transactions(@{ $server{$name} }) - $count{$name}) / $seconds) };
	}
	return;
}

# Without TLS for clients, which would hide the cost of a new session.
sub pgbench
{
	my ($cluster, @options) = @_;

	IPC::Run::run([ "$ENV{BIN}/pgbench", @options, $cluster->conninfo($cluster->nodes) . ' sslmode=disable' ], '>&',
		\my $out) or die "bench: pgbench failed\n";
	return map { $out =~ /^$_ ([\d.]+)/m } 'tps =', 'number of transactions actually processed:';
}

sub quartiles
{
	my @values = @_;

	@values = sort { $a <=> $b } @values;
	return { median => rounded(($values[ @values / 2 ] + $values[ $#values / 2 ]) / 2),
		quartiles => [ map { rounded($values[ @values * $_ ]) } 0.25, 0.75 ] };
}

# This function returns the CPU seconds of both nodes, with keys such as "standby startup".
sub cpu_by_node_and_kind
{
	my ($cluster) = @_;
	my (%node, %seconds);

	@node{qw(leader standby)} = $cluster->nodes;
	for my $role (keys %node)
	{
		my $cpu = usage($cluster, $node{$role}, \&kind_in_detail)->{cpu};

		$seconds{"$role $_"} = $cpu->{$_} for keys %$cpu;
	}
	return \%seconds;
}

# This function runs pgbench once, adds the CPU seconds and the transactions to %$sum, and returns the throughput.
# The sessions of pgbench have exited by the end, so they count as "leader ended".
sub measure_turn
{
	my ($cluster, $sum, @options) = @_;
	my $before = cpu_by_node_and_kind($cluster);
	my $client_s = sum0((times)[ 2, 3 ]);
	my ($tps, $transactions) = pgbench($cluster, qw(-n -c 4 -T), $option{seconds}, @options);

	$sum->{pgbench} += sum0((times)[ 2, 3 ]) - $client_s;
	Time::HiRes::sleep(EXIT_S);
	my $after = cpu_by_node_and_kind($cluster);
	$sum->{$_} += ($after->{$_} // 0) - ($before->{$_} // 0) for uniq(keys %$after, keys %$before);
	$sum->{transactions} += $transactions;
	return $tps;
}

sub measure_ratio
{
	my ($name, @options) = @_;
	my %sum = map { $_ => {} } $ours, $plain;
	my @ratios;

	for my $pair (1 .. $option{pairs})
	{
		my @order = $pair % 2 ? ($ours, $plain) : ($plain, $ours);
		my %tps = map { $_ => measure_turn($_, $sum{$_}, @options) } @order;

		push @ratios, $tps{$ours} / $tps{$plain};
	}
	$result{"${name}_ratio"} = quartiles(@ratios);
	$result{"${name}_cpu_us"} = microseconds_per_transaction(%{ $sum{$ours} });
	$result{"plain_${name}_cpu_us"} = microseconds_per_transaction(%{ $sum{$plain} });
	return;
}

sub etcd_counters
{
	my $page = HTTP::Tiny->new(no_proxy => '127.0.0.1')->get($ours->{etcd}->url(0) . '/metrics')->{content};
	return (now(), map { $page =~ /^$_ (\S+)/m }
		qw(etcd_server_proposals_committed_total etcd_mvcc_db_total_size_in_use_in_bytes));
}

sub measure_etcd
{
	sleep 15;
	my @before = etcd_counters();
	pgbench($ours, qw(-n -N -R 100 -T), $option{'idle-s'});
	my ($seconds, $writes, $bytes) = map { $_ - shift @before } etcd_counters();
	return { writes_per_s => rounded($writes / $seconds), mb_per_day => rounded($bytes / $seconds * 86400 / 2**20) };
}

# ---- Beside another commit ----

sub shop { return $_[0]->conninfo($_[0]->nodes) . ' dbname=shop sslmode=disable' }

# Autovacuum is off for the tables, because it would visit the two clusters in different turns.
sub make_shop
{
	my ($cluster) = @_;
	my ($leader) = $cluster->nodes;

	$cluster->sql($leader, $_) for 'CREATE EXTENSION IF NOT EXISTS pg_stat_statements', 'CREATE DATABASE shop';
	Bench::run_ok($leader->{log}, "$ENV{BIN}/pgbench", qw(-i -s 5), shop($cluster));
	Bench::run_ok($leader->{log}, "$ENV{BIN}/psql", qw(-X -v ON_ERROR_STOP=1), shop($cluster),
		map { ('-c', "ALTER TABLE pgbench_$_ SET (autovacuum_enabled = off)") } qw(accounts branches tellers history));
	return;
}

# Returns the CPU seconds of both nodes by kind of process, the transactions of pgbench and the time.
sub counters
{
	my ($cluster) = @_;
	my %counter = (transactions => $cluster->sql(($cluster->nodes)[0], "SELECT coalesce(sum(calls), 0)
		FROM pg_stat_statements WHERE query LIKE 'INSERT INTO pgbench_history%'"), seconds => now());

	for my $cpu (map { usage($cluster, $_)->{cpu} } $cluster->nodes)
	{
		$counter{$_} += $cpu->{$_} for keys %$cpu;
	}
	return \%counter;
}

# Loads the clusters at the same time and with the same seed. Returns the increase of each one's counters. The sessions
# are new in each turn, so that a lucky process does not favour one side throughout.
sub side_by_side
{
	my ($seconds, $seed, @clusters) = @_;
	my @loads = map { IPC::Run::start([ "$ENV{BIN}/pgbench", qw(-n -N -c 4 -T 86400 -R), $option{rate},
		"--random-seed=$seed", shop($_) ], '<', '/dev/null', '>&', \my $out) } @clusters;

	sleep 2;
	my @before = map { counters($_) } @clusters;
	sleep $seconds;
	my @after = map { counters($_) } @clusters;
	for my $i (0 .. $#clusters)
	{
		$loads[$i]->reap_nb;
		die "bench: pgbench failed\n" if !$loads[$i]->pumpable;
		$loads[$i]->kill_kill;
		$after[$i]{$_} -= $before[$i]{$_} for keys %{ $before[$i] };
	}
	return map { $clusters[$_] => $after[$_] } 0 .. $#clusters;
}

sub microseconds_per_transaction
{
	my (%cpu) = @_;
	my ($transactions) = delete @cpu{qw(transactions seconds)};

	$cpu{total} = sum0(values %cpu);
	return { map { $_ => rounded(1e6 * $cpu{$_} / $transactions) } keys %cpu };
}

sub measure_beside_commit
{
	my (%sum, @added);

	make_shop($_) for $ours, $theirs;
	side_by_side(SETTLE_S, 0, $ours, $theirs);
	for my $pair (1 .. $option{pairs})
	{
		my %turn = side_by_side($option{seconds}, $pair, $pair % 2 ? ($ours, $theirs) : ($theirs, $ours));
		my ($our, $their) = map { microseconds_per_transaction(%{ $turn{$_} })->{total} } $ours, $theirs;

		push @added, 100 * ($our / $their - 1);
		for my $side (keys %turn)
		{
			$sum{$side}{$_} += $turn{$side}{$_} for keys %{ $turn{$side} };
		}
	}
	my ($our, $their) = map { microseconds_per_transaction(%{ $sum{$_} }) } $ours, $theirs;
	return (cpu_us => $our, compared_cpu_us => $their, added_percent_of_turns => quartiles(@added),
		transactions_per_s => rounded($sum{$ours}{transactions} / $sum{$ours}{seconds}),
		added_percent => { map { $_ => rounded(100 * (($our->{$_} // 0) - ($their->{$_} // 0)) / $their->{total}) }
			keys %$our, keys %$their });
}

sub measure_beside_plain
{
	my ($leader, $standby) = $ours->nodes;

	measure_idle() if $option{'idle-s'} && !$with_etcd;
	pgbench($_, qw(-i -s 5)) for $ours, $plain;
	measure_ratio(@$_) for $option{pairs} ? ([qw(new_connections -S -C)], [qw(updates -N)]) : ();
	return if !$with_etcd;
	$ours->program($leader, qw(sync 0 --data), $leader->{dir});
	$result{etcd} = measure_etcd();
	$ours->power_off($standby);
	$result{etcd_without_standby} = measure_etcd();
	return;
}

$_->build for $ours, $theirs || $plain;
for my $cluster ($ours, $theirs || ())
{
	my ($leader) = $cluster->nodes;

	$cluster->await_ready($leader);
	$cluster->program($leader, qw(install-extension --data), $leader->{dir});
}
if ($theirs) { %result = measure_beside_commit() }
else { measure_beside_plain() }
print JSON::PP->new->canonical->pretty(!$option{json})->encode(\%result), $option{json} ? "\n" : '';
