# Input that cannot work is refused with its cause, and a join that was killed leaves nothing running.
use strict;
use warnings;
use File::Path ();
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 1);
my $dir = $cluster->dir;
my @n1 = ('--data', $cluster->data('n1'));

$cluster->add_node('n2');
my @join = (qw(pg_haops join --no-vote --name n2 --data), $cluster->data('n2'), '--key', $cluster->key, '--through',
	$cluster->place('n1', 'peer'), '--address', $cluster->place('n2', 'port'), '--peer', $cluster->place('n2', 'peer'));

sub told { return join '|', $cluster->run(@_) }
sub senders { return $cluster->sql('n1', 'SELECT count(*) FROM pg_stat_replication') }

subtest 'settings of join' => sub {
	like(told(@join, '--set', 'pg_haops.clone_maxrate=50MB'), qr/^1.*no setting "pg_haops.clone_maxrate"/s, 'a name');
	like(told(@join, '--set', 'pg_haops.clone_max_rate=50MB/s'), qr/^1.*between 32kB and 1024MB/s, 'a rate');
	like(told(@join, '--set', 'pg_haops.clone_compression=zsdt'), qr/^1.*none, gzip, lz4 or zstd/s, 'a method');
	mkdir "$dir/closed", 0 or die $!;
	like(told(@join, '--set', "pg_haops.clone_from=$dir/closed"), qr/^1.*closed.*Permission denied/s, 'a repository');
	rmdir "$dir/closed";
	like(told(@join, '--set', 'pg_haops.clone_from=n9'), qr/^1\|\|[^\n]*no member has this name/, 'a member, at once');
	unlike(told(qw(pg_haops status), @n1), qr/n2/, 'the cluster is as it was');
};

like(told(qw(pg_haops page off), @n1), qr/^1.*"off" is not a command.*--remove/s, 'page off asks for no password');

subtest 'a join is killed' => sub {
	my $pid = $cluster->spawn('join', @join, '--set', 'pg_haops.clone_max_rate=32kB');

	$cluster->until_true(sub { senders() == 2 && -e "$dir/n2/backup_label" }, 'the copy runs');
	kill 'KILL', $pid;
	waitpid $pid, 0;
	ok($cluster->until_true(sub { senders() == 0 }, 'the copy ends'), 'its copy ends');
	ok($cluster->until_true(sub { told(qw(pg_haops status), @n1) !~ /copied|vote +joining/ }, 'status knows'),
		'and status does not claim one');
	like(told(@join, '--start'), qr/^1.*unfinished copy.*empty that directory.*leave --member/s,
		'the next try says what to do');
	$cluster->run_ok(qw(pg_haops leave --member n2), @n1);
	File::Path::remove_tree("$dir/n2");
	like(told(@join), qr/^0/, 'and that works');
};

subtest 'a value below that of initdb' => sub {
	my @place = ('--data', "$dir/small", map { ($_, '127.0.0.1:' . HaOps::free_port()) } qw(--address --peer));

	like(told(qw(pg_haops create --initdb --set pg_haops.langauge=zh), @place), qr/^1.*no setting/s, 'a typo');
	$cluster->run_ok(qw(pg_haops create --name small --initdb --initdb-option=--no-sync --set max_connections=50 --set),
		"unix_socket_directories=$dir", @place, '--start', '--log', "$dir/small.log");
	my $findings = told(qw(pg_haops doctor --data), "$dir/small");
	$cluster->run_ok(qw(pg_ctl stop -m immediate -D), "$dir/small");
	like($findings, qr/replace your lines for .*max_connections/, 'is no warning of doctor');
};
done_testing();
