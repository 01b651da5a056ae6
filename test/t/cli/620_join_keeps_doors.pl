# A server that joins keeps its port, and its socket does not open what the leader's directory keeps closed.
# A new server gets a socket directory that its user can write.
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
like($said, qr/^0 .*this server keeps port $n2->{port}.*unix_socket_permissions = 0700/s, 'both are said');
is(($cluster->run(qw(postgres -D), $config, '-C', $_->[0]))[1], "$_->[1]\n", $_->[0])
  for [ port => $n2->{port} ], [ unix_socket_permissions => oct 700 ];

my $dir = $cluster->dir;
my $locked = "$dir/locked";
mkdir $locked, 0500;

sub place_of
{
	my ($name) = @_;

	$cluster->add_node($name);
	return ('--name', $name, '--data', $cluster->data($name), '--address', $cluster->place($name, 'port'),
		'--peer', $cluster->place($name, 'peer'));
}

sub setting
{
	my ($name, $setting) = @_;

	return $cluster->run_ok(qw(postgres -D), $cluster->data($name), '-C', $setting) =~ s/\n//r;
}

# pg_ctl stops the server, so that it removes its socket, which lies outside the test's directory.
sub answers_on_chosen_socket
{
	my ($name, $output) = @_;

	like($output, qr/^0 /, 'the command succeeds') or return;
	my $chosen = setting($name, 'unix_socket_directories');
	like($output, qr/"\Q$locked\E".*'\Q$chosen\E'/s, 'it names both directories');
	is(($cluster->run(qw(psql -XAt -d postgres -h), $chosen, '-p', $cluster->node($name)->{port}, '-c', 'SELECT 1'))[1],
		"1\n", 'the server answers there');
	is(($cluster->run(qw(pg_haops events --data), $cluster->data($name)))[0], 0, 'pg_haops reaches the member');
	$cluster->run(qw(pg_ctl stop -m immediate -D), $cluster->data($name));
	return;
}

subtest 'create --initdb replaces a default socket directory that it cannot write' => sub {
	# The user postgres can write to the real default, so this initdb configures another directory.
	$cluster->run_ok('cp', '-rs', $ENV{HAOPS_BIN}, "$dir/bin");
	unlink "$dir/bin/initdb" or die $!;
	open my $initdb, '>', "$dir/bin/initdb" or die $!;
	print $initdb qq{#!/bin/sh\n"$ENV{HAOPS_BIN}/initdb" "\$@" &&\n},
	  qq{echo "unix_socket_directories = '$locked'" >>"\$2/postgresql.conf"\n};
	close $initdb;
	chmod 0700, "$dir/bin/initdb";
	answers_on_chosen_socket('new', join ' ',
		$cluster->run(qw(pg_haops create --cluster new --initdb --start --programs), "$dir/bin", place_of('new')));
};

subtest 'an existing server keeps its explicit socket directory' => sub {
	my @place = place_of('old');

	$cluster->run_ok("$dir/bin/initdb", '-D', $cluster->data('old'));
	is(($cluster->run(qw(pg_haops create --cluster old --start), @place))[0], 1, 'the server does not start');
	ok(-e $cluster->state_file('old', 'key'), 'although it has become a member');
	is(setting('old', 'unix_socket_directories'), $locked, 'the setting is unchanged');
};

subtest 'join replaces a copied socket directory that it cannot write' => sub {
	my @join = (qw(pg_haops join --key), $cluster->key, '--through', $cluster->place('n1', 'peer'));

	$cluster->sql('n1', "ALTER SYSTEM SET unix_socket_directories = '$locked', '$closed'");
	$cluster->run_ok(@join, place_of('n3'));
	is(setting('n3', 'unix_socket_directories') =~ tr/"//dr, $closed, 'a writable directory of the list stays');

	$cluster->sql('n1', "ALTER SYSTEM SET unix_socket_directories = '/tmp'");
	like(join(' ', $cluster->run(@join, place_of('n5'))), qr{connect with: psql -h /tmp}, 'an inherited choice is told')
		if $cluster->sql('n1', "SELECT boot_val FROM pg_settings WHERE name = 'unix_socket_directories'") ne '/tmp';

	$cluster->sql('n1', "ALTER SYSTEM SET unix_socket_directories = '$locked'");
	answers_on_chosen_socket('n4', join ' ', $cluster->run(@join, '--start', place_of('n4')));
	is(setting('n4', 'unix_socket_permissions'), oct 700, 'the socket admits no other account to the line with trust');
};
done_testing();
