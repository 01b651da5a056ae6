# A database, a role, a table and a tablespace's location with a tab, a quote and a newline in their names pass through
# the commands that query servers. That database is pg_haops.database, so the backup server logs in to it, too.
use strict;
use warnings;
use HaBackup;
use JSON::PP;
use Test::More;

my $cluster = HaOps->new(nodes => 1, options => $HaBackup::QUICK . 'pg_haops.min_index_size = 0');
my @here = ('--data', $cluster->data('n1'));

# PostgreSQL 19 refuses a newline in the name of a database or role.
my $newline = $cluster->sql('n1', 'SHOW server_version_num') < 190000 ? "\n" : '';
my ($database, $role, $table) = ("a\tshop's$newline\"db\"", "an\towner's$newline\"role\"", "a\tcart's\n\"rows\"");
my $location = $cluster->dir . "/a\tnew\n\"space\"";

sub quoted { my ($name) = @_; return '"' . ($name =~ s/"/""/gr) . '"' }
sub command { my (@words) = @_; return join '|', $cluster->run('pg_haops', @words, @here) }

sub sql_there
{
	my (@statements) = @_;
	local $ENV{PGDATABASE} = $database;

	return $cluster->run_ok(qw(psql -XAtq -v ON_ERROR_STOP=1 -h), $cluster->dir, '-p', $cluster->node('n1')->{port},
		map { ('-c', $_) } @statements) =~ s/\n\z//r;
}

mkdir($location, 0700) or die "$location: $!";
$cluster->sql('n1', $_)
  for 'CREATE ROLE ' . quoted($role) . ' LOGIN', 'CREATE DATABASE ' . quoted($database) . ' OWNER ' . quoted($role),
  "CREATE TABLESPACE apart LOCATION '$location'";
sql_there('CREATE TABLE ' . quoted($table) . ' TABLESPACE apart AS SELECT generate_series(1, 100) AS id',
	'ALTER TABLE ' . quoted($table) . ' OWNER TO ' . quoted($role),
	('CREATE INDEX ON ' . quoted($table) . ' (id)') x 2, 'CREATE UNLOGGED TABLE scratch (id int)');

subtest 'install-extension' => sub {
	$cluster->sql('n1', "CREATE DATABASE legacy ENCODING EUC_CN LOCALE 'C' TEMPLATE template0");
	my $said = command('install-extension');

	like($said, qr/^0\|database a\?shop's\??"db": installed$/m, 'the name is one line');
	like($said, qr/database legacy: skipped, because the extension does not support its encoding/,
		'a database in EUC_CN is no failure');
	is(sql_there("SELECT count(*) FROM pg_extension WHERE extname = 'pg_haops'"), 1, 'the extension is there');
};

subtest 'report' => sub {
	my $report = decode_json($cluster->run_ok(qw(pg_haops report --format json), @here));
	my ($finding) = grep { $_->{check} eq 'redundant_indexes' } @{ $report->{findings} };

	is($finding->{database} =~ tr/?//dr, $database =~ tr/\t\n//dr, 'the database is checked');
	like($finding->{object}, qr/a\tcart's\n""rows""_id_idx/, 'the redundant index is found');
	like(command('report', '--database', $database, '--format', 'markdown'), qr/^0\|.*cart/s, '--database');
};

open(my $conf, '>>', $cluster->data('n1') . '/postgresql.auto.conf') or die $!;
print $conf "pg_haops.database = '" . ($database =~ s/'/''/gr =~ s/\n/\\n/gr) . "'\n";
close $conf or die $!;
$cluster->stop('n1');
$cluster->start('n1');
$cluster->until_writable(30, 'n1');

subtest 'doctor' => sub {
	my $named = qr/unlogged tables or sequences in database a.shop's.?"db"/;

	ok($cluster->until_true(sub { command('doctor') =~ $named }, 'doctor names the database'), 'the name is one line');
	unlike(command('doctor'), qr/extension is not installed/, 'it finds the extension there');
};

subtest 'backups' => sub {
	my $backup = HaBackup->new($cluster);

	$backup->start;
	is($cluster->until_true(sub { sql_there('SELECT verdict, reason FROM haops.drills') }, 'a drill is reported', 120),
		'passed|', 'the restore drill passes');
	$backup->until_received;

	my ($status, $script, $said) = $backup->run('restore', '--to', 'latest', '--data', $cluster->dir . '/restored',
		'--database', $database, '--table', 'public.' . quoted($table));
	is($status, 0, 'the table is restored') or diag($said);
	HaBackup::write_file($cluster->dir . '/table.sql', $script);
	sql_there('\i ' . $cluster->dir . '/table.sql');
	is(sql_there('SELECT count(*) FROM ' . quoted("${table}_restored")), 100, 'with its rows');
};

done_testing();
