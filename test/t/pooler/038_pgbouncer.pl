# Clients behind PgBouncer see no error in a switchover, and the poolers follow a failover.
use strict;
use warnings;
use Test::More;
use HaOps;
use HaPooler;
use HaPoolerLoad;

my $c = HaOps->new(nodes => 3, sync => 1);
my @poolers = HaPoolerLoad::prepare($c, {}, { databases => ['*'] });

sub switch_under_load
{
	my ($what, $action) = @_;
	my $old = $c->leader;
	my $load = HaPoolerLoad->start($c, @poolers);

	$action->($old);
	$c->until_true(sub { $c->leader !~ /^(?:$old)?$/ }, 'another member leads');
	is($load->finish, '', "$what: no client fails");
	$c->until_ready($c->leader);
	return;
}

switch_under_load('the command', sub { $c->run_ok('pg_haops', 'switchover', '--data', $c->data($_[0])) });
switch_under_load('SQL on a standby', sub { $c->sql(($c->others($_[0]))[0], 'SELECT haops.switchover()') });

subtest 'a wrong password' => sub {
	my $leader = $c->leader;
	my $name = $poolers[1]->name;

	$poolers[1]->set_password('wrong');
	my ($status, $out, $err) = $c->run('pg_haops', 'switchover', '--data', $c->data($leader));
	is($status, 1, 'the switchover is refused');
	like($err, qr/cannot use pooler \Q$name\E: .*authentication failed/, 'the error names the pooler and the cause');
	is($c->leader, $leader, 'the leader stays');
	is(scalar(() = $c->log_of('pooler0') =~ /PAUSE command/g), 2, 'the other pooler was not paused');
	$poolers[1]->set_password('secret');
};

subtest 'a failover' => sub {
	my $old = $c->leader;

	$c->power_off($old);
	my $port = $c->node($c->until_writable(undef, $c->others($old)))->{port};
	for my $pooler (@poolers)
	{
		my @write = ('psql', '-XAtq', '-d', $pooler->conninfo, '-c',
			'INSERT INTO sale VALUES (0) RETURNING inet_server_port()');

		is($c->until_true(sub { ($c->run(@write))[1] }, 'a client writes'), "$port\n", 'the pooler follows');
	}
};

done_testing();
