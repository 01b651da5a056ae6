# R42: of two survivors, the one with less WAL is not forced while the other one runs.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 4, options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms");

sub force
{
	return $cluster->run('pg_haops', 'failover', '--force', '--yes-i-accept-loss', 'story', '--data',
		$cluster->data($_[0]));
}

$cluster->until_streaming($_, 'n1') for qw(n3 n4);
$cluster->stop('n4');
$cluster->sql('n1', 'CREATE TABLE t AS SELECT 1 AS i');
$cluster->until_true(sub { $cluster->sql_or_error('n3', 'TABLE t') }, 'n3 has the row');
$cluster->power_off($_) for qw(n2 n1);
$cluster->start('n4');
$cluster->pass_time(3);
like((force('n4'))[2], qr/n3 holds more WAL than this member\n.*run this command on that member/,
	'the other one is named');
$cluster->until_true(sub { (force('n3'))[0] == 0 }, 'which can be forced');
is($cluster->sql('n3', 'TABLE t'), 1, 'with the row');

undef $cluster;
done_testing();
