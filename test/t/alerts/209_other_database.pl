# The alerts wait for their database: for one that does not exist yet, and for one that lets nobody in for a while.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 1, options => "pg_haops.database = 'app'");
my $leader = $cluster->leader;

sub sql { return $cluster->sql($leader, $_[0]) }

sub until_evaluated
{
	my ($what) = @_;

	$cluster->until_true(sub { sql("SELECT count(*) = 2 FROM pg_stat_activity WHERE datname = 'app'
		AND backend_type IN ('pg_haops alerts', 'pg_haops rules')") eq 't' }, $what);
	return pass($what);
}

$cluster->until_true(sub { $cluster->log_of($leader) =~ /database "app" does not exist/ }, 'the worker has tried');
sql($_) for 'CREATE EXTENSION dblink', 'CREATE DATABASE app',
	"SELECT dblink_exec('dbname=app host=' || split_part(current_setting('unix_socket_directories'), ',', 1)"
	  . " || ' port=' || current_setting('port'), 'CREATE EXTENSION pg_haops')";
until_evaluated('the rules are evaluated in a database that was made later');

sql('ALTER DATABASE app ALLOW_CONNECTIONS false');
sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type LIKE 'pg_haops %' AND datname = 'app'");
$cluster->until_true(sub { $cluster->log_of($leader) =~ /database "app" is not currently accepting connections/ },
	'it lets nobody in');
sql('ALTER DATABASE app ALLOW_CONNECTIONS true');
until_evaluated('and again once it lets them in');
my @fatal = $cluster->log_of($leader) =~ /without having selected a database/g;
is(scalar @fatal, 0, 'no SQL without a database');

undef $cluster;
done_testing();
