# R35, R36: the standbys answer, and get no WAL, because pg_hba.conf was changed: with k_min = 0 the leader goes on
# alone. And a server that lost its folder or its library does not open.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3, sync => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 100ms");
my $leader = $cluster->until_writable;
my @standbys = $cluster->others($leader);

sub edit
{
	my ($name, $file, $change) = @_;
	my $path = $cluster->data($name) . "/$file";

	open(my $in, '<', $path) or die "$path: $!";
	my $text = do { local $/ = undef; <$in> };
	open(my $out, '>', $path) or die "$path: $!";
	print $out $change->($text);
	close $out;
	return $text;
}

sub rule { return $cluster->status($leader)->{sync}{k} // '' }

$cluster->until_streaming($_, $leader) for @standbys;
$cluster->sql($leader, $_) for 'CREATE TABLE t (i int); CREATE EXTENSION pg_haops', 'SELECT haops.set_sync(1, 1)';

# ---- Locked out ----

my $before = edit($leader, 'pg_hba.conf', sub { "local all all trust\nhost replication all all reject\n" . $_[0] });
$cluster->sql($leader, 'SELECT pg_reload_conf()');
$cluster->sql($leader, 'SELECT pg_terminate_backend(pid) FROM pg_stat_replication');
my $client = $cluster->client($leader, 'INSERT INTO t VALUES (1) RETURNING i');
$cluster->until_true(
	sub { ($cluster->run('pg_haops', 'status', '--data', $cluster->data($leader)))[1] =~ /majority,\s+stop\s+$leader/ },
	'while it may not go on alone, status names the way out');
$cluster->sql($leader, 'SELECT haops.set_sync(1, 0)');
$client->{run}->finish;
is($client->{out}, "1\n", 'the commit is acknowledged after a while');
edit($leader, 'pg_hba.conf', sub { $before });
$cluster->sql($leader, 'SELECT pg_reload_conf()');
$cluster->until_streaming($_, $leader) for @standbys;
$cluster->until_true(sub { ($cluster->sql_or_error($leader, 'SHOW synchronous_standby_names') // '') =~ /^ANY 1/ },
	'commits wait for a standby again');
pass('and when they are let in, commits wait for a standby again');

# ---- A primary that lost its folder, or its library ----

$cluster->stop($_) for @standbys, $leader;
rename $cluster->data($leader) . '/pg_haops', $cluster->data($leader) . '/gone' or die $!;
$cluster->start($leader);
is($cluster->sql($leader, 'SELECT pg_is_in_recovery()'), 't', 'without its folder the old primary is a standby');
$cluster->stop($leader);
rename $cluster->data($leader) . '/gone', $cluster->data($leader) . '/pg_haops' or die $!;
$before = edit($leader, 'postgresql.conf', sub { $_[0] =~ s/^(?:pg_haops\.|shared_preload_libraries|include).*$//gmr });
$cluster->start($leader);
is($cluster->sql($leader, 'SHOW shared_preload_libraries'), '', 'its configuration has lost the library');
is($cluster->sql($leader, 'SELECT pg_is_in_recovery()'), 't', 'and it is a standby');
$cluster->stop($leader);
edit($leader, 'postgresql.conf', sub { $before });
$cluster->begin_start($_) for $cluster->names;
ok($cluster->until_writable, 'with both it takes part again');

undef $cluster;
done_testing();
