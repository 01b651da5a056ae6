#
# The mode "healthy" of bench/incidents.
#
use strict;
use warnings;
use Getopt::Long;
use List::Util qw(first max sum0);
use POSIX ();
use Programs;
use Shop;
use Time::HiRes qw(time);

use constant { CUSTOMERS => 50000, ORDERS => 200000, BATCH_S => 300, CONTENTION_S => 420, BUSY_S => 10 };

my %FALSE_ALARM = map { $_ => 1 } qw(statement_regression database_slow slow_statement error_burst rollbacks
  deadlocks recovery_conflicts connections_used idle_in_transaction long_transaction lock_wait lag_seconds);
my %option = (minutes => 60, seed => 1);
die "usage: see bench/incidents\n" if !GetOptions(\%option, 'minutes=i', 'seed=i') || @ARGV || $option{minutes} < 1;
binmode STDOUT, ':encoding(UTF-8)';
STDOUT->autoflush;
local $HaOps::DEADLINE = 180;
my $length_s = 60 * $option{minutes};
Programs::install();
my $shop = Shop->open_shop;
my ($began, @phases, $ask, @queues);
my %figure = (seed => $option{seed}, minutes => $option{minutes}, regression_added_s_max => 0);

# ---- The load ----

sub upto { return 1 + int rand $_[0] }

# A phase can outlast the two minutes for which statement_regression waits.
sub plan_phases
{
	for (my $from = 0; $from < $length_s; $from = $phases[-1]{to})
	{
		push @phases, { from => $from, to => $from + 20 + int rand($length_s < 600 ? 20 : 220),
			level => $from > 0 && rand() < 0.15 ? 0 : (0.1, 0.1, 0.2, 0.5, 1, 1)[ rand 6 ],
			large => (0, 0, 0.02, 0.2, 0.6)[ rand 5 ], pool => 1 + upto(28) };
	}
	return;
}

sub phase
{
	my $second = time - $began;
	return (first { $second < $_->{to} } @phases) // $phases[-1];
}

sub web_request
{
	my ($choice, $id) = (rand, upto(CUSTOMERS));

	return "SELECT name FROM customer WHERE id = $id" if $choice < 0.55;
	return "SELECT id, total FROM orders WHERE customer = $id ORDER BY id DESC LIMIT 5" if $choice < 0.7;
	return "UPDATE customer SET visits = visits + 1 WHERE id = $id" if $choice < 0.82;
	return "INSERT INTO job (customer) VALUES ($id)" if $choice < 0.92;
	return "BEGIN; UPDATE customer SET name = 'draft' WHERE id = $id; ROLLBACK" if $choice < 0.97;
	return "INSERT INTO customer VALUES ($id, 0, 'registered twice')";
}

# The sum reads more without returning more, which is how a regression looks. The list returns what it reads.
sub report
{
	my $is_large = rand() < phase()->{large};
	my $from = upto(ORDERS / 4);

	return "SELECT id, total FROM orders WHERE id BETWEEN $from AND " . ($from + upto($is_large ? 3000 : 30))
	  if rand() < 0.3;
	return "SELECT count(*), sum(total) FROM orders WHERE id BETWEEN $from AND "
	  . ($from + upto($is_large ? ORDERS * 3 / 4 : 200));
}

sub batch
{
	my $from = upto(ORDERS - 5000);

	return "BEGIN; CREATE TEMP TABLE sums ON COMMIT DROP AS SELECT customer, sum(total) FROM orders GROUP BY 1;
		ANALYZE sums; DELETE FROM turnover; INSERT INTO turnover SELECT * FROM sums WHERE customer % 10 = 0;
		UPDATE orders SET total = total + 1 WHERE id BETWEEN $from AND $from + 5000; COMMIT; ANALYZE turnover";
}

sub client
{
	my ($name, $peak_rate, $statements, @more) = @_;

	return $shop->start_client(name => $name, rate => sub { $peak_rate * phase()->{level} }, statements => $statements,
		lifetime_s => 120 + upto(240), @more);
}

