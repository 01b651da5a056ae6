# The public surface is what test/surface.txt says; and stored formats of a later version are refused.
#
# A line that is missing breaks users' programs: bring it back, or move it to src/upgrade/removed_names.txt.
# Add new lines with
#     LC_ALL=C sort -u -o test/surface.txt test/surface.txt build/log/tap/log/surface.txt
use strict;
use warnings;
use HaSurface;
use Test::More;

my ($lines, $cluster, $backup) = HaSurface::collect();
my %found = map { $_ => 1 } @$lines;
my %listed = map { $_ => 1 } HaSurface::listed();

# A function that only the last release's catalog has must stay in the library.
my %in_catalog = map { /^symbol (\w+[(].*?[)])/ ? ($1 => 1) : () } @$lines;
for my $line (keys %listed)
{
	my ($signature, $symbol) = $line =~ /^symbol ((\w+)[(].*?[)])/ or next;

	$found{$line} = 1 if !$in_catalog{$signature} && defined $cluster->sql_or_error('n1',
		"CREATE FUNCTION pg_temp.f() RETURNS void LANGUAGE c AS 'pg_haops', '$symbol'");
}

HaBackup::write_file("$ENV{TESTLOGDIR}/surface.txt", join '', map { "$_\n" } sort keys %found);
is(join("\n", grep { !$found{$_} } sort keys %listed), '', 'no line has gone or changed');

# Some JSON keys appear only in some states.
is(join("\n", grep { !$listed{$_} && !/^json / } sort keys %found), '', 'each new one is listed');

sub files { return $cluster->run_ok('find', $cluster->data('n1'), $backup->dir, qw(-type f -printf), '%p %T@\n') }

$backup->stop;
$cluster->stop('n1');
my ($member, $repository) = ($cluster->state_file('n1', 'format'), $backup->dir . '/cluster');
is(HaBackup::read_file($member), "1\n", 'a member has a format');
HaBackup::write_file($member, "3\n");
HaBackup::write_file($repository, HaBackup::read_file($repository) =~ s/"format": 1/"format": 3/r);
my $before = files();
for my $command (
	[ 'postgres', '-D', $cluster->data('n1') ], [ 'pg_haops', 'witness', '--state', $cluster->state_file('n1', '') ],
	map({ [ 'pg_haops', $_, '--data', $cluster->data('n1') ] } qw(status rejoin relocate uninstall)),
	[ $backup->command ], map({ [ 'pg_haops', $_, '--dir', $backup->dir ] } qw(backups drill)),
	[ qw(pg_haops restore --to latest --dir), $backup->dir, '--data', $cluster->data('copy') ])
{
	like(join(' ', $cluster->run(@$command)), qr/^1 .*has format 3, but pg_haops \S+ supports only/s,
		"@$command[0, 1] refuses a newer format");
}
is(files(), $before, 'and nothing was changed');
done_testing();
