# Failovers and switchovers, watched by a poller of /primary on all nodes; and HAProxy, with the configuration of
# docs/monitoring.md, moves writers to each new leader.
use strict;
use warnings;
use HaWeb;
use Test::More;

my $cluster = HaWeb->new(nodes => 3, sync => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms");
my $leader = $cluster->until_writable;
my $dir = $cluster->dir;
my ($haproxy) = grep { -x } '/usr/sbin/haproxy';
my %port = map { $_ => HaOps::free_port() } 5000, 5001;

sub through
{
	my ($port, $query) = @_;
	local @ENV{qw(PGUSER PGPASSWORD)} = qw(app secret);
	my ($status, $out) =
	  $cluster->run('psql', '-XAtq', '-d', "host=127.0.0.1 port=$port{$port} dbname=postgres connect_timeout=2", '-c',
		$query);
	return $status == 0 ? $out + 0 : 0;
}

if ($haproxy)
{
	open(my $page, '<', 'docs/monitoring.md') or die $!;
	my ($text) = join('', <$page>) =~ /```haproxy\n(.*?)```/s;
	$text =~ s/10\.0\.0\.9:(\d+)/127.0.0.1:$port{$1}/g;
	$text =~ s/10\.0\.0\.(\d):5432 port 8008/127.0.0.1:@{[ join ' port ', @{ $cluster->node("n$1") }{qw(port web)} ]}/g;
	open(my $conf, '>', "$dir/haproxy.cfg") or die $!;
	print $conf "global\n    maxconn 50\n$text";
	close $conf;
	$cluster->spawn('haproxy', $haproxy, '-db', '-f', "$dir/haproxy.cfg");
}

# A line for each round: the timelines of those that said yes.
my @places = map { $cluster->web($_) } $cluster->names;
my $poller = $cluster->spawn('poller', $^X, '-MIO::Socket::INET', '-e', <<'END', @places);
$| = 1;
$SIG{PIPE} = 'IGNORE';
while (select(undef, undef, undef, 0.005) >= 0)
{
	my @sockets = grep { $_ } map { IO::Socket::INET->new($_) } @ARGV;
	print $_ "GET /primary HTTP/1.0\r\n\r\n" for @sockets;
	print join(' ', map { join('', <$_>) =~ /^\S+ 200 .*"timeline": (\d+)/s } @sockets), "\n";
}
END

my @faults = (
	sub { $cluster->run_ok('pg_haops', 'switchover', '--data', $cluster->data($leader)); sub { } },
	sub { my $old = $leader; $cluster->power_off($old); sub { $cluster->start($old) } },
	sub { my $old = $leader; $cluster->freeze($old); sub { $cluster->thaw($old) } },
	sub { my $old = $leader; $cluster->stop($old); sub { $cluster->start($old) } });
my $runs = HaOps::amount(4, 200);

$cluster->sql($leader, "CREATE TABLE t (i int); CREATE USER app PASSWORD 'secret'; GRANT ALL ON t TO app");
for my $run (1 .. $runs)
{
	$cluster->run_ok('pg_haops', 'status', '--wait', 25, '--data', $cluster->data($leader));
	my $undo = $faults[ $run % @faults ]->();
	$leader = $cluster->until_writable(20, $cluster->others($leader));
	my $wanted = $cluster->node($leader)->{port};
	$cluster->until_true(sub { through(5000, 'INSERT INTO t VALUES (1) RETURNING inet_server_port()') == $wanted },
		'writers come to the new leader', 10) if $haproxy;
	$undo->();
	$cluster->until_streaming($_, $leader) for $cluster->others($leader);
}
kill 'KILL', $poller;

my @rounds = split /\n/, $cluster->log_of('poller');
my %seen = map { $_ => 1 } grep { length } @rounds;
cmp_ok(scalar keys %seen, '>', $runs / 2, 'the poller saw the leaders, in ' . @rounds . ' rounds');
is(scalar(grep { / / } @rounds), 0, "never two in one round, in $runs changes of the leader");
SKIP:
{
	skip 'no HAProxy', 2 if !$haproxy;
	cmp_ok($cluster->sql($leader, 'SELECT count(*) FROM t'), '>=', $runs, 'HAProxy moved the writers each time');
	ok($cluster->until_true(sub { through(5001, 'SELECT pg_is_in_recovery()::int') }, 'a standby'),
		'and readers to a standby');
}

undef $cluster;
done_testing();
