#
# PatroniCluster.pm: Debian's Patroni with an etcd of three members, tuned to fail over at once when the primary
# crashes.
#
package PatroniCluster;

use strict;
use warnings;
use parent 'Bench';
use Bench qw(wait_for);
use HTTP::Tiny;

sub build
{
	my ($self) = @_;

	$self->make_namespaces if $self->{namespaces};
	my $hosts = $self->start_etcd =~ s{http://}{}gr;
	my $sync = $self->{mode} eq 'sync' ? 'true' : 'false';

	for my $node ($self->nodes)
	{
		my ($address, $api) = map { "$node->{host}:$node->{$_}" } qw(sql_port peer_port);
		my $settings = <<"YAML";
{scope: bench, name: $node->{name}, restapi: {listen: '$api', connect_address: '$api'},
 etcd3: {hosts: '$hosts'}, watchdog: {mode: 'off'},
 bootstrap: {initdb: [data-checksums, {auth: trust}],
  pg_hba: [host all postgres samenet trust, host replication postgres samenet trust],
  dcs: {ttl: 20, loop_wait: 1, retry_timeout: 3, primary_start_timeout: 0, synchronous_mode: $sync,
   postgresql: {use_pg_rewind: true, parameters: {wal_keep_size: 4GB}}}},
 postgresql: {listen: '$address', connect_address: '$address', data_dir: '$node->{dir}', bin_dir: '$self->{bin}',
  pgpass: '$node->{dir}.pgpass', parameters: {unix_socket_directories: '$self->{work}'}, basebackup: {checkpoint: fast},
  authentication: {superuser: {username: postgres}, replication: {username: postgres}}}}
YAML
		open(my $file, '>', "$node->{dir}.yml") or die "bench: $!\n";
		print $file $settings;
		close($file);

		# tini reaps a killed postmaster at once, as systemd would.
		$node->{pid} = $self->spawn($node, qw(tini -s -p SIGKILL -- patroni), "$node->{dir}.yml");
		wait_for("$node->{name} to start", 120, sub { eval { $self->sql($node, 'SELECT 1') } });
	}
	return;
}

sub switch_over
{
	my ($self, $leader) = @_;
	my $url = "http://$leader->{host}:$leader->{peer_port}/switchover";
	my $request = { content => qq({"leader": "$leader->{name}"}) };
	my $answer = HTTP::Tiny->new(no_proxy => $leader->{host})->post($url, $request);

	die "bench: Patroni refused the switchover: $answer->{content}\n" if !$answer->{success};
	return;
}

# Patroni starts its servers itself.
sub start { return }
sub take_over { return }
sub await_ready { return }
sub events { return }

1;
