# HaReference.pm: generates the blocks of docs/reference from the pg_haops in PATH, a server and the tables in src.
#
# A block lies between the lines "<!-- generated: NAME [ARGUMENT] -->" and "<!-- end generated -->". Texts are bytes.
# Nothing here may depend on the machine, the locale or the version of PostgreSQL.
package HaReference;

use strict;
use warnings;
use HaBackup;
use HaOps;
use JSON::XS ();
use List::Util qw(first pairs);

my $server;

# ---- Sources ----

sub program { return HaOps->run_ok('pg_haops', @_) }

# The rows of a query as hashes, sorted by the column "name".
sub rows
{
	my ($query) = @_;

	return @{ JSON::XS->new->decode($server->sql('n1', <<"SQL")) };
SET search_path = pg_catalog; SET intervalstyle = postgres; SET client_encoding = 'UTF8';
SELECT json_agg(q ORDER BY name COLLATE "C") FROM ($query) q
SQL
}

# The rows of an X macro, each as a list of its arguments. Strings lose their quotes.
sub macro_rows
{
	my ($path, $macro) = @_;
	my ($body) = HaBackup::read_file($path) =~ s/\\\n//gr =~ /^#define $macro\(X\)(.*)/m
	  or die "$path does not define $macro\n";
	my $string = qr/"(?:\\.|[^"\\])*"/;
	my @rows;

	for my $row ($body =~ /\bX\(((?:$string|[^")])*)\)/g)
	{
		push @rows, [ map { s/($string)\s*/substr($1, 1, -1)/ger =~ s/\\(.)/$1/gr }
			$row =~ /\s*((?:$string|[^",])+)/g ];
	}
	return @rows;
}

# ---- Markdown ----

sub text { return ($_[0] // '') =~ s/\s+/ /gar =~ s/([\\|*`]|<(?=\w))/\\$1/gr }
sub sentence { return ucfirst(text($_[0])) =~ s/[.]?$/./r }

sub table
{
	my ($head, @rows) = @_;

	die "the table \"@$head\" has no rows\n" if !@rows;
	return join '', map { '| ' . join(' | ', @$_) . " |\n" } $head, [ ('---') x @$head ], @rows;
}

# A number in the largest unit that divides it.
sub quantity
{
	my ($number, $unit) = @_;
	my @time = (d => 86400, h => 3600, min => 60, s => 1);
	my %scale = (
		s => \@time, seconds => \@time, ms => [ h => 3_600_000, min => 60_000, s => 1000, ms => 1 ], kB => [ kB => 1 ],
		bytes => [ GB => 2**30, MB => 2**20, B => 1 ], percent => [ '%' => 1 ], count => [ ' million' => 1e6 ]);

	return '' if !defined $number;
	my $step = first { $number > 0 && $number / $_->[1] == int($number / $_->[1]) }
	  pairs @{ $scale{ $unit // '' } // [] };
	return $step ? $number / $step->[1] . $step->[0] : $number;
}

# ---- Blocks ----

sub help
{
	my $help = program(@_, '--help') =~ s/^(?:  --help |Exit codes: 0 ).*\n//mgr;

	return "\n```text\n" . ($help =~ s/\s*(?:Options:\s*)?\z//r) . "\n```\n";
}

sub commands
{
	my @commands = pairs program('--help') =~ s/\n {4,}/ /gr =~ /^  ([a-z-]+)  +(.*)/mg;
	my $page = table([qw(Command Purpose)], map { [ "[`$_->[0]`](#$_->[0])", text($_->[1]) ] } @commands);

	for my $name (map { $_->[0] } @commands)
	{
		$page .= "\n## $name\n" . help($name);
		$page .= help(qw(drill --fault kill)) if $name eq 'drill';
	}
	return $page;
}

sub setting_group
{
	my ($setting) = @_;
	my $group = first { $setting->{name} =~ $_->[1] } pairs(
		failover => qr/election|heartbeat|fence_wait|_limit|failover|auto_clone/, http => qr/web_/,
		etcd => qr/etcd|consensus/,
		hooks => qr/[.]on_|hook|archive/, alerts => qr/channel|database|language|monitor|_interval|sample|index/);

	return $group ? $group->[0] : 'member';
}

sub setting_row
{
	my ($setting) = @_;
	my %change = (sighup => 'reload', postmaster => 'restart', user => 'SET');
	my ($default, $min, $max) = map { quantity($_, $setting->{unit}) } @$setting{qw(boot_val min_val max_val)};
	my $range = $min eq '' ? '' : $setting->{max_val} == 2**31 - 1 ? "$min or more" : "$min to $max";

	return [ "`$setting->{name}`", $default eq '' ? 'empty' : "`$default`", $range,
		$change{ $setting->{context} } // $setting->{context},
		text(join ' ', grep { defined } @$setting{qw(short_desc extra_desc)}) ];
}

sub settings
{
	my ($group) = @_;

	return table([ qw(Setting Default Range), 'Changed by', 'Description' ], map { setting_row($_) }
		grep { setting_group($_) eq $group } rows(q{SELECT * FROM pg_settings WHERE name ~ '^pg_haops[.]'}));
}

sub relations
{
	my ($kind) = @_;
	my @relations = rows(<<"SQL");
SELECT relname AS name, obj_description(c.oid, 'pg_class') AS comment,
	to_regclass('haops_brief.' || relname) IS NOT NULL AS brief,
	(SELECT json_agg(ARRAY[attname::text, atttypid::regtype::text, col_description(c.oid, attnum)] ORDER BY attnum)
		FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped) AS columns
FROM pg_class c WHERE relnamespace = 'haops'::regnamespace AND relkind = '$kind'
SQL
	my $page = join(",\n", map { "[$_->{name}](#haops$_->{name})" } @relations) . "\n";

	for my $relation (@relations)
	{
		$page .= "\n### haops.$relation->{name}\n\n" . sentence($relation->{comment})
		  . ($relation->{brief} ? " Also in `haops_brief`.\n\n" : "\n\n")
		  . table([qw(Column Type Description)],
			map { [ "`$_->[0]`", $_->[1], text($_->[2]) ] } @{ $relation->{columns} });
	}
	return $page =~ s/timestamp with time zone/timestamptz/gr;
}

sub function_section
{
	my ($function) = @_;
	my $arguments = ($function->{arguments} // '') =~ s/::[a-z ]+//gr;
	my $result = $function->{columns} ? "($function->{columns})" : $function->{type};

	return "### haops.$function->{name}\n\n`haops.$function->{name}($arguments)`\n\n" . sentence($function->{comment})
	  . ($result eq 'void' ? "\n" : "\n\nReturns " . ($function->{proretset} ? 'rows of ' : '') . "`$result`.\n");
}

sub functions
{
	my @functions = rows(<<'SQL');
SELECT proname AS name, obj_description(oid, 'pg_proc') AS comment, prorettype::regtype AS type, proretset, l.*
FROM pg_proc, LATERAL (
	SELECT string_agg(item, ', ' ORDER BY place) FILTER (WHERE NOT output) AS arguments,
		string_agg(item, ', ' ORDER BY place) FILTER (WHERE output) AS columns
	FROM unnest(proargnames, coalesce(proallargtypes, proargtypes), proargmodes)
			WITH ORDINALITY AS a (name, type, mode, place),
		concat_ws(' ', name, type::regtype, 'DEFAULT ' || pg_get_function_arg_default(oid, place::int)) AS item,
		coalesce(mode IN ('o', 't'), false) AS output) l
WHERE pronamespace = 'haops'::regnamespace
SQL

	return join("\n", map { function_section($_) } @functions) =~ s/timestamp with time zone/timestamptz/gr;
}

sub checks
{
	return table([ 'Check', 'Why it matters' ], map { [ "`$_->{name}`", text($_->{why}) ] }
		rows('SELECT "check" AS name, why FROM haops_internal.inspect_checks()'));
}

sub rule_row
{
	my ($rule) = @_;
	my ($threshold, @others) =
	  map { quantity($_, $rule->{unit}) } @$rule{qw(threshold critical_threshold end_threshold)};
	my @remarks = ($rule->{enabled} ? () : 'disabled', grep { $_ ne 'leader' } $rule->{evaluate_on});

	return [ join(' ', "`$rule->{name}`", map { "($_)" } @remarks), text($rule->{summary}), $rule->{severity},
		$rule->{comparison} ? "$rule->{comparison} $threshold" : 'any row', @others,
		map { quantity($_ + 0, 's') } @{ $rule->{times} } ];
}

sub rules
{
	my @rules = rows(<<'SQL');
SELECT *, ARRAY[date_part('epoch', pending_for), date_part('epoch', keep_firing_for), date_part('epoch', every)] times
FROM haops.alert_rule
SQL

	return table([qw(Rule Summary Severity Fires Critical Ends Pending Keep Every)], map { rule_row($_) } @rules);
}

sub events
{
	my %note = map { ("HA_NOTE_$_->[0]" => $_->[1]) } macro_rows('src/consensus/pure/note.h', 'HA_NOTE_LIST');
	my @rows;

	for my $event (macro_rows('src/status/pure/event_list.h', 'HA_EVENT_LIST'))
	{
		my (undef, $kind, $severity, $message) = @$event;

		$kind = $note{$kind} // lc($kind =~ s/^HA_EVENT_KIND_//r =~ tr/_/-/r);
		push @rows, [ "`$kind`", lc $severity, text($message =~ tr/|//dr =~ s/#\d/N/gr =~ s/[%\$][\dd]/.../gr) ];
	}
	return table([qw(Kind Severity Message)], sort { $a->[0] cmp $b->[0] || $a->[2] cmp $b->[2] } @rows);
}

sub hooks
{
	my %description = map { $_->{name} => $_->{short_desc} } rows('SELECT name, short_desc FROM pg_settings');

	return table([ 'Setting', '`HAOPS_EVENT`', 'Description' ],
		map { [ "`pg_haops.on_$_`", "`$_`", text($description{"pg_haops.on_$_"}) ] }
		map { $_->[1] } macro_rows('src/cluster/pure/hook.h', 'HA_HOOK_LIST'));
}

sub metrics { return program(qw(serve --describe)) =~ s/\A.*?^(?=## )//msr }

my %BLOCK = (
	commands => \&commands, settings => \&settings, functions => \&functions, checks => \&checks, rules => \&rules,
	views => sub { relations('v') }, tables => sub { relations('r') }, events => \&events, hooks => \&hooks,
	metrics => \&metrics);

sub block
{
	my ($name, @arguments) = split ' ', $_[0];

	return ($BLOCK{$name} // die "there is no block \"$name\"\n")->(@arguments);
}

# The text of a page with its blocks generated anew. n1 of $cluster has the library and the extension.
sub refresh
{
	my ($cluster, $page) = @_;

	$server = $cluster;
	my $markers = () = $page =~ /^<!-- .*generated/mg;
	my $blocks =
	  $page =~ s/^<!-- generated: ([\w ]+) -->\n\K.*?(?=^<!-- end generated -->$)/"\n" . block("$1") . "\n"/gmse;
	die "a generated block lacks one of its two markers\n" if $markers != 2 * $blocks;
	return $page;
}

1;
