# A leader on which every login fails switches over, but only to a standby on which logins work.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.stall_limit = 5s");
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);

sub status { return join ' ', $cluster->run('pg_haops', 'status', '--events', '--data', $cluster->data($standby)) }

# Every new backend reads this file.
sub map_file { return $cluster->data($_[0]) . '/global/pg_filenode.map' }

$cluster->run_ok('pg_haops', 'status', '--wait', 60, '--data', $cluster->data($leader));
$cluster->sql($leader, 'CREATE TABLE t AS SELECT generate_series(1, 1000)');
rename(map_file($_), map_file($_) . '.away') or die $! for $standby, $leader;
is($cluster->sql_or_error($leader, 'SELECT 1'), undef, 'logins fail');
$cluster->until_true(sub { status() =~ /no standby takes over/ }, 'the leader reports the fault', 30);
like(status(), qr/^$_: logins fail/m, "status names the fault of $_") for $leader, $standby;
unlike(status(), qr/a switchover begins/, 'no switchover while both have it');

rename(map_file($standby) . '.away', map_file($standby)) or die $!;
is($cluster->until_writable(30, $standby), $standby, 'the repaired standby takes over');
is($cluster->sql($standby, 'SELECT count(*) FROM t'), 1000, 'with all rows');
like(status(), qr/the leader resigns: logins fail/, 'the events say why');

undef $cluster;
done_testing();
