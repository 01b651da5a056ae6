#
# The measurements behind bench/advice, which sets their environment up; see there.
#
use strict;
use warnings;
use Getopt::Long;
use HaBackup;
use JSON::PP;
use Time::HiRes qw(time);

my %option = (tables => 100000, pairs => 10);
GetOptions(\%option, 'tables=i', 'pairs=i', 'json') or exit 2;
my %schema = (
	bacula => 'usr/share/dbconfig-common/data/bacula-director-pgsql/install/pgsql',
	freeradius => 'etc/freeradius/3.0/mods-config/sql/main/postgresql/schema.sql',
	gammu => 'usr/share/doc/gammu-smsd/examples/pgsql.sql',
	icinga => 'usr/share/icinga2-ido-pgsql/schema/pgsql.sql',
	kea => 'usr/share/kea/scripts/pgsql/dhcpdb_create.pgsql',
	mediawiki => 'usr/share/mediawiki/maintenance/postgres/tables-generated.sql',
	powerdns => 'usr/share/pdns-backend-pgsql/schema/schema.pgsql.sql',
	roundcube => 'usr/share/roundcube/SQL/postgres.initial.sql',
	rt => 'usr/share/request-tracker5/etc/schema.Pg',
	zabbix => 'usr/share/zabbix-server-pgsql/schema.sql.gz');

# Rows by the types of the columns, past triggers and foreign keys. A table that refuses them stays empty.
my $fill = <<'SQL';
SET session_replication_role = replica;
DO $$ DECLARE t record; BEGIN FOR t IN
	SELECT c.oid::regclass AS name, string_agg(quote_ident(a.attname), ', ') AS columns, string_agg(format('(%s)::%s',
		CASE
		WHEN y.typcategory IN ('N', 'S') THEN 'i' WHEN y.typcategory = 'B' THEN 'false' WHEN y.typname = 'bytea'
		THEN 'int4send(i)' WHEN y.typcategory = 'D' THEN 'to_timestamp(i)' WHEN y.typcategory = 'I'
			THEN 'inet ''10.0.0.0'' + i'
		WHEN y.typcategory = 'E' THEN format('enum_first(NULL::%s)', y.oid::regtype) ELSE 'NULL' END,
		format_type(a.atttypid, a.atttypmod)), ', ') AS row
	FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
	JOIN pg_type y ON y.oid = a.atttypid WHERE c.relkind = 'r' AND c.relnamespace = 'public'::regnamespace GROUP BY 1
LOOP BEGIN
	EXECUTE format('INSERT INTO %s (%s) SELECT %s FROM generate_series(1, 12000) i ON CONFLICT DO NOTHING', t.name,
		t.columns, t.row);
EXCEPTION WHEN OTHERS THEN END; END LOOP; END $$
SQL

sub schemas
{
	my $server = HaOps->plain(options => "fsync = off\nautovacuum = off\nmax_locks_per_transaction = 256");
	my @psql = ('psql', '-XAtq', '-h', $server->dir, '-p', $server->node('n1')->{port}, '-d');
	my ($said, %figure) = ('');

	for my $name (sort keys %schema)
	{
		my $in = sub { return $server->run_ok(@psql, $name, '-c', $_[0]) };
		my $ours = q{FROM haops.inspect(rows_limit => 1000) WHERE object ~ '^public\.'};

		$server->sql('n1', "CREATE DATABASE $name");
		$server->run_ok('bash', '-o', 'pipefail', '-c', 'zcat -f "$0" | "$@"', "$ENV{TMPDIR}/files/$schema{$name}",
			@psql, $name);
		$in->($_) for 'CREATE EXTENSION pg_haops', $fill, 'VACUUM ANALYZE';
		$figure{filled_tables} += $in->('SELECT count(*) FROM pg_stat_user_tables WHERE n_live_tup > 10000');
		$said .= $in->(qq{SELECT concat_ws(' | ', '$name', severity, "check", object,
			regexp_replace(finding, '\\d+ [kM]B', 'SIZE')) $ours ORDER BY 1});
		for my $fix (split /\n/, $in->("SELECT fix $ours AND fix IS NOT NULL"))
		{
			$figure{fixes}++;
			$figure{failed_fixes} += ($server->run(@psql, $name, '-c', $fix))[0] != 0;
		}
		$figure{fixes_left} += $in->("SELECT count(fix) $ours");
		$server->sql('n1', "DROP DATABASE $name");
	}
	HaBackup::write_file("$ENV{HA_REPORT}/advice.txt", $said) if $ENV{HA_REPORT};
	@figure{qw(schemas findings differs)} = (scalar keys %schema, $said =~ tr/\n//,
		0 + ($said ne HaBackup::read_file('bench/advice.txt')));
	return (\%figure, $figure{differs} || $figure{failed_fixes});
}