sub browse
{
	my $choice = rand;

	return if rand() >= phase()->{level};
	return $ask->($choice < 0.5 ? Programs::show_issue() : $choice < 0.8 ? Programs::list_issues(25) :
		  $choice < 0.95 ? Programs::log_time() : '/search.json?q=' . upto(99999));
}

sub start_queues
{
	my ($leader) = @_;

	$shop->stop_clients(splice @queues);
	push @queues, Programs::start_queue($shop, $leader, 'standard', 10, 2);
	$shop->until_true(sub { $shop->sql($leader, "SELECT 1 FROM pg_stat_activity WHERE application_name ~ '^pgboss'") },
		'pg-boss is connected');
	push @queues, Programs::start_queue($shop, $leader, 'singleton', 1, 2);
	return;
}

sub start_programs
{
	Programs::load_redmine($shop);
	$ask = Programs::start_redmine($shop);
	start_queues('n1');
	$shop->start_loop(2, \&browse);
	return;
}

sub start_load
{
	$shop->deploy("CREATE TABLE orders (id int PRIMARY KEY, customer int, total int); CREATE INDEX ON orders (customer);
			INSERT INTO orders SELECT g, 1 + g % @{[ CUSTOMERS ]}, g % 500 FROM generate_series(1, @{[ ORDERS ]}) g",
		'CREATE TABLE job (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, customer int)',
		'CREATE TABLE turnover (customer int PRIMARY KEY, total bigint)', 'VACUUM ANALYZE orders');
	$shop->until_replayed(qw(n1 n2 n3));
	$began = time;
	client('web', 30, \&web_request) for 1 .. 3;
	client('worker', 6,
		sub { 'DELETE FROM job WHERE id = (SELECT id FROM job ORDER BY id FOR UPDATE SKIP LOCKED LIMIT 1)' })
	  for 1 .. 2;
	client('reports', 3, \&report, user => 'analyst');
	client('catalog', 8, sub { rand() < 0.05 ? report() : 'SELECT name FROM customer WHERE id = ' . upto(CUSTOMERS) },
		user => 'analyst', nodes => $_) for [qw(n2 n1 n3)], [qw(n3 n1 n2)];
	client('batch', 0, \&batch, user => 'deploy', rate => 1 / BATCH_S, from => $began + 45, lifetime_s => 0);
	return;
}

# ---- What happens meanwhile ----

