# A standby is ready when it would admit those whom the leader admits; rules that concern nobody make no difference.
# And what status shows, and a member for which no commit waits.
use strict;
use warnings;
use Test::More;
use HaBackup;

HaOps::shorten(LOGIN_CHECK => 4000);
my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => $HaBackup::QUICK);
my $hba = $cluster->data('n2') . '/pg_hba.conf';
my $usual = HaBackup::read_file($hba);

sub told { return join '', ($cluster->run('pg_haops', @_, '--data', $cluster->data('n1')))[ 1, 2 ] }

sub with_rule
{
	HaBackup::write_file($hba, "$_[0]\n$usual");
	return $cluster->sql('n2', 'SELECT pg_reload_conf()');
}

sub until_told
{
	my ($pattern, $verdict, $what) = @_;

	$cluster->until_true(sub { told('status') =~ $pattern }, $what);
	return is(join(' ', $cluster->verdicts('n1')), $verdict, $what);
}

told(qw(status --wait 60));
$cluster->sql('n2', 'ALTER SYSTEM SET default_transaction_read_only = on');
like(told('switchover'), qr/default_transaction_read_only is on|blocked/,
	'a switchover tries at once, without a login');
$cluster->sql('n2', 'ALTER SYSTEM RESET default_transaction_read_only');
$cluster->sql('n1', "CREATE ROLE apps; CREATE ROLE app LOGIN PASSWORD 'pw' IN ROLE apps");
$cluster->run_ok(qw(env PGPASSWORD=pw psql -X -h 127.0.0.1 -U app -d postgres -c), 'SELECT 1',
	'-p', $cluster->node('n1')->{port});
with_rule('host all +apps 127.0.0.0/8 reject');
until_told(qr/n2: .*would reject role "app" from 127.0.0.1 to database "postgres".*NOT ready/s, 'unwell', 'a refusal');
like(told(qw(switchover --dry-run)), qr/error/, 'no switchover is promised');
$cluster->sql('n1', 'CREATE EXTENSION pg_haops');    # that has needed none
$cluster->stop('n2');
$cluster->start('n2');
$cluster->until_streaming('n2', 'n1');
like(told('status'), qr/NOT ready/, 'a restart does not forget it');
$cluster->run(qw(env PGPASSWORD=pw psql -X -h 127.0.0.1 -U app -d typo -p), $cluster->node('n1')->{port});
with_rule("host all somebody all reject\nhost typo all all reject\nhost all app all md5");
until_told(qr/^ready: .* n2 would take over$/m, 'well',
	'rules for others, for a login that has failed, and one that is as good');
$cluster->sql('n2', "ALTER SYSTEM SET session_preload_libraries = 'nope'");
until_told(qr/logins (?:would )?fail because/, 'unwell', 'a library that is missing, before any reload');
$cluster->run_ok('sed', '-i', '/nope/d', $cluster->data('n2') . '/postgresql.auto.conf');
kill 'HUP', $cluster->postmaster('n2');
until_told(qr/^ready: .* n2 would take over$/m, 'well', 'or not needed any more');
for ([ 'ssl = off', qr/ssl is off/ ],
	[ "local_preload_libraries = 'nope'", qr/local_preload_libraries lists library "nope"/ ])
{
	$cluster->sql('n2', "ALTER SYSTEM SET $_->[0]");
	kill 'HUP', $cluster->postmaster('n2');
	until_told($_->[1], 'unwell', $_->[0]);
	$cluster->run_ok('sed', '-i', '/nope\\|^ssl = .off/d', $cluster->data('n2') . '/postgresql.auto.conf');
	kill 'HUP', $cluster->postmaster('n2');
	until_told(qr/^ready: .* n2 would take over$/m, 'well', 'and taken back');
}
with_rule('host all all all reject');
until_told(qr/could not test client logins on this member: .*pg_hba.conf/, 'unwell', 'a line that rejects everybody');
with_rule('');
until_told(qr/^ready: .* n2 would take over$/m, 'well', 'is gone');
$cluster->sql('n2', 'ALTER SYSTEM SET default_transaction_read_only = on');
until_told(qr/default_transaction_read_only is on/, 'unwell', 'what only the promotion would reload');
$cluster->sql('n2', 'ALTER SYSTEM RESET default_transaction_read_only');
with_rule('host all app all ident');
until_told(qr/require a different authentication method for role "app"/, 'unwell', 'a proof that he has never given');
$cluster->sql('n2', 'ALTER SYSTEM SET default_transaction_read_only = on');
with_rule('');
until_told(qr/default_transaction_read_only is on/, 'unwell', 'no writes');
$cluster->sql('n2', 'ALTER SYSTEM RESET default_transaction_read_only');
with_rule('');
until_told(qr/^ready: .* n2 would take over$/m, 'well', 'mended');
with_rule('host all +late all scram-sha-256' . "\nhost all app all reject");
until_told(qr/would reject role "app"/, 'unwell', 'a group that he is not in');
$cluster->sql('n1', 'CREATE ROLE late ROLE app');
until_told(qr/^ready: .* n2 would take over$/m, 'well', 'and then is');
with_rule('');
$cluster->sql('n2', "ALTER SYSTEM SET listen_addresses = '127.0.0.9'");
$cluster->stop('n2');
$cluster->start('n2');
$cluster->until_streaming('n2', 'n1');
like(told('switchover'),
	qr/n2 could not take over, because other members|error: .*(?:ready|blocked|cannot become the leader now)/,
	'no switchover to a member that does not listen on its address');
