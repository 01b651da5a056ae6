# E22: one process of a standby crashes while the standby still lacks WAL to be consistent. The ha worker comes again,
# and gets it the WAL.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2);

sub process
{
	my ($name, $what) = @_;
	my $postmaster = $cluster->postmaster($name) || return;
	return map { /^\s*(\d+) / } grep { /$what/ } `ps -o pid=,args= --ppid $postmaster`;
}

# A copy holds the WAL that makes it consistent, a rewound member does not: takes away what follows the checkpoint.
sub lose_wal
{
	my ($data) = @_;
	open(my $label, '<', "$data/backup_label") or die $!;
	my ($offset) = join('', <$label>) =~ /^CHECKPOINT LOCATION: [0-9A-F]+\/[0-9A-F]{0,2}?([0-9A-F]{6})$/m
	  or die 'no checkpoint';
	my ($segment) = sort glob "$data/pg_wal/0*[0-9A-F]";
	open(my $wal, '+<:raw', $segment) or die "$segment: $!";
	seek($wal, hex $offset, 0);
	read($wal, my $length, 4) == 4 or die $!;
	my $end = hex($offset) + (unpack('V', $length) + 7 & ~7);
	seek($wal, $end, 0);
	print $wal "\0" x ((-s $segment) - $end);
	close $wal or die $!;
	return;
}

$cluster->sql('n1', 'CREATE TABLE t AS SELECT generate_series(1, 1000) AS i');
$cluster->stop('n2');
$cluster->run_ok('pg_haops', 'rejoin', '--clone', '--data', $cluster->data('n2'));
lose_wal($cluster->data('n2'));
$cluster->freeze('n1');
my $from = length $cluster->log_of('n2');
$cluster->begin_start('n2');
$cluster->until_logged('n2', qr/waiting for WAL to become available/, $from);
unlike(substr($cluster->log_of('n2'), $from), qr/consistent recovery state reached/, 'it lacks WAL to be consistent');

$from = length $cluster->log_of('n2');
kill 'KILL', process('n2', qr/: checkpointer/);
$cluster->until_logged('n2', qr/all server processes terminated; reinitializing/, $from);
$cluster->until_true(sub { process('n2', qr/pg_haops ha/) }, 'the ha worker is there again');
pass('the ha worker is there again');
$cluster->thaw('n1');
$cluster->until_streaming('n2', 'n1');
is($cluster->sql('n2', 'SELECT count(*) FROM t'), '1000', 'and the standby follows');

undef $cluster;
done_testing();
