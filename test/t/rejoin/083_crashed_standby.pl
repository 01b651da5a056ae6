# A standby that has crashed is ahead of the new leader, and is to be rewound. Before that the new leader is lost and
# the old one comes back. The standby has written no WAL of its own meanwhile: it follows.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(lossy => 1,
	nodes => 3, witnesses => 2, sync => 2, options => "pg_haops.election_timeout = 1s\n"
	  . "pg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 100ms\nwal_sender_timeout = 0\nautovacuum = off");
my $old = $cluster->until_writable;
my ($ahead, $new) = $cluster->others($old);
my $behind = 'SELECT pg_current_wal_flush_lsn() - sent_lsn FROM pg_stat_replication WHERE application_name =';
my @stopped;

sub stop_sending
{
	my ($name) = @_;

	push @stopped, $cluster->sql($old, "SELECT pid FROM pg_stat_replication WHERE application_name = '$name'");
	kill 'STOP', $stopped[-1];
	return;
}

sub off
{
	my ($name, @more) = @_;

	kill 'KILL', $cluster->pids($name), @more;
	$cluster->until_true(sub { !$cluster->postmaster($name) }, "$name is gone");
	return;
}

sub is_primary { return ($cluster->sql_or_error($_[0], 'SELECT pg_is_in_recovery()') // '') eq 'f' }

$cluster->until_streaming($_, $old) for $ahead, $new;
$cluster->sql($old, $_) for 'CREATE EXTENSION pg_haops', 'CREATE TABLE t (i int)', 'SELECT haops.set_sync(2, 2)';
$cluster->sql($old, 'INSERT INTO t VALUES (1)');
stop_sending($new);
my @clients = ($cluster->client($old, 'INSERT INTO t VALUES (2)'));
$cluster->until_true(sub { $cluster->sql($old, "$behind '$new'") > 0 }, "$ahead is ahead of $new");
$cluster->sql($old, 'CHECKPOINT');
$cluster->until_true(sub { $cluster->sql($old, "$behind '$ahead'") eq '0' }, "$ahead has the checkpoint");
$cluster->sql($ahead, 'CHECKPOINT');
stop_sending($ahead);
push @clients, $cluster->client($old, 'INSERT INTO t SELECT generate_series(100, 1000)');
$cluster->until_true(sub { $cluster->sql($old, "$behind '$ahead'") > 20000 }, "$old is ahead of both");
off($ahead);
off($old, @stopped);
eval { $_->{run}->finish } for @clients;
$cluster->until_true(sub { is_primary($new) }, "$new leads");

my $rejoin = $cluster->spawn('rejoin', 'pg_haops', 'rejoin', '--data', $cluster->data($ahead));
$cluster->until_logged('rejoin', qr/rewinding to/);
off($new);
$cluster->begin_start($old);
$cluster->until_true(sub { !$cluster->lives($rejoin) }, 'the rewind is given up', 60);
$cluster->until_true(sub { is_primary($old) }, 'the old leader is back');
$cluster->start($ahead);
$cluster->sql($old, 'SELECT haops.set_sync(1, 1)');
is($cluster->until_writable(30, $old), $old, 'with the standby it takes writes');
$cluster->stop($ahead);
$cluster->start($ahead);
$cluster->until_streaming($ahead, $old);
pass('and the standby follows after a restart, too');

undef $cluster;
done_testing();
