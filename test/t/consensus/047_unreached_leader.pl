# S97: the leader's machine gets another address. It keeps its lease by the connections that it opens, and no standby
# can get WAL. That does not heal by itself (limits.md); status names the way out.
use strict;
use warnings;
use Test::More;
use HaNet;
use HaOps;

my $hindrance = HaNet::own();
plan skip_all => "no network namespaces: $hindrance" if $hindrance;

package Apart;
our @ISA = ('HaOps');

sub host { my ($self, $name) = @_; return ($name =~ /^w/ ? '10.9.9.' : '10.9.0.') . substr($name, 1) }

package main;

sub address { return system('ip', 'addr', $_[0], Apart->host($_[1]) . '/32', 'dev', 'lo') == 0 || die 'ip' }

address('add', $_) for 'n1', 'n2', 'w1';
my $cluster = Apart->new(nodes => 2, witnesses => 1, sync => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\nwal_sender_timeout = 5s");

$cluster->sql('n1', $_) for 'CREATE EXTENSION pg_haops', 'SELECT haops.set_sync(1, 1)', 'CREATE TABLE t AS SELECT 1';
address('del', 'n1');
my $told = qr/^the leader n1 cannot be reached at 10\.9\.0\.1.*\n.*\n  -> or stop that server/m;
my $status = sub { return ($cluster->run('pg_haops', 'status', '--data', $cluster->data('n2')))[1] };
ok($cluster->until_true(sub { $status->() =~ $told }, 'status tells'), 'status does not call it lost');
$cluster->stop('n1');
is($cluster->until_true(sub { $cluster->sql('n2', 'SELECT NOT pg_is_in_recovery()') eq 't' }, 'n2 is promoted') &&
	  $cluster->sql('n2', 'TABLE t'), '1', 'when it is stopped the standby takes over, with all rows');

undef $cluster;
done_testing();
