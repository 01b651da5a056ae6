# Another account has prepared a directory that a new member is to use. Ours stands in for him where the directory is
# open to all, root where it is his own.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 1);
my $dir = $cluster->dir;

sub put { my ($path, $text) = @_; open(my $file, '>', $path) or die $!; print $file $text; return }
sub open_directory { my ($path) = @_; mkdir $path or die $!; chmod 0777, $path; return $path }
sub mode { return sprintf('%o', (stat $_[0])[2] & 0777) }
sub address { return '127.0.0.1:' . HaOps::free_port() }

sub join_at
{
	my ($data, @options) = @_;

	return $cluster->run('pg_haops', 'join', '--data', $data, '--name', 'n2', '--key', $cluster->key, '--through',
		$cluster->place('n1', 'peer'), '--address', address(), '--peer', address(), @options);
}

sub witness_at
{
	return ('pg_haops', 'witness', '--state', $_[0], '--name', $_[1], '--key', $cluster->key, '--listen', address(),
		'--join', $cluster->place('n1', 'peer'));
}

# ---- Links and files that lie in wait ----

my $state = open_directory("$dir/w1");
put("$dir/precious", 'precious');
symlink("$dir/precious", "$state/joining") or die $!;
put("$state/own_key", '');
chmod 0666, "$state/own_key";
$cluster->spawn('w1', witness_at($state, 'w1'));
$cluster->until_true(sub { -s "$state/own_key" }, 'the witness has its key');
is(-s "$dir/precious", 8, 'nothing is written through a link');
is(mode("$state/own_key"), 600, 'a key does not take the mode of the file that was there');
is(mode($state), 755, 'nobody else can write to the directory any more');

# ---- Directories of another account ----

mkdir "$dir/space";
$cluster->until_writable;
$cluster->sql('n1', "CREATE TABLESPACE space LOCATION '$dir/space'");
for my $try ([ 'a state directory', sub { $cluster->run(witness_at('/tmp', 'w2')) } ],
	[ 'a data directory', sub { join_at('/tmp') } ],
	[ 'a tablespace', sub { join_at("$dir/n2", '--tablespace-mapping', "$dir/space=/tmp") } ])
{
	like(($try->[1]->())[2], qr{"/tmp" belongs to another account}, "$try->[0] is refused");
}
put(open_directory("$dir/config") . "/$_", '') for 'postgresql.conf';
like((join_at("$dir/n2", '--config', "$dir/config"))[2], qr/is writable by all users/,
	'nor is his configuration taken');
is(scalar @{ $cluster->status('n1')->{members} }, 2, 'before any member was added');

open_directory("$dir/open");
is((join_at("$dir/n2", '--tablespace-mapping', "$dir/space=$dir/open"))[0], 0, 'one of ours will do');
is(mode("$dir/open"), 755, 'and is closed');

# ---- What else lies in wait ----

symlink($cluster->data('n1'), "$dir/link") or die $!;
is($cluster->sql_or_error('n1', "ALTER SYSTEM SET pg_haops.channel_directory = '$dir/link/not/yet'"), undef,
	'secrets do not get into backups by a link and a directory that is made later');
$cluster->sql_or_error('n1', 'CREATE ROLE haops_worker LOGIN; CREATE EXTENSION pg_haops');
like($cluster->{error}, qr/can use the privileges of the internal role haops_worker/,
	'a role that somebody has made beforehand gets no rights');

undef $cluster;
done_testing();
