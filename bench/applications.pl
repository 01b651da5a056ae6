#
# The mode "applications" of bench/incidents.
#
use strict;
use warnings;
use Getopt::Long;
use POSIX qw(ceil);
use Programs;
use Shop;
use Time::HiRes qw(time);

use constant { WARM_UP_S => 360, LIMIT_S => 300 };
use constant WATCH_S => 420;    # A second card has this time from the start of the incident.
use constant { TOGETHER => 4, APART_S => 300 };    # More incidents at once would wait for the processor.

my %option;
die "usage: see bench/incidents\n" if !GetOptions(\%option, 'cards', 'only=s') || @ARGV;
binmode STDOUT, ':encoding(UTF-8)';
STDOUT->autoflush;
local $HaOps::DEADLINE = 180;
my ($shop, $ask);

sub browse
{
	my ($rate, $request) = @_;
	return $shop->start_loop($rate, sub { $ask->($request->()) });
}

# Each incident below starts its usual load, and returns the function that stages it.

sub replace
{
	my ($rate, $usual, $changed) = @_;
	my $client = browse($rate, $usual);

	return sub { $shop->stop_clients($client); browse($rate, $changed) };
}

sub release
{
	my $list = sub { '/issues.json?limit=1&assigned_to_id=' . (99 + Programs::upto(197)) };
	return replace(2, $list, sub { '/issues.json?limit=1&description=~' . Programs::upto(99999) . 'x' });
}

sub lists
{
	browse(8, sub {
		'/issues.csv?set_filter=1&status_id=*&c[]=cf_1&issue_id=' . join(',',
			map { Programs::upto(Programs::ISSUES) } 0 .. Programs::upto(20));
	});
	return sub {
		$shop->run_ok(Programs::migration($shop, q{remove_index :custom_values, name: 'custom_values_customized'}));
	};
}

sub flush
{
	Programs::start_queue($shop, 'n1', 'standard', 10, 4);
	browse(1, \&Programs::log_time);
	return sub { HaBackup::write_file($ENV{SLOW_FLUSH}, '') };
}

