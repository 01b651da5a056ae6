# HaSurface.pm: lists what users' programs can depend on, by asking the pg_haops in PATH and a cluster made with it.
package HaSurface;

use strict;
use warnings;
use HaAlerts;
use HaBackup;
use HaWeb;

# The last release's catalog calls a C function by its symbol, so the types under a symbol are listed, too.
my $CATALOG = <<'SQL';
SET search_path = pg_catalog;
WITH r AS (
	SELECT oid::regclass, relkind FROM pg_class
	WHERE relnamespace::regnamespace::text IN ('haops', 'haops_brief') AND relkind IN ('r', 'v')),
f AS (SELECT * FROM pg_proc WHERE pronamespace = 'haops'::regnamespace)
SELECT concat_ws(' ', CASE relkind WHEN 'v' THEN 'view' ELSE 'table' END, oid) FROM r
UNION SELECT format('column %s.%s %s', r.oid, attname, atttypid::regtype)
	FROM r JOIN pg_attribute ON attrelid = r.oid AND attnum > 0
UNION SELECT format('function haops.%s requires %s returns %s%s', proname, pronargs - pronargdefaults,
	CASE WHEN proretset THEN 'setof ' END, prorettype::regtype) FROM f
UNION SELECT concat_ws(' ', CASE WHEN mode IN ('o', 't') THEN 'result' ELSE 'argument' END, 'haops.' || proname,
		CASE WHEN place <= pronargs THEN place END, name, type::regtype,
			'= ' || pg_get_function_arg_default(oid, place::int))
	FROM f, unnest(proargnames, coalesce(proallargtypes, proargtypes), proargmodes)
		WITH ORDINALITY AS a (name, type, mode, place)
UNION SELECT format('symbol %s(%s) %s', prosrc, oidvectortypes(proargtypes),
		coalesce(md5(proallargtypes::regtype[]::text), prorettype::regtype::text))
	FROM pg_proc WHERE probin = '$libdir/pg_haops'
UNION SELECT 'role ' || rolname FROM pg_roles WHERE rolname ~ '^haops_(?!replicator)'
UNION SELECT 'rule ' || name FROM haops.alert_rule WHERE is_default
UNION SELECT 'check ' || "check" FROM haops_internal.inspect_checks()
UNION SELECT concat_ws(' ', 'setting', name, vartype, context, unit, '= ' || nullif(boot_val, ''))
	FROM pg_settings WHERE name ~ '^pg_haops[.]'
SQL

sub listed { return split /\n/, HaBackup::read_file('test/surface.txt') }

# The lines of the last release that this version has removed on purpose, each with an upgrade step in the changelog.
sub removed { return split /\n/, HaBackup::read_file('src/upgrade/removed_names.txt') }

sub json_keys
{
	my ($at, $value) = @_;

	return map { json_keys("$at\[]", $_) } @$value if ref $value eq 'ARRAY';
	return ref $value eq 'HASH' ? map { ("json $at.$_", json_keys("$at.$_", $value->{$_})) } keys %$value : ();
}

sub commands
{
	my @lines;

	for my $command ((HaOps->run(qw(pg_haops --help)))[1] =~ /^  ([a-z-]+)/mg)
	{
		my $help = (HaOps->run('pg_haops', $command, '--help'))[1];

		$help .= (HaOps->run(qw(pg_haops drill --fault kill --help)))[1] if $command eq 'drill';
		push @lines, "command $command", map { "flag $command " . s/ .$/ VALUE/r }
			$help =~ /^  (--[a-z-]+(?: [^ a-z])?)/mg;
		push @lines, map { "flag $command $_ VALUE" } $help =~ /(-D(?= and --)|--[a-z]+(?= for --))/g;
		push @lines, map { "command config $_" } $help =~ /^  ([a-z]+)/mg if $command eq 'config';
	}
	return @lines;
}

sub web
{
	my ($cluster) = @_;
	my $metrics = $cluster->run_ok(qw(pg_haops serve --describe));
	my @paths = ('/', map { m{^route (.*)} } listed());
	my @lines;

	push @paths, HaBackup::read_file('docs/reference/http.md') =~ m{`(/[a-z.-]+)`}g;
	for my $row (grep { /^[|] `/ } split /\n/, $metrics)
	{
		my (undef, $name, $type, $labels) = split /[ `]*[|][ `]*/, $row;

		# The first table says in prose when a metric has samples.
		$labels = $labels =~ /^for each `(\w+)/ ? $1 : '' if $labels =~ /^always$|\w /;
		push @lines, "metric $name $type", map { "label $name $_" } $labels =~ /(\w+)/g;
	}
	return @lines, map { "route $_" } grep { $cluster->code('n1', $_) =~ /^(200|503)$/ } @paths;
}

# The lines, the cluster and its backup server.
sub collect
{
	my $hook = File::Temp::tempdir(CLEANUP => 1) . '/hook';
	HaBackup::write_file($hook, "#!/bin/sh\nenv >$hook.new && mv $hook.new $hook.env\n");
	chmod 0700, $hook;
	my $story = HaAlerts->new(class => 'HaWeb', channels => { webhook => 'webhook' }, options =>
		  "pg_haops.election_timeout = 3s\npg_haops.on_promote = '$hook'");
	my $cluster = $story->cluster;
	my $backup = HaBackup->new($cluster);
	my %json;

	$backup->start('--drill-every', 'never');
	$story->rule('surface');
	$story->wrong('surface', a => 95);
	$backup->until_good(1);
	$json{$_} = ($backup->run($_, '--json'))[1] for qw(drill backups);
	$json{ $_->[0] } = ($cluster->run('pg_haops', @$_, '--json', '--data', $cluster->data('n1')))[1]
	  for [qw(status --events)], ['doctor'], ['events'];
	$cluster->run_ok(qw(pg_haops config set work_mem=5MB --data), $cluster->data('n1'));
	$json{ join '_', @$_ } = ($cluster->run('pg_haops', @$_, '--json', '--data', $cluster->data('n1')))[1]
	  for [qw(channel list)], [qw(config hba show)], map { [ 'config', $_ ] } qw(show diff history);
	$json{$_} = $cluster->ask('n1', $_)->{content} for qw(/primary /cluster);
	$json{webhook} = ($story->until_taken('webhook', qr/surface/))[0]{body};
	$cluster->until_true(sub { -e "$hook.env" }, 'the hook has run');
	return [
		split(/\n/, $story->sql($CATALOG)), commands(), web($cluster),
		map({ "hook $_" } HaBackup::read_file("$hook.env") =~ /^(HAOPS_\w+)=/mg),
		grep { !/[.]thing$|[.]local[.]/ }
		  map { json_keys("$_ ", scalar JSON::XS->new->incr_parse($json{$_})) } keys %json
	  ], $cluster, $backup;
}

1;
