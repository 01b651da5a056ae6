#
# Shop.pm: what all modes of bench/incidents use: servers with the default rules and intervals, the database
# "shop" without the extension, clients that log in as ordinary roles, and the cards that the receiver got.
#
package Shop;

use strict;
use warnings;
use parent 'HaWeb';
use HaAlerts;
use HaBackup;
use IPC::Open3 qw(open3);
use JSON::PP ();
use List::Util qw(max);
use POSIX ();
use Time::HiRes qw(time);

our %VOLUME_MB;    # by node: each server that is listed has a tmpfs of its own under volume()

sub volume { return $_[0]->dir . '/volume' }

sub inside
{
	my ($self, $name, @command) = @_;

	return @command if $command[0] ne 'postgres' || !$VOLUME_MB{$name};
	mkdir $self->volume;
	return (qw(unshare --user --map-current-user --mount --keep-caps sh -c),
		"mount -t tmpfs -o size=$VOLUME_MB{$name}m,mode=700 none \"\$0\" && exec \"\$@\"", $self->volume, @command);
}

# Takes further lines of postgresql.conf. HaAlerts shortens the election, so the first two restore the defaults.
sub open_shop
{
	my ($class, $settings, %more) = @_;
	my $story = HaAlerts->new(class => $class, nodes => 3, default_rules => 1, channels => { ops => 'feishu' },
		%more,
		options => "pg_haops.election_timeout = 3s\npg_haops.heartbeat_interval = 500ms\nhot_standby_feedback = on\n"
		  . "shared_preload_libraries = 'pg_haops, pg_stat_statements'\n" . ($settings // ''));
	my $self = $story->cluster;

	$self->{receiver} = $story->receiver;
	for my $name ($self->names)
	{
		my $path = $self->data($name) . '/pg_hba.conf';

		HaBackup::write_file($path, "local shop all trust\n" . HaBackup::read_file($path));
		kill 'HUP', $self->postmaster($name);
	}
	$self->sql('n1', $_) for 'CREATE EXTENSION pg_stat_statements', 'CREATE ROLE deploy LOGIN',
	  'CREATE ROLE app LOGIN', 'CREATE ROLE analyst LOGIN', 'CREATE DATABASE shop OWNER deploy';
	$self->deploy('ALTER DEFAULT PRIVILEGES GRANT SELECT, INSERT, UPDATE, DELETE ON TABLES TO app',
		'ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO analyst',
		"CREATE TABLE customer (id int PRIMARY KEY, visits int NOT NULL, name text);
		INSERT INTO customer SELECT g, 0, md5(g::text) FROM generate_series(1, 50000) g; ANALYZE customer");
	return $self;
}

# The client connects to the first of these nodes that has the wanted role.
sub conninfo
{
	my ($self, %client) = @_;
	my @names = @{ $client{nodes} // [ $self->names ] };

	return join ' ', 'host=' . join(',', map { $self->dir } @names),
	  'port=' . join(',', map { $self->node($_)->{port} } @names), 'dbname=shop connect_timeout=5',
	  'user=' . ($client{user} // 'app'), "application_name=$client{name}",
	  'target_session_attrs=' . ($client{nodes} ? 'prefer-standby' : 'read-write');
}

# Runs statements as the owner of the tables.
sub deploy
{
	my ($self, @statements) = @_;

	return $self->run_ok(qw(psql -XAtq -v ON_ERROR_STOP=1 -d), $self->conninfo(name => 'migrate', user => 'deploy'),
		map { ('-c', $_) } @statements);
}

sub pause_until
{
	my ($at) = @_;

	Time::HiRes::sleep($at - time) while time < $at - 0.001;
	return;
}

# ---- Clients ----

# Returns false if the connection is lost.
sub exchange
{
	my ($psql, $statements) = @_;

	print { $psql->{in} } "$statements;\n\\echo answered\n" or return 0;
	while (my $line = readline $psql->{out})
	{
		return 1 if $line eq "answered\n";
	}
	return 0;
}

sub run_client
{
	my ($self, $parent, %client) = @_;
	my ($next, $psql) = ($client{from} // time);

	while (getppid() == $parent)
	{
		my $rate = ref $client{rate} ? $client{rate}->() : $client{rate};

		pause_until($next);
		$next = max($next, time - 1) + 1 / ($rate || 1);
		next if !$rate;
		if (!$psql)
		{
			$psql = { until => time + ($client{lifetime_s} // 86400) };
			$psql->{pid} = open3($psql->{in}, $psql->{out}, '>&STDERR', qw(psql -XAtq -v VERBOSITY=sqlstate -d),
				$self->conninfo(%client));
		}
		my $is_connected = exchange($psql, $client{statements}->());
		next if $is_connected && time < $psql->{until};
		close $psql->{in};
		waitpid $psql->{pid}, 0;
		undef $psql;
		$next = max($next, time + 0.5) if !$is_connected;
	}
	return;
}

# The function runs in a child, and gets the pid of the parent, with which it has to end.
sub fork_client
{
	my ($self, $run) = @_;
	my ($parent, $seed) = ($$, int rand 2**31);
	my $pid = fork() // die "bench: fork: $!\n";

	if ($pid == 0)
	{
		local $SIG{PIPE} = 'IGNORE';
		POSIX::setsid();
		srand $seed;
		open(STDERR, '>>', $self->dir . '/clients.log') or POSIX::_exit(1);
		eval { $run->($parent); 1 } or print STDERR "ERROR:  $@";
		POSIX::_exit(0);
	}
	$self->{children}{$pid} = $self->{clients}{$pid} = 1;
	return $pid;
}

# Calls a function so many times a second, or as often as it can. Returns the pid of the client that does it.
sub start_loop
{
	my ($self, $rate, $action) = @_;

	return $self->fork_client(sub {
		for (my $next = time; getppid() == $_[0]; $next = max($next + 1 / $rate, time))
		{
			pause_until($next);
			$action->();
		}
	});
}

# Starts a client with one connection, which it opens again after a failure or after lifetime_s. Returns its pid.
# name: the application; user; nodes: it reads on these standbys; from: the time of its first turn;
# rate: turns a second, or a function that returns them; statements: a function that returns those of one turn.
sub start_client
{
	my ($self, %client) = @_;
	return $self->fork_client(sub { $self->run_client($_[0], %client) });
}

# Starts a pool of mostly idle connections. Returns its pid.
sub start_pool
{
	my ($self, $name, $size) = @_;
	my $script = $self->dir . "/$name.sql";

	HaBackup::write_file($script,
		"\\set id random(1, 50000)\nSELECT visits FROM customer WHERE id = :id;\n\\sleep 9 s\n") if !-e $script;
	my $pid = $self->spawn($name, qw(pgbench -n -T 86400 -c), $size, '-f', $script, $self->conninfo(name => $name));
	$self->{clients}{$pid} = 1;
	return $pid;
}

# Each client leads a process group, which includes its psql.
sub stop_clients
{
	my ($self, @pids) = @_;

	kill 'TERM', -$_ for grep { delete $self->{clients}{$_} && $self->lives($_) } @pids;
	return;
}

sub end
{
	my ($self) = @_;

	$self->stop_clients(keys %{ $self->{clients} // {} }) if $self->{maker} == $$;
	return $self->SUPER::end;
}

# Returns how often the clients got each SQLSTATE.
sub client_errors
{
	my ($self) = @_;
	my %count;

	$count{$_}++ for $self->log_of('clients') =~ /ERROR:  (.*)/g;
	return %count;
}

# ---- Cards ----

# Returns each notification that the receiver has taken: at, text and place (0 = first) of its message, and the rule,
# kind and subject that the leader has for its id. The rule of an event of the cluster is "event".
sub cards
{
	my ($self) = @_;
	my @messages = $self->{receiver}->taken('feishu');
	my $leader = $self->names > 1 ? $self->likely_leader : 'n1';
	my %known = map { $_->{id} => $_ } @{ JSON::PP::decode_json($self->sql($leader,
		"SELECT coalesce(jsonb_agg(n), '[]') FROM (SELECT alert_id || '-' || transition AS id, rule, kind,
			content ->> 'number' AS number, content ->> 'repair' AS repair,
			concat_ws(' ', rule, labels, summary) AS subject
		FROM haops.alert_notification JOIN haops.alert_history USING (alert_id)) n")) };
	my @cards;

	for my $message (grep { $_->{title} !~ /was repaired/ } @messages)
	{
		my @ids = @{ $message->{ids} } ? @{ $message->{ids} } : '';

		# An asynchronous failover can lose the row of a notification that was sent.
		my $rule = ($message->{text} =~ /^(\w+), id /m)[0] // 'event';
		push @cards, map { +{ rule => $rule, kind => '', subject => '', %{ $known{ $ids[$_] } // {} }, place => $_,
			others => $#ids, at => $message->{wall_s}, title => $message->{title}, text => $message->{text} } }
		  0 .. $#ids;
	}
	$_->{text} .= $self->{fixed}{ $_->{id} // '' } // '' for @cards;
	return @cards;
}

# Runs the repair of a card, if it has one, and returns how that has ended. What the command has printed then counts as
# part of the card.
sub fix
{
	my ($self, $card) = @_;
	local $HaOps::DEADLINE = 300;

	return '' if !$card || !$card->{repair};
	my ($status, @said) = $self->run(qw(pg_haops fix --yes --data), $self->data('n1'), $card->{number});
	$self->{fixed}{ $card->{id} } = "\n" . join '', @said;
	return $status == 0 ? $card->{repair} : 'FAILED';
}

sub verdict
{
	my ($incident, @cards) = @_;

	return 'MISSING' if !@cards;
	return 'DOUBLED: ' . join(', ', map { "$_->{rule} $_->{kind}" } @cards) if @cards > 1;
	my @lacking = grep { $cards[0]{text} !~ $incident->{names}{$_} } sort keys %{ $incident->{names} };
	return (@lacking ? 'LACKS: ' . join(', ', @lacking) : 'ok') . ($cards[0]{others} ? ' (shares its message)' : '');
}

sub print_card
{
	my ($card, $began, $with_text) = @_;

	printf "%+6.0f s  %s %s: %s\n", $card->{at} - $began, @$card{qw(rule kind)},
	  $card->{place} ? 'in the same message' : $card->{title};
	print $card->{text} =~ s/^/          | /mgr, "\n" if $with_text && !$card->{place};
	return;
}

1;
