# A pause of the poolers always ends, is bounded, and harms nothing that is not the cluster's.
use strict;
use warnings;
use Test::More;
use HaPooler;
use HaPoolerLoad;
use HaSession;
use HaWeb;

my $c = HaWeb->new(nodes => 3, sync => 1, options => 'pg_haops.stall_limit = 5s');
my $elsewhere = HaOps::free_port();
my $proxy_port = HaOps::free_port();
my $n3_port = $c->node('n3')->{port};

open(my $page, '<', 'docs/monitoring.md') or die $!;
my ($haproxy) = join('', <$page>) =~ /```haproxy\n(.*?)^    server /ms;
close $page;
$haproxy =~ s/10\.0\.0\.9:5000/127.0.0.1:$proxy_port/;
$haproxy .= "    server $_ 127.0.0.1:@{[ join ' port ', @{ $c->node($_) }{qw(port web)} ]}\n" for $c->names;
open(my $conf, '>', $c->dir . '/haproxy.cfg') or die $!;
print $conf "global\n    maxconn 100\n$haproxy";
close $conf;
my $proxy = $c->spawn('haproxy', '/usr/sbin/haproxy', '-db', '-f', $c->dir . '/haproxy.cfg');
END { kill 'KILL', $proxy if $proxy }

my ($plain, $mixed, $proxied) = my @poolers = HaPoolerLoad::prepare($c, {},
	{ databases => [ 'postgres', 'Shop-2.a', 'manual' ],
		others => "other = host=127.0.0.1 port=$elsewhere\nfixed = host=127.0.0.1 port=$n3_port dbname=postgres" },
	{ via => 1, server => "127.0.0.1:$proxy_port" });

sub leader { return $c->until_true(sub { $c->leader }, 'somebody leads') }
sub program { my ($verb, @words) = @_; return ('pg_haops', $verb, '--data', $c->data(leader()), @words) }
sub events { return $c->until_true(sub { ($c->run(program('events', '--json')))[1] }, 'the leader answers') }
sub count_events { my ($pattern) = @_; return scalar(() = events() =~ /$pattern/g) }
sub pauses { my ($number) = @_; return scalar(() = $c->log_of("pooler$number") =~ /PAUSE .*command/g) }

sub await_event
{
	my ($pattern, $before) = @_;
	return $c->until_true(sub { count_events($pattern) > ($before // 0) }, "there is an event $pattern");
}

sub write_through
{
	my ($pooler) = @_;
	my @write = ('psql', '-XAtq', '-d', $pooler->conninfo, '-c', 'INSERT INTO sale VALUES (0) RETURNING 1');

	return $c->until_true(sub { ($c->run(@write))[1] }, 'a client writes through ' . $pooler->name);
}

# This function returns when the switchover waits for a transaction, with that session and the command's process.
sub begin_held_switchover
{
	my $session = HaSession->new($c, $c->leader, $plain->conninfo);
	my @before = map { pauses($_) } 0, 1;

	$session->begin('BEGIN; INSERT INTO sale VALUES (0)');
	$session->answer;
	my $command = $c->spawn('command', program('switchover'));
	$c->until_true(sub { pauses(0) > $before[0] && pauses(1) > $before[1] + 1 }, 'the poolers are paused');
	return ($session, $command);
}

sub agent_of { my ($name) = @_; return (HaPoolerLoad::agent($c, $name) =~ /^(\d+)/)[0] }
sub settle { return $c->until_ready(leader()) }

write_through($proxied);
$mixed->console('PAUSE manual');
chmod(0640, "$plain->{dir}/leader.ini");

subtest 'a rolling restart' => sub {
	my $load = HaPoolerLoad->start($c, @poolers);

	is(scalar(() = $c->run_ok(program('doctor')) =~ /leads to the leader, and can be paused/g), 3, 'doctor is content');
	$c->run_ok(program('restart', '--rolling'));
	is($load->finish, '', 'no client fails, also behind HAProxy');
	my $port = $c->node($c->leader)->{port};
	is_deeply([ map { "@{ $mixed->database($_) }{qw(port paused)}" } qw(postgres Shop-2.a manual other fixed) ],
		[ "$port 0", "$port 0", "$port 1", "$elsewhere 0", "$n3_port 0" ],
		'the databases of the file follow, and the one that was paused before stays so');
	unlike($c->log_of('pooler1'), qr/PAUSE (?:'other' )?command/, "another cluster's database is never paused");
	is((stat "$plain->{dir}/leader.ini")[2] & oct(777), oct(640), 'the file keeps its mode');
	is(count_events(qr/has failed|not end as planned/), 0, 'there is no warning');
	settle();
};

subtest 'bad input' => sub {
	my ($leader, $paused) = ($c->leader, pauses(0));

	$proxied->set_password('wrong');
	for my $command ([ 'restart', '--rolling' ], [ 'switchover', '--dry-run' ], ['switchover'])
	{
		like(($c->run(program(@$command)))[2], qr/cannot use pooler \Q${\ $proxied->name}\E: .*authentication failed/,
			"@$command refuses a wrong password");
	}
	$c->sql_or_error(($c->others($leader))[0], 'SELECT haops.switchover()');
	like($c->{error}, qr/cannot use pooler/, 'so does SQL');
	like(($c->run(program('doctor')))[1], qr/cannot use pooler/, 'doctor names it');
	$proxied->set_password('secret');
	chmod(0440, "$plain->{dir}/leader.ini");
	like(($c->run(program('switchover')))[2], qr/could not open file .*leader[.]ini/, 'a read-only file is refused');
	chmod(0640, "$plain->{dir}/leader.ini");
	isnt(($c->run(program('switchover', '--to', 'nobody')))[0], 0, 'an unknown target is refused');
	is($c->leader . ' ' . pauses(0), "$leader $paused", 'nothing was paused or moved');
	$c->sql_or_error($leader, "ALTER SYSTEM SET pg_haops.poolers = 'host=a password=hidden via=b'");
	like($c->{error}, qr/pooler 1: a password is not allowed here/, 'the setting takes no password');
};

subtest 'a long transaction, and a killed command' => sub {
	my $old = $c->leader;
	my ($session, $command) = begin_held_switchover();

	kill 'KILL', $command;
	await_event(qr/pooler \Q${\ $plain->name}\E still had open transactions/);
	write_through($_) for @poolers;
	isnt($c->leader, $old, 'the switchover takes place, and the poolers are resumed');
	settle();
};

subtest 'a pooler that is paused by hand, and one that hangs' => sub {
	$plain->console('PAUSE');
	kill 'STOP', $proxied->{pid};
	$c->run_ok(program('switchover'));
	await_event(qr/pooler \Q${\ $proxied->name}\E has failed/);
	kill 'CONT', $proxied->{pid};
	write_through($mixed);
	settle();
	ok(defined $plain->console('RESUME'), 'the pause by hand is kept');
	write_through($_) for @poolers;
};

subtest 'a pooler hangs during its pause' => sub {
	my ($session) = begin_held_switchover();

	kill 'STOP', $mixed->{pid};
	await_event(qr/could not be ended on \Q${\ $mixed->name}\E/);
	kill 'CONT', $mixed->{pid};
	ok(await_event(qr/is now over on \Q${\ $mixed->name}\E/), 'it is resumed when it is back');
	write_through($_) for @poolers;
	settle();
};

for my $victim ('agent', 'server', 'machine')
{
	subtest "the $victim is killed during the pause" => sub {
		my $old = $c->leader;
		my $overdue = count_events(qr/did not end as planned/);
		my @pids = ($victim eq 'server' ? () : agent_of($old), $victim eq 'agent' ? () : $c->pids($old));
		my ($session) = begin_held_switchover();

		kill 'KILL', @pids;
		undef $session;
		write_through($_) for @poolers;
		await_event(qr/did not end as planned/, $overdue) if $victim ne 'server';

		# An agent that is started again pauses once more for the same switchover.
		$c->until_true(sub { $mixed->database('Shop-2.a')->{paused} eq '0' }, 'our pause has ended');
		is($mixed->database('manual')->{paused}, 1, 'only our pause has ended');
		$c->start($old);
		settle();
	};
}

subtest 'the automatic switchover' => sub {
	my $old = $c->leader;
	my $map = $c->data($old) . '/global/pg_filenode.map';
	my $paused = pauses(0);

	$proxied->set_password('wrong');
	rename($map, "$map.away") or die $!;
	$c->run(qw(psql -X postgres -c SELECT -h), $c->dir, '-p', $c->node($old)->{port});    # A failed login reveals it.
	$c->until_writable(undef, $c->others($old));
	rename("$map.away", $map) or die $!;
	write_through($plain);
	is(pauses(0), $paused + 1, 'it pauses the poolers, and a wrong password does not prevent it');
	$proxied->set_password('secret');
	$c->start($old);
	settle();
};

subtest 'the agents end' => sub {
	my @agents = map { agent_of($_) } $c->names;

	$c->run_ok(program('config', 'set', 'pg_haops.poolers='));
	ok($c->until_true(sub { !grep { $c->lives($_) } @agents }, 'the agents have ended'), 'with the setting');
};

done_testing();