sub report
{
	my $cluster = HaOps->new(nodes => 1, options => "fsync = off\nautovacuum = off");
	my $file = ($ENV{HA_REPORT} // $cluster->dir) . '/many.html';

	$cluster->sql('n1', 'CREATE EXTENSION pg_haops');
	$cluster->sql('n1', "DO 'BEGIN FOR i IN $_ * 1000 + 1 .. least($_ * 1000 + 1000, $option{tables}) LOOP
		EXECUTE format(''CREATE TABLE t%s (i int)'', i); END LOOP; END'") for 0 .. ($option{tables} - 1) / 1000;
	$cluster->sql('n1', 'ANALYZE pg_class, pg_attribute, pg_depend, pg_type');
	my $began = time;
	$cluster->run_ok(qw(pg_haops report --data), $cluster->data('n1'), '--output', $file);
	return ({ tables => $option{tables}, seconds => sprintf('%.1f', time - $began), bytes => -s $file },
		-s $file > 5e6);
}

sub verdicts
{
	my $cluster = HaOps->new(nodes => 1);
	my $dir = $cluster->dir;
	my %figure = (pairs => $option{pairs}, same_found_same => 0, slow_found_slower => 0);
	my $bench = sub {
		my ($delay_us, @more) = @_;

		HaBackup::write_file("$dir/load.sql", HaBackup::read_file('bench/waiting.sql') =~ s/:delay/$delay_us/r);
		return decode_json($cluster->run_ok(qw(pg_haops bench --json --scale 1 --clients 8 --force),
				qw(--warm-up 1 --seconds 2),
				qw(--repeat 5 --host), $dir, '--port', $cluster->node('n1')->{port}, '--script',
					"$dir/load.sql", @more));
	};

	$cluster->sql('n1', 'CREATE EXTENSION pg_haops');
	for (1 .. $option{pairs})
	{
		# pg_sleep() rounds to milliseconds. The 5 % are of the whole transaction, as it was measured.
		my $whole_us = 8e6 / $bench->(40000, '--output', "$dir/base.json")->{steps}[0]{tps};
		my ($same, $slow) = map { $bench->($_, '--baseline', "$dir/base.json")->{comparison} } 40000,
		  40000 + int($whole_us / 20);
		$figure{same_found_same} += $same->{verdict} eq 'no significant difference';
		$figure{slow_found_slower} += $slow->{verdict} eq 'slower';
		$figure{slow_percent} += $slow->{percent} / $option{pairs};
	}
	return (\%figure,
		$figure{same_found_same} < 0.9 * $option{pairs} || $figure{slow_found_slower} < 0.8 * $option{pairs});
}

my $measure = { schemas => \&schemas, report => \&report, verdicts => \&verdicts }->{ shift // '' }
  // die "usage: see bench/advice\n";
my ($figure, $bad) = $measure->();
if ($option{json}) { print JSON::PP->new->canonical->encode($figure), "\n" }
else { printf "%-20s %s\n", $_, $figure->{$_} for sort keys %$figure }
exit($bad ? 1 : 0);
