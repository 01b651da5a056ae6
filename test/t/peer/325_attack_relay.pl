# A relay without any key passes the calls for one node on to another. That one's answers are not taken for the first
# one's: it would keep the old key, and the change be called done.
use strict;
use warnings;
use HaOps;
use IO::Socket::INET;
use Test::More;

my $cluster = HaOps->new(nodes => 2, witnesses => 1);
my $relay = <<'END';
use IO::Select;
use IO::Socket::INET;
$SIG{PIPE} = 'IGNORE';
my $door = IO::Socket::INET->new(LocalAddr => $ARGV[0], Listen => 20, ReuseAddr => 1) or die $!;
my $all = IO::Select->new($door);
my %other;
while (my ($ready) = $all->can_read)
{
	if ($ready == $door)
	{
		my @ends = (scalar $door->accept, IO::Socket::INET->new($ARGV[1]));
		@other{@ends} = reverse @ends;
		$all->add(@ends);
	}
	elsif (sysread($ready, my $bytes, 65536)) { syswrite($other{$ready}, $bytes) }
	else
	{
		$all->remove($ready, $other{$ready});
		close $_ for delete @other{ $ready, $other{$ready} };
	}
}
END

sub key { open(my $file, '<', $cluster->key) or die $!; return scalar <$file> }

$cluster->until_writable;
$cluster->stop('n2');
$cluster->spawn('relay', 'perl', '-e', $relay, map { $cluster->place($_, 'peer') } 'n2', 'n1');
$cluster->until_true(sub { IO::Socket::INET->new($cluster->place('n2', 'peer')) }, 'the relay listens');
my $before = key();
my ($status, $out, $err) = $cluster->run('pg_haops', 'rotate-key', '--timeout', 5, '--data', $cluster->data('n1'));
is($status, 1, 'the key is not changed');
like($err, qr/n2: a different member responded at \S+ \(member number 1\)/, 'because the wrong member answers');
ok(key() eq $before && !glob($cluster->key . '.*'), 'and nothing was begun');

undef $cluster;
done_testing();
