# HaOps.pm: a pg_haops cluster for a story on real servers.
#
# Everything is made with the program's own commands (create, join, witness), in a temporary folder, on loopback, by
# the user who runs the test. Waiting is always for a condition, with a deadline; nothing sleeps for luck. The
# programs are found through PATH. At the end of the story everything that it started is ended, by pid.
package HaOps;

use strict;
use warnings;
use Carp;
use File::Basename ();
use File::Copy ();
use File::Path ();
use File::Temp ();
use IO::Socket::INET;
use IPC::Run ();
use IPC::SysV ();
use JSON::PP ();
use JSON::XS ();
use List::Util ();
use POSIX ();
use Scalar::Util ();
use Time::HiRes ();

# A killed server that does not start again leaves its shared memory, until the machine has no segments left.
my (%segments, %memory_files);
my $main_pid = $$;

sub remember_shared_memory
{
	for my $pid (@_)
	{
		open(my $maps, '<', "/proc/$pid/maps") or next;
		my $text = do { local $/ = undef; <$maps> } // '';
		$segments{$_} = 1 for $text =~ m{ (\d+) +/SYSV}g;
		$memory_files{$_} = 1 for $text =~ m{(/dev/shm/PostgreSQL[.]\d+)$}mg;
	}
	return;
}

