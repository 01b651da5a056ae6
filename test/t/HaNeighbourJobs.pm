# HaNeighbourJobs.pm: how each extension that HaNeighbours.pm preloads is put to work, and what shows that it works.
#
# A new extension needs an entry here, its package in test/setup, and a row in the table of docs/install.md.
package HaNeighbourJobs;

use strict;
use warnings;
use Carp;
use IPC::Run ();
use Test::More;

# The order is that of loading, because pg_stat_kcache must follow pg_stat_statements.
sub common
{
	return qw(pg_stat_statements pgaudit pglogical pg_cron pg_stat_kcache pg_qualstats pg_wait_sampling auto_explain);
}

sub crowd { return qw(timescaledb postgis pg_squeeze pg_hint_plan vector) }

# Each entry has the end of the name of Debian's package, the library if it has another name, lines for postgresql.conf,
# the database in which the extension is created, what is done once, and what is checked on every leader.
my %JOBS = (
	pg_stat_statements => { database => 'postgres', check => \&check_statements },
	auto_explain => {
		settings => [ map { "auto_explain.$_" } 'log_min_duration = 0', 'log_analyze = on', 'log_timing = off' ],
		check => \&check_auto_explain,
	},
	pgaudit => {
		package => 'pgaudit',
		settings => [ "pgaudit.log = 'all'", 'pgaudit.log_relation = on' ],
		database => 'app',
		check => \&check_pgaudit,
	},
	pglogical => { package => 'pglogical', database => 'app', set_up => \&subscribe, check => \&check_pglogical },
	pg_cron => {
		package => 'cron',
		settings => ['cron.use_background_workers = on'],
		database => 'postgres',
		set_up => \&schedule_cron,
		check => \&check_cron,
	},
	pg_stat_kcache => { package => 'pg-stat-kcache', database => 'postgres', check => \&check_kcache },
	pg_qualstats => {
		package => 'pg-qualstats',
		settings => [ 'pg_qualstats.sample_rate = 1', 'pg_qualstats.max = 20000' ],
		database => 'app',
		check => \&check_qualstats,
	},
	pg_wait_sampling => { package => 'pg-wait-sampling', database => 'app', check => \&check_wait_sampling },
	timescaledb => {
		package => 'timescaledb',
		settings => ['timescaledb.telemetry_level = off'],
		database => 'app',
		set_up => \&make_hypertable,
		check => \&check_timescaledb,
	},
	postgis => { package => 'postgis-3', library => 'postgis-3', database => 'app', check => \&check_postgis },
	pg_squeeze => {
		package => 'squeeze',
		settings => [ "squeeze.worker_autostart = 'postgres'", "squeeze.worker_role = 'postgres'" ],
		database => 'postgres',
		set_up => \&start_squeeze,
		check => \&check_squeeze,
	},
	pg_hint_plan => { package => 'pg-hint-plan', check => \&check_hints },
	vector => { package => 'pgvector', database => 'app', check => \&check_vector },
);

sub output_of
{
	my (@command) = @_;
	my ($out, $err) = ('', '');

	return eval { IPC::Run::run(\@command, '<', \undef, '>', \$out, '2>', \$err) } ? $out =~ s/\n\z//r : '';
}

