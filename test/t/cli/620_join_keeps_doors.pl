# A server that joins keeps its port, and its socket does not open what the leader's directory keeps closed.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 1);
my $n2 = $cluster->add_node('n2');
my ($data, $config, $closed) = ($cluster->data('n2'), map { $cluster->dir . "/$_" } qw(etc closed));

$cluster->sql('n1', qq{CREATE DATABASE "x\nxx_YY\tshop" TEMPLATE template0 LOCALE 'C.utf8' ENCODING utf8});
mkdir $_, 0700 for $config, $closed;
$cluster->run_ok('sed', '-i', '1i local all all trust', $cluster->data('n1') . '/pg_hba.conf');
$cluster->sql('n1', "ALTER SYSTEM SET unix_socket_directories = '$closed'");
open my $file, '>', "$config/postgresql.conf" or die $!;
print $file "data_directory = '$data'\nhba_file = '$config/pg_hba.conf'\nident_file = '$config/pg_ident.conf'\n",
  "port = $n2->{port}\nunix_socket_directories = '/tmp'\n";
close $file;

my $said = join ' ', $cluster->run(qw(pg_haops join --name n2 --address 127.0.0.1 --data), $data, '--config', $config,
	'--key', $cluster->key, '--through', $cluster->place('n1', 'peer'), '--peer', $cluster->place('n2', 'peer'));
like($said, qr/^0 .*its port stays $n2->{port}.*unix_socket_permissions = 0700/s, 'both are said');
is(($cluster->run(qw(postgres -D), $config, '-C', $_->[0]))[1], "$_->[1]\n", $_->[0])
  for [ port => $n2->{port} ], [ unix_socket_permissions => oct 700 ];
done_testing();
