# Doctor names the mistakes in a pooler's files, no pooler is left with a standby, and an unwanted agent ends.
use strict;
use warnings;
use Test::More;
use HaOps;
use HaPooler;
use HaPoolerLoad;
use HaSession;

my $c = HaOps->new(nodes => 3, sync => 1);
my ($plain, $mixed) = my @poolers =
  HaPoolerLoad::prepare($c, {}, { others => 'other = host=127.0.0.1 port=' . HaOps::free_port() });

sub leader { return $c->until_true(sub { $c->leader }, 'somebody leads') }
sub program { my ($verb, @words) = @_; return ('pg_haops', $verb, '--data', $c->data(leader()), @words) }
sub doctor { return ($c->run(program('doctor')))[1] }
sub agent_of { my ($name) = @_; return (HaPoolerLoad::agent($c, $name) =~ /^(\d+)/)[0] }

sub read_file
{
	my ($pooler, $name) = @_;

	open(my $file, '<', "$pooler->{dir}/$name") or die "$name: $!";
	my $text = join('', <$file>);
	close $file;
	return $text;
}

# The result is the commands that a pooler has logged, in their order.
sub commands { my ($number) = @_; return join(' ', $c->log_of("pooler$number") =~ /LOG (PAUSE|RELOAD|RESUME) /g) }

# Both poolers stand still from their pause until the cluster has given up on them, or until just before that.
for my $sign ('could not be ended on', 'accepts writes as the leader')
{
	subtest "poolers hang during the pause, until an event says: $sign" => sub {
		my $old = leader();
		my ($new) = $c->others($old);
		my $signs = sub { scalar(() = ($c->run('pg_haops', 'events', '--data', $c->data($new)))[1] =~ /$sign/g) };
		my $seen = $signs->();
		my @before = map { length commands($_) } 0, 1;
		my $since = sub { substr(commands($_[0]), $before[ $_[0] ]) };
		my $session = HaSession->new($c, $old, $plain->conninfo);

		$session->begin('BEGIN; INSERT INTO sale VALUES (0)');
		$session->answer;
		$c->spawn('command', program('switchover', '--to', $new));
		$c->until_true(sub { $since->(0) =~ /PAUSE/ && $since->(1) =~ /PAUSE/ }, 'the poolers are paused');
		kill 'STOP', map { $_->{pid} } @poolers;
		$c->until_true(sub { $signs->() > $seen }, 'the event is there');
		kill 'CONT', map { $_->{pid} } @poolers;
		for my $number (0, 1)
		{
			my @ask = ('psql', '-XAtq', '-d', $poolers[$number]->conninfo, '-c', 'SELECT inet_server_port()');

			is(($c->run(@ask))[1], $c->node($new)->{port} . "\n", 'a client that waits reaches the new leader');
			like($since->($number), qr/^\s*(?:PAUSE )+(?:RELOAD )+RESUME/, 'the reload comes before the resume');
		}
		$c->until_ready($new);
	};
}

subtest 'a file that the pooler does not include' => sub {
	my $main = read_file($plain, 'pgbouncer.ini');
	my $warning = qr/pooler \Q${\ $plain->name}\E does not include file .*\n.*%include/;

	$plain->write_file('between.ini', "%include $plain->{dir}/leader.ini\n");
	$plain->write_file('pgbouncer.ini', $main =~ s/leader[.]ini/between.ini/r);
	is(scalar(() = doctor() =~ /leads to the leader, and can be paused/g), 2, 'a nested include is good');
	$plain->write_file('between.ini', read_file($plain, 'leader.ini'));
	like(doctor(), $warning, 'doctor warns beforehand');
	$plain->write_file('between.ini', 'postgres = host=127.0.0.1 port=' . $c->node(($c->others(leader()))[0])->{port});
	$plain->console('RELOAD');
	like(doctor(), qr/none of its databases points at .*\n.*%include/, 'the hint for a pooler on a standby fits');
	$plain->write_file('pgbouncer.ini', $main);
	$plain->console('RELOAD');
};

subtest 'entries that name no member' => sub {
	my $entries = read_file($plain, 'leader.ini');
	my $port = $c->node(leader())->{port};

	$plain->write_file('leader.ini',
		"${entries}sock = host=$plain->{dir} port=$port\nnamed = host=localhost port=$port\nbare = port=$port\n");
	like(doctor(), qr/will not follow the leader: "sock", "named", "bare" in file/, 'doctor names them');
	$plain->write_file('leader.ini', $entries);
};

subtest "the leader's address changes" => sub {
	my $old = leader();
	my @agents = map { agent_of($_) } $c->names;

	$c->run_ok(program('stop', '--all'));
	kill 'KILL', @agents;
	open(my $conf, '>>', $c->data($old) . '/postgresql.conf') or die $!;
	print $conf "listen_addresses = '127.0.0.1, 127.0.0.21'\n";
	close $conf;
	$c->run_ok('pg_haops', 'address', '--data', $c->data($_), '--member', "$old=127.0.0.21") for $c->names;
	$c->begin_start($_) for $c->names;
	$c->until_writable;
	for my $pooler (@poolers)
	{
		my $follows = sub {
			my $leader = leader();
			my $place = ($leader eq $old ? '127.0.0.21' : '127.0.0.1') . ' ' . $c->node($leader)->{port};

			return "@{ $pooler->database('postgres') }{qw(host port)}" eq $place;
		};

		ok($c->until_true($follows, 'the pooler points at the leader'), 'the pooler follows');
	}
	$c->until_ready(leader());
};

subtest 'the agent of a stopped server' => sub {
	my ($name) = $c->others(leader());
	my $agent = agent_of($name);
	my $setting = join(', ', map { $_->entry } @poolers);

	$c->stop($name);
	$c->run_ok(program('config', 'reset', 'pg_haops.poolers', '--force'));
	ok($c->until_true(sub { !$c->lives($agent) }, 'the agent has ended'), 'it ends with the setting');
	$c->start($name);
	$c->until_ready(leader());
	$c->run_ok(program('config', 'set', "pg_haops.poolers=$setting"));
	$c->until_true(sub { HaPoolerLoad::agent($c, $name) }, 'there is an agent again');
	$agent = agent_of($name);
	$c->stop($name);
	$c->run_ok(program('leave', '--member', $name));
	ok($c->until_true(sub { !$c->lives($agent) }, 'the agent has ended'), 'it ends when its member has left');
};

done_testing();
