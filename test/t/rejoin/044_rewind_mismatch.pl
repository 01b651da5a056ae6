# E31, E39: what would break a rewound member costs it a clone instead.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(lossy => 1, nodes => 2, witnesses => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms");
my ($old, $new) = ('n1', 'n2');

# The first statement is discarded, the second one runs on the next leader.
sub diverge
{
	my ($discarded, $kept, $verdict) = @_;

	$cluster->sql($old, 'CHECKPOINT');
	$cluster->run_ok('pg_haops', 'status', '--wait', 60, '--data', $cluster->data($old));
	kill 'STOP', $cluster->sql($old, 'SELECT pid FROM pg_stat_replication');
	$cluster->sql($old, $discarded);
	$cluster->power_off($old);
	$cluster->sql($cluster->until_writable(undef, $new), $kept);
	$cluster->begin_start($old);
	ok($cluster->until_true(
			sub { ($cluster->run('pg_haops', 'status', '--data', $cluster->data($new)))[1] =~ /clone: $verdict/ },
			'a verdict'), $verdict);
	return;
}

sub clone
{
	$cluster->stop($old);
	$cluster->run_ok('pg_haops', 'rejoin', '--clone', '--data', $cluster->data($old));
	$cluster->start($old);
	$cluster->until_streaming($old, $new);
	($old, $new) = ($new, $old);
	return;
}

$cluster->sql($_, 'ALTER SYSTEM SET track_commit_timestamp = on') for $old, $new;
$cluster->stop($new);
$cluster->start($new);
$cluster->until_streaming($new, $old);
diverge('CREATE TABLE t ()', 'SELECT 1', 'track_commit_timestamp was turned on');
clone();
diverge('CREATE DATABASE d STRATEGY file_copy', 'SELECT 1',
	'a rewind is unsafe after ALTER DATABASE SET TABLESPACE or CREATE DATABASE');
clone();

# Checksums are turned on one member at a time.
sub restart_with
{
	my ($name, $checksums) = @_;

	$cluster->stop($name);
	$cluster->run('pg_checksums', '--no-sync', $checksums, '-D', $cluster->data($name));    # fails if they are so
	return $cluster->start($name);
}
$cluster->run_ok('pg_haops', 'pause', '--data', $cluster->data($old));
restart_with($new, '--enable');
$cluster->sql($old, 'ALTER SYSTEM SET wal_log_hints = on');
restart_with($old, '--disable');
$cluster->run_ok('pg_haops', 'resume', '--data', $cluster->data($cluster->until_writable));
diverge('CREATE TABLE u ()', 'SELECT 1', 'data checksums are enabled on the leader');
clone();

# One path, and another directory for each member.
mkdir $cluster->data($_) . '/pgsql_tmp_space' for $old, $new;
diverge(("CREATE TABLESPACE a LOCATION '/proc/self/cwd/pgsql_tmp_space'") x 2,
	'the leader and this member have different tablespaces');

undef $cluster;
done_testing();
