# A copy's WAL lies where it is told to, and it has what ALTER SYSTEM gave the leader. A standby that a rolling restart
# has left without clients opens by itself. One member alone is well in status and doctor alike.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->new(nodes => 1, options => $HaBackup::QUICK);
my $dir = $cluster->dir;

sub run { return $cluster->run('pg_haops', @_, '--data', $cluster->data('n1')) }
sub told { return join '', (run(@_))[ 1, 2 ] }

like(told('doctor'), qr/^warning +the cluster has no standby that can become the leader/m,
	'one member alone is no fault');

told(qw(config set work_mem=6MB));
$cluster->sql('n1', "ALTER SYSTEM SET $_") for 'max_replication_slots = 33', "listen_addresses = '127.0.0.1'";
my $conf = $cluster->data('n1') . '/postgresql.conf';
HaBackup::write_file($conf, "hba_file = '" . $cluster->data('n1') . "/pg_hba.conf'\nsynchronous_standby_names = 'old'\n"
	  . HaBackup::read_file($conf));
my $node = $cluster->add_node('n2');
my @join = (qw(pg_haops join --name n2 --data), $cluster->data('n2'), '--key', $cluster->key, '--through',
	$cluster->place('n1', 'peer'), '--address', $cluster->place('n2', 'port'), '--peer', $cluster->place('n2', 'peer'));

sub joined { return join '', ($cluster->run(@join, @_))[ 1, 2 ] }

like(($cluster->run(@join[ 0 .. $#join - 1 ], '192.0.2.1:7432', '--start'))[2], qr/error: .*could not listen on/,
	"another one's address");
like(joined('--wal-directory', $dir), qr/WAL directory ".*" is not empty/, 'a place that is taken');
like(joined('--wal-directory', "$dir/wal", '--set', 'shared_buffers=plenty'), qr/shared_buffers/,
	'a failure at the end');
is(scalar(() = glob "$dir/wal/*"), 0, 'leaves no WAL behind');

# What the leader has, and this machine has not.
my $before = HaBackup::read_file($conf);
for ([ "shared_preload_libraries = 'pg_haops,gone'", qr/would not start on this machine.*"gone"/s ],
	[ "logging_collector = on\nlog_directory = '/gone/log'", qr/log_directory "\/gone\/log" cannot be written/ ])
{
	HaBackup::write_file($conf, "$before$_->[0]\n");
	like(joined(), qr/\A(?!.*copying).*$_->[1]/s, 'what a start would lack is found before the copy');
}
$cluster->sql('n1', "UPDATE pg_database SET datctype = 'xx_YY' WHERE datname = 'template1'");
like(joined(), qr/locale xx_YY is not installed.*template1/, "and so is a database's locale");
$cluster->sql('n1', "UPDATE pg_database SET datctype = datcollate WHERE datname = 'template1'");
HaBackup::write_file("$dir/beside.conf", "geqo_effort = 7\n");
HaBackup::write_file($conf, "include '/proc/self/cwd/../beside.conf'\n$before");
my $said = joined('--wal-directory', "$dir/wal", '--set', 'work_mem=9MB');
like($said, qr/commented out the include of .*beside.conf/, 'a file that only the leader can find');
HaBackup::write_file($conf, $before);
like($said, qr/not copied: .* listen_addresses.*--set work_mem has NO effect.*is now a member/s,
	'join says what is not so');
is(readlink($cluster->data('n2') . '/pg_wal'), "$dir/wal", 'the WAL lies apart');
$cluster->settle_conf($node);
$cluster->start('n2');
$cluster->until_true(sub { $cluster->member('n2')->{voter} }, 'n2 votes');
is($cluster->sql('n2', 'SHOW max_replication_slots'), 33, "with the leader's ALTER SYSTEM");
is($cluster->sql('n2', 'SHOW geqo_effort'), 7, 'and what that includes');
is($cluster->sql('n2', 'SHOW hba_file'), $cluster->data('n2') . '/pg_hba.conf', 'and files of its own');
like(HaBackup::read_file($cluster->data('n2') . '/postgresql.conf'), qr/'old'.*^synchronous_standby_names = ''/ms,
	'a copy of it would wait for no standby of old');
$cluster->sql('n1', "ALTER SYSTEM RESET $_") for qw(max_replication_slots listen_addresses);
$cluster->stop('n2');
like(told(qw(leave --member n2)), qr/can't do without|needed|majority|has no leader/,
	'one of two is not removed while it is away');
$cluster->start('n2');
$cluster->until_writable;
$cluster->join_witness('w1');

my $startup = $cluster->sql('n2', "SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'");
kill 'STOP', $startup;
$cluster->sql('n1', 'CREATE TABLE t AS SELECT generate_series(1, 10000)');
ok($cluster->until_true(sub { told('status') =~ /replay makes no progress.*NOT ready/s }, 'status'),
	'a replay that hangs');
kill 'CONT', $startup;

$cluster->stop('n2');
HaBackup::write_file($cluster->state_file('n2', 'start_closed'), '');
$cluster->begin_start('n2');
$cluster->until_true(sub { told('doctor') =~ /temporarily closed member n2 to clients/ && (run('status'))[0] == 0 },
	'it is closed');
is((run('doctor'))[0], 0, 'a standby that a rolling restart has closed could take over, by doctor as by status')
  or diag told('doctor');
$cluster->until_true(sub { eval { $cluster->sql('n2', 'SELECT 1') } }, 'n2 lets clients in', 120);
like($cluster->log_of('n2'), qr/restarting the server to accept connections again/, 'a standby does not stay closed');

# ---- What a plain server would lose ----

$cluster = HaOps->plain;
$dir = $cluster->dir;
$cluster->sql('n1', 'CREATE UNLOGGED TABLE staged AS SELECT 1');
$cluster->stop('n1');
$conf = $cluster->data('n1') . '/postgresql.conf';
HaBackup::write_file($conf, HaBackup::read_file($conf) . "synchronous_standby_names = 'a'\n");
my @create = (qw(create --name n1 --cluster story --address 127.0.0.1 --peer), '127.0.0.1:' . HaOps::free_port());
like(told(@create), qr/specify --sync K/, 'synchronous commits are not given up unasked');
like(told(@create, qw(--sync 0)), qr/unlogged tables that contain rows/, 'nor the rows of unlogged tables');
my $altered = $cluster->data('n1') . '/postgresql.auto.conf';
HaBackup::write_file($altered, "pg_haops.monitor = 'off'\n");
HaBackup::write_file($conf, HaBackup::read_file($conf) . "pg_haops.on_opening = 'true'\nprimary_conninfo = 'host=a'\n");
push @create, qw(--sync 0 --lose-unlogged);
like(told(@create), qr/copy of a member, and still has that member's pg_haops.on_opening/,
	'a copy runs no hook of its origin unasked');
like(told(@create, '--set', 'pg_haops.on_opening='), qr/first member.*max_slot_wal_keep_size, it now follows/s,
	'a new limit is said');
unlike(HaBackup::read_file($altered), qr/monitor/, 'its rules are evaluated again');
like(HaBackup::read_file($conf), qr/host=a.*^primary_conninfo = ''/ms, 'and its copies follow no primary of old');
mkdir $cluster->state_file('n1', 'channels');
HaBackup::write_file($cluster->state_file('n1', 'channels/ops.conf'), 'type = feishu');
my ($kept) = told('uninstall') =~ /moved the alert channels to "(.*)"/;
ok(-e "$kept/ops.conf", 'uninstall keeps the channels');
done_testing();
