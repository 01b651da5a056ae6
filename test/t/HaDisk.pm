# HaDisk.pm: disks that hang, are full or broken, for single servers of a story (hanging_disk.c).
#
#     my $disk = HaDisk->new($cluster) or plan skip_all => 'no C compiler';
#     $disk->attach('n1');        restarts the server on a disk that works
#     $disk->set('n1', 'w');      the modes are those of hanging_disk.c
package HaDisk;
use strict;
use warnings;
use File::Basename ();

my @made;

sub new
{
	my ($class, $cluster) = @_;
	my $self = bless { cluster => $cluster, dir => $cluster->dir }, $class;
	my ($status) = $cluster->run($ENV{CC} // 'cc', '-shared', '-fPIC', '-O2', '-o', "$self->{dir}/hanging_disk.so",
		File::Basename::dirname(__FILE__) . '/hanging_disk.c', '-ldl');

	push @made, $self if $status == 0;
	return $status == 0 ? $self : undef;
}

sub set
{
	my ($self, $name, $mode) = @_;

	open(my $out, -e "$self->{dir}/$name.disk" ? '+<' : '>', "$self->{dir}/$name.disk") or die $!;
	syswrite $out, $mode;
	close $out;
	return;
}

sub start
{
	my ($self, $name) = @_;

	local $ENV{LD_PRELOAD} = HaOps::preload("$self->{dir}/hanging_disk.so");
	local $ENV{HANGING_DISK} = "$self->{dir}/$name.disk";
	$self->{cluster}->start($name);
	return;
}

sub attach
{
	my ($self, $name) = @_;

	$self->set($name, '-');
	$self->{cluster}->stop($name);
	$self->start($name);
	return;
}

# Whatever happens, nobody hangs when the story ends.
END
{
	for my $self (@made)
	{
		-e "$self->{dir}/$_.disk" && $self->set($_, '-') for map { "n$_" } 1 .. 9;
	}
}

1;
