# A tablespace whose directory only the leader has would end every standby, and with them the majority. It is refused,
# and the member is named. With the directory everywhere all members have it.
use strict;
use warnings;
use Test::More;
use HaNet;
use HaVolumes;

my $hindrance = HaNet::own();
plan skip_all => "no namespaces: $hindrance" if $hindrance;
my $cluster = HaVolumes->new(nodes => 3);
my $disk = $cluster->dir . '/disk';
my $create = "CREATE TABLESPACE fast LOCATION '$disk/fast'";
my $leader = $cluster->until_writable;
my ($first, $last) = sort $cluster->others($leader);

mkdir "${disk}_$_/fast" for $leader, $first;
is($cluster->sql_or_error($leader, $create), undef, 'a directory that one member lacks');
like($cluster->{error}, qr/^ERROR:  member "$last" cannot use the directory "$disk\/fast": No such file or directory$/m,
	'that member is named, and why');
is($cluster->sql_or_error($first, $create), undef, 'nor can a standby make one');
like($cluster->{error}, qr/cannot execute CREATE TABLESPACE/, 'which says what it always said');

mkdir "${disk}_$last/fast";
is($cluster->sql($leader, $create), '', 'with the directory everywhere it is made');
$cluster->sql($leader, 'CREATE TABLE t TABLESPACE fast AS SELECT 1 AS i');
for my $name ($first, $last)
{
	$cluster->until_true(sub { ($cluster->sql_or_error($name, 'SELECT i FROM t') // '') eq '1' }, "$name has it");
}
pass('the standbys have the tablespace and go on');

# S84. Recovery after a crash of one process would replay the creation again.
rename "${disk}_$last/fast", "${disk}_$last/gone" and mkdir "${disk}_$last/fast" or die $!;
kill 'KILL', $cluster->sql($last, "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'");
$cluster->until_true(sub { !$cluster->postmaster($last) }, 'it has ended');
ok(rmdir "${disk}_$last/fast", 'a restart after a crash writes nothing into a blank volume');
rename "${disk}_$last/gone", "${disk}_$last/fast" or die $!;
$cluster->start($last);

$cluster->stop($last);
rename "${disk}_$last/fast", "${disk}_$last/unmounted" or die $!;
mkdir "${disk}_$last/fast";
my $server = $cluster->begin_start($last);
$cluster->until_true(sub { !$cluster->lives($server) }, 'it has ended');
like($cluster->log_of($last), qr/FATAL:  pg_haops: the tablespace in \S+ is missing.*\n.*Mount the tablespace's volume/,
	'a member whose tablespace is blank does not start');
$cluster->run_ok($cluster->inside($last, 'pg_haops', 'rejoin', '--clone', '--data', $cluster->data($last)));
$cluster->start($last);
is($cluster->sql($last, 'SELECT i FROM t'), 1, 'a clone fills it');

sub says { return ($cluster->run('pg_haops', 'status', '--data', $cluster->data($leader)))[1] }

$cluster->run_ok('pg_haops', 'status', '--wait', 60, '--data', $cluster->data($leader));
rename "${disk}_$_/fast", "${disk}_$_/gone" or die $! for $leader, $first;
for my $name ($leader, $first)
{
	$cluster->until_true(sub { says() =~ /^$name: the volume of a tablespace is empty/m }, "status names $name");
}
isnt(($cluster->run('pg_haops', 'switchover', '--to', $first, '--data', $cluster->data($leader)))[0], 0,
	'a member whose volume goes while it runs can not lead');
$cluster->stop($last);
my (undef, @said) = $cluster->run($cluster->inside($last, 'pg_haops', 'rejoin', '--clone', '--patience', 2, '--data',
		$cluster->data($last)));
like("@said", qr/cannot copy from this server: its tablespace/, 'and a leader without it is not copied');
rename "${disk}_$_/gone", "${disk}_$_/fast" or die $! for $leader, $first;
$cluster->start($last);
$cluster->run_ok('pg_haops', 'status', '--wait', 60, '--data', $cluster->data($leader));

# The volume goes when the copy has logged in.
$cluster->stop($last);
$cluster->replace_program('pg_basebackup', 'exec "$real" --max-rate=64k "$@"');
my $clone = $cluster->spawn('clone', $cluster->inside($last, 'pg_haops', 'rejoin', '--clone', '--data',
		$cluster->data($last)));
$cluster->until_true(sub { $cluster->sql($leader, 'SELECT backup_streamed FROM pg_stat_progress_basebackup') },
	'it is being copied');
my $from = length $cluster->log_of($leader);
rename "${disk}_$leader/fast", "${disk}_$leader/gone" or die $!;
$cluster->until_logged($leader, qr/cannot copy from this server: .*\n.*\n.*STATEMENT:  BASE_BACKUP/, $from);
pass('a copy ends when a volume goes meanwhile');
rename "${disk}_$leader/gone", "${disk}_$leader/fast" or die $!;
$cluster->until_true(sub { !$cluster->lives($clone) }, 'the clone has ended');
$cluster->replace_program('pg_basebackup');
$cluster->start($last);

rename "${disk}_$first/fast", "${disk}_$first/gone" and mkdir "${disk}_$first/fast" or die $!;
$cluster->sql($leader, 'CREATE TABLE u TABLESPACE fast AS TABLE t');
$cluster->until_true(sub { !$cluster->postmaster($first) }, 'a standby that would replay into a blank volume ends');
ok(rmdir "${disk}_$first/fast", 'and has written nothing there');
rename "${disk}_$first/gone", "${disk}_$first/fast" or die $!;
$cluster->start($first);
$cluster->until_true(sub { $cluster->sql_or_error($first, 'TABLE u') }, 'with its volume it goes on');

$cluster->kill_postmaster($last);
$cluster->sql($leader, 'DROP TABLE t, u');
$cluster->sql($leader, 'DROP TABLESPACE fast');
$cluster->sql($leader, $create =~ s/fast/again/r);
pass('a member that is away holds up nothing');

undef $cluster;
done_testing();
