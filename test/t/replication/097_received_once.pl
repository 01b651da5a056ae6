# After a change of the leader a standby does not receive the fork's segment again: commits wait for it meanwhile.
# Its file of the new timeline is the leader's all the same, byte for byte.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3, sync => 1, options => "log_replication_commands = on\nautovacuum = off");
my $old = $cluster->until_writable;
my ($new, $standby) = $cluster->others($old);

sub beginning
{
	my ($name, $file, $bytes) = @_;

	open(my $in, '<:raw', $cluster->data($name) . "/pg_wal/$file") or die "$file: $!";
	read($in, my $content, $bytes);
	return $content;
}

# Returns the new leader's file, and how much of it the standby has.
sub hand_over
{
	my ($from, $to) = @_;

	$cluster->run_ok('pg_haops', 'switchover', '--to', $to, '--data', $cluster->data($from));
	$cluster->until_writable(undef, $to);
	$cluster->sql($to, "INSERT INTO bulk VALUES ('last')");
	my ($file, $bytes, $lsn) = split /\|/,
	  $cluster->sql($to, 'SELECT (pg_walfile_name_offset(l)).*, l FROM pg_current_wal_flush_lsn() l');
	$cluster->until_true(sub { $cluster->sql($standby, "SELECT pg_last_wal_replay_lsn() >= '$lsn'") eq 't' },
		'it has all');
	return ($file, $bytes);
}

$cluster->until_streaming($_, $old) for $new, $standby;
$cluster->sql($old, $_) for 'CREATE TABLE bulk (x text)', 'SELECT pg_switch_wal()', 'CHECKPOINT',
	"INSERT INTO bulk SELECT repeat('x', 900) FROM generate_series(1, 6000)";
my $from = length $cluster->log_of($new);
my ($file, $bytes) = hand_over($old, $new);

my @asked = substr($cluster->log_of($new), $from) =~ /command: START_REPLICATION SLOT "pg_haops_$standby" \w+\/(\w+)/g;
is(scalar @asked, 1, 'the standby asks for one timeline');
cmp_ok(hex($asked[-1]) % (16 << 20), '>', 5 << 20, 'and not for the WAL that it has');
ok(beginning($standby, $file, $bytes) eq beginning($new, $file, $bytes), "its file is the leader's");
is(-s $cluster->data($standby) . "/pg_wal/$file", 16 << 20, 'and whole');
like($cluster->sql($new, "SELECT rolpassword FROM pg_authid WHERE rolname = 'haops_replicator'"),
	qr/^SCRAM-SHA-256\$1:/, 'its login takes one iteration');

# What has happened to the old file meanwhile is mended by receiving it.
my %harm = (deleted => sub { unlink $_[0] or die $! },
	damaged => sub { open(my $out, '+<:raw', $_[0]) or die $!; seek($out, 20 * 8192 + 100, 0); print $out 'harm' });
for my $what (sort keys %harm)
{
	($old, $new) = ($new, $old);
	$cluster->start($new) if !$cluster->lives($cluster->{server}{$new});
	$cluster->until_streaming($_, $old) for $new, $standby;
	$harm{$what}->($cluster->data($standby) . "/pg_wal/$file");
	($file, $bytes) = hand_over($old, $new);
	ok(beginning($standby, $file, $bytes) eq beginning($new, $file, $bytes), "$what: its next file is the leader's");
}

undef $cluster;
done_testing();
