# "Grant access" in docs/security.md: each cell of its table is tried. The attempts of a row stand below by the row's
# first words. "yes": every one of them succeeds; "no": each is refused for want of a right, not for another reason.
use strict;
use warnings;
use File::Basename qw(dirname);
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 2, options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'");
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);
my %column = ('ordinary role' => 'alice', 'owner of the database' => 'bob', '`pg_monitor`' => 'carol',
	'`haops_operator`' => 'dave', '`haops_operator` and `haops_alerts`' => 'erin');

$cluster->until_streaming($standby, $leader);
$cluster->sql($leader, <<'SQL');
CREATE EXTENSION pg_haops; CREATE EXTENSION pg_stat_statements;
CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; ALTER DATABASE postgres OWNER TO bob;
CREATE ROLE carol LOGIN IN ROLE pg_monitor;
CREATE ROLE dave LOGIN IN ROLE haops_operator;
CREATE ROLE erin LOGIN IN ROLE haops_operator, haops_alerts;
SQL
my @views = split /\n/,
  $cluster->sql($leader, "SELECT relname FROM pg_class WHERE relnamespace = 'haops'::regnamespace AND relkind = 'v'");
my @inner = split /\n/, $cluster->sql($leader,
	"SELECT relname FROM pg_class WHERE relnamespace = 'haops_internal'::regnamespace AND relkind = 'r'");
my @workers = split /\n/,
  $cluster->sql($leader, "SELECT pid FROM pg_stat_activity WHERE backend_type ~ 'pg_haops|walsender'");
my $key = $cluster->key;
cmp_ok(scalar @$_, '>', 1, 'there is something to try') for \@views, \@inner, \@workers;

# A worker that visits one database may have ended by now. The call then returns false: it has signalled nobody.
sub signal
{
	my ($call) = @_;

	return "DO 'BEGIN IF NOT $call THEN RAISE insufficient_privilege; END IF; END'";
}

my %tries = (
	'read the views' => [map { "SELECT * FROM haops.$_ LIMIT 1" } @views],
	'switch over' => ["SELECT haops.set_priority('$standby', 60)", 'SELECT haops.pause()', 'SELECT haops.resume()',
		'SELECT haops.set_sync(0, 0)'],
	'silence alerts' => ["SELECT haops.unsilence(haops.silence('1 minute', 'a trial'))"],
	'run an alert' => [map { "DO \$\$BEGIN PERFORM $_; EXCEPTION WHEN undefined_object THEN END\$\$" }
		'haops.fix(0)', "haops_internal.repair_begin(0, '', NULL)"],
	'write the query' => ["INSERT INTO haops.alert_rule (name, query, severity, summary) VALUES " .
		  "('trial', 'SELECT 1 AS value', 'info', 'a trial'); DELETE FROM haops.alert_rule WHERE name = 'trial'"],
	'read the key' => ["SELECT pg_read_file('$key')", "COPY a FROM '$key'", "SELECT lo_import('$key')",
		'SELECT rolpassword FROM pg_authid'],
	'act as a member' => ['SET ROLE haops_replicator', 'SET ROLE haops_replicator_2',
		"ALTER ROLE haops_replicator PASSWORD 'a'", 'GRANT haops_replicator TO CURRENT_USER'],
	'change settings' => ["ALTER SYSTEM SET pg_haops.fence_wait = 1", 'SET pg_haops.fence_wait = 1',
		'ALTER DATABASE postgres SET pg_haops.fence_wait = 1', 'SELECT pg_reload_conf()', 'SELECT pg_promote()'],
	'end a process' => [map { (signal("pg_terminate_backend($_)"), signal("pg_cancel_backend($_)")) } @workers],
	'lock, change or drop' => ['DROP EXTENSION pg_haops', 'DROP SCHEMA haops CASCADE',
		'CREATE TABLE haops_internal.planted (i int)',
		map { ("DO 'BEGIN LOCK TABLE haops_internal.$_ IN SHARE MODE; END'", "DELETE FROM haops_internal.$_") } @inner],
);

# What came of each statement: yes; no, for want of a right (42501), or because nobody can (55); or another error.
sub answers
{
	my ($role, @statements) = @_;
	my $out = $cluster->run_ok('psql', '-XAtq', '-h', $cluster->dir, '-p', $cluster->node($leader)->{port},
		'-d', 'postgres', '-c', 'CREATE TEMP TABLE a (t text); GRANT ALL ON a TO PUBLIC',
		'-c', "SET SESSION AUTHORIZATION $role",
		map { ('-c', $_, '-c', '\echo state :SQLSTATE', '-c', 'ROLLBACK') } @statements);
	my @states = $out =~ /^state (\w{5})$/mg;

	return map { $_ eq '00000' ? 'yes' : /^(42501|55006|55P02)$/ ? 'no' : "error $_" } @states;
}

open(my $page, '<', dirname(__FILE__) . '/../../../docs/security.md') or die "docs/security.md: $!";
my @rows = map { [split /\s*\|\s*/] } grep { /^\| may / .. /^$/ } <$page>;
my (undef, undef, @roles) = @{ shift @rows // [] };
shift @rows;
pop @rows if @rows && @{ $rows[-1] } < 3;
chomp @roles;
is_deeply([sort grep { length } @roles], [sort keys %column], 'the columns are the roles of this story');

for my $row (@rows)
{
	my (undef, $what, @cells) = @$row;
	my ($tries) = map { delete $tries{$_} } grep { index($what, $_) == 0 } keys %tries;

	ok($tries, "tried: $what") or next;
	for my $i (0 .. $#roles)
	{
		next if $roles[$i] eq '';
		my @answers = answers($column{ $roles[$i] }, @$tries);
		my @wrong = map { $answers[$_] eq $cells[$i] ? () : "$tries->[$_]: $answers[$_]" } 0 .. $#$tries;

		is(join("\n", @wrong), '', "$roles[$i]: $what: $cells[$i]");
	}
}
is(join(', ', keys %tries), '', 'the page has every row that can be tried');

undef $cluster;
done_testing();
