# Lost commits are told and reported by the mode in which they were written, whatever it is when their member returns.
use strict;
use warnings;
use Test::More;
use HaAlerts;
use HaBackup;
use JSON::PP ();

my $story = HaAlerts->new(nodes => 3, sync => 0, receiver => { no_limits => 1 }, channels => { ops => 'feishu' },
	options => 'pg_haops.max_failover_loss = -1');
my $cluster = $story->cluster;

sub program { return $cluster->run_ok('pg_haops', @_, '--data', $cluster->data('n2')) }

program(qw(status --wait 60));
$story->rule('r');
$story->until_sql('SELECT bool_and(flush_lsn = pg_current_wal_lsn()) FROM pg_stat_replication', 'replicated');
my @senders = split /\n/, $story->sql('SELECT pid FROM pg_stat_replication');
kill 'STOP', @senders;
$story->wrong('r', a => 95);    # one commit of a client; the alert adds some of pg_haops
$story->until_sql('SELECT count(fired_at) > 0 FROM haops.alerts', 'the alert is stored');
$cluster->power_off('n1');
$story->until_taken('feishu:ops', qr/took over/);
program(qw(sync 1 --at-least 0));
$cluster->start('n1');
my ($card) = $story->until_taken('feishu:ops', qr/a failover discarded/);
like($card->{text}, qr/critical.*discarded 1 commit on n1/i,
	"the client's commit is told, though it is synchronous now");
ok($card->{text} =~ m{saved in (/\S+)} && -d $1, 'with the path of its WAL') or diag $card->{text};

my $file = $cluster->dir . '/last.json';
program(qw(status --wait 60));
like(program(qw(report --format markdown)), qr/warning.* member n1 \(discarded.*saved in \S*lost/,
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
