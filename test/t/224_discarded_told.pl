# Lost commits are told and reported by the mode in which they were written, whatever it is when their member returns.
# Rare: left to CI.
use strict;
use warnings;
use Test::More;
use HaAlerts;
use HaBackup;
use JSON::PP ();

my $story = HaAlerts->new(nodes => 3, receiver => { no_limits => 1 }, channels => { ops => 'feishu' });
my $cluster = $story->cluster;

sub program { return $cluster->run_ok('pg_haops', @_, '--data', $cluster->data('n2')) }

program(qw(status --wait 60));
my @senders = split /\n/, $story->sql('SELECT pid FROM pg_stat_replication');
kill 'STOP', @senders;
$cluster->sql('n1', 'CREATE TABLE lost ()');
$cluster->kill_postmaster('n1');
kill 'KILL', @senders;
$story->until_taken('feishu:ops', qr/took over/);
program(qw(sync 1 --at-least 0));
$cluster->start('n1');
ok($story->until_taken('feishu:ops', qr/commits that only n1 had are discarded/), 'told, though it is synchronous now');

my $file = $cluster->dir . '/last.json';
program(qw(status --wait 60));
like(program(qw(report --format markdown)), qr/warning.* member n1 \(discarded.*kept in lost/,
	'a finding of the report');

# A disk that has lost as much in a day as it has left.
program(qw(report --format json --output), $file);
my $last = JSON::PP::decode_json(HaBackup::read_file($file));
$last->{time} = $story->sql("SELECT now() - interval '1 day'");
for my $disks (values %{ $last->{free} }) { $_ *= 2 for values %$disks }
HaBackup::write_file($file, JSON::PP::encode_json($last));
for my $what ('a disk that fills is a finding', 'and is not gone a moment later')
{
	program(qw(report --format json --output), $file);
	ok((grep { $_->{check} eq 'disk_growth' } @{ JSON::PP::decode_json(HaBackup::read_file($file))->{findings} }),
		$what);
}
done_testing();