until_told(qr/listen_addresses does not include|correct listen_addresses or port/, 'unwell', 'which is not ready');
$cluster->sql('n2', 'ALTER SYSTEM RESET listen_addresses');
$cluster->stop('n2');
$cluster->start('n2');
until_told(qr/^ready: .* n2 would take over$/m, 'well', 'until it does');
is($cluster->sql('n1', 'SHOW pg_haops.shown_logins'), '', 'only members learn who logs in');

is(join('', grep { length > 80 } split /\n/, told('status')), '', 'status fits 80 columns');
like(told('status'), qr/^cluster \Q@{[ $cluster->sql('n1', 'SHOW cluster_name') ]}\E, term/, 'names the cluster');
like(told(qw(status --wide)), qr/timeline +lsn .* peer$/m, 'has more');
my $watch = $cluster->spawn('watch', qw(env TERM=xterm script -qefc),
	'pg_haops status --watch --data ' . $cluster->data('n1'), '/dev/null');
$cluster->until_logged('watch', qr/(\e\[H.*\e\[32mready.*){2}/s);
pass('and comes again, in colours on a terminal');
kill 'TERM', -$watch;
waitpid $watch, 0;
told('pause');
like(told(qw(restart --rolling)), qr/failover is paused.*resume first/s, 'a rolling restart names a pause');
for my $command (qw(status doctor))
{
	my $data = $cluster->data('n1');
	my $seen = qx(env NO_COLOR=1 script -qefc 'stty cols 80; pg_haops $command --data $data' /dev/null </dev/null);
	is(join('', grep { length > 80 && !m{/\S{60}} } split /\r?\n/, $seen), '', "$command fits a terminal");
	like($seen, qr/pg_haops resume/, 'and a command stays whole');
}
told('resume');

$cluster->join_node('n3');
told(qw(status --wait 60));
told(qw(sync 1));
like(told(qw(tag n3 never-synchronous)), qr/do not wait for n3/, 'a tag');
until_told(qr/wait for 1 of 1.*n3 .* never /s, 'well', 'takes it out of the set');
like(told(qw(tag n2 never-synchronous)), qr/too few would remain/, 'not the last one');
told(qw(sync 1 --at-least 1));
$cluster->stop('n2');
is($cluster->until_writable, 'n1', 'it serves when writes would stop without it');
$cluster->start('n2');
until_told(qr/n3 .* never .*^ready/ms, 'well', 'and no longer');
told(qw(tag n3 none));
until_told(qr/wait for 1 of 2/, 'well', 'and lets it in again');

with_rule('host all app all reject');
$cluster->until_true(sub { told('status') =~ /would reject role "app"/ }, 'n2 would refuse him');
$cluster->kill_postmaster('n1');
is($cluster->until_writable(undef, qw(n2 n3)), 'n3', 'the member that admits him is elected');
done_testing();
