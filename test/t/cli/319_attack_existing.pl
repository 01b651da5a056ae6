# A cluster is made of a server that keeps all statements, and whose owner of the database "postgres" sets an encoding
# that ends every session.
use strict;
use warnings;
use HaOps;
use Test::More;

package Existing
{
	our @ISA = ('HaOps');

	sub create
	{
		my ($self) = @_;
		my $node = $self->add_node('n1');

		$self->run_ok('initdb', '-D', $self->data('n1'), qw(--auth-local=trust --no-sync -k -E UTF8));
		$self->settle_conf($node);
		$self->run_ok('pg_haops', 'create', '--data', $self->data('n1'), '--name', 'n1', '--cluster', 'story',
			'--address', $self->place('n1', 'port'), '--peer', $self->place('n1', 'peer'));
		$self->start('n1');
		return $self->until_writable;
	}
}

my $cluster = Existing->new(nodes => 1, options => "shared_preload_libraries = 'pg_stat_statements'");
my $secrets = "SELECT count(*) FROM pg_stat_statements WHERE query ~ 'PASS[W]ORD'";
my @rotate = ('pg_haops', 'rotate-key', '--timeout', 15, '--data', $cluster->data('n1'));

$cluster->sql('n1', 'CREATE EXTENSION pg_stat_statements');
is($cluster->sql('n1', $secrets), 0, 'no password is kept of create');
$cluster->run_ok(@rotate);
is($cluster->sql('n1', $secrets), 0, 'nor of a new key');

SKIP:
{
	skip 'all encodings can be converted', 1 if $cluster->sql('n1', "SELECT pg_char_to_encoding('MULE_INTERNAL')") < 0;
	$cluster->sql('n1', "CREATE DATABASE latin ENCODING LATIN1 LOCALE 'C' TEMPLATE template0");
	$cluster->sql('n1', 'CREATE ROLE bob; ALTER DATABASE postgres SET session_authorization = bob');
	$cluster->run_ok('psql', '-XAtq', '-h', $cluster->dir, '-p', $cluster->node('n1')->{port}, 'latin',
		'-c', 'ALTER DATABASE postgres SET client_encoding = MULE_INTERNAL');
	is(($cluster->run(@rotate))[0], 0, 'workers and members connect all the same');
}

undef $cluster;
done_testing();
