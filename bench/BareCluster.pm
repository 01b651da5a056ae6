#
# BareCluster.pm: plain streaming replication with TLS and checksums, without pg_haops. After a kill, a session that is
# already open calls pg_promote(): no failover manager can be faster.
#
package BareCluster;

use strict;
use warnings;
use parent 'Bench';
use Bench qw(run_ok wait_for);
use IO::Handle;

sub run { my ($self, $node, @command) = @_; return run_ok($node->{log}, $self->inside($node, @command)) }

sub start_with
{
	my ($self, $node, $settings) = @_;

	open(my $conf, '>>', "$node->{dir}/postgresql.conf") or die "bench: $!\n";
	print $conf "listen_addresses = '$node->{host}'\n",
	  "port = $node->{sql_port}\ncluster_name = $node->{name}\n$settings\n";
	close($conf);
	$self->SUPER::start($node);
	return wait_for("$node->{name} to start", 300, sub { eval { $self->sql($node, 'SELECT 1') } },
		sub { $self->supervise });
}

sub follow
{
	my ($self, $node, $leader) = @_;

	$self->run($node, 'rm', '-rf', $node->{dir});
	$self->run($node, "$self->{bin}/pg_basebackup", qw(-R -c fast -D), $node->{dir}, '-d', $self->conninfo($leader)
		. " application_name=$node->{name} sslmode=require sslcert=/nonexistent");
	$self->start_with($node, '');
	open($self->{session}, '|-', $self->outside("$self->{bin}/psql"), qw(-Xq -o /dev/null), $self->conninfo($node))
		or die "bench: $!\n";
	$self->{session}->autoflush;
	return;
}

sub build
{
	my ($self) = @_;
	my ($first, $second) = $self->nodes;

	$self->make_namespaces if $self->{namespaces};
	$self->run($first, "$self->{bin}/initdb", qw(-k -A trust -U postgres), $first->{dir});
	open(my $hba, '>>', "$first->{dir}/pg_hba.conf") or die "bench: $!\n";
	print $hba map { "host $_ postgres samenet trust\n" } qw(all replication);
	close($hba);
	$self->run($first, qw(openssl req -x509 -nodes -subj /CN=bare -newkey ec -pkeyopt ec_paramgen_curve:P-256),
		'-keyout', "$first->{dir}/server.key", '-out', "$first->{dir}/server.crt");
	$self->start_with($first, "ssl = on\nwal_keep_size = 256MB\nunix_socket_directories = '$self->{work}'\n"
		. "wal_retrieve_retry_interval = 10ms\n"    # else a promotion can wait for 5 s
		. ($self->{settings} // ''));
	return $self->follow($second, $first);
}

sub kill_postmaster
{
	my ($self, $node) = @_;

	$self->SUPER::kill_postmaster($node);
	$node->{wanted} = 0;
	return print { $self->{session} } "SELECT pg_promote(false);\n";
}

# The old primary comes back by follow().
sub start { return }
sub take_over { return }
sub await_ready { return }
sub events { return }

1;
