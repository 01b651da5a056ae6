# One database or application can't stop the monitoring of the others, nor make it expensive.
use strict;
use warnings;
use Test::More;
use HaOps;

HaOps::shorten(DATABASE_SCAN => 500, EXTENSION_SCAN => 500);
my $cluster = HaOps->new(nodes => 1,
	options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'\npg_haops.statements_interval = 1s");

sub sql { return $cluster->sql('n1', @_) }
sub until_row { my ($from) = @_; return $cluster->until_true(sub { sql("SELECT 1 FROM $from") }, @_) }

sub peak_mb
{
	my $pid = sql("SELECT pid FROM pg_stat_activity WHERE backend_type = 'pg_haops sampler'");
	return ($cluster->run_ok('cat', "/proc/$pid/status") =~ /^VmHWM:\s*(\d+)/m)[0] / 1024;
}

sub add_rule
{
	my ($database) = @_;
	return sql("INSERT INTO haops.alert_rule (name, query, comparison, threshold, every, databases)
		VALUES ('in_$database', 'SELECT 1 AS value', '>', 0, '1 s', '{$database}')");
}

sql($_) for 'CREATE EXTENSION pg_haops', map { "CREATE DATABASE $_" } qw(one two);
my %in = map { $_ => $cluster->session('n1', dbname => $_) } qw(one two);
$_->do('CREATE EXTENSION pg_haops') for values %in;
until_row("haops.databases WHERE watched HAVING count(*) = 3");
my @psql = (qw(psql -X -d two -h), $cluster->dir, '-p', $cluster->node('n1')->{port});
like(($cluster->run(@psql, '-c', 'TABLE haops.alert_history'))[2], qr/alerts are stored in database "postgres"/,
	'another database says where the alerts are');

$in{one}->do('BEGIN; LOCK pg_class');
add_rule('one');
ok(until_row("haops.alert_evaluation WHERE rule = 'in_one' AND why ~ 'could not connect to the database'", 30),
	'a rule in a database with a locked catalog says why it has no result');
add_rule('two');
ok(until_row("haops.alerts WHERE rule = 'in_two'", 20), 'the rules of other databases go on');
$in{one}->do('ROLLBACK');
ok(until_row("haops.alerts WHERE rule = 'in_one'"), 'and so does that one afterwards');

# Each number of columns is another statement.
my $before = peak_mb();
my $comment = 'x' x 4_000_000;
$in{two}->do('SELECT pg_sleep(0)');
$in{two}->do("SELECT /* $comment */ " . join(',', (1) x $_)) for 1 .. 30;
$in{two}->do('SELECT 4000111100001111 AS card, pg_sleep(2.5)');
ok(until_row("haops.statement_activity('-infinity', 'infinity') WHERE query ~ '^SELECT . AS card'"),
	'beside 120 MB of texts a slow statement has its text');
cmp_ok(peak_mb() - $before, '<', 80, 'and the sampler has not loaded them');

undef %in;
undef $cluster;
done_testing();
