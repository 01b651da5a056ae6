#
# The mode "incidents" of bench/incidents.
#
use strict;
use warnings;
use Encode ();
use Getopt::Long;
use POSIX qw(ceil);
use Shop;
use Time::HiRes qw(time);

use constant WARM_UP_S => 360;
use constant WATCH_S => 60;     # A doubled card has this time to arrive after the last one.
use constant LIMIT_S => 570;    # Later the lag becomes critical, which rightly sends a second card.

my %option;
die "usage: see bench/incidents\n" if !GetOptions(\%option, 'cards') || @ARGV;
binmode STDOUT, ':encoding(UTF-8)';
STDOUT->autoflush;
local $HaOps::DEADLINE = 180;
local %Shop::VOLUME_MB = (n1 => 96, n2 => 512, n3 => 512);
my $shop = Shop->open_shop("max_standby_streaming_delay = -1\n");

sub client
{
	my ($name, $rate, $statements, @more) = @_;

	return $shop->start_client(name => $name, rate => $rate,
		statements => sub { $statements =~ s/:random\((\d+)\)/1 + int rand $1/ger }, @more);
}

sub start_background
{
	$shop->sql('n1', "CREATE TABLESPACE archive OWNER deploy LOCATION '@{[ $shop->volume ]}'");
	$shop->deploy("CREATE TABLE rental AS SELECT g % 5000 AS customer, md5(g::text) AS note
			FROM generate_series(1, 100000) g; CREATE INDEX rental_customer ON rental (customer)",
		"CREATE TABLE parcel (id int PRIMARY KEY, depot int, label text); CREATE INDEX parcel_depot ON parcel (depot);
			INSERT INTO parcel SELECT g, g % 5000, md5(g::text) FROM generate_series(1, 60000) g",
		'CREATE TABLE payment (customer int, amount int, currency text)',
		map({ "CREATE TABLE $_ AS SELECT 1 AS id, 0 AS total" } qw(wallet ledger price invoice)),
		'CREATE TABLE audit_log (entry text) TABLESPACE archive', 'ANALYZE rental, parcel');
	$shop->until_replayed(qw(n1 n2 n3));
	client('web', 30, 'SELECT name FROM customer WHERE id = :random(50000)');
	client('web', 10, 'UPDATE customer SET visits = visits + 1 WHERE id = :random(50000)');
	client('catalog', 5, 'SELECT name FROM customer WHERE id = :random(50000)', user => 'analyst', nodes => [$_])
	  for qw(n2 n3);
	client('rentals', 20, 'SELECT max(note) FROM rental WHERE customer = :random(4999)');
	client('dispatch', 6, 'SELECT label FROM parcel WHERE depot = 1 ORDER BY id LIMIT 1');
	client('checkout', 2, 'INSERT INTO payment (customer, amount) VALUES (:random(50000), :random(500))');
	return;
}

# ---- The incidents ----

