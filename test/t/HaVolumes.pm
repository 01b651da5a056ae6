# A cluster whose servers each see a disk of their own under one path: DIR/disk is DIR/disk_NAME. Needs HaNet::own().
package HaVolumes;
use strict;
use warnings;
use parent 'HaOps';

sub inside
{
	my ($self, $name, @command) = @_;
	my $disk = "$self->{dir}/disk";

	mkdir $_ for $disk, "${disk}_$name";
	return ('unshare', '--user', '--map-current-user', '--mount', '--keep-caps', 'sh', '-c',
		"mount --bind ${disk}_$name $disk && exec \"\$@\"", 'sh', @command);
}

1;
