# The inspection in a cluster: members, whether a failover is possible, lag, on the leader and on a standby.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 3);
my $leader = $cluster->leader;
my ($standby, $other) = $cluster->others($leader);

# What of the cluster is found, in a line.
sub found
{
	my ($node) = @_;
	return $cluster->sql($node, "SELECT string_agg(concat_ws(' ', \"check\", severity, object), ', '
			ORDER BY \"check\", object)
		FROM haops.inspect() WHERE \"check\" IN ('cluster_members', 'failover_readiness', 'fence', 'replication_lag')
			AND (severity <> 'not checked' OR finding NOT LIKE '%run the inspection on the primary')") // '';
}

$cluster->until_writable;
$cluster->sql($leader, 'CREATE EXTENSION IF NOT EXISTS pg_haops');
$cluster->until_true(sub { found($leader) eq '' && found($standby) eq '' }, 'nothing is found in a sound cluster');
pass('RT3 a sound cluster has no finding, on the leader and on a standby');

$cluster->sql($leader, $_) for "CREATE TABLE t WITH (autovacuum_enabled = off) AS
	SELECT 'x' AS words FROM generate_series(1, 20000)", 'ANALYZE t',
  "TRUNCATE t; INSERT INTO t SELECT repeat('x', 300) FROM generate_series(1, 20000)", 'VACUUM t',
  	'CREATE TABLE done ()';
$cluster->until_true(sub { $cluster->sql($standby, "SELECT to_regclass('done')") }, 'a table is loaded anew');
is($cluster->sql($_, "SELECT verdict FROM haops.table_bloat WHERE \"table\" = 't'"), 'uncertain', "no bloat on $_")
  for $leader, $standby;

$cluster->kill_postmaster($other);
$cluster->until_true(sub { found($leader) =~ /cluster_members warning member $other/ },
	'the leader finds the lost member');
$cluster->until_true(sub { found($standby) =~ /cluster_members warning member $other/ },
	'so does the standby');
pass('a member that is lost is found on every node');
$cluster->until_true(sub { found($leader) =~ /replication_lag (?:warning|critical) standby $other/ },
	'and its replication');
pass('its replication, too');
like(found($leader), qr/failover_readiness critical cluster/,
	'two of three: no failover is possible any more');
like($cluster->sql($leader, q{SELECT finding FROM haops.inspect() WHERE "check" = 'failover_readiness'}),
	qr/start the members that do not answer/, 'with the remedy that status gives');

$cluster->kill_postmaster($standby);
$cluster->until_true(sub { found($leader) =~ /fence critical this server/ }, 'the leader without a majority');
pass('the leader that lost its majority says that it refuses commits, and can be inspected');
like(found($leader), qr/cluster_members critical cluster/, 'problems of the whole cluster are listed');
is($cluster->sql($leader, 'SELECT count(*) FROM haops.inspect_summary'), '5', '... by the summary, too');

done_testing();
