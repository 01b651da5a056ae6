# docs/reference is current: generated blocks equal their sources, and written tables omit no name.
#
# `make reference` runs this test with PG_HAOPS_REFERENCE=1, and copies the pages that it leaves among the logs.
use strict;
use warnings;
use HaReference;
use HaSurface;
use Test::More;

my $server = HaOps->plain(options => "shared_preload_libraries = 'pg_haops'\npg_haops.monitor = off");
my $output = "$ENV{TESTLOGDIR}/reference";
my %page;

$server->sql('n1', 'CREATE EXTENSION pg_haops');
mkdir $output or die "$output: $!\n";
for my $name (qw(commands settings sql hooks http metrics rules events))
{
	my $path = "docs/reference/$name" . '.md';
	my $fresh = $path =~ s{.*/}{$output/}r;

	$page{$name} = HaReference::refresh($server, HaBackup::read_file($path));
	HaBackup::write_file($fresh, $page{$name});
	next if $ENV{PG_HAOPS_REFERENCE};
	my ($status, $difference) = $server->run(qw(diff -U0), $path, $fresh);
	is($status, 0, "$path is current") or diag "${difference}Run \"make reference\".";
}

sub surface { my ($kind) = @_; return map { /^$kind (\S+)/ } HaSurface::listed() }

my %names = (
	commands => [ surface('command') ], settings => [ surface('setting') ], metrics => [ surface('metric') ],
	sql => [ surface('check') ], hooks => [ surface('hook') ], http => [ surface('route') ],
	events => [ map { $_->[1] } HaReference::macro_rows('src/status/pure/cluster_event.h', 'HA_CLUSTER_EVENT_LIST') ]);

# Notifications have a written table, and some share their name with a kind in the generated one.
$page{events} =~ s/^<!-- generated.*//ms;
for my $name (sort keys %names)
{
	is(join(' ', grep { $page{$name} !~ /`\Q$_\E`/ } @{ $names{$name} }), '', "the page \"$name\" omits no name");
}
done_testing();
