# S98: configuration management replaces files by its templates. They have no errors, and the servers run on.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3, sync => 1,
	options => "pg_haops.election_timeout = 2s\npg_haops.heartbeat_interval = 100ms\n");

sub edit { return $cluster->run_ok('sed', '-i', $_[2], $cluster->data($_[0]) . "/$_[1].conf") }
sub program { return join ' ', $cluster->run('pg_haops', @_, '--data', $cluster->data('n1')) }

sub until_status
{
	my ($pattern) = @_;

	return $cluster->until_true(sub { program('status') =~ s/\s+/ /gr =~ $pattern }, "status says $pattern");
}

$cluster->until_synchronous(qw(n2 n3));
my $included = $cluster->dir . '/included.conf';
edit('n1', 'postgresql', "\$a include_if_exists '$included'");
for my $case ([ "shared_preload_libraries = ''", qr/would not include pg_haops/ ],
	[ 'wal_level = minimal', qr/minimal/ ])
{
	$cluster->run_ok('sh', '-c', 'echo "$0" >$1', $case->[0], $included);
	until_status($case->[1]);
	like(program('switchover'), qr/^1 .*would not start again/s, "a leader with $case->[0] does not hand over");
	unlink $included;
	until_status(qr/^0 (?!.*not fit to restart)/);
}

edit('n3', 'pg_hba', '1i hostssl replication all all ident');
$cluster->sql('n3', 'SELECT pg_reload_conf()');
$cluster->until_true(sub { program('doctor') =~ /could not open a replication connection .* to n3/ },
	'doctor finds a wrong method');
like(program('switchover', '--to', 'n3'),
	qr/^1 .*could not open a replication connection .* to n3/s, 'no switchover goes there');
edit('n3', 'pg_hba', '1d');
$cluster->sql('n3', 'SELECT pg_reload_conf()');

edit('n2', 'pg_hba', '/replication/d');
$cluster->sql('n2', 'SELECT pg_reload_conf()');
# two checks find it; the later one is shown
until_status(qr/n2: [^>]*pg_hba.conf (?:does not allow|would reject) replication connections from members/);
$cluster->stop('n1');
is($cluster->until_writable(15, qw(n2 n3)), 'n3', 'a standby that nobody could follow is not elected');

undef $cluster;
done_testing();