# After the END block below, which stops the servers.
END
{
	return if $$ != ($main_pid // 0);
	shmctl($_, IPC::SysV::IPC_RMID(), 0) for keys %segments;
	unlink keys %memory_files;
}

# A process that was not found must not turn into "everybody in this process group", the test run itself.
BEGIN
{
	*CORE::GLOBAL::kill = sub
	{
		my ($signal, @pids) = @_;

		Carp::croak("no process to send SIG$signal to") if grep { !$_ || $_ !~ /^-?\d+$/ || $_ == -1 } @pids;
		CORE::kill('STOP', @pids) if $signal eq 'KILL' && @pids > 1;    # at one moment: none sees another one end
		remember_shared_memory(@pids) if $signal eq 'KILL';
		return CORE::kill($signal, @pids);
	};
}

use HaSession;

$ENV{PG_CLUSTER_CONF_ROOT} = '/nonexistent';	# this machine's own servers are none of ours
our $DEADLINE = $ENV{PG_TEST_TIMEOUT_DEFAULT} // 60;
my @alive;									# every cluster of this program, to be ended with it

our @CACHED = $ENV{HAOPS_BIN} ? ('--programs', "$ENV{HAOPS_BIN}-setup") : ();    # see test/runner/postgres

# For the servers that start from now on: NAME => milliseconds, of src/runtime/server/intervals.h.
sub shorten { my (%ms) = @_; $ENV{"PG_HAOPS_TEST_${_}_MS"} = $ms{$_} for keys %ms; return }

# A value for LD_PRELOAD that keeps nss_wrapper, which names the user of the tests (test/lib.sh).
sub preload { my ($library) = @_; return join ':', $library, $ENV{LD_PRELOAD} || () }

# How much of something: a little in `make test`, all in `make test-long`, which runs the stories that ask for it again.
sub amount { my ($short, $long) = @_; return $ENV{PG_HAOPS_LONG} ? $long : $short }

# Where a test spends its time: for test/runner/queue, and for VERBOSE=1.
sub note_time
{
	my ($what, $began) = @_;

	Test::Builder->new->note(sprintf('%s: %.1f s', $what, Time::HiRes::time() - $began)) if $INC{'Test/Builder.pm'};
	return;
}

# A speed target. Only bench/time-limits checks it, on an idle machine.
sub time_limit
{
	my ($seconds, $limit, $name) = @_;

	return Test::Builder->new->note("$name: $seconds s") if !$ENV{PG_HAOPS_TIME_LIMITS};
	return Test::Builder->new->cmp_ok($seconds, '<=', $limit, "$name: $seconds s");
}

# Ports lie below 32768, where the kernel takes none for an outgoing connection: a server that was stopped finds its
# port free again. Each story has a hundred of them, and keeps others out by holding the first.
my ($held_port, $next_port);

sub bound
{
	my ($port) = @_;
	return IO::Socket::INET->new(LocalAddr => '127.0.0.1', LocalPort => $port, Proto => 'tcp', Listen => 1);
}

# A port that nobody listens on now; each is handed out once.
sub free_port
{
	for (my $block = $$; !$held_port; $block++)
	{
		$next_port = 11000 + ($block % 200) * 100;
		$held_port = bound($next_port);
	}
	while (1)
	{
		my $port = ++$next_port;
		my $socket = bound($port) or next;
		close $socket;
		return $port;
	}
}

# HaOps->new(nodes => 3, witnesses => 0, options => 'lines for postgresql.conf', create => [its options])
# sync => K: the cluster gets this mode instead of the default.
# lossy => 1: the test elects a standby that lacks commits on purpose, for instance to cause a rewind.
sub new
{
	my ($class, %args) = @_;
	my $self = bless {
		dir => File::Temp::tempdir('haops_XXXXXX', TMPDIR => 1, CLEANUP => 1),
		nodes => [], witnesses => {}, options => $args{options} // '', maker => $$,
	}, $class;
	push @alive, $self;
	Scalar::Util::weaken($alive[-1]);

	$self->{options} .= "\npg_haops.max_failover_loss = -1" if $args{lossy};
	$ENV{HAOPS_STAND_INS} = $self->{dir};
	my $began = Time::HiRes::time();
	local $self->{setting_up} = 1;
	$self->create($args{sync} // ($args{lossy} ? 0 : undef), @{ $args{create} // [] });
	$self->join_node("n$_") for 2 .. ($args{nodes} // 3);
	$self->join_witness("w$_") for 1 .. ($args{witnesses} // 0);
	my $leader = $self->until_true(sub { $self->leader }, 'somebody leads');
	$self->until_synchronous($self->others($leader)) if $args{sync} || ($self->status($leader) // {})->{sync_auto};
	$self->require_one_verdict if is_step('pg_haops', 'join');
	note_time('set-up', $began);
	return $self;
}

# One or more plain servers with the library but without a cluster: HaOps->plain(options => '...'); the first is n1.
sub plain
{
	my ($class, %args) = @_;
	my $self = bless {
		dir => File::Temp::tempdir('haops_XXXXXX', TMPDIR => 1, CLEANUP => 1),
		nodes => [], witnesses => {}, options => $args{options} // '', maker => $$,
	}, $class;
	push @alive, $self;
	Scalar::Util::weaken($alive[-1]);
	my $began = Time::HiRes::time();
	my $node = $self->add_node('n1');

	$self->run_ok('initdb', '-D', $self->data('n1'), '-A', 'trust', '-U', 'postgres', '--no-sync', '--no-locale',
		'-E', 'UTF8', @{ $args{initdb} // [] });
	$self->settle_conf($node);
	$self->start('n1');
	note_time('set-up', $began);
	return $self;
}

# A standby of a plain server, or of another standby, with a slot of its own name.
sub plain_standby
{
	my ($self, $name, $from, $options) = @_;
	my $node = $self->add_node($name);

	$self->run_ok('pg_basebackup', '-D', $self->data($name), '-h', $self->{dir}, '-p', $self->node($from)->{port},
		'-R', '-c', 'fast', '-C', '-S', $name, '-d', "application_name=$name user=postgres");
	$self->settle_conf($node);
	open(my $conf, '>>', $self->data($name) . '/postgresql.conf') or croak $!;
	print $conf $options // '', "\n";
	close $conf;
	$self->start($name);
	$self->until_streaming($name, $from);
	return;
}

sub dir { return $_[0]{dir} }
sub names { return map { $_->{name} } @{ $_[0]{nodes} } }
sub data { my ($self, $name) = @_; return $self->{data}{$name} // "$self->{dir}/$name" }
sub others { my ($self, $name) = @_; return grep { $_ ne $name } $self->names }
sub state_file { my ($self, $name, $file) = @_; return $self->data($name) . "/pg_haops/pgsql_tmp/$file" }
sub host { return '127.0.0.1' }							# where a member lives, and how a program runs there
sub inside { my ($self, $name, @command) = @_; return @command }
sub place { my ($self, $name, $port) = @_; return $self->host($name) . ':' . $self->node($name)->{$port} }
sub key { my ($self) = @_; return $self->data('n1') . '/pg_haops/pgsql_tmp/key' }

sub node
{
	my ($self, $name) = @_;
	my ($node) = grep { $_->{name} eq $name } @{ $self->{nodes} };

	return $node // croak "no node $name";
}

# A command that changes the cluster, in a story of the operator's day (6xx). The others race with what they have begun.
our $RACES = 0;    # such a story can say so, too, for a step
sub is_step
{
	my ($program, $verb) = @_;

	return !$RACES && $0 =~ m{(^|/)6\d\d_\w+[.]pl$} && $program eq 'pg_haops' && !grep({ /^(-h|--help)$/ } @_) &&
	  ($verb // '') =~ /^(config|restart|reinit|sync|priority|tag|switchover|pause|resume|drill|join|replace|address)$/;
}

# Runs a program to its end; returns (exit status, stdout, stderr).
sub run
{
	my ($self, @command) = @_;
	my ($out, $err) = ('', '');

	eval { IPC::Run::run(\@command, '<', \undef, '>', \$out, '2>', \$err, IPC::Run::timeout($DEADLINE)); 1 }
	  or return (-1, $out, "$err$@");
	my $status = $? >> 8;
	$self->require_one_verdict if $status == 0 && ref $self && !$self->{setting_up} && is_step(@command);
	return ($status, $out, $err);
}

sub run_ok
{
	my ($self, @command) = @_;
	my ($status, $out, $err) = $self->run(@command);

	croak "failed with $status: @command\n$out$err" . $self->logs if $status != 0;
	return $out;
}

# The ends of all logs, for a failure's report.
sub logs
{
	my ($self) = @_;
	my $text = '';

	for my $log (glob "$self->{dir}/*.log")
	{
		open(my $in, '<', $log) or next;
		my @lines = grep { !/client backend (ERROR|STATEMENT)/ } <$in>;	# the questions of this story
		splice(@lines, 0, @lines - 40) if @lines > 40;
		$text .= "---- $log\n" . join('', @lines);
	}
	return $text;
}

sub add_node
{
	my ($self, $name) = @_;
	my $node = { name => $name, port => free_port(), peer => free_port() };
	push @{ $self->{nodes} }, $node;
	return $node;
}

# Settings of the test's own: quick, quiet, on loopback.
sub settle_conf
{
	my ($self, $node) = @_;

	open(my $conf, '>>', $self->data($node->{name}) . '/postgresql.conf') or croak $!;
	print $conf "port = $node->{port}\nunix_socket_directories = '$self->{dir}'\n",
	  "listen_addresses = '" . $self->host($node->{name}) . "'\n",
	  "log_line_prefix = '%m [%p] %b '\nmax_prepared_transactions = 5\nlog_checkpoints = off\n$self->{options}\n";
	close $conf;
	return;
}

sub create
{
	my ($self, $sync, @options) = @_;
	my $node = $self->add_node('n1');

	$self->run_ok('pg_haops', 'create', '--data', $self->data('n1'), '--name', 'n1', '--cluster',
		$ENV{PG_HAOPS_CLUSTER_NAME} // 'story',
		'--address', $self->place('n1', 'port'), '--peer', $self->place('n1', 'peer'), '--initdb',
		(defined $sync ? ('--sync', $sync) : ()), @options, @CACHED);
	$self->settle_conf($node);
	$self->start('n1');
	$self->until_true(sub { $self->leader eq 'n1' }, 'n1 leads');
	return;
}

# Returns all that the command has said.
sub join_without_vote
{
	my ($self, $name, @options) = @_;
	my $node = $self->add_node($name);
	my ($status, @said) = $self->run($self->inside($name, qw(pg_haops join --no-vote --name), $name, '--data',
		$self->data($name), '--key', $self->key, '--through', $self->place('n1', 'peer'),
		'--address', $self->place($name, 'port'), '--peer', $self->place($name, 'peer'), @options));

	croak "$name could not join: @said" if $status != 0;
	$self->settle_conf($node);
	$self->start($name);
	return "@said";
}

sub join_node
{
	my ($self, $name, $through) = @_;
	my $node = $self->add_node($name);

	$self->run_ok('pg_haops', 'join', '--data', $self->data($name), '--name', $name, '--key', $self->key,
		'--through', $self->place($through // 'n1', 'peer'),
		'--address', $self->place($name, 'port'), '--peer', $self->place($name, 'peer'),
		$self->{setting_up} ? @CACHED : ());
	$self->settle_conf($node);
	$self->start($name);
	$self->until_true(sub { $self->member($name)->{voter} }, "$name votes");
	return;
}

sub join_witness
{
	my ($self, $name) = @_;
	my $port = free_port();
	mkdir $self->data($name), 0700;
	$self->{witnesses}{$name} = { port => $port };
	$self->start_witness($name, '--name', $name, '--key', $self->key, '--listen', $self->host($name) . ":$port",
		'--join', $self->place('n1', 'peer'));
	$self->until_true(sub { $self->member($name)->{voter} }, "$name votes");
	return;
}

sub start_witness
{
	my ($self, $name, @options) = @_;

	$self->{witnesses}{$name}{pid} =
	  $self->spawn($name, 'pg_haops', 'witness', '--state', $self->data($name), @options);
	return;
}

# Starts a program that goes on beside us, its output in NAME.log. It is our child, as it would be a supervisor's:
# nobody else reaps in time, and PostgreSQL takes a zombie for a running postmaster.
sub spawn
{
	my ($self, $name, @command) = @_;

	@command = $self->inside($name, @command);
	my $pid = fork // croak $!;
	if ($pid == 0)
	{
		no warnings 'exec';
		POSIX::setsid();
		open(STDIN, '<', '/dev/null');
		open(STDOUT, '>>', "$self->{dir}/$name.log");
		open(STDERR, '>&', \*STDOUT);
		exec { $command[0] } @command;
		POSIX::_exit(127);
	}
	$self->{children}{$pid} = 1;
	return $pid;
}

# Does the process live? Reaps our children.
sub lives
{
	my ($self, $pid) = @_;

	for my $child (keys %{ $self->{children} // {} })
	{
		delete $self->{children}{$child} if waitpid($child, POSIX::WNOHANG()) != 0;
	}
	return $pid && kill(0, $pid);
}

# ---- Asking ----

sub sql
{
	my ($self, $name, $query) = @_;

	return $self->sql_or_error($name, $query) // croak "$name: $self->{error}" . $self->logs;
}

# The sessions of the innermost until_true(), and the queries that have succeeded in it.
our $POLL;

# A query that until_true() repeats goes over an open session. "SELECT 1" and SHOW do not: they test a new login.
sub poll_sql
{
	my ($self, $name, $query) = @_;

	return if !$POLL || !$POLL->{succeeded}{"$self $name $query"};
	return if $query !~ /^\s*SELECT\b[^;]*\bFROM\b[^;]*\z/ || $query =~ /--/;
	local $SIG{PIPE} = 'IGNORE';
	my $session = eval { $POLL->{sessions}{"$self $name"} //= $self->session($name) };
	my $answer = eval { $session->begin($query); $session->answer };
	return $answer if defined $answer && $session->{error} eq '';
	delete $POLL->{sessions}{"$self $name"};
	return;
}

# The answer, or undef and the reason in {error}.
sub sql_or_error
{
	my ($self, $name, $query) = @_;
	my $polled = $self->poll_sql($name, $query);

	$self->{error} = '';
	return $polled if defined $polled;
	my ($status, $out, $err) = $self->run('psql', '-XAtq', '-v', 'ON_ERROR_STOP=1', '-h', $self->{dir},
		'-p', $self->node($name)->{port}, '-d', 'postgres', '-c', $query);

	chomp $out;
	$self->{error} = $err;
	$POLL->{succeeded}{"$self $name $query"} = $status == 0 if $POLL;
	return $status == 0 ? $out : undef;
}

# A client with one command, which goes on beside us: {run}->finish ends it, {out} and {err} are what it said.
sub client
{
	my ($self, $name, $query) = @_;
	my $client = { out => '', err => '' };

	$client->{run} = IPC::Run::start(['psql', '-XAtq', '-h', $self->{dir}, '-p', $self->node($name)->{port},
			'-d', 'postgres', '-c', $query], '<', '/dev/null', '>', \$client->{out}, '2>', \$client->{err});
	return $client;
}

# A session that stays open, see HaSession; the options are libpq's: user, dbname, application_name, ...
sub session
{
	my ($self, $name, %options) = @_;

	my %place = (host => $self->{dir}, port => $self->node($name)->{port}, dbname => 'postgres', %options);
	return HaSession->new($self, $name, join(' ', map { "$_='$place{$_}'" } sort keys %place));
}

# From now on, every role may log in over this node's socket.
sub trust_socket
{
	my ($self, $name) = @_;
	my $rules = $self->data($name) . '/pg_hba.conf';
	my $before = $self->sql($name, 'SELECT pg_conf_load_time()');

	$self->run_ok('sed', '-i', '1i local all all trust', $rules);
	$self->sql($name, 'SELECT pg_reload_conf()');
	return $self->until_true(sub { $self->sql($name, 'SELECT pg_conf_load_time()') ne $before }, 'the rules are read');
}

sub log_of
{
	my ($self, $name) = @_;
	open(my $in, '<', "$self->{dir}/$name.log") or return '';
	local $/ = undef;
	return <$in> // '';
}

# Was it rewound, behind byte `from` of its log, for more than the record of running transactions? PostgreSQL writes
# that one every 15 s, also during a switchover.
sub rewound_for_writes
{
	my ($self, $name, $from) = @_;
	my $log = substr($self->log_of($name), $from);
	my ($start, $end) = $log =~ m{WAL from 0/(\w+) to 0/(\w+) [^\n]* with 0 commits};

	return $log =~ /rewinding/ && !(defined $start && hex($end) - hex($start) <= 256);
}

# What the member itself says, as decoded JSON; undef when it does not answer.
sub status
{
	my ($self, $name) = @_;
	my ($status, $out) = $self->run('pg_haops', 'status', '--json', '--data', $self->data($name));

	return eval { JSON::XS::decode_json($out) };
}

# The role in the title of a node's ha worker, which is read without starting a program; '' when it has none.
sub titled_role
{
	my ($self, $name) = @_;
	my $read = sub
	{
		open(my $file, '<', "/proc/$self->{ha_pid}{$name}/cmdline") or return;
		return ((<$file> // '') =~ /pg_haops ha ([\w -]+), term/)[0];
	};

	$self->{ha_pid}{$name} //= 0;
	return $read->() // do { $self->{ha_pid}{$name} = $self->ha_worker($name); $read->() } // '';
}

# Where to send a test's SQL: as leader(), but without asking if only one title says so.
sub likely_leader
{
	my ($self) = @_;
	my @names = grep { !$self->{frozen}{$_} && $self->titled_role($_) eq 'leader' } $self->names;

	return @names == 1 ? $names[0] : $self->leader;
}

# The name of the member that says of itself that it leads and is open; '' when there is none.
sub leader
{
	my ($self) = @_;

	for my $node (@{ $self->{nodes} })
	{
		next if $self->titled_role($node->{name}) !~ /^(leader|)$/;
		my $status = $self->status($node->{name}) // next;

		return $node->{name} if ($status->{role} // '') eq 'leader';
	}
	return '';
}

# A member's line in the status of whoever answers; {} when nobody does.
sub member
{
	my ($self, $name) = @_;

	for my $node (@{ $self->{nodes} })
	{
		my $status = $self->status($node->{name}) // next;
		my ($member) = grep { $_->{name} eq $name } @{ $status->{members} // [] };

		return $member if $member;
	}
	return {};
}

# Asks again until it is true; dies with the logs when the deadline passes. What takes long to ask is asked less often:
# a program that is run again and again takes the processor from the stories beside this one.
sub until_true
{
	my ($self, $condition, $what, $limit) = @_;
	my $began = my $now = Time::HiRes::time();
	my $end = $now + ($limit // $DEADLINE);
	local $POLL = {};

	while ($now < $end)
	{
		my $answer = $condition->();
		note_time("waited until $what", $began) if $answer && $now - $began > 4;
		return $answer if $answer;
		my $pause = List::Util::max(0.02, 8 * (Time::HiRes::time() - $now));
		select(undef, undef, undef, List::Util::min($pause, 1, List::Util::max(0.25, ($now - $began) / 8)));
		$now = Time::HiRes::time();
	}
	croak "timed out waiting until $what" . $self->logs;
}

# Whoever leads and has committed something just now.
sub until_writable
{
	my ($self, $limit, @among) = @_;

	return $self->until_true(
		sub {
			for my $name (@among ? @among : $self->names)
			{
				return $name if defined $self->sql_or_error($name, 'SELECT pg_logical_emit_message(true, \'t\', \'\')');
			}
			return '';
		}, 'somebody takes writes', $limit);
}

# Until the log of a member has it, behind byte `from`.
sub until_logged
{
	my ($self, $name, $pattern, $from) = @_;
	return $self->until_true(sub { substr($self->log_of($name), $from // 0) =~ $pattern }, "$name logs $pattern");
}

# For what must not happen: there is nothing to wait for but the time in which it would.
sub pass_time
{
	my ($self, $seconds) = @_;
	my $end = Time::HiRes::time() + $seconds;
	return $self->until_true(sub { Time::HiRes::time() > $end }, 'time has passed');
}

# Until `name` streams from `from`, as `from` sees it, and answers: WAL flows before a standby lets anyone in.
sub until_streaming
{
	my ($self, $name, $from, $limit) = @_;

	$self->until_true(
		sub {
			my $streams = $self->sql_or_error($from,
				"SELECT count(*) FROM pg_stat_replication WHERE application_name = '$name' AND state = 'streaming'");
			return ($streams // 0) eq '1' && defined $self->sql_or_error($name, 'SELECT 1');
		}, "$name streams from $from", $limit);
	return;
}

# Until these standbys have replayed all that `from` has flushed so far.
sub until_replayed
{
	my ($self, $from, @names) = @_;
	my $lsn = $self->sql($from, 'SELECT pg_current_wal_flush_lsn()');

	for my $name (@names)
	{
		$self->until_true(
			sub { ($self->sql_or_error($name, "SELECT pg_last_wal_replay_lsn() >= '$lsn'") // '') eq 't' },
			"$name has replayed $lsn");
	}
	return;
}

# Until `name` reports that a failover would succeed.
sub until_ready
{
	my ($self, $name) = @_;

	return $self->run_ok('pg_haops', 'status', '--data', $self->data($name), '--wait', $DEADLINE - 5);
}

# With 1, commits wait for a standby however long it hangs, and with 0 the leader soon goes on without it (R61).
# This waits until the named node leads, which it may do without accepting writes.
sub require_standbys
{
	my ($self, $name, $least) = @_;

	$self->until_true(sub { ($self->sql_or_error($name, 'SELECT pg_is_in_recovery()') // '') eq 'f' }, "$name leads");
	return $self->run_ok(qw(pg_haops sync 1 --at-least), $least, '--data', $self->data($name));
}

# Until all these standbys are in the synchronous set, and know it: only then one of them can replace the leader.
sub until_synchronous
{
	my ($self, @names) = @_;

	for my $name (@names)
	{
		$self->until_true(
			sub {
				my %sync = map { $_->{name} => $_->{sync} // '' } @{ ($self->status($name) // {})->{members} // [] };
				return !grep { ($sync{$_} // '') ne 'quorum' } @names;
			}, "commits wait for $name");
	}
	return;
}

# ---- Faults ----

# These lines of bash run before pg_basebackup, pg_receivewal or pg_rewind, which is "$real", or in its place when they
# exit. Without lines it is as before.
sub replace_program
{
	my ($self, $program, $lines) = @_;

	open(my $script, '>', "$self->{dir}/$program.new") or croak $!;
	print $script $lines // '', "\n";
	close $script or croak $!;
	rename "$self->{dir}/$program.new", "$self->{dir}/$program" or croak $!;
	return;
}

# Kills all processes of a node.
sub power_off
{
	my ($self, $name) = @_;

	kill 'KILL', $self->pids($name);
	$self->until_true(sub { !$self->postmaster($name) }, "$name has lost its power");
	return;
}

# Starts a node and leaves it alone: what comes of it is the story's matter.
sub begin_start
{
	my ($self, $name) = @_;

	return $self->{server}{$name} = $self->spawn($name, 'postgres', '-D', $self->data($name));
}

# Until it answers; started again when it ends before that, as a supervisor would.
sub start
{
	my ($self, $name) = @_;

	$self->until_true(
		sub {
			$self->begin_start($name) unless $self->lives($self->{server}{$name});
			return defined $self->sql_or_error($name, 'SELECT 1');
		}, "$name answers");
	return;
}

sub stop
{
	my ($self, $name, $mode) = @_;

	$self->run_ok('pg_ctl', '-D', $self->data($name), '-m', $mode // 'fast', '-w', 'stop');
	return;
}

# The pid of the postmaster, 0 when there is none.
sub postmaster
{
	my ($self, $name) = @_;

	open(my $file, '<', $self->data($name) . '/postmaster.pid') or return 0;
	my $pid = <$file>;
	return defined $pid && $pid =~ /^(\d+)/ && $self->lives($1) ? $1 : 0;
}

sub kill_postmaster
{
	my ($self, $name) = @_;
	my $pid = $self->postmaster($name) or croak "$name does not run";
	kill 'KILL', $pid;
	$self->until_true(sub { !$self->lives($pid) }, "$name is gone");
	return;
}

# All processes of the node.
sub pids
{
	my ($self, $name) = @_;
	my $postmaster = $self->postmaster($name);
	my $children = `ps -o pid= --ppid $postmaster`;
	return ($postmaster, map { int } split ' ', $children);
}

# The pid of the node's ha worker, 0 when there is none.
sub ha_worker
{
	my ($self, $name) = @_;
	my $postmaster = $self->postmaster($name) || return 0;
	my ($line) = grep { /pg_haops ha / } `ps -o pid=,args= --ppid $postmaster`;

	return ($line // '') =~ /(\d+)/ ? $1 : 0;
}

# It has no connection, so pg_stat_activity does not show it.
sub maintenance_worker
{
	my ($self, $name) = @_;
	my $postmaster = $self->postmaster($name);

	return (`ps -o pid=,args= --ppid $postmaster` =~ /(\d+) .*pg_haops maintenance/)[0] // croak 'it does not run';
}

sub freeze
{
	my ($self, $name) = @_;

	$self->{frozen}{$name} = [ $self->pids($name) ];
	kill 'STOP', @{ $self->{frozen}{$name} };
	return;
}

sub thaw { my ($self, $name) = @_; kill 'CONT', @{ delete $self->{frozen}{$name} }; return }

# Before the temporary folders go away, which is before objects are destroyed at the end of a program.
END { my $status = $?; $_ && $_->end for @alive; $? = $status }

# A story that failed, or did not come to its end, leaves its logs where check-tap keeps them.
sub keep_logs
{
	my ($self) = @_;
	my $to = $ENV{TESTLOGDIR} // return;
	my $test = Test::Builder->can('new') ? Test::Builder->new : return;

	return if $test->is_passing && $test->has_plan;
	$to .= '/' . File::Basename::basename($0, '.pl');
	File::Path::make_path($to);
	File::Copy::copy($_, $to) for glob "$self->{dir}/*.log";
	return;
}

# What status, doctor and haops.readiness say on a member that runs: one word if they agree, none without a leader.
sub verdicts
{
	my ($self, $name) = @_;
	my %said;

	for my $command (qw(status doctor))
	{
		my ($code, $out) = $self->run($self->inside($name, 'pg_haops', $command, qw(--json --timeout 1 --data),
			$self->data($name), @CACHED));
		my ($verdict) = $out =~ /^  "verdict": "(\w+)"/m;

		return if !$verdict || ($command eq 'status' && $out =~ /^  "leader": null/m);
		$said{ $code == 0 && $verdict !~ /^(well|single|manual)$/ ? "$verdict, yet $command ends well" : $verdict } = 1;
	}
	my $sql = $self->sql_or_error($name, "SET statement_timeout = '1s'; SELECT verdict FROM haops.readiness");
	$said{$1} = 1 if ($sql // '') =~ /(\w+)$/;
	return sort keys %said;
}

# After each step, and in the state in which a story leaves its cluster.
# They are asked in turn, so a change can come between them.
sub require_one_verdict
{
	my ($self) = @_;
	my ($name) = grep { $self->postmaster($_) && -e $self->state_file($_, 'key') } $self->names;
	my @said;

	return if !$INC{'Test/Builder.pm'};    # a benchmark
	return if !$name || %{ $self->{frozen} // {} } || !Test::Builder->new->is_passing || ${^GLOBAL_PHASE} eq 'DESTRUCT';
	for (1 .. 20)
	{
		return if (@said = $self->verdicts($name)) <= 1;
	}
	Test::Builder->new->ok(0, "status, doctor and haops.readiness agree, and do not say: @said");
	return;
}

sub DESTROY { my ($self) = @_; local $?; $self->end; return }

sub end
{
	my ($self) = @_;

	return if $self->{ended}++ || $self->{maker} != $$;
	$self->require_one_verdict;
	$self->keep_logs;
	kill 'CONT', @$_ for values %{ $self->{frozen} // {} };
	for my $node (@{ $self->{nodes} })
	{
		my $pid = $self->postmaster($node->{name}) or next;
		kill 'QUIT', $pid;
		my $end = Time::HiRes::time() + 10;
		select(undef, undef, undef, 0.02) while $self->lives($pid) && Time::HiRes::time() < $end;
		kill 'KILL', $pid;
	}
	for my $witness (values %{ $self->{witnesses} })
	{
		next unless $self->lives($witness->{pid});
		kill $_, $witness->{pid} for qw(TERM CONT);
		waitpid $witness->{pid}, 0;
	}
	return;
}

1;