# Returns the CPU time of these processes, and of the children that they have reaped.
sub cpu_s
{
	my @pids = @_;
	my @stats = map { eval { HaBackup::read_file("/proc/$_/stat") } // () } @pids;

	return sum0(map { (split ' ', s/.*\)//sr)[ 11 .. 14 ] } @stats) / POSIX::sysconf(POSIX::_SC_CLK_TCK());
}

sub family
{
	my ($pid) = @_;
	return ($pid, map { family($_) } split ' ', eval { HaBackup::read_file("/proc/$pid/task/$pid/children") } // '');
}

my ($pool, $orphans_cpu_s) = (undef, 0);

sub resize_pool
{
	$shop->stop_clients($pool // ());
	$pool = $shop->start_pool('api', phase()->{pool});
	return;
}

sub contend
{
	$shop->spawn('contention', 'timeout', BUSY_S, $^X, '-e', '1 while 1') for 1 .. 2 * $shop->run_ok('nproc');
	return;
}

sub fail_over
{
	my $old = $shop->leader;
	my (undef, @orphans) = family($shop->postmaster($old));

	$orphans_cpu_s += cpu_s(@orphans);
	$shop->kill_postmaster($old);
	my $new = $shop->until_writable(60, $shop->others($old));
	$shop->start($old);
	$shop->until_streaming($old, $new);
	resize_pool();
	start_queues($new);
	$figure{failover} = "$old to $new";
	return;
}

sub switch_over
{
	my $old = $shop->leader;

	$shop->run_ok(qw(pg_haops switchover --data), $shop->data($old));
	my $new = $shop->until_writable(60, $shop->others($old));
	resize_pool();
	start_queues($new);
	$figure{switchover} = "$old to $new";
	return;
}

sub migrate
{
	$shop->run_ok(Programs::migration($shop, $_)) for 'add_column :issues, :reviewed, :boolean',
	  q{execute 'UPDATE issues SET reviewed = status_id > 4'}, 'add_index :issues, [:reviewed, :updated_on]';
	return;
}

sub dump_shop
{
	return $shop->run_ok(qw(pg_dump -Fc -N pgboss -f), $shop->dir . '/dump',
		$shop->conninfo(name => 'pg_dump', user => 'deploy'));
}

# This shows how near the load came to the threshold of statement_regression.
sub note_regression
{
	$figure{regression_added_s_max} = max($figure{regression_added_s_max},
		$shop->sql($shop->likely_leader, 'SELECT coalesce(max(value), 0) FROM haops_internal.regression_alert'));
	return;
}

sub every
{
	my ($first, $step, $action) = @_;
	return map { [ $first + $_ * $step, $action ] } 0 .. POSIX::floor(($length_s - $first) / $step);
}

sub run_events
{
	my @events = ((map { [ $_->{from}, \&resize_pool ] } @phases), every(70, CONTENTION_S, \&contend),
		every(60, 60, \&note_regression), [ $length_s / 2, \&fail_over ],
		[ $length_s / 3, \&migrate ], [ $length_s * 2 / 3, \&dump_shop ], [ $length_s * 3 / 4, \&switch_over ],
		[ $length_s / 4, sub { $shop->sql($shop->likely_leader, 'SELECT pg_stat_statements_reset()') } ]);

	for my $event (sort { $a->[0] <=> $b->[0] } @events)
	{
		Shop::pause_until($began + $event->[0]);
		$event->[1]->();
	}
	return;
}

srand $option{seed};
plan_phases();
start_load();
start_programs();
my $cpu_before = cpu_s(family($$));
run_events();
$figure{cpu_percent_of_core} = sprintf '%.1f',
  100 * (cpu_s(family($$)) + $orphans_cpu_s - $cpu_before) / (time - $began);

# Silence means nothing if the load did not reach the new leader, or the rules did not run.
my %errors = $shop->client_errors;
my $leader = $shop->leader;
$figure{client_errors} = join ', ', map { "$errors{$_} x $_" } sort keys %errors;
$figure{writes_on_new_leader} = $shop->sql($leader,
	"SELECT tup_inserted + tup_updated FROM pg_stat_database WHERE datname = 'shop'");
$figure{redmine_answers} = $ask->(Programs::show_issue()) || $ask->(Programs::show_issue()) ? 'yes' : '';
$figure{jobs_in_last_minute} = $shop->run_ok(qw(psql -XAt -c),
	"SELECT CASE count(DISTINCT name) WHEN 2 THEN count(*) ELSE 0 END FROM pgboss.job
	WHERE name IN ('standard', 'singleton') AND completed_on > now() - interval '1 min'",
	$shop->conninfo(name => 'psql')) + 0;
$figure{rules_not_evaluated} = $shop->sql($leader,
	"SELECT string_agg(DISTINCT rule, ' ') FROM haops.alert_evaluation WHERE NOT known");
my @cards = $shop->cards;
$figure{cards} = @cards;
$figure{false_alarms} = grep { $FALSE_ALARM{ $_->{rule} } && $_->{kind} ne 'resolved' } @cards;
Shop::print_card($_, $began, 1) for @cards;
printf "%-24s %s\n", $_, $figure{$_} eq '' ? '-' : $figure{$_} for sort keys %figure;
$shop->end;
die "bench: the load did not run as planned\n"
  if grep({ !$figure{$_} } qw(writes_on_new_leader redmine_answers jobs_in_last_minute))
  || grep { !/^(23505|25006|57P0.|40001)$/ } keys %errors;
die "bench: a rule that is judged was not evaluated\n"
  if grep { $FALSE_ALARM{$_} } split ' ', $figure{rules_not_evaluated};
exit($figure{false_alarms} ? 1 : 0);