sub library { my ($name) = @_; return ($JOBS{$name} // {})->{library} // $name }

sub is_installed { my ($name) = @_; return -e output_of(qw(pg_config --pkglibdir)) . '/' . library($name) . '.so' }

# Returns those of the extensions that are installed. In CI, one that is missing although apt offers it is an error.
sub installed
{
	my (@names) = @_;
	my ($major) = output_of(qw(pg_config --version)) =~ /(\d+)/;

	for my $name (grep { !is_installed($_) } @names)
	{
		my $package = join '-', 'postgresql', $major, $JOBS{$name}{package} // ();

		croak "$package is missing; run test/setup neighbours" if $ENV{CI} && output_of(qw(apt-cache show), $package);
		Test::More->builder->skip("$package is not installed");
	}
	return grep { is_installed($_) } @names;
}

# Returns the lines for postgresql.conf. Newer minor releases of PostgreSQL accept only the listed output plugins.
sub settings
{
	my (@names) = @_;
	my $lists_plugins = output_of(qw(postgres --describe-config)) =~ /^output_plugin_libraries\b/m;

	return ((map { @{ $JOBS{$_}{settings} // [] } } @names),
		$lists_plugins ? "output_plugin_libraries = 'pglogical_output, pg_squeeze'" : ());
}

sub set_up
{
	my ($name, $cluster) = @_;
	my $job = $JOBS{$name};

	$cluster->in($job->{database}, "CREATE EXTENSION $name") if $job->{database};
	$job->{set_up}->($cluster) if $job->{set_up};
	return;
}

sub check { my ($name, $cluster) = @_; return $JOBS{$name}{check}->($cluster) }

sub check_statements
{
	my ($cluster) = @_;

	return $cluster->until_row(postgres => "pg_stat_statements WHERE query ^@ 'UPDATE @{[ $cluster->orders ]}'",
		'pg_stat_statements counts a statement');
}

sub check_auto_explain
{
	my ($cluster) = @_;
	my $orders = $cluster->orders;

	return ok($cluster->logged("Update on $orders .*actual rows"), 'auto_explain logs a plan');
}

sub check_pgaudit
{
	my ($cluster) = @_;
	my $orders = $cluster->orders;

	return ok($cluster->logged("client backend .*AUDIT: .*,WRITE,UPDATE,TABLE,public[.]$orders,"),
		'pgaudit records a write');
}

sub check_kcache
{
	my ($cluster) = @_;

	return $cluster->until_row(postgres => "pg_stat_kcache() JOIN pg_stat_statements USING (queryid)
		WHERE query ^@ 'UPDATE @{[ $cluster->orders ]}'", 'pg_stat_kcache measures a statement');
}

sub check_qualstats
{
	my ($cluster) = @_;

	return $cluster->until_row(app => "pg_qualstats() WHERE lrelid = '@{[ $cluster->orders ]}'::regclass",
		'pg_qualstats counts a condition');
}

sub check_wait_sampling
{
	my ($cluster) = @_;

	return $cluster->eventually(
		sub {
			$cluster->in(app => 'SELECT pg_sleep(0.1)');
			return $cluster->in(app =>
				  "SELECT count(*) FROM pg_wait_sampling_profile WHERE pid = pg_backend_pid() AND event = 'PgSleep'");
		}, 'pg_wait_sampling sees a wait');
}

# The cluster becomes the provider of a server that has no pg_haops.
sub subscribe
{
	my ($cluster) = @_;
	my $subscriber = $cluster->{subscriber} =
	  HaOps->plain(options => "shared_preload_libraries = 'pglogical'\nwal_level = logical\nfsync = off");
	my $table = 'CREATE TABLE shipped (name text PRIMARY KEY)';
	my $provider = sprintf 'host=%s port=%s dbname=app target_session_attrs=read-write',
	  join(',', map { $cluster->dir } $cluster->names), join(',', map { $cluster->node($_)->{port} } $cluster->names);
	my $own = sprintf 'host=%s port=%s dbname=postgres', $subscriber->dir, $subscriber->node('n1')->{port};

	$cluster->in(app => "$table; SELECT pglogical.create_node('provider', '$provider');
		SELECT pglogical.replication_set_add_table('default', 'shipped')");
	$subscriber->sql('n1', $_) for "$table; CREATE EXTENSION pglogical",
	  "SELECT pglogical.create_node('subscriber', '$own')",
	  "SELECT pglogical.create_subscription('orders', '$provider', synchronize_data => false)";
	$cluster->until_true(
		sub { $subscriber->sql('n1', 'SELECT status FROM pglogical.show_subscription_status()') eq 'replicating' },
		'the subscription has begun');
	return;
}

# A subscriber that has found no provider may sleep for three minutes. Enabling the subscription again wakes it.
sub check_pglogical
{
	my ($cluster) = @_;
	my $names = q{SELECT string_agg(name, ' ' ORDER BY name) FROM shipped};

	$cluster->in(app => "INSERT INTO shipped VALUES ('@{[ $cluster->orders ]}')");
	return $cluster->eventually(
		sub {
			$cluster->{subscriber}->sql('n1', q{SELECT pglogical.alter_subscription_enable('orders')
				FROM pglogical.show_subscription_status() WHERE status = 'down'});
			return $cluster->{subscriber}->sql('n1', $names) eq $cluster->in(app => $names);
		}, "pglogical's subscriber has all rows");
}

# Before version 1.5, pg_cron runs a job once a minute at most. A job for "@reboot" spares a new leader that wait.
sub schedule_cron
{
	my ($cluster) = @_;
	my $often = $cluster->in(postgres => "SELECT CASE WHEN string_to_array(extversion, '.')::text[] < '{1,5}'
		THEN '* * * * *' ELSE '2 seconds' END FROM pg_extension WHERE extname = 'pg_cron'");

	$cluster->in(postgres => 'CREATE TABLE cron_runs (at timestamptz DEFAULT now())');
	$cluster->in(postgres => "SELECT cron.schedule('$_', 'INSERT INTO cron_runs DEFAULT VALUES')")
	  for '@reboot', $often;
	return;
}

# Only a job that began after this leader's promotion counts. The first leader has had none, and is not checked.
sub check_cron
{
	my ($cluster) = @_;

	return if $cluster->{round} == 1;
	return $cluster->until_row(postgres => "cron_runs WHERE at > (SELECT backend_start FROM pg_stat_activity
		WHERE backend_type = 'pg_cron launcher')", 'pg_cron runs a job');
}

# Debian's edition of TimescaleDB cannot add jobs, so its built-in job is made due every second. The row of that job's
# statistics must stay, because TimescaleDB crashes if it disappears during a run.
sub make_hypertable
{
	my ($cluster) = @_;

	$cluster->in(app => q{CREATE TABLE meter (at timestamptz NOT NULL, source text);
		SELECT create_hypertable('meter', 'at')});
	$cluster->until_true(
		sub {
			$cluster->in(app => 'SELECT count(*) FROM _timescaledb_internal.bgw_job_stat
				WHERE job_id = 3 AND last_finish >= last_start');
		}, 'the job has run once');
	$cluster->in(app => q{UPDATE _timescaledb_config.bgw_job
		SET fixed_schedule = false, schedule_interval = '1 s', retry_period = '1 s' WHERE id = 3;
		UPDATE _timescaledb_internal.bgw_job_stat SET next_start = now() WHERE job_id = 3;
		SELECT _timescaledb_functions.restart_background_workers()});
	return;
}

# If the previous leader ended in the middle of the job, the new scheduler holds it back for five minutes.
sub check_timescaledb
{
	my ($cluster) = @_;
	my $orders = $cluster->orders;
	my $now = $cluster->in(app => 'SELECT now()');

	$cluster->in(app => "INSERT INTO meter
		SELECT now() - g * interval '1 day', '$orders' FROM generate_series(1, 20) g");
	is($cluster->in(app => "SELECT count(DISTINCT time_bucket('1 day', at)) FROM meter WHERE source = '$orders'"),
		20, 'TimescaleDB fills a hypertable');
	return $cluster->until_row(app => "_timescaledb_internal.bgw_job_stat, pg_stat_activity
		WHERE job_id = 3 AND datname = 'app' AND backend_type ~ 'TimescaleDB.*Scheduler'
		AND (last_start > '$now' OR consecutive_crashes > 0 AND last_start < backend_start)",
		"TimescaleDB's scheduler starts a job");
}

# PostGIS has a handler of its own for the signal that cancels a statement. The session has committed before.
sub check_postgis
{
	my ($cluster) = @_;
	my $distance = 'SELECT ST_Distance(ST_Point(0, 0), ST_Point(3, 4))';

	is($cluster->in(app => $distance), 5, 'PostGIS computes');
	like($cluster->session_in('app')->error(
			"BEGIN; SET LOCAL statement_timeout = '200ms'; SELECT pg_sleep(50); ROLLBACK"),
		qr/canceling statement due to statement timeout/, 'a timeout cancels a statement');
	return is($cluster->in(app => $distance), 5, 'and the session goes on');
}

sub start_squeeze
{
	my ($cluster) = @_;

	$cluster->in(postgres => 'CREATE TABLE loose AS SELECT generate_series(1, 100) AS id;
		ALTER TABLE loose ADD PRIMARY KEY (id); SELECT squeeze.start_worker()');
	return;
}

sub check_squeeze
{
	my ($cluster) = @_;
	my $file = $cluster->in(postgres => "SELECT pg_relation_filenode('loose')");

	$cluster->until_row(postgres => "pg_stat_activity WHERE backend_type = 'squeeze worker'",
		"pg_squeeze's scheduler runs");
	$cluster->in(postgres => "SELECT squeeze.squeeze_table('public', 'loose')");
	return isnt($cluster->in(postgres => "SELECT pg_relation_filenode('loose')"), $file, 'pg_squeeze rewrites a table');
}

sub check_hints
{
	my ($cluster) = @_;
	my $orders = $cluster->orders;

	return like($cluster->in(app => "EXPLAIN /*+ SeqScan($orders) */ SELECT * FROM $orders WHERE id = 1"),
		qr/^Seq Scan/, 'pg_hint_plan changes a plan');
}

sub check_vector
{
	my ($cluster) = @_;
	my $table = 'near_' . $cluster->orders;

	$cluster->in(app => "CREATE TABLE $table AS
		SELECT g AS id, ARRAY[g, g]::vector(2) AS v FROM generate_series(1, 50) g;
		CREATE INDEX ON $table USING hnsw (v vector_l2_ops)");
	return is($cluster->in(app => "BEGIN; SET LOCAL enable_seqscan = off;
		SELECT id FROM $table ORDER BY v <-> '[7, 7]' LIMIT 1; COMMIT"), 7, 'pgvector searches its index');
}

1;
