#
# The mode "causes" of bench/incidents. Each incident invites a wrong cause, so its card must also lack certain words.
#
use strict;
use warnings;
use Getopt::Long;
use POSIX qw(ceil);
use Shop;
use Time::HiRes qw(time);

use constant { WARM_UP_S => 360, WATCH_S => 270, RESOLVE_S => 180 };

my %option;
die "usage: see bench/incidents\n" if !GetOptions(\%option, 'cards', 'only=s') || @ARGV;
binmode STDOUT, ':encoding(UTF-8)';
STDOUT->autoflush;
local $HaOps::DEADLINE = 180;
my $shop;

sub upto { return 1 + int rand $_[0] }
sub client { return $shop->start_client(name => $_[0], rate => $_[1], statements => $_[2]) }

sub orders
{
	my ($rows) = @_;

	return $shop->deploy("CREATE TABLE orders (id serial PRIMARY KEY, customer int, batch int, note text);
		INSERT INTO orders (customer, batch, note) SELECT g % 30000, g / 20, md5(g::text)
		FROM generate_series(1, $rows) g; CREATE INDEX by_customer ON orders (customer)", 'VACUUM ANALYZE orders');
}

sub of_customer { return 'SELECT max(note) FROM orders WHERE customer = ' . upto(30000) }

# Each incident below starts its usual load, and returns the function that stages it. That returns the cure, unless the
# card has it.

sub replace
{
	my ($rate, $usual, $changed) = @_;
	my $client = client('web', $rate, $usual);

	return sub {
		$shop->stop_clients($client);
		$client = client('web', $rate, $changed);
		return sub { $shop->stop_clients($client); client('web', $rate, $usual) };
	};
}

sub foreign_key
{
	my $id = 0;

	$shop->deploy('CREATE TABLE consent AS SELECT 40000 + g % 10000 AS customer FROM generate_series(1, 500000) g');
	client('privacy', 3, sub { 'DELETE FROM customer WHERE id = ' . ++$id });
	return sub {
		$shop->deploy('ALTER TABLE consent ADD CONSTRAINT of_customer FOREIGN KEY (customer) REFERENCES customer');
		return;
	};
}

sub deep_offset
{
	my $list = 'SELECT note FROM orders ORDER BY id LIMIT 20 OFFSET ';

	orders(300000);
	return replace(3, sub { $list . upto(100) }, sub { $list . (280000 + upto(100)) });
}

sub dropped_index
{
	my ($rows, $rate, $before) = @_;

	orders($rows);
	client('web', $rate, sub { $before . of_customer() });
	return sub { $shop->deploy('DROP INDEX by_customer'); return };
}

sub spills
{
	my $ranks = 'SELECT max(place) FROM (SELECT rank() OVER (ORDER BY note) AS place FROM orders WHERE id <= %d) r';

	orders(80000);
	return replace(0.5, sub { sprintf $ranks, 500 }, sub { sprintf $ranks, 80000 });
}

# The planner expects one row of each table, and so compares every order of the batch with every payment.
sub new_batch
{
	my $paid = 'SELECT count(*) FROM orders o JOIN payment p ON p.customer = o.customer AND p.batch = o.batch
		WHERE o.batch = ' =~ s/\s+/ /gr;

	orders(30000);
	$shop->deploy('UPDATE orders SET batch = id % 50; CREATE INDEX ON orders (batch);
		CREATE TABLE payment AS SELECT customer, batch FROM orders; CREATE INDEX ON payment (batch);
		ALTER TABLE orders SET (autovacuum_enabled = off); ALTER TABLE payment SET (autovacuum_enabled = off)',
		'SELECT pg_stat_force_next_flush()', 'VACUUM ANALYZE orders, payment');
	my $switch = replace(2, sub { $paid . upto(49) }, sub { $paid . 50 });
	return sub {
		$shop->deploy("INSERT INTO $_ (customer, batch) SELECT g, 50 FROM generate_series(1, 900) g")
		  for qw(orders payment);
		$switch->();
		return;
	};
}

sub prepared_elsewhere
{
	$shop->deploy('CREATE TABLE job (id int PRIMARY KEY, turn int); INSERT INTO job SELECT generate_series(1, 50), 0');
	client('worker', 20, sub { 'UPDATE job SET turn = turn + 1' });
	client('monitor', 5, sub { 'SELECT max(turn) FROM job' });
	return sub {
		$shop->sql('n1', "BEGIN; CREATE TABLE forgotten (); PREPARE TRANSACTION 'payroll'");
		return sub { $shop->sql('n1', "ROLLBACK PREPARED 'payroll'"); $shop->deploy('VACUUM FULL job') };
	};
}

sub checkouts
{
	my ($product) = @_;

	return map {
		client('checkout', 2, sub {
			'BEGIN; UPDATE customer SET visits = visits + 1 WHERE id = ' . $product->() . "; \n\\! sleep 0.3\nCOMMIT";
		});
	} 1 .. 4;
}

# The second slowdown comes after the first has its card.
sub queue_and_crawler
{
	my $crawl = deep_offset();
	my @checkouts = checkouts(sub { upto(50000) });

	return sub {
		$shop->stop_clients(@checkouts);
		@checkouts = checkouts(sub { 1 });
		Shop::pause_until(time + 140);
		$crawl->();
		return sub { $shop->stop_clients(@checkouts) };
	};
}

# The lock lasts over the sample at which the statement is first planned.
sub lock_before_slowdown
{
	my $crawl = deep_offset();

	$shop->{clients}{ $shop->spawn('lock', qw(psql -Xq -d), $shop->conninfo(name => 'backfill', user => 'deploy'),
		'-c', 'SELECT pg_sleep(58 - extract(second FROM now()))',
		'-c', 'BEGIN; LOCK orders; SELECT pg_sleep(7); END') } = 1;
	return sub { $shop->deploy('CREATE TABLE work_orders (id int PRIMARY KEY)'); return $crawl->() };
}

my $new_index = qr/CREATE INDEX .* ON public.orders \(customer\)/;
my @incidents = grep { $_->{name} =~ ($option{only} // '.') } (
	{ name => 'foreign key', prepare => \&foreign_key,
		names => { key => qr/foreign key of_customer/, fix => qr/CREATE INDEX .* ON public.consent/ } },
	{ name => 'deep offset', prepare => \&deep_offset, names => { cause => qr/OFFSET skips/ }, wrong => qr/INDEX/ },
	{ name => 'dropped index', prepare => sub { dropped_index(300000, 5, '') },
		names => { DDL => qr/DROP INDEX by_customer/, fix => $new_index } },
	{ name => 'spills', prepare => \&spills, names => { cause => qr/MB of temporary files/ } },
	{ name => 'new batch', prepare => \&new_batch,
		names => { cause => qr/table public.(?:orders|payment) are stale/, fix => qr/ANALYZE public/ } },
	{ name => 'prepared elsewhere', prepare => \&prepared_elsewhere,
		names => { cause => qr/dead rows/, holder => qr/prepared transaction payroll/ } },
	{ name => 'timeout', prepare => sub { dropped_index(900000, 2, 'SET statement_timeout = 20; ') },
		names => { DDL => qr/DROP INDEX by_customer/, fix => $new_index } },
	{ name => 'queue and crawler', prepare => \&queue_and_crawler, names => { cause => qr/same rows/ },
		other_cards => qr/OFFSET skips/ },
	{ name => 'lock before', prepare => \&lock_before_slowdown, names => { cause => qr/OFFSET skips/ },
		wrong => qr/DDL|plan before/ });

sub judge
{
	my ($incident, $cured, @cards) = @_;
	my @firing = grep { $_->{kind} ne 'resolved' } @cards;
	my $verdict = Shop::verdict($incident, @firing);
	my ($end) = grep { $_->{kind} eq 'resolved' && @firing && $_->{subject} eq $firing[0]{subject} } @cards;

	return ($verdict) if $verdict !~ /^ok/;
	return ('WRONG') if $incident->{wrong} && $firing[0]{text} =~ $incident->{wrong};
	return ('NOT RESOLVED') if !$end;
	return ('RESOLVED EARLY') if $end->{at} < $cured;
	return ($verdict, sprintf '%.0f', $end->{at} - $cured);
}

# Returns whether the incident has got the right card, and whether that was resolved after the cure.
sub run
{
	my ($incident) = @_;

	$shop = Shop->open_shop("max_prepared_transactions = 2\nmax_parallel_workers_per_gather = 0\n", alone => 1);
	$shop->sql('n1', "UPDATE haops.alert_rule SET enabled = false WHERE name ~ '^disk_'");
	my $stage = $incident->{prepare}->();

	# Counters are sampled at each full minute, so the middle of one gives the usual delay.
	Shop::pause_until(60 * ceil((time + WARM_UP_S - 30) / 60) + 30);
	my $began = time;
	my $cure = $stage->();
	my $own_cards = sub {
		grep { $_->{at} > $began && !$_->{place} && $_->{text} !~ ($incident->{other_cards} // qr/^$/) } $shop->cards;
	};
	Shop::pause_until($began + WATCH_S);
	my ($first) = $own_cards->();
	my $cured = time;
	my $repair = $shop->fix($first);
	$cure->() if $cure && $first && !$repair;
	Shop::pause_until($cured + RESOLVE_S);
	my ($verdict, $resolved_s) = judge($incident, $cured, $own_cards->());

	printf "%-20s %-22s %8s %11s  %-9s %s\n", $incident->{name},
	  $first ? ($first->{rule}, sprintf('%.0f', $first->{at} - $began)) : qw(- -), $resolved_s // '-',
	  $repair || '-', $verdict;
	Shop::print_card($_, $began, 1) for $option{cards} || $verdict !~ /^ok/ ? $shop->cards : ();
	$shop->end;
	return $verdict =~ /^ok/ && $repair ne 'FAILED';
}

printf "%-20s %-22s %8s %11s  %-9s %s\n", qw(incident rule delay_s resolved_s fix verdict);
my @children;
for my $incident (@incidents)
{
	push @children, fork() // die "bench: fork: $!\n";
	exit(run($incident) ? 0 : 1) if $children[-1] == 0;
	Shop::pause_until(time + 3);
}
exit(grep({ waitpid($_, 0) && $? != 0 } @children) ? 1 : 0);
