# Random changes on a random schema, followed by their undo, give the earlier dump. SEED and ROUNDS choose others.
#
# An odd seed makes one transaction. An even one makes many, between which rows are pruned, and written again by another
# application. Writers run beside each load.
use strict;
use warnings;
use Test::More;
use HaBackup;
use HaRows;

my $cluster = HaOps->new(nodes => 1, options => $HaBackup::QUICK);
my $backup = HaBackup->new($cluster);
my $rows = HaRows->new($cluster, $backup);
my @seeds = map { ($ENV{SEED} // 1) + $_ } 0 .. ($ENV{ROUNDS} // 4) - 1;
my %values = (
	'int' => [qw(0 -1 2147483647)],
	'numeric' => [qw(1.0 1.00 NaN)],
	'float8' => [qw(0.1 -0 1e-300 Infinity)],
	'text' => [ '', 'NULL', "a\tb\nc\r", '\\.', '"{,}"', '订单' ],
	'char(3)' => [ 'a', '' ],
	'varbit(5)' => [qw(1 10101)],
	'bytea' => [ '\\x00ff', '' ],
	'boolean' => [qw(t f)],
	'timestamptz' => [ '2026-12-24 18:30:00.123456+08', 'infinity' ],
	'interval' => [ '1 day', '24 hours', '-1 month 1 s' ],
	'json' => [ '{"a":  1}', 'null' ],
	'jsonb' => [ '[1.10]', '"\\n"' ],
	'point' => ['(1,2)'],
	'money' => ['12.34'],
	'xml' => ['a<b/>'],
	'text[]' => [ '{}', '{NULL,"a\\"b"}', '[0:0]={x}' ],
	'int4range' => [ 'empty', '[1,)' ],
	'public.mood' => [qw(sad glad)],
	'public.pair' => [ '(,)', '(1,"a b")' ]);

local @ENV{qw(PGHOST PGPORT PGDATABASE PGCLIENTENCODING)}
	= ($cluster->dir, $cluster->node('n1')->{port}, 'postgres', 'UTF8');

sub pick { my @choices = @_; return $choices[ rand @choices ] }

sub psql
{
	my ($input, @options) = @_;
	my ($out, $said) = ('', '');

	IPC::Run::run([ qw(psql -XAtq), @options ], '<', \$input, '>', \$out, '2>', \$said) or die "$said\n$input";
	die "psql ended with status $?: $said" if $? != 0;
	return $out;
}

sub dump_of
{
	my ($seed) = @_;
	my $dump = $cluster->run_ok(qw(pg_dump --column-inserts --load-via-partition-root -n), "s${seed}_*");

	return [ sort grep { !/restrict |setval/ } split /;\n/, $dump =~ s/^--.*\n|^\n//mgr ];
}

sub value
{
	my ($type) = @_;

	return 'NULL' if rand() < 0.15;
	return "(SELECT string_agg(md5(g || '" . int(rand 9) . "'), '') FROM generate_series(1, 300) g)"
		if $type eq 'text' && rand() < 0.3;
	return "'" . pick(@{ $values{$type} }) . "'";
}

sub insert
{
	my ($table) = @_;

	return "INSERT INTO $table->{name} (id, parent" . join('', map { ", c$_" } keys @{ $table->{types} })
		. ') OVERRIDING SYSTEM VALUE VALUES (' . join(', ', int rand 20, pick('NULL', int rand 20),
		map { value($_) } @{ $table->{types} }) . ')';
}

sub make_table
{
	my ($name, @earlier) = @_;
	my @types = map { pick(sort keys %values) } 0 .. rand 4;
	my $key = pick('PRIMARY KEY', 'PRIMARY KEY', 'NOT NULL UNIQUE', 'UNIQUE DEFERRABLE', '');
	my $is_partitioned = rand() < 0.3;
	my $parent = pick(grep { $_->{is_key} } @earlier);
	my $action = pick('CASCADE', 'SET NULL', 'NO ACTION');
	my $sql = "CREATE TABLE $name (gone int, id int $key"
		. (!$is_partitioned && rand() < 0.2 ? ' GENERATED ALWAYS AS IDENTITY' : '') . ', parent int'
		. ($parent ? " REFERENCES $parent->{name} (id) ON DELETE $action ON UPDATE $action" : '')
		. join('', map { ", c$_ $types[$_]" } keys @types)
		. (rand() < 0.3 ? ', twice int GENERATED ALWAYS AS (2 * id) STORED' : '') . ')'
		. ($is_partitioned ? ' PARTITION BY HASH (id)' : '') . "; ALTER TABLE $name DROP gone;\n";

	$sql .= "CREATE TABLE ${name}_$_ PARTITION OF $name FOR VALUES WITH (MODULUS 2, REMAINDER $_);\n"
		for $is_partitioned ? (0, 1) : ();
	return { name => $name, types => \@types, is_key => scalar($key =~ /^(PRIMARY|NOT)/), sql => $sql };
}

sub statement
{
	my ($table) = @_;
	my $column = int rand @{ $table->{types} };
	my $where = pick('true', 'id % 3 = ' . int(rand 3), 'id = ' . int(rand 20), 'id > ' . int(rand 20));
	my $assignment = "c$column = " . value($table->{types}[$column]);

	return pick(insert($table), insert($table) . " ON CONFLICT (id) DO UPDATE SET $assignment",
		"UPDATE $table->{name} SET $assignment WHERE $where", "UPDATE $table->{name} SET $assignment WHERE $where",
		"UPDATE $table->{name} SET id = " . pick('id + 20', '19 - id', 'id - 1') . " WHERE $where",
		"UPDATE $table->{name} SET parent = " . int(rand 20) . " WHERE $where",
		"DELETE FROM $table->{name} WHERE $where AND id % 2 = " . int(rand 2),
		"COPY $table->{name} (id) FROM stdin;\n" . join('', map { 40 + int(rand 999) . "\n" } 1 .. 3)
			. "\\.\nRESET ROLE",
		'SAVEPOINT s', rand() < 0.3 ? 'ROLLBACK TO s' : 'RELEASE t');
}

sub statements
{
	my ($count, @tables) = @_;

	return join '',
		map { "SAVEPOINT t;\n" . statement(pick(@tables)) . ";\n\\if :ERROR\nROLLBACK TO t;\n\\endif\n" } 1 .. $count;
}

# This makes new versions of rows, but changes no value. It may also be rolled back.
sub others_work
{
	my ($table) = @_;

	return "SET application_name = other; BEGIN; UPDATE $table->{name} SET c0 = c0 WHERE id % 2 = ${\ int rand 2 };\n"
		. pick('COMMIT', 'COMMIT', "DELETE FROM $table->{name}; ROLLBACK") . ";\n"
		. pick("VACUUM $table->{name}", "VACUUM $table->{name}", 'CHECKPOINT', 'SELECT FROM pg_switch_wal()') . ";\n";
}

# Returns the options of the undo.
sub change
{
	my ($seed, @tables) = @_;
	my $begin = "SET application_name = s$seed; BEGIN; SAVEPOINT s;\n";

	return $rows->position_of(0 + psql($begin . statements(150, @tables) . 'SELECT txid_current(); COMMIT'))
		if $seed % 2 == 1;
	psql(join '', map { $begin . statements(5, @tables) . "COMMIT;\n" . others_work(pick(@tables)) } 1 .. 40);
	my @positions = ($rows->list('--application', "s$seed"))[0] =~ m{ (\w+/\w+)$}mg;
	return ("$positions[0]..$positions[-1]", '--application', "s$seed");
}

psql("CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE TYPE pair AS (a int, b text)");
$backup->start('--drill-every', 'never');
$backup->until_good(1);
for my $seed (@seeds)
{
	my @tables;

	# Statements that break a constraint fail, and leave their dead rows behind.
	srand $seed;
	for my $schema (map { "s${seed}_$_" } 1 .. 4)
	{
		my @own;

		push @own, make_table("$schema.t$_", @own) for 1 .. 4;
		psql("CREATE SCHEMA $schema;\n" . join('', map { $_->{sql} } @own), qw(-v ON_ERROR_STOP=1));
		push @tables, @own;
	}
	psql(join '', map { insert($_) . ";\n" } map { ($_) x 25 } @tables);
	psql("ALTER TABLE $tables[0]{name} ADD added int DEFAULT 7");
	my $before = dump_of($seed);
	my @options = change($seed, @tables);

	ok("@{ dump_of($seed) }" ne "@$before", "seed $seed: rows are changed");
	psql('VACUUM ' . join ', ', map { $_->{name} } @tables);
	my $sql = $rows->export(@options);
	my $touch = "\\set id random(0, 19)\nBEGIN;\nSELECT pg_advisory_xact_lock(:id);\n"
		. join('', map { "UPDATE $_->{name} SET c0 = c0 WHERE id = :id;\n" } grep { $_->{sql} !~ /PARTITION/ } @tables)
		. "COMMIT;\n";

	is($rows->beside_writers($touch, sub { is(psql($sql), '', "seed $seed: the undo has no conflict") }), '',
		"seed $seed: it fails no writer");
	is_deeply(dump_of($seed), $before, "seed $seed: and gives the earlier dump");
}
done_testing();
