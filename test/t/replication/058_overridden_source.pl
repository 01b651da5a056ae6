# R13: tools append restore_command and primary_conninfo to the configuration, where they count more than the lines of
# pg_haops. Recovery gets its WAL from where the cluster says all the same: such standbys vote, lead and follow.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3, sync => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 100ms\n");
my $asked = $cluster->dir . '/archive-was-asked';
my $port = $cluster->node('n1')->{port};

sub append
{
	my ($name, $file, $line) = @_;

	open(my $out, '>>', $cluster->data($name) . "/$file") or die $!;
	print $out "$line\n";
	close $out;
	return $cluster->sql($name, 'SELECT pg_reload_conf()');
}

$cluster->sql('n1', 'CREATE TABLE kept AS SELECT 1 AS i');
append('n2', 'postgresql.conf', "restore_command = 'touch $asked; false'");
append('n3', 'postgresql.auto.conf', "restore_command = 'touch $asked; false'");
append($_, 'postgresql.auto.conf', "primary_conninfo = 'host=127.0.0.1 port=$port'\nprimary_slot_name = 'other'")
  for qw(n2 n3);
$cluster->stop('n3');
$cluster->start('n3');
$cluster->until_streaming($_, 'n1', 15) for qw(n2 n3);
$cluster->until_synchronous(qw(n2 n3));
pass('they follow the leader, also after a restart');

$cluster->pass_time(6);    # for which a setting may differ from what was ordered
$cluster->power_off('n1');
my $leader = $cluster->until_writable(15, qw(n2 n3));
is($cluster->sql($leader, 'SELECT i FROM kept'), 1, 'one of them takes over');
$cluster->until_streaming($leader eq 'n2' ? 'n3' : 'n2', $leader, 15);
ok(!-e $asked, 'the other one follows it, and nobody has asked the archive');

append($leader, 'postgresql.conf', "synchronous_standby_names = 'other'");
my @status = ('pg_haops', 'status', '--data', $cluster->data($leader));
ok($cluster->until_true(sub { ($cluster->run(@status))[1] =~ /^$leader: settings overridden/m }, 'status tells'),
	'status names a leader whose commits wait for a stranger');

undef $cluster;
done_testing();
