# The manual's commands move from a primary without pg_haops to a cluster, and copy the data only once for each node.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->plain;
my $dir = $cluster->dir;
my $manual = HaBackup::read_file(File::Basename::dirname(__FILE__) . '/../../../docs/reference/migration.md');
my ($section) = $manual =~ /^## From a server without pg_haops\n(.*?)^## /ms;
my ($make_standby, $create, $follow, $join) = $section =~ /^ *```sh\n(.*?)^ *```/msg;
my %node = map { $_ => $cluster->add_node($_) } qw(first second);

# The new machines share this one, so each gets ports of its own.
sub type
{
	my ($name, $commands) = @_;
	my %by = ('10.0.0.50 -U replicator' => "$dir -p " . $cluster->node('n1')->{port},
		'/srv/pg/data' => $cluster->data($name), 'psql -X' => "psql -X -d postgres -h $dir -p $node{$name}{port}",
		'10.0.0.1 user=replicator' => "$dir port=$node{first}{port} application_name=second",
		'-c fast' => "-c fast && echo 'port = $node{$name}{port}' >>" . $cluster->data($name) . '/postgresql.conf',
		'--key -' => '--key - <' . $cluster->state_file('first', 'key'),
		'--through 10.0.0.1' => '--through ' . $cluster->place('first', 'peer'),
		map { ("--address 10.0.0.$_" => '--address ' . $cluster->place($name, 'port') . ' --peer '
			. $cluster->place($name, 'peer')) } 1, 2);
	my $words = join '|', map { quotemeta } keys %by;

	return $cluster->run_ok('sh', '-ec', $commands =~ s/($words)/$by{$1}/gr);
}

$cluster->stop('n1');
HaBackup::write_file($cluster->data('n1') . '/postgresql.conf',
	HaBackup::read_file($cluster->data('n1') . '/postgresql.conf') =~ s/^shared_preload_libraries.*//mgr);
$cluster->start('n1');
is($cluster->sql('n1', 'SHOW shared_preload_libraries'), '', 'the old primary has no pg_haops');
type($_, $make_standby) for qw(first second);
$cluster->until_true(
	sub { $cluster->sql('n1', "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'") == 2 },
	'they stream');
my $file = $cluster->sql('n1', "CREATE TABLE t AS SELECT generate_series(1, 5); SELECT pg_relation_filepath('t')");
$cluster->stop('n1');
type('first', $create);
type('second', $follow);

# A standby is shown as streaming while it still reads an old timeline, from which it cannot join.
$cluster->until_replayed('first', 'second');
my $inode = (stat $cluster->data('second') . "/$file")[1];
type('second', $join);
$cluster->sql('first', 'INSERT INTO t VALUES (6)');
$cluster->until_replayed('first', 'second');
is($cluster->sql('second', 'SELECT count(*) FROM t'), 6, 'the second node has the old rows and the new one');
is((stat $cluster->data('second') . "/$file")[1], $inode, 'and was not copied again');
$cluster->run_ok('pg_ctl', '-D', $cluster->data($_), qw(-m immediate stop)) for qw(second first);
done_testing();
