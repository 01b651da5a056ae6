# Prometheus scrapes three nodes. Every query of our dashboard gets data, and so does every series that the dashboards
# 9628 and 455 ask for; our rules are silent, and fire when the cluster is gone.
use strict;
use warnings;
use HaWeb;
use JSON::PP;
use Test::More;

plan skip_all => 'no Prometheus: test/setup monitoring' if !`sh -c 'command -v prometheus'`;
my $cluster = HaWeb->new(nodes => 3);
my ($dir, $port) = ($cluster->dir, HaOps::free_port());
my $http = HTTP::Tiny->new(timeout => 5, map { $_ => undef } qw(proxy http_proxy https_proxy));

sub text_of { open(my $file, '<', $_[0]) or die $!; local $/; return <$file> }
sub found
{
	my $answer = $http->post_form("http://127.0.0.1:$port/api/v1/query", { query => $_[0] });
	return $answer->{success} ? @{ decode_json($answer->{content})->{data}{result} } : ();
}
sub all_have_data
{
	my ($what, @queries) = @_;

	eval { $cluster->until_true(sub { !(@queries = grep { !found($_) } @queries) }, 'data') };
	return is(join("\n", @queries), '', $what);
}

$cluster->sql('n1', 'CREATE EXTENSION pg_haops; CREATE TABLE t (i int)');
$cluster->sql('n1', "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type = 'pg_haops sampler'");
$cluster->run_ok(qw(promtool check rules packaging/grafana/rules.yml));
is(($cluster->run(qw(promtool test rules test/t/web/rules_test.yml)))[0], 0, 'alerts last through a long outage');
my ($job) = text_of('docs/monitoring.md') =~ /```yaml\n(.*?)```/s;
$job =~ s/10\.0\.0\.(\d):8008/$cluster->web("n$1")/ge;
$job =~ s{- rules.yml}{- $ENV{PWD}/packaging/grafana/rules.yml};
open(my $conf, '>', "$dir/prometheus.yml") or die $!;
print $conf "global: {scrape_interval: 1s, evaluation_interval: 1s}\n$job";
close $conf;
$cluster->spawn('prometheus', 'prometheus', "--config.file=$dir/prometheus.yml", "--storage.tsdb.path=$dir/tsdb",
	"--web.listen-address=127.0.0.1:$port");
all_have_data('three nodes are scraped', 'sum(up) == 3', 'sum(pg_up) == 3', 'sum(haops_leader) == 1');

all_have_data('no slot of a healthy cluster counts as inactive',
	'count(count by (instance) (pg_replication_slots_pg_wal_lsn_diff)) == 3 and min(pg_replication_slots_active) == 1');

my %variable = (job => 'shop', instance => '.+', __rate_interval => '1m');
my @ours = map { $_->{expr} =~ s/\$(\w+)/$variable{$1}/gr }
  map { @{ $_->{targets} } } @{ decode_json(text_of('packaging/grafana/dashboard.json'))->{panels} };
all_have_data(@ours . ' queries of our dashboard', @ours);

my @theirs = (
	qw(pg_up{release!=""} pg_static{short_version!=""} pg_postmaster_start_time_seconds),
	'pg_exporter_last_scrape_duration_seconds{release!="",kubernetes_namespace!=""}',
	(map { "process_$_" } qw(cpu_seconds_total resident_memory_bytes virtual_memory_bytes open_fds)),
	(map { "pg_settings_$_" } qw(max_connections shared_buffers_bytes effective_cache_size_bytes work_mem_bytes
		  maintenance_work_mem_bytes max_wal_size_bytes random_page_cost seq_page_cost max_worker_processes
		  max_parallel_workers)),
	(map { "pg_stat_activity_count{datname='postgres',state='$_'}" } 'active', 'idle', 'idle in transaction',
		'idle in transaction (aborted)'),
	'pg_locks_count{datname="postgres",mode="accessexclusivelock"}',
	(map { "irate(pg_stat_database_$_\{datname='postgres'}[5m])" } qw(xact_commit xact_rollback blks_read blks_hit
		  tup_returned tup_fetched tup_inserted tup_updated tup_deleted conflicts deadlocks temp_bytes numbackends)),
	(map { ("irate(pg_stat_bgwriter_$_\[5m])", "irate(pg_stat_bgwriter_${_}_total[5m])") } qw(buffers_backend
		  buffers_alloc buffers_backend_fsync buffers_checkpoint buffers_clean checkpoint_write_time
		  checkpoint_sync_time)));
all_have_data(@theirs . ' series of 9628 and 455', @theirs);

ok(eval { $cluster->until_true(sub { !found('ALERTS') }, 'silence') }, 'no rule holds on a cluster that is well');
$cluster->power_off($_) for $cluster->names;
all_have_data('two do when it is gone', map { "ALERTS{alertname='$_'}" } qw(HaopsNoLeader HaopsNodeDown));

undef $cluster;
done_testing();
