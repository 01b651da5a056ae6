# One command on a new machine takes the place of a lost member, under its name or another.
use strict;
use warnings;
use Test::More;
use File::Path qw(remove_tree);
use HaOps;

my $cluster = HaOps->new(nodes => 3, sync => 1);
$cluster->until_writable;

sub told { return join '', ($cluster->run('pg_haops', @_, '--data', $cluster->data('n1')))[ 1, 2 ] }
sub key { open my $file, '<', $cluster->key or die $!; return <$file> }

sub replace
{
	my ($dead, $new, @more) = @_;
	my $address = ($new eq 'n4' ? '127.0.0.4:' : '127.0.0.1:') . $cluster->node($new)->{port};
	my ($code, @said) = $cluster->run(qw(pg_haops replace), $dead, '--data', $cluster->data($new), '--key',
		$cluster->key, '--through', $cluster->place('n1', 'peer'), '--address', $address,
		'--peer', $cluster->place($new, 'peer'), '--log', $cluster->dir . "/$new.log", @more);
	return "$code: @said";
}

sub lose
{
	my ($name) = @_;
	$cluster->power_off($name);
	$cluster->until_true(sub { $cluster->member($name)->{state} eq 'silent' }, "$name is silent");
	remove_tree($cluster->data($name), { keep_root => 1 });
}

$cluster->sql('n1', 'CREATE TABLE t AS SELECT 1');
$cluster->add_node('n4');
like(replace(qw(n3 n4 --name n4)), qr/^1: .*cannot replace n3, because it (?:is still running|still answers)/s,
	'not one that lives');
told(qw(priority n2 7));
told(qw(tag n2 never-synchronous));

mkdir $cluster->state_file('n1', 'channels'), 0700;
$cluster->run_ok('sh', '-c', 'umask 077; printf "type = webhook\\nurl = http://127.0.0.1:9/\\n" >"$0"',
	$cluster->state_file('n1', 'channels/ops.conf'));
$cluster->sql('n1', 'CREATE EXTENSION pg_haops');
$cluster->until_true(sub { $cluster->sql('n1', 'SELECT count(*) FROM haops.alert_channel') }, 'n1 has a channel');

my $key = key();
lose('n2');
like(join('', $cluster->run(qw(pg_haops rejoin --clone --data), $cluster->data('n2'))), qr/pg_haops replace/,
	'a new disk leads to the command');
like(replace(qw(n2 n2 --set work_mem=wrong)), qr/^1: /, 'a mistake');
ok($cluster->member('n2')->{voter}, 'has removed nobody');
like(replace(qw(n2 n2)), qr/^0: .*new key/s, 'the same name and addresses');
isnt(key(), $key, 'the lost machine is locked out');
like(told(qw(status --wide --wait 60)), qr/^ *n2 .*following.* 7 .*never-synchronous/m, 'priority and tags stay');
is($cluster->sql('n2', 'SELECT name FROM haops.alert_channel'), 'ops', "it has the leader's channel");

my $web = HaOps::free_port();
$cluster->run_ok('sh', '-c', qq{echo "pg_haops.web_address = '127.0.0.1:$web'" >>"\$0"},
	$cluster->data('n1') . '/postgresql.conf');
$cluster->sql('n1', 'SELECT pg_reload_conf()');
lose('n3');
like(replace(qw(n3 n4 --name n4)), qr/^0: .*n3 is no longer a member.*new key/s, 'another name');
is($cluster->sql('n4', 'SHOW pg_haops.web_address'), "127.0.0.4:$web", 'health checks at its own address');
unlike(told(qw(status --wait 60)), qr/n3|NOT ready|not all/, 'all is well');
is($cluster->sql($_, 'TABLE t'), 1, "$_ has the data") for qw(n2 n4);
done_testing();