# Redmine sums up the estimates of each parent's descendants with a statement of its own.
sub calls
{
	my $list = '/issues.json?status_id=*&sort=id&limit=';

	$shop->deploy('TRUNCATE time_entries', 'UPDATE issues SET root_id = 1 + (id - 1) % 100,
		parent_id = nullif(1 + (id - 1) % 100, id), lft = (id > 100)::int * 2 + 1,
		rgt = CASE WHEN id > 100 THEN 4 ELSE 2000 END', 'VACUUM ANALYZE issues, time_entries');
	return replace(1, sub { "${list}1" }, sub { $ask->("${list}100"); "${list}100" });
}

sub stale_statistics
{
	$shop->deploy('ALTER TABLE time_entries SET (autovacuum_enabled = off)');
	browse(1, sub { '/time_entries.json?limit=5&issue_id=7' });
	return sub {
		$shop->deploy('INSERT INTO time_entries (project_id, user_id, issue_id, hours, activity_id, spent_on, tyear,
			tmonth, tweek, created_on, updated_on) SELECT 8, user_id, 7, hours, activity_id, spent_on, tyear, tmonth,
			tweek, created_on, updated_on FROM time_entries');
	};
}

# The planner expects to meet the issues of a busy user early in the order of the primary key, but they are all old.
sub parameter
{
	$shop->deploy('UPDATE issues SET assigned_to_id = 299 WHERE id <= 5000', 'VACUUM ANALYZE issues');
	return replace(8, sub { '/issues.json?limit=2&assigned_to_id=' . (99 + Programs::upto(197)) },
		sub { '/issues.json?limit=2&assigned_to_id=299' });
}

sub bloated_queue
{
	Programs::start_queue($shop, 'n1', 'standard', 300, 8);
	return sub {
		$shop->start_client(name => 'month-end', rate => 1 / 3600, user => 'analyst',
			statements => sub { 'BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT pg_sleep(290); END' });
	};
}

sub timeouts
{
	$shop->deploy(q{INSERT INTO journals (journalized_id, journalized_type, user_id, created_on)
		SELECT -g, 'Issue', 100, now() FROM generate_series(1, 2000000) g}, 'VACUUM ANALYZE journals');
	browse(0.5, \&Programs::show_issue);
	return sub {
		$shop->run_ok(Programs::migration($shop, "remove_index :journals, name: '$_'"))
		  for qw(index_journals_on_journalized_id journals_journalized_id);
	};
}

# The dump goes on 50 s after the migration has begun to wait, however long Rails takes to start. A longer wait would
# become critical, which rightly sends a second card.
sub migration_behind_dump
{
	my @migration = Programs::migration($shop, 'add_column :issues, :coupon, :text');

	browse(0.5, \&Programs::show_issue) for 1, 2;
	return sub {
		$shop->{clients}{ $shop->spawn('dump', 'sh', '-c',
			'pg_dump "$0" | (until [ -e "$1" ]; do sleep 0.2; done; sleep 50; wc -c)',
			$shop->conninfo(name => 'pg_dump', user => 'deploy'), $shop->dir . '/waits') } = 1;
		$shop->until_true(sub { $shop->sql('n1', "SELECT 1 FROM pg_stat_activity WHERE query ~ '^COPY'") },
			'it copies');
		$shop->{clients}{ $shop->spawn('migration', @migration) } = 1;
		$shop->until_true(sub { $shop->sql('n1', "SELECT 1 FROM pg_stat_activity WHERE query ~ '^ALTER'") },
			'it waits');
		HaBackup::write_file($shop->dir . '/waits', '');
	};
}

# An import has left a sequence behind its table.
sub second_error
{
	Programs::start_queue($shop, 'n1', 'singleton', 2, 3);
	browse(0.5, \&Programs::log_time);
	return sub { $shop->deploy("SELECT setval('time_entries_id_seq', 1)") };
}

sub crash
{
	browse(0.5, \&Programs::show_issue);
	return sub { kill 'KILL', $shop->sql('n1', "SELECT min(pid) FROM pg_stat_activity WHERE usename = 'app'") };
}

my @incidents = grep { $_->{name} =~ ($option{only} // '.') } (
	{ name => 'release', prepare => \&release,
		names => { cause => qr/a new statement/, statement => qr/description ILIKE/, application => qr{bin/rails} } },
	{ name => 'lists', prepare => \&lists,
		names => { statement => qr/FROM "?custom_values.* IN \(/, DDL => qr/DROP INDEX "custom_values_customized"/,
			fix => qr/CREATE INDEX .* ON public.custom_values/ } },
	{ name => 'slow flush', prepare => \&flush, names => { cause => qr/commits wait for WAL/, disk => qr/pg_wal/ } },
	{ name => 'migration behind dump', prepare => \&migration_behind_dump, fixed_after_s => 40,
		names => { dump => qr/pg_dump/, migration => qr/ALTER TABLE "issues"/, fix => qr/pg_cancel_backend/ } },
	{ name => 'more calls', prepare => \&calls,
		names => { cause => qr/called much more often/, statement => qr/SELECT SUM.*estimated_hours/ } },
	{ name => 'stale statistics', prepare => \&stale_statistics,
		names => { cause => qr/table public.time_entries are stale/, fix => qr/ANALYZE public.time_entries/ } },
	{ name => 'second error', prepare => \&second_error,
		names => { constraint => qr/time_entries_pkey/, statement => qr/INSERT INTO "?time_entries/ } },
	{ name => 'crash', prepare => \&crash, names => { cause => qr/crashed/, signal => qr/signal 9/ } },
	{ name => 'parameter', prepare => \&parameter,
		names => { statement => qr/FROM "?issues/,
			cause => qr/watched call .* on public.issues.* filters them by .*assigned_to_id/ } },
	{ name => 'bloated queue', prepare => \&bloated_queue, fixed_after_s => 270,
		names => { cause => qr/pgboss.\S+ has \d+ dead rows/, session => qr/application month-end/ } },
	{ name => 'timeouts', prepare => \&timeouts, redmine => ['PGOPTIONS=-c statement_timeout=100'],
		names => { statement => qr/FROM "?journals/, DDL => qr/DROP INDEX "\w*journalized_id"/,
			fix => qr/CREATE INDEX .* ON public.journals/ } });

sub open_shop
{
	local $ENV{LD_PRELOAD} = "$ENV{TMPDIR}/slow_flush.so";
	$shop = Shop->open_shop("fsync = on\nwal_sync_method = fdatasync\n", alone => 1);

	# These two rules are about the machine, whose disk may be full for other reasons.
	$shop->sql('n1', "UPDATE haops.alert_rule SET enabled = false WHERE name ~ '^disk_'");
	Programs::load_redmine($shop);
	return;
}

# Returns whether the incident has got the right card. Any card of its server after the start counts.
sub run
{
	my ($incident) = @_;
	local $ENV{SLOW_FLUSH} = "$ENV{TMPDIR}/slow_flush.$$";

	open_shop();
	$ask = Programs::start_redmine($shop, @{ $incident->{redmine} // [] });
	my $stage = $incident->{prepare}->();

	# Counters are sampled at each full minute, so an incident that begins just after one waits longest for its card.
	Shop::pause_until(60 * ceil((time + WARM_UP_S - 5) / 60) + 5);
	my $earlier = () = $shop->{receiver}->taken('feishu');
	$stage->();
	my $began = time;
	my $of_incident = sub {
		grep { $_->{at} > $began - 1 && $_->{at} < $began + WATCH_S && $_->{kind} ne 'resolved' && !$_->{place} } @_;
	};

	# An incident that would end by itself is repaired before that.
	Shop::pause_until($began + ($incident->{fixed_after_s} // WATCH_S));
	my $repair = $shop->fix($of_incident->($shop->cards));
	Shop::pause_until($began + WATCH_S);
	my @all = $shop->cards;
	my @cards = $of_incident->(@all);
	my $verdict = @cards && $cards[0]{at} > $began + LIMIT_S ? 'LATE' : Shop::verdict($incident, @cards);

	printf "%-22s %-22s %8s %14d  %-9s %s\n", $incident->{name},
	  @cards ? ($cards[0]{rule}, sprintf('%.0f', $cards[0]{at} - $began)) : qw(- -), $earlier, $repair || '-', $verdict;
	Shop::print_card($_, $began, 1) for $option{cards} || $verdict !~ /^ok/ ? @all : ();
	$shop->end;
	return $verdict =~ /^ok/ && $repair ne 'FAILED';
}

Programs::install();
system(qw(cc -shared -fPIC bench/slow_flush.c -o), "$ENV{TMPDIR}/slow_flush.so") == 0 or die "bench: cc has failed\n";
printf "%-22s %-22s %8s %14s  %-9s %s\n", qw(incident rule delay_s earlier_cards fix verdict);
my @children;
for my $i (0 .. $#incidents)
{
	Shop::pause_until(time + APART_S) if $i > 0 && $i % TOGETHER == 0;
	push @children, fork() // die "bench: fork: $!\n";
	exit(run($incidents[$i]) ? 0 : 1) if $children[-1] == 0;
	Shop::pause_until(time + 1) while !Programs::has_schema() && waitpid($children[0], POSIX::WNOHANG()) == 0;
}
exit(grep({ waitpid($_, 0) && $? != 0 } @children) ? 1 : 0);
