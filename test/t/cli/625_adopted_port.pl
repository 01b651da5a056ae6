# An adopted standby does not open the leader's port for metrics without what protects it there.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1);
my $web = '127.0.0.1:' . HaOps::free_port();

sub run { return $cluster->run_ok('pg_haops', @_, '--data', $cluster->data('n1')) }

run(qw(status --wait 60));
$cluster->run_ok('sed', '-i', "1i pg_haops.$_", $cluster->data('n1') . '/postgresql.conf')
  for "web_address = '$web'", "web_parts = 'health'";
$cluster->sql('n1', 'SELECT pg_reload_conf()');
$cluster->stop('n2');
run(qw(leave --member n2));
like(join(' ', $cluster->run(qw(pg_haops join --adopt --name n2 --data), $cluster->data('n2'),
			'--key', $cluster->key, '--through', $cluster->place('n1', 'peer'),
			'--address', $cluster->place('n2', 'port') =~ s/0\.1:/0.21:/r, '--peer', $cluster->place('n2', 'peer'))),
	qr/^0 .*health checks and metrics are NOT enabled; set pg_haops.web_parts/s, 'it says what is missing');
unlike(($cluster->run('postgres', '-D', $cluster->data('n2'), '-C', 'pg_haops.web_address'))[1], qr/127/,
	'and has no such port');

undef $cluster;
done_testing();