# Starts a session on a standby, and returns its pid when it has reached this wait event.
sub standby_session
{
	my ($node, $name, $statements, $event) = @_;

	client($name, 1 / 3600, $statements, user => 'analyst', nodes => [$node]);
	return $shop->until_true(sub { $shop->sql($node, "SELECT pid FROM pg_stat_activity
		WHERE application_name = '$name' AND wait_event = '$event' AND backend_xmin IS NOT NULL") }, "$name has begun");
}

sub threshold { return $shop->sql('n1', "SELECT threshold FROM haops.alert_rule WHERE name = '$_[0]'") }

sub stage_deadlocks
{
	my @updates = map { "UPDATE $_ SET total = total + 1 WHERE id = 1" } qw(wallet ledger);
	my $from = time;

	client('transfer', 0.25, "BEGIN; $_->[0]; SELECT pg_sleep(0.5); $_->[1]; COMMIT", from => $from)
	  for \@updates, [ reverse @updates ];
	return;
}

sub stage_open_transaction
{
	my ($incident) = @_;
	my $pid = standby_session('n2', 'spreadsheet', 'BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE price', 'ClientRead');

	$incident->{passed} = $incident->{began} + threshold('idle_in_transaction');
	$incident->{names}{'session and node'} = qr/n2: session $pid /;
	return;
}

sub stage_replay
{
	my ($incident) = @_;
	my $pid = standby_session('n3', 'month-end', 'SELECT sum(total), pg_sleep(3600) FROM invoice', 'PgSleep');

	$incident->{began} = time;
	$shop->deploy('ALTER TABLE invoice ADD note text');
	$incident->{names}{session} = qr/session $pid /;
	return;
}

# The storm and the table stop between the thresholds of a warning and of a critical alert, which is a second card.
sub stage_storm
{
	$shop->start_pool('mailer', $shop->sql('n1',
		q{SELECT round(0.88 * "limit") - used FROM haops.connections WHERE scope = 'server'}));
	return;
}

sub stage_growth
{
	my ($incident) = @_;
	my $writer = client('auditor', 2, "INSERT INTO audit_log SELECT repeat('x', 1000) FROM generate_series(1, 230)");
	my $threshold = threshold('disk_used');

	$incident->{watch} = sub {
		my $percent = $shop->sql('n1', "SELECT used_percent FROM haops.disk_space WHERE name = 'archive'");

		$incident->{passed} //= time if $percent > $threshold;
		return if $percent < $threshold + 4;
		$shop->stop_clients($writer);
		delete $incident->{watch};
	};
	return;
}

# start_s is chosen so that no two cards are due together. A notification belongs to an incident if its rule, labels
# and summary match `about`, so that a second card of another rule counts, too.
my @incidents = (
	{ name => 'deadlocks', start_s => 0, stage => \&stage_deadlocks, about => qr/^deadlocks|40P01|wallet|ledger/,
		names => { application => qr/application transfer/, 'one statement' => qr/UPDATE wallet SET/,
			'other statement' => qr/UPDATE ledger SET/ } },
	{ name => 'dropped index', start_s => 0, stage => sub { $shop->deploy('DROP INDEX rental_customer') },
		about => qr/rental/,
		names => { statement => qr/SELECT max\(note\) FROM rental WHERE customer/,
			'old plan' => qr/before: [^.]*using rental_customer/, 'new plan' => qr/Now: [^.]*Seq Scan on rental/,
			DDL => qr/DROP INDEX rental_customer/, fix => qr/CREATE INDEX .* ON public.rental \(customer\)/ } },
	{ name => 'open transaction', start_s => 0, stage => \&stage_open_transaction,
		about => qr/^(idle_in|long)_transaction/, names => { application => qr/application spreadsheet/ } },

	# With only two depots left, the planner expects an early match in the order of the primary key.
	{ name => 'plan flip', start_s => 60, about => qr/parcel/,
		stage => sub { $shop->deploy('UPDATE parcel SET depot = (id > 48000)::int', 'ANALYZE parcel') },
		names => { statement => qr/SELECT label FROM parcel WHERE depot/,
			'old plan' => qr/before: [^.]*using parcel_depot/, 'new plan' => qr/Now: [^.]*using parcel_pkey/,
			ANALYZE => qr/ANALYZE parcel/ } },
	{ name => 'failing INSERTs', start_s => 90, about => qr/23514|^rollbacks/,
		stage => sub { $shop->deploy('ALTER TABLE payment ADD CHECK (currency IS NOT NULL) NOT VALID') },
		names => { SQLSTATE => qr/error 23514/, statement => qr/INSERT INTO payment/,
			application => qr/application checkout/ } },
	{ name => 'growing table', start_s => 190, stage => \&stage_growth, about => qr/^disk_used .*pg_tblspc/,
		names => { node => qr/n1: /, table => qr/public.audit_log in shop grew/ } },
	{ name => 'held-up replay', start_s => 280, stage => \&stage_replay,
		about => qr/^(lag_|standby_no_wal|replay_paused|recovery_conflicts)|month-end/,
		names => { node => qr/n3 is /, application => qr/application month-end/, statement => qr/FROM invoice/ } },
	{ name => 'connection storm', start_s => 345, stage => \&stage_storm, about => qr/^connection/,
		names => { application => qr/\(user\): mailer \(app\)/ } });

# ---- The run ----

sub cards_of
{
	my ($incident, @cards) = @_;
	return grep { $_->{kind} ne 'resolved' && $_->{subject} =~ $incident->{about} } @cards;
}

# The leader is asked only when a message has arrived, because the questions are load, too.
sub stage_all
{
	my ($began) = @_;
	my ($end, $seen) = ($began + LIMIT_S, 0);

	for (my $second = 0; time < $end; $second++)
	{
		Shop::pause_until($began + $second);
		for my $incident (grep { $_->{start_s} == $second } @incidents)
		{
			$incident->{began} = time;
			$incident->{stage}->($incident);
			printf STDERR "%+6.0f s  staged: %s\n", time - $began, $incident->{name};
		}
		$_->() for grep { defined } map { $_->{watch} } @incidents;
		my @messages = $shop->{receiver}->taken('feishu');
		next if @messages == $seen;
		printf STDERR "%+6.0f s  %s\n", $_->{wall_s} - $began, Encode::encode_utf8($_->{title})
		  for @messages[ $seen .. $#messages ];
		$seen = @messages;
		my @cards = $shop->cards;
		$end = time + WATCH_S if time + WATCH_S < $end && !grep { !cards_of($_, @cards) } @incidents;
	}
	return;
}

# Returns the number of incidents that have failed.
sub report
{
	my ($began) = @_;
	my $ended = time;

	# The repairs take minutes, in which the other incidents would grow worse and get a second card.
	$_->{repair} = $shop->fix(cards_of($_, $shop->cards)) for @incidents;
	my @cards = grep { $_->{at} <= $ended } $shop->cards;
	my %errors = $shop->client_errors;
	my $row = "%-18s %-22s %8s %12s  %-12s %s\n";
	my $failed = 0;

	printf $row, qw(incident rule delay_s threshold_s fix verdict);
	for my $incident (@incidents)
	{
		my @own = cards_of($incident, @cards);
		my $verdict = Shop::verdict($incident, @own);

		printf $row, $incident->{name}, @own ? $own[0]{rule} : '-',
		  map({ @own && $_ ? sprintf('%.0f', $own[0]{at} - $_) : '-' } @$incident{qw(began passed)}),
		  $incident->{repair} || '-', $verdict;
		$_->{staged} = 1 for @own;
		$failed++ if $verdict !~ /^ok/ || $incident->{repair} eq 'FAILED';
	}
	print "\nErrors of clients: ", join(', ', map { "$errors{$_} x $_" } sort keys %errors), "\n";
	for my $staged ($option{cards} ? 1 : (), 0)
	{
		my @listed = grep { ($_->{staged} // 0) == $staged } @cards;

		print $staged ? "\nCards of the incidents: " : "\nOther cards: ", scalar @listed, "\n";
		Shop::print_card($_, $began, $option{cards}) for @listed;
	}
	return $failed;
}

srand 1;
start_background();

# Counters are sampled at each full minute, so an incident that begins just after one waits longest for its card.
my $began = 60 * ceil((time + WARM_UP_S - 5) / 60) + 5;
printf STDERR "warming up for %.0f s\n", $began - time;
Shop::pause_until($began);
my %errors = $shop->client_errors;
die "bench: the background load got errors: @{[ sort keys %errors ]}\n" if %errors;
stage_all($began);
die "bench: the leader has changed\n" if $shop->leader ne 'n1';
my $failed = report($began);
$shop->end;
exit($failed ? 1 : 0);
