# HaNeighbours.pm: a default cluster that preloads other extensions, and a story in which all of them are at work.
#
#     HaNeighbours->new(before => [qw(pgaudit pg_cron)])->story;
#
# The database "postgres" has pg_haops, and the database "app" does not. A crash ends a wait for a result at once.
package HaNeighbours;

use strict;
use warnings;
use Carp;
use Test::More;
use HaNeighbourJobs;
use parent 'HaWeb';

my @DATABASES = qw(postgres app);

# The arguments before and after name the extensions that precede and follow pg_haops in shared_preload_libraries.
sub new
{
	my ($class, %args) = @_;
	my @before = @{ $args{before} // [] };
	my @after = @{ $args{after} // [] };
	my $libraries = join ', ', map { HaNeighbourJobs::library($_) } @before, 'pg_haops', @after;

	HaOps::shorten(HISTORY_FLUSH => 1000, DATABASE_SCAN => 1000);
	my $self = $class->SUPER::new(nodes => 2, witnesses => 1, create => ['--initdb-option=--encoding=UTF8'],
		options => join("\n", "shared_preload_libraries = '$libraries'", 'max_worker_processes = 40',
			'wal_level = logical', 'pg_haops.election_timeout = 6s', 'pg_haops.health_interval = 2s',
			'pg_haops.statements_interval = 2s', HaNeighbourJobs::settings(@before, @after),
			$args{options} // ()));

	$self->{neighbours} = [ @before, @after ];
	$self->{round} = 0;
	$self->follow($self->until_writable);

	# Table metrics are sampled once a minute, so "app" has a table from its first moment on.
	$self->in($_, 'CREATE TABLE trouble (round int PRIMARY KEY, value int); GRANT SELECT ON trouble TO PUBLIC')
	  for qw(postgres template1);
	$self->close_sessions;
	$self->in(postgres => $_) for 'CREATE EXTENSION pg_haops', 'CREATE DATABASE app';
	HaNeighbourJobs::set_up($_, $self) for @{ $self->{neighbours} };
	return $self;
}

# Sends all further statements to this node, over new sessions.
sub follow
{
	my ($self, $name) = @_;

	$self->close_sessions;
	$self->{primary} = $name;
	return;
}

sub close_sessions
{
	my ($self) = @_;

	$_->close for values %{ delete $self->{sessions} // {} };
	return;
}

sub primary { my ($self) = @_; return $self->{primary} }
sub standby { my ($self) = @_; return ($self->others($self->{primary}))[0] }

# Returns the name of the application's table, which is a new one in each round of the story.
sub orders { my ($self) = @_; return "orders_$self->{round}" }

# Returns the application's session in a database. It is never opened again, so a test fails if it is ended.
sub session_in
{
	my ($self, $database) = @_;

	return $self->{sessions}{$database} //= $self->session($self->{primary}, dbname => $database);
}

sub in
{
	my ($self, $database, $query) = @_;

	return $self->session_in($database)->do($query);
}

# Returns the lines of all nodes' logs that match an extended regular expression. The logs grow to many megabytes.
sub logged
{
	my ($self, $pattern) = @_;
	my (undef, $lines) = $self->run('grep', '-ahsE', $pattern, map { $self->dir . "/$_.log" } $self->names);

	return $lines;
}

sub crashes { my ($self) = @_; return $self->logged('terminated by signal|PANIC: ') }

# The audit records and plans would push everything else out of a failure's report.
sub logs
{
	my ($self) = @_;
	my $text = $self->crashes;

	for my $name ($self->names)
	{
		my @lines = grep { /^\d{4}-/ && !/AUDIT: |duration: |CONTEXT: / } split /^/, $self->log_of($name);

		splice(@lines, 0, -25) if @lines > 25;
		$text .= join '', "---- $name\n", @lines;
	}
	$text .= $self->{subscriber}->logs if $self->{subscriber};
	return "\n$text";
}

# Waits for a condition, and counts that as a test. A job of pg_cron may be a minute away.
sub eventually
{
	my ($self, $condition, $what) = @_;
	my $ask = sub { $condition->() || ($self->crashes && croak "a crash before $what" . $self->logs) };

	return ok($self->until_true($ask, $what, 2 * $HaOps::DEADLINE), $what);
}

sub until_row
{
	my ($self, $database, $from, $what) = @_;

	return $self->eventually(sub { $self->in($database, "SELECT count(*) FROM $from") }, $what);
}

sub until_metric
{
	my ($self, $pattern, $what) = @_;

	return $self->eventually(sub { scalar($self->ask($self->primary, '/metrics')->{content} =~ $pattern) }, $what);
}

# Every default rule stays enabled. One of them, and a rule of the user, are made to fire in both databases.
sub make_rules
{
	my ($self) = @_;

	$self->in(postgres => q{INSERT INTO haops.alert_rule (name, query, databases, every, comparison, threshold)
		VALUES ('trouble', 'SELECT round, value FROM public.trouble', '{*}', '1 s', '>', 90)});
	$self->in(postgres => q{UPDATE haops.alert_rule SET every = '2 s', pending_for = '0' WHERE name = 'sequence_ends'});
	return;
}

sub begin_round
{
	my ($self) = @_;
	my $round = ++$self->{round};
	my $orders = $self->orders;

	$self->in($_, "CREATE TABLE $orders (id serial PRIMARY KEY, customer int);
		INSERT INTO $orders (customer) SELECT g % 100 FROM generate_series(1, 5000) g; ANALYZE $orders;
		SELECT setval('${orders}_id_seq', 2100000000); INSERT INTO trouble VALUES ($round, 95)") for @DATABASES;
	return;
}

sub run_application
{
	my ($self) = @_;
	my $orders = $self->orders;

	$self->in($_, "SELECT max(id) FROM $orders WHERE customer = 7;" x 3
		  . "UPDATE $orders SET customer = 7 WHERE id = 1") for @DATABASES;
	return;
}

sub check_monitoring
{
	my ($self) = @_;
	my $orders = $self->orders;

	for my $database (@DATABASES)
	{
		my $firing = "haops.alerts WHERE state = 'firing' AND labels ->> 'database' = '$database'";

		$self->eventually(
			sub {
				$self->run_application;
				return $self->in(postgres => "SELECT count(*) FROM haops.plan_history()
					WHERE database = '$database' AND query ^@ 'SELECT max' AND plan ~ 'Scan.* on $orders'");
			}, "a plan of $database is recorded");
		$self->until_row(postgres => "$firing AND labels ->> 'sequence' = '${orders}_id_seq'",
			"a default rule fires in $database");
		$self->until_row(postgres => "$firing AND rule = 'trouble' AND labels ->> 'round' = '$self->{round}'",
			"a user's rule fires in $database");
	}
	$self->until_metric(qr/^pg_stat_database_numbackends\{.*datname="app".*\} [1-9]/m, 'the sessions have a metric');
	$self->until_metric(qr/^pg_stat_user_tables_n_tup_ins\{datname="app"/m, 'so do the tables of app');
	return;
}

sub check_tools
{
	my ($self) = @_;
	my $orders = $self->orders;

	like($self->in(postgres => "SELECT e.plan, e.note FROM haops.slow_statements s, haops.explain(s.queryid) e
		WHERE s.database = 'postgres' AND s.query ^@ 'SELECT max(id) FROM $orders'"),
		qr/Scan.* on (?:public[.])?$orders/, 'haops.explain() shows a plan');
	like($self->in(postgres => "SELECT summary FROM haops.preview_alert('sequence_ends') WHERE fires"),
		qr/${orders}_id_seq/, 'a default rule has a preview');
	ok($self->in(postgres => "SELECT count(*) FROM haops.preview_alert('trouble') WHERE fires"),
		"a user's rule has a preview");
	like($self->in(postgres => 'SELECT object FROM haops.inspect()'), qr/public[.]$orders[.]id/,
		'haops.inspect() finds the sequence');
	like($self->run_ok(qw(pg_haops report --format json --database app --data), $self->data($self->primary)),
		qr/public[.]$orders[.]id/, 'so does the report, in the database without pg_haops');
	return;
}

# The alert is a row made here, because a slow statement needs a long baseline.
sub check_guard_and_repair
{
	my ($self) = @_;
	my $orders = $self->orders;
	my ($reader, $migration) = map { $self->session($self->primary, dbname => 'app') } 1, 2;

	$reader->do("BEGIN; SELECT FROM $orders LIMIT 1");
	$migration->begin("SET pg_haops.lock_guard = on; CREATE INDEX plain ON $orders (id); DROP INDEX plain");
	$self->until_row(app => 'pg_locks WHERE NOT granted AND pid = ' . $migration->pid, 'guarded DDL waits');
	is($self->in(app => "SELECT count(*) FROM $orders"), 5000, 'the application passes it');
	$reader->do('COMMIT');
	$migration->finish;
	$_->close for $reader, $migration;

	my $label = $self->in(app => "SELECT concat_ws(' ', 'index', oid, '$orders'::regclass::oid, '2:0', '1:0')
		FROM pg_database WHERE datname = 'app'");
	my $number = $self->in(postgres => "UPDATE haops.alert_rule SET enabled = false WHERE name = 'statement_regression';
		INSERT INTO haops_internal.alert (alert_id, fingerprint, rule, labels, severity, state, since, starts_at,
			fired_at, transition, summary, number, repair)
		SELECT n, n, 'statement_regression', '{}', 'warning', 'firing', now(), now(), now(), 1, 'slow', n, '$label'
		FROM nextval('haops_internal.alert_number') n RETURNING number");
	like($self->run_ok(qw(pg_haops fix --yes --no-wait --data), $self->data($self->primary), $number),
		qr/CREATE INDEX CONCURRENTLY/, 'a repair runs');
	is($self->in(app => "SELECT count(*) FROM pg_index WHERE indrelid = '$orders'::regclass AND indisvalid"), 2,
		'and builds its index');
	$self->in(app => "DROP INDEX ${orders}_customer_id_idx");
	$self->in(postgres => "UPDATE haops.alert_rule SET enabled = true WHERE name = 'statement_regression'");
	return;
}

sub check_round
{
	my ($self) = @_;

	$self->begin_round;
	$self->check_monitoring;
	$self->check_tools if $self->{round} == 1;
	$self->check_guard_and_repair if $self->{round} == 1;
	HaNeighbourJobs::check($_, $self) for @{ $self->{neighbours} };
	return;
}

# Waits until the standby could take over, also as the provider of a subscriber.
sub until_prepared
{
	my ($self) = @_;
	my $slots = q{SELECT string_agg(slot_name, ' ' ORDER BY slot_name) FROM pg_replication_slots
		WHERE slot_type = 'logical' AND NOT temporary};

	$self->until_streaming($self->standby, $self->primary);
	$self->until_synchronous($self->standby);
	$self->until_true(sub { $self->sql($self->standby, $slots) eq $self->sql($self->primary, $slots) },
		'the standby has the logical slots');
	$self->until_ready($self->primary);
	return;
}

sub switch_over
{
	my ($self) = @_;

	$self->until_prepared;
	$self->run_ok(qw(pg_haops switchover --data), $self->data($self->primary));
	$self->follow($self->until_writable(undef, $self->standby));
	return;
}

sub kill_leader
{
	my ($self) = @_;
	my ($old, $new) = ($self->primary, $self->standby);

	$self->until_prepared;
	$self->close_sessions;
	$self->power_off($old);
	$self->until_true(sub { $self->leader eq $new }, "$new leads");
	$self->start($old);
	$self->until_streaming($old, $new);
	$self->follow($self->until_writable(undef, $new));
	return;
}

sub check_audit
{
	my ($self) = @_;

	return if !grep { $_ eq 'pgaudit' } @{ $self->{neighbours} };
	is(scalar(grep { !/\] client backend / } split /^/, $self->logged('AUDIT: .*,TABLE,public[.]orders_[0-9]+,')), 0,
		"no worker is audited as a user of the application's tables");
	ok($self->logged('] pg_haops .*AUDIT: .*,READ,SELECT,TABLE,public[.]trouble,'), "a user's rule is audited");
	return;
}

sub check_stop
{
	my ($self) = @_;

	$self->close_sessions;
	for my $name ($self->primary, $self->standby)
	{
		$self->stop($name);
		like($self->run_ok('pg_controldata', $self->data($name)), qr/^Database cluster state: +shut down/m,
			"a fast stop of $name is clean");
	}
	return;
}

# Runs a part of a test as a subtest, and returns whether it has passed.
sub part
{
	my ($self, $name, $steps) = @_;
	my $passed = subtest $name => sub {
		eval { $steps->(); 1 } or fail("the steps come to their end") or diag($@);
		is($self->crashes, '', 'no process has crashed');
	};

	$self->{passed} = $passed && ($self->{passed} // 1);
	return $passed;
}

sub story
{
	my ($self) = @_;

	$self->part('on the first leader' => sub { $self->make_rules; $self->check_round })
	  && $self->part('after a switchover' => sub { $self->switch_over; $self->check_round })
	  && $self->part('after a kill' => sub { $self->kill_leader; $self->check_round })
	  && $self->part('at the end' => sub { $self->check_audit; $self->check_stop });
	$self->end;
	return;
}

# HaOps would keep the large logs of every cluster that ends inside a subtest.
sub end
{
	my ($self) = @_;

	delete local $ENV{TESTLOGDIR} if $self->{passed};
	$self->close_sessions;
	$self->{subscriber}->end if $self->{subscriber};
	return $self->SUPER::end;
}

1;
