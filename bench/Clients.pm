#
# Clients.pm: applications with the drivers that people use, and a load beside them. Each application writes a row every
# 10 ms, connects anew after an error, and tells its acknowledgements as bench/prober.c does.
#
package Clients;

use strict;
use warnings;
use Bench qw(run_ok);
use Prober;

our @KINDS = qw(libpq pgjdbc node pgbouncer);
our @PROXIES = qw(haproxy pooled);	# these need the health checks

my $place = $ENV{PLACE};
my @pids;	# a negative one is a group
END { kill 'KILL', @pids if @pids }

sub write_file
{
	my ($path, $text) = @_;

	open(my $handle, '>', $path) or die "bench: $path: $!\n";
	print $handle $text;
	close($handle);
	return $path;
}

# Runs it where clients are, until the end.
sub spawn
{
	my ($cluster, $name, @command) = @_;
	my $pid = fork() // die "bench: fork: $!\n";

	return push @pids, -$pid if $pid;
	setpgrp();
	open(STDOUT, '>>', "$cluster->{work}/$name.log");
	open(STDERR, '>&', \*STDOUT);
	exec($cluster->outside(@command)) or POSIX::_exit(1);
}

sub conninfo
{
	my @nodes = @_;
	return 'host=' . join(',', map { $_->{host} } @nodes) . ' port=' . join(',', map { $_->{sql_port} } @nodes) .
		' user=postgres dbname=postgres target_session_attrs=read-write connect_timeout=2';
}

# PgBouncer does not look for a leader, and greets all clients as its first server has greeted it, which misleads
# target_session_attrs. So there is one for each node, and the application goes to the next after an error.
sub start_pgbouncer
{
	my ($cluster, $node) = @_;
	my $port = $node->{sql_port} + 40;
	my $file = write_file("$cluster->{work}/pgbouncer-$node->{name}.ini", <<~"END");
		[databases]
		postgres = host=$node->{host} port=$node->{sql_port} user=postgres
		[pgbouncer]
		listen_addr = 127.0.0.1
		listen_port = $port
		unix_socket_dir =
		auth_type = any
		pool_mode = transaction
		server_login_retry = 0.1
		query_wait_timeout = 0.2
		client_login_timeout = 0.5
		END

	spawn($cluster, 'pgbouncer', '/usr/sbin/pgbouncer', $> == 0 ? ('-u', $ENV{SERVER_USER}) : (), $file);
	return "host=127.0.0.1 port=$port user=postgres dbname=postgres";
}

# With the configuration of docs/monitoring.md. Returns what looks like a node.
sub start_haproxy
{
	my ($cluster) = @_;
	my $port = $cluster->{port} + 20;

	return $cluster->{haproxy} if $cluster->{haproxy};
	open(my $page, '<', 'docs/monitoring.md') or die "bench: docs/monitoring.md: $!\n";
	my ($text) = join('', <$page>) =~ /```haproxy\n(.*?)^    server /ms;
	$text =~ s/10\.0\.0\.9:5000/127.0.0.1:$port/;
	$text .= "    server $_->{name} $_->{host}:$_->{sql_port} port ${\ $cluster->web_port($_)}\n" for $cluster->nodes;
	spawn($cluster, 'haproxy', '/usr/sbin/haproxy', '-db', '-f',
		write_file("$cluster->{work}/haproxy.cfg", "global\n    maxconn 50\n$text"));
	return $cluster->{haproxy} = { name => 'haproxy', host => '127.0.0.1', sql_port => $port };
}

sub command
{
	my ($cluster, $kind) = @_;
	my @nodes = $cluster->nodes;
	my @servers = map { "$_->{host}:$_->{sql_port}" } @nodes;
	my @task = ($kind,
		"INSERT INTO haops_bench VALUES ('$kind', \$1) RETURNING 'n' || inet_server_port() - $cluster->{port} AS node");

	return ("$place/libpq", @task, conninfo(@nodes)) if $kind eq 'libpq';
	return ("$place/libpq", @task, conninfo(start_haproxy($cluster))) if $kind eq 'haproxy';
	return ("$place/libpq", @task, start_pgbouncer($cluster, start_haproxy($cluster))) if $kind eq 'pooled';
	return ("$place/libpq", @task, map { start_pgbouncer($cluster, $_) } @nodes) if $kind eq 'pgbouncer';
	return (qw(java -XX:TieredStopAtLevel=1 -cp /usr/share/java/postgresql.jar bench/clients/Jdbc.java), @task,
		'jdbc:postgresql://' . join(',', @servers) . '/postgres?user=postgres&targetServerType=primary' .
			'&socketTimeout=1&connectTimeout=1&sslResponseTimeout=500&hostRecheckSeconds=0') if $kind eq 'pgjdbc';
	run_ok("$cluster->{work}/node.log", qw(npm install --ignore-scripts --prefix), $place, 'pg@8');
	return ('env', "NODE_PATH=$place/node_modules", qw(node bench/clients/pool.js), @task, @servers);
}

# Starts one of @KINDS or @PROXIES. Returns a Prober that reads it.
sub start
{
	my ($cluster, $kind) = @_;
	my @logged = ('sh', '-c', 'exec "$@" 2>>"$0"', "$cluster->{work}/$kind.log");
	my $client = Prober->new(command => [ $cluster->outside(@logged, command($cluster, $kind)) ]);

	push @pids, $client->{pid};
	return $client;
}

# pgbench on whoever leads: its own script, wide updates that keep autovacuum busy; and a reader on every node.
sub start_load
{
	my ($cluster) = @_;
	my ($pgbench, $leader) = ("$ENV{BIN}/pgbench", conninfo($cluster->nodes));
	my @again = ($^X, '-e', 'select(undef, undef, undef, 0.1) while system @ARGV', $pgbench, qw(-n -T 86400));
	my $wide = write_file("$cluster->{work}/wide.sql", "\\set i random(1, 2000)\n" .
			"UPDATE wide SET filler = repeat(repeat(md5(random()::text), 15), 15) WHERE i BETWEEN :i AND :i + 15\n");

	run_ok("$cluster->{work}/load.log", $cluster->outside($pgbench, qw(-i -q -s 2), $leader));
	$cluster->sql($cluster->leader, 'CREATE TABLE wide (i int PRIMARY KEY, filler text);
		ALTER TABLE wide ALTER filler SET STORAGE PLAIN');
	for my $node ($cluster->nodes)
	{
		$cluster->sql($node, $_) for 'ALTER SYSTEM SET autovacuum_naptime = 2', "ALTER SYSTEM SET max_wal_size = '2GB'",
			'SELECT pg_reload_conf()';
		spawn($cluster, 'load', @again, qw(-S -R 100), $cluster->conninfo($node));
	}
	spawn($cluster, 'load', @again, qw(-c 2 -R 100), $leader);
	spawn($cluster, 'load', @again, qw(-R 400 -f), $wide, $leader);
	return;
}

# Before each run: autovacuum does not keep up, and the table would fill any disk.
sub renew_load
{
	my ($cluster, $leader) = @_;
	return $cluster->sql($leader, 'TRUNCATE wide; INSERT INTO wide SELECT generate_series(1, 2015)');
}

1;
