# Hooks follow the member's state: a failed one is repeated and is an alert, and every end of a leader runs on_demote.
use strict;
use warnings;
use File::Temp ();
use Test::More;
use HaBackup;
use HaOps;

my $dir = File::Temp::tempdir('haops_hooks_XXXXXX', TMPDIR => 1, CLEANUP => 1);

# Fails while EVENT.fail exists, and waits while EVENT.wait does.
HaBackup::write_file("$dir/hook", <<"SH");
#!/bin/sh
cd $dir
[ ! -e \$HAOPS_EVENT.fail ] || exit 1
while [ -e \$HAOPS_EVENT.wait ]; do touch waiting; timeout 0.1 tail -f /dev/null; done
printf '%s ' \$HAOPS_EVENT >>completed
SH
chmod 0755, "$dir/hook";
HaBackup::write_file("$dir/$_", '') for qw(promote.fail completed);

my $cluster = HaOps->new(nodes => 1,
	options => join "\n", 'pg_haops.hook_timeout = 1min', map { "pg_haops.on_$_ = '$dir/hook'" } qw(promote demote));
my $all = '';

sub completes
{
	my ($hooks, $what) = @_;

	$all .= "$hooks ";
	$cluster->until_true(sub { -s "$dir/completed" >= length $all }, $what);
	return is(HaBackup::read_file("$dir/completed"), $all, $what);
}

sub alert
{
	return $cluster->sql('n1', "SELECT summary FROM haops.alerts WHERE rule = 'hook_failing' AND state = 'firing'");
}

$cluster->sql('n1', 'CREATE EXTENSION pg_haops');
$cluster->sql('n1', "UPDATE haops.alert_rule SET pending_for = '0', every = '1 s' WHERE name = 'hook_failing'");
like($cluster->until_true(\&alert, 'the alert fires'), qr/on_promote/, 'a failed hook is an alert');
$cluster->until_logged('n1', qr/(hook promote exited with code 1.*){2}/s);
is($cluster->sql('n1', "SELECT count(*) FROM haops.events WHERE kind = 'hook'"), 1, 'retries add no events');
like(join('', $cluster->run(qw(pg_haops doctor --data), $cluster->data('n1'))), qr/on_promote fails on n1/, 'doctor');
unlink "$dir/promote.fail";
completes('promote', 'it is repeated until it succeeds');
ok($cluster->until_true(sub { !alert() }, 'the alert ends'), 'which ends the alert');

$cluster->stop('n1', 'immediate');
completes('demote', 'an immediate shutdown runs on_demote');
$cluster->start('n1');
completes('promote', 'which the next start does not repeat');

$cluster->power_off('n1');
$cluster->start('n1');
completes('demote promote', 'after a power failure the next start runs it');

HaBackup::write_file("$dir/demote.wait", '');
$cluster->kill_postmaster('n1');
$cluster->until_true(sub { -e "$dir/waiting" }, 'on_demote runs');
$cluster->start('n1');
$cluster->until_writable;
unlink "$dir/demote.wait";
completes('demote promote', 'a slow on_demote of a killed server delays the next hook, but not the next server');

done_testing();
