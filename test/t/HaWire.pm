# HaWire.pm: a client that sends messages as they are, may send several before it asks for an answer, and sees every
# byte that the server sends.
package HaWire;

use strict;
use warnings;
use Exporter 'import';
use IO::Socket::UNIX;

our @EXPORT = qw(message extended connect_raw read_until);

sub message
{
	my ($type, $text) = @_;

	return $type . pack('N', length($text) + 4) . $text;
}

sub extended
{
	my ($query) = @_;

	return message('P', "\0$query\0" . pack('n', 0)) . message('B', "\0\0" . pack('nnn', 0, 0, 0))
	  . message('E', "\0" . pack('N', 0));
}

sub connect_raw
{
	my ($cluster, $name) = @_;
	my $port = $cluster->node($name)->{port};
	my $socket = IO::Socket::UNIX->new(Peer => $cluster->dir . "/.s.PGSQL.$port") or die "no connection: $!";
	my $user = getpwuid($<);

	syswrite $socket, message('', pack('N', 196608) . "user\0$user\0database\0postgres\0\0");
	read_until($socket, qr/Z\x00\x00\x00\x05I$/);
	return $socket;
}

# Everything until it looks like this, or until the server closes.
sub read_until
{
	my ($socket, $like) = @_;
	my $all = '';

	while ($all !~ $like)
	{
		sysread($socket, $all, 65536, length $all) or last;
	}
	return $all;
}

1;
