# pg_haops config hba and ident: one set of rules for all nodes, also for one that was down.
use strict;
use warnings;
use HaBackup;
use JSON::PP;
use Test::More;

my $cluster = HaOps->new(nodes => 3, options => 'pg_haops.election_timeout = 2s');
my $admin = "local all all trust\n";
my $app = "host postgres app 127.0.0.1/32 trust # 应用\n";

sub until_status
{
	my ($pattern, $name) = @_;
	my $status = sub { ($cluster->run(qw(pg_haops status -D), $cluster->data('n1')))[1] =~ s/\s+/ /gr };

	return ok($cluster->until_true(sub { $status->() =~ $pattern }, $name), $name);
}

sub config { my (@words) = @_; return join '|', $cluster->run(qw(pg_haops config), @words, '-D', $cluster->data('n2')) }
sub file_of { my ($name) = @_; return HaBackup::read_file($cluster->data($name) . '/pg_hba.conf') }
sub json_of { my (@words) = @_; return decode_json((split /\|/, config(@words, '--json'), 2)[1] =~ s/\|[^|]*\z//r) }

sub give
{
	my ($kind, $rules, @options) = @_;

	HaBackup::write_file($cluster->dir . '/rules', $rules);
	return config($kind, 'set', $cluster->dir . '/rules', @options);
}

sub admits
{
	my ($name, $role) = @_;

	return ($cluster->run(qw(psql -Xw -h 127.0.0.1 -d postgres -c), 'SELECT 1', '-U', $role, '-p',
		$cluster->node($name)->{port}))[0] == 0 ? 1 : 0;
}

$cluster->sql('n1', 'CREATE ROLE app LOGIN; CREATE ROLE late LOGIN; CREATE ROLE reader LOGIN');
$cluster->until_replayed('n1', 'n2', 'n3');
my $original = file_of('n2');

subtest 'bad input' => sub {
	like(give(hba => "${admin}host all all 10.0.0.0/33 trust\n"), qr{^1\|.*10.0.0.0/33.*invalid CIDR mask}s, 'a mask');
	unlike(give(hba => "${admin}host all all all ldap ldapbindpasswd=hush\n") . $cluster->log_of('n1'), qr/hush|^0\|/,
		'an invalid rule does not show its password');
	like(give(hba => "${admin}host all \@missing all trust\n"), qr/^1\|.*missing/s, 'a file that a node lacks');
	like(give(hba => "host all haops_replicator all reject\n$admin"), qr/^1\|.*lock out members/s, 'a member');
	like(give(hba => "# nothing\n"), qr/^1\|.*no rule/s, 'no rule');
	like(give(hba => "\xFF\xFEl\0"), qr/^1\|.*UTF-16/s, 'UTF-16');
	like(give(hba => "${admin}host \xC9\xCC\xB5\xEA all all reject\n"), qr/^1\|.*line \d is not valid UTF-8/s, 'GBK');
	like(give(hba => $admin x 2000), qr/^1\|.*longer than/s, 'too many rules');
	like(give(ident => "map /( app\n"), qr/^1\|.*regular expression/s, 'an invalid map');
	is(file_of('n2'), $original, 'nothing has changed');
	is_deeply([ glob $cluster->dir . '/n?/*.trial*' ], [], 'and nothing is left');
};

subtest 'the first change, and its undo' => sub {
	like(give(hba => "\xEF\xBB\xBF" . ("$admin$app" =~ s/\n/\r\n/gr)), qr/^0\|.*every member/s, 'a file from Windows');
	is(admits($_, 'app') . admits($_, 'late'), '10', "$_ has the rules") for $cluster->names;
	is(config(qw(hba show)), "0|$admin$app|", 'show gives them back');
	like(config(qw(hba undo --force)), qr/^0\|/, 'undo');
	is(file_of('n2'), $original, "brings back each node's own file");
	like(config(qw(hba undo)), qr/^0\|/, 'and can be undone');
};

subtest 'clients are not locked out by mistake' => sub {
	like(give(hba => $admin), qr/^1\|.*app from 127.0.0.1 to the database postgres would be rejected.*--force/s,
		'one that has logged in');
	like(give(hba => $admin . ($app =~ s/trust/scram-sha-256/r)), qr/^1\|.*app .* would need the method scram/s,
		'one that would need a password');
	like(give(hba => "$admin${app}host all reader all trust\n"), qr/^0\|/, 'a wider rule needs no question');
	my $session = $cluster->session('n3', host => '127.0.0.1', user => 'reader');
	$session->begin('SELECT 1');
	$session->answer;
	like(config(qw(hba undo)), qr/^1\|.*on n3, reader/s, 'one that is connected to a standby');
	like(config(qw(hba undo --force)), qr/^0\|/, '--force');
	is(admits('n3', 'reader'), 0, 'applies it');
};

subtest 'local rules, settings, edit and the history' => sub {
	HaBackup::write_file($cluster->data('n3') . '/pg_hba.conf',
		file_of('n3') =~ s/^(?=# ---- pg_haops: the cluster)/host all reader all trust\n/mr);
	like(config(qw(set work_mem=5MB)), qr/^0\|/, 'a setting changes');
	local $ENV{VISUAL} = 'true';
	like(config(qw(hba edit)), qr/^0\|.*unchanged/, 'an editor that saves nothing');
	HaBackup::write_file($cluster->dir . '/map', qq{staff "a b" app\n});
	local $ENV{VISUAL} = 'cp ' . $cluster->dir . '/map';
	like(config(qw(ident edit)), qr/^0\|/, 'an editor that adds a map');
	is($cluster->sql('n3', 'SELECT sys_name FROM pg_ident_file_mappings'), 'a b', 'the standby has it');
	is(admits('n3', 'reader') . admits('n2', 'reader'), '10', 'a local rule stays, and stays local');
	is(admits('n1', 'reader'), 0, 'the leader rejects that client');
	until_status(qr/n1: pg_hba.conf rejects role "reader" from 127.0.0.1 .* the standby n3 would admit/,
		'status reports it');
	is_deeply(json_of(qw(hba show))->{local}, { n1 => [], n2 => [], n3 => ['host all reader all trust'] },
		'show lists it');
	like(config('history'), qr/\+ pg_ident.conf: staff.*\+ work_mem.*- pg_hba.conf: host all reader/s, 'the history');
	is_deeply(json_of(qw(hba history))->[0]{changes}[0]{removed}, ['host all reader all trust'], 'as JSON');
	is(json_of('diff')->{differences}[0]{member}, 'n3', 'diff --json');
	ok((grep { /^work_mem/ } @{ json_of('show')->{files}{'postgresql.conf'} }), 'show --json');
};

subtest 'a template replaces the file' => sub {
	my $template = join('', grep { /haops_replicator/ } split /^/, $original) . "${admin}host all late all trust\n";
	my $shared = file_of('n2');

	HaBackup::write_file($cluster->data('n2') . '/pg_hba.conf', $template);
	$cluster->sql('n2', 'SELECT pg_reload_conf()');
	$cluster->until_logged('n2', qr/WARNING:  pg_haops: .* has been replaced/);
	until_status(qr/n2: the cluster's login rules are not in force: .* has been replaced/, 'status reports it');
	like(config(qw(set work_mem=6MB)), qr/^0\|/, 'other changes go on');
	is(file_of('n2'), $template, 'the file is left alone');
	like(give(hba => "$admin$app", '--force'), qr/^0\|version/, 'until the rules are set again');
	is(admits('n2', 'app') . admits('n2', 'late'), '10', 'then it has them');
	until_status(qr/\A(?!.*not in force)/, 'and status is content');
	unlike(file_of('n2'), qr/#replaced# .*haops_/, "and keeps the members' rules, which had no marks");
	like(give(hba => "$admin$app"), qr/^0\|nothing to change/, 'the same rules again make no version');
	like(config(qw(hba reset --force)), qr/^0\|/, 'reset');
	is(file_of('n2'), $template, 'ends the sharing');
	like(give(hba => $shared, '--force'), qr/^0\|/, "a copy of a node's file can be given");
};

subtest 'a node that was down' => sub {
	$cluster->run_ok(qw(pg_haops priority n3 200 -D), $cluster->data('n1'));
	$cluster->stop('n3');
	like(give(hba => "$admin${app}host postgres late 127.0.0.1/32 trust\n"), qr/^0\|.*could not log in to n3/s,
		'a rule is added meanwhile');
	$cluster->start('n3');
	$cluster->until_ready('n1');
	$cluster->until_replayed('n1', 'n2', 'n3');
	$cluster->power_off('n1');
	is($cluster->until_writable(30, 'n2', 'n3'), 'n3', 'that node takes over');
	is(admits('n3', 'late'), 1, 'and admits the application');
};

done_testing();
