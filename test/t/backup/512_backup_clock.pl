# The leader's clock jumps an hour ahead, and back: a time is ambiguous then, and no restore or drill guesses.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->new(nodes => 1, options => $HaBackup::QUICK);
my $backup = HaBackup->new($cluster);
my $dir = $cluster->dir;

sub set_clock
{
	open(my $out, -e "$dir/clock" ? '+<' : '>', "$dir/clock") or die $!;
	syswrite $out, pack('q', $_[0]);
	return close $out;
}

$cluster->run_ok($ENV{CC} // 'cc', qw(-shared -fPIC -O2 -o), "$dir/wall_clock.so", 'test/t/wall_clock.c');
set_clock(0);
$cluster->stop('n1');
{
	local @ENV{qw(LD_PRELOAD WALL_CLOCK)} = (HaOps::preload("$dir/wall_clock.so"), "$dir/clock");
	$cluster->start('n1');
}
$cluster->until_writable;
$backup->start('--drill-every', 'never');
$backup->until_good(1);
my $from = $backup->now;
$backup->sql('INSERT INTO t DEFAULT VALUES');
set_clock(3600);
$backup->sql('INSERT INTO t DEFAULT VALUES');
$backup->until_sql("SELECT last_seen > timestamptz '$from' + '30 min' FROM haops.backup_server", 'a report falls in');
set_clock(0);
$backup->until_sql("SELECT last_seen < timestamptz '$from' + '30 min' FROM haops.backup_server", 'and one after');
my $xid = $backup->sql('INSERT INTO t DEFAULT VALUES RETURNING xmin');
my $moment = $backup->now;
$backup->sql('DELETE FROM t');
$backup->until_received;

my ($status, undef, $said) = $backup->run('restore', '--to', $moment, '--data', "$dir/copy");
ok($status != 0 && $said =~ /clock was set back/, 'a time that names two places is refused') or diag($said);
my ($all) = $said =~ /--to (\S+) to include all/;
is($backup->ask_at($all // 'none', 'SELECT count(*) FROM t'), 3, 'and the position is named that has all before it');
like(($backup->run('backups', '--commits', $from, '--until', $moment))[1], qr/ $xid /, 'commits are listed beyond it');
is($backup->drill->{reason}, undef, 'a canary from the future fails no drill');
done_testing();
