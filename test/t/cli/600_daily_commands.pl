# The commands of an ordinary day, on servers that keep their configuration in the data directory or beside it.
# test/machines tries them on Debian's layout, as root.
use strict;
use warnings;
use Test::More;
use POSIX qw(strftime);
use HaBackup;

my $cluster = HaOps->new(nodes => 1, options => $HaBackup::QUICK);
my $dir = $cluster->dir;

sub said { return join '', ($cluster->run('pg_haops', @_))[ 1, 2 ] }
sub told { return said(@_, '--data', $cluster->data('n1')) }
sub append { HaBackup::write_file($_[0], HaBackup::read_file($_[0]) . $_[1]); return }

sub join_as
{
	my ($name, @more) = @_;

	$cluster->add_node($name) if !grep { $_ eq $name } $cluster->names;
	return said('join', '--data', $cluster->data($name), '--name', $name, '--key', $cluster->key, '--through',
		$cluster->place('n1', 'peer'), '--address', $cluster->place($name, 'port'), '--peer',
		$cluster->place($name, 'peer'), @more);
}

sub setting { return $cluster->run_ok('postgres', '-D', $_[0], '-C', $_[1]) =~ s/\n//r }

# ---- Words ----

like(said('stauts'), qr/did you mean pg_haops status\?/, 'a mistyped command');
like(said(qw(status --jsn)), qr/did you mean --json\?/, 'a mistyped option');
is(said(qw(help join)), said(qw(join -h)), 'help COMMAND is -h');
my $page = HaBackup::read_file(File::Basename::dirname(__FILE__) . '/../../../docs/reference/migration.md');
my ($equivalents) = $page =~ /^(\| repmgr .*?)\n\n/ms or die 'docs/reference/migration.md has no table of commands';
for my $row ($equivalents =~ /^(\| (?:`|none).*)/mg)
{
	my (@theirs) = $row =~ /`(.*?)`/g;
	my $ours = pop @theirs;

	like(said(split / /), qr/did you mean pg_haops \Q$ours\E\?/, "$_ is $ours") for @theirs;
	like(said(split(/ /, $ours), '--help'), qr/^Usage: pg_haops/, "$ours is understood");
}

# ---- What create was given, and the leader's files, reach a member that joins ----

my $conf = $cluster->data('n1') . '/postgresql.conf';
HaBackup::write_file($conf, HaBackup::read_file($conf) =~ s/^max_wal_senders = '20'/max_wal_senders = '33'/mr);
append($cluster->data('n1') . '/pg_hba.conf',
	qq{host "all" "a b",c 10.9.0.0/16 ldap ldapserver=x ldapbasedn="cn= " ldapbindpasswd=hush\n});
join_as('n2');
is(setting($cluster->data('n2'), 'max_wal_senders'), 33, 'a line of the block is not lost');
$cluster->settle_conf($cluster->node('n2'));
$cluster->start('n2');
$cluster->until_streaming('n2', 'n1');
like(told(qw(config diff)), qr/no difference/, 'a copy differs in nothing');

my $etc = "$dir/etc";
mkdir $etc, 0700;
my $own = "data_directory = '$dir/n3'\nwork_mem = 9MB # mine\nunix_socket_directories = '$dir'\n";
HaBackup::write_file("$etc/postgresql.conf", $own);
HaBackup::write_file("$etc/pg_hba.conf", "local all all reject\n");
$cluster->run_ok('initdb', '-N', $cluster->data('n3'));
like(join_as('n3', '--config', $etc), qr/--replace/, 'another server is not overwritten');
like(join_as('n3', '--config', $cluster->data('n2') . '/..', '--replace'), qr/no postgresql.conf/, 'no configuration');
for my $line ("data_directory = '$dir/n2'", "hba_file = '$dir/n2/pg_hba.conf'")
{
	HaBackup::write_file("$etc/postgresql.conf", "$own$line\n");
	like(join_as('n3', '--config', $etc, '--replace'), qr/check that this is the server's configuration/,
		"nor another's");
}
HaBackup::write_file("$etc/postgresql.conf", $own);
append($conf, "lc_time = 'xx_NOWHERE'\n");
like(join_as('n3', '--config', $etc, '--replace'), qr/back to its original location.*xx_NOWHERE/s,
	'a join that fails says why');
is(HaBackup::read_file("$etc/postgresql.conf") . join('', glob "$etc/*-join $dir/*-join"), $own, 'and leaves nothing');
HaBackup::write_file($conf, HaBackup::read_file($conf) =~ s/^lc_time = 'xx.*//mr);
like(join_as('n3', '--config', $etc, '--replace', '--start'),
	qr/commented out work_mem, which the leader's files do not set.*is replicating from the leader/s,
	'the next one says what it changes');
like(HaBackup::read_file("$etc/pg_hba.conf"), qr/^host "all" "a b",c .* ldapbasedn="cn= " ldapbindpasswd=hush$/m,
	'rules keep their quotes');
like(told(qw(config diff)), qr/no difference/, 'nothing differs');
$cluster->run_ok('pg_basebackup', '-N', '-c', 'fast', '-h', $dir, '-p', $cluster->node('n1')->{port}, '-D', "$dir/bk");
like(said('uninstall', '--data', "$dir/bk", '--config', $etc), qr/belongs to another server/,
	"a copy leaves n3's files");
$cluster->run_ok('sh', '-c', "pg_ctl -D $etc stop && pg_ctl -D $etc -o '-c lock_timeout=7s --cursor-tuple-fraction=1'"
	  . " -l $dir/n3.log start");
told(qw(status --wait 60));
like(told(qw(config diff)), qr/n3 has lock_timeout = '7s'.*cursor_tuple_fraction/s, 'the command line counts');
for my $start ('pg_ctl -D etc', "PGDATA=$etc pg_ctl")
{
	$cluster->run_ok('sh', '-c', "cd $dir && pg_ctl -D $etc stop && $start -l n3.log start");
	told(qw(status --wait 60));
	like(told(qw(reinit n3 --wait 60)), qr/n3 is back/, "it finds its configuration after $start start");
}
$cluster->sql('n3', "ALTER SYSTEM SET work_mem = '5MB'");
HaBackup::write_file("$etc/pg_hba.conf", HaBackup::read_file("$etc/pg_hba.conf") =~ s/hush/other/r);
my $diff = told(qw(config diff));
like($diff, qr/n3 has work_mem = '5MB'.*n3 lacks the line host "all"/s, 'differences are found');
unlike($diff . told(qw(config show)) . told('doctor'), qr/hush/, 'and no password is shown');
is($cluster->sql('n1', 'SHOW pg_haops.shown_hba'), '', 'other roles see no file');

# ---- Rules, events, switchover ----

like(told(qw(priority n3 0)), qr/never leads/, 'priority');
like(told(qw(switchover --dry-run --to n3)), qr/n3 cannot become the leader/, 'a dry run refuses');
$cluster->until_true(sub { told(qw(switchover --dry-run)) =~ /n2 would take over from n1/ }, 'or names the heir');
is($cluster->leader, 'n1', 'and changes nothing');
like(told(qw(sync 1 --at-least 1)), qr/commits wait for 1/, 'sync');
isnt($cluster->sql('n1', 'SHOW synchronous_standby_names'), '', 'is in force when it returns');
told(qw(sync 0));
like(told(qw(events --since 1h)), qr/request: .*priority/, 'events');
is(told(qw(events --since), '2999-01-01 00:00'), '', 'since a time');
like(told(qw(switchover --at), '2020-01-01 00:00'), qr/is in the past/, 'a time in the past is refused');
my $at = time + 3;
like(told(qw(switchover --at), strftime('%F %TZ', gmtime $at)), qr/n2 leads now/, 'a switchover at a time');
cmp_ok(time, '>=', $at, 'and not before');

# ---- uninstall ----

$cluster->until_streaming('n1', 'n2');
like(told('uninstall'), qr/stop the server first/, 'not while it runs');
$cluster->stop('n1');
like(told('uninstall'), qr/a cluster of 3 members/, 'nor of a member that the cluster counts on');
$cluster->run_ok('pg_basebackup', '-h', $dir, '-p', $cluster->node('n2')->{port}, '-c', 'fast', '-D', "$dir/copy");
append("$dir/copy/postgresql.conf", "include 'archive.conf'\nsynchronous_standby_names = 'old'\n");
HaBackup::write_file("$dir/copy/archive.conf", "pg_haops.archive_command = 'true %p'\narchive_library = 'pg_haops'\n");
append("$dir/copy/postgresql.auto.conf", "archive_library = 'pg_haops'\n");
ok(-e "$dir/copy/pg_haops.saved", 'a base backup has the saved configuration');
like(said('uninstall', '--data', "$dir/copy"), qr/plain standby/, 'a base backup becomes a plain standby');
ok(!-e "$dir/copy/pg_haops.saved", 'without the saved configuration, which nothing would update');
is(setting("$dir/copy", 'archive_library') . setting("$dir/copy", 'archive_command'), 'true %p', 'that archives');
is(setting("$dir/copy", 'synchronous_standby_names'), '', 'and waits for no forgotten standby');
$cluster->run_ok('pg_ctl', '-D', "$dir/copy", '-l', "$dir/copy.log", '-o', '-p ' . HaOps::free_port(), 'start');
$cluster->run_ok('pg_ctl', '-D', "$dir/copy", $_) for qw(promote stop);
unlike($cluster->log_of('copy'), qr/pg_haops[: ]/, 'which starts and opens without a word of ours');
$cluster->run_ok('pg_ctl', '-D', $cluster->data('n3'), 'stop');
done_testing();
