# With --language zh, status, doctor and events print no English sentence, in a healthy cluster and in a broken one.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1);

sub pg_haops
{
	my ($name, @words) = @_;
	my ($status, $out, $err) = $cluster->run('pg_haops', @words, '--data', $cluster->data($name));

	return ($status, "$out$err");
}

# Three words in a row are a sentence, unless they belong to a command.
sub english_lines
{
	my ($text) = @_;

	return grep { s/pg_haops [ -~]+//gr =~ /(?<![\w.\/=-])[a-z]+ [a-z]+ [a-z]+(?![\w.\/=-])/ } split(/\n/, $text);
}

sub all_in_chinese
{
	my ($name, $state) = @_;
	my %said;

	for my $command ([qw(status --wide --events)], ['doctor'], ['events'])
	{
		my ($expected, $english) = pg_haops($name, @$command);
		my ($status, $chinese) = pg_haops($name, @$command, '--language', 'zh');

		note $english, $chinese;
		is($status, $expected, "$state: $command->[0] has the same exit code in both languages");
		is_deeply([ english_lines($chinese) ], [], "$state: $command->[0] prints no English sentence");
		unlike($english, qr/[^\x00-\x7F]/, "$state: $command->[0] prints English by default");
		$said{ $command->[0] } = $chinese;
	}
	return \%said;
}

is((pg_haops('n1', qw(status --wait 60)))[0], 0, 'the cluster is healthy');
my $said = all_in_chinese('n1', 'healthy');
like($said->{status}, qr/^就绪：主库故障时可以自动切换，将由 n2 接管$/m, 'status names the successor');
like($said->{doctor}, qr/^正常     复制角色可以登录 n2；PostgreSQL \d+/m, 'doctor aligns its levels');
like($said->{events}, qr/已添加成员 "n2"/, 'events are translated');

# A Chinese character has three bytes and takes two columns.
my @table = map { s/[\xE3-\xEF]../XX/gr } (split(/\n/, (pg_haops('n1', qw(status --language zh_CN)))[1]))[ 1 .. 4 ];
my %last_column = map { rindex($_, '  ') => 1 } @table;
is(scalar(keys %last_column), 1, 'the columns of the table are aligned') or diag join("\n", @table);
unlike((pg_haops('n1', $_, qw(--json --language zh)))[1], qr/[^\x00-\x7F]/, "$_ --json stays English")
  for qw(status doctor events);
my ($status, $text) = pg_haops('n1', qw(status --language fr));
is($status, 2, 'another language is a wrong command line');
like($text, qr/--language must be en or zh, not "fr"/, '... and the error names the choices');
like((pg_haops('n1', qw(status --wait x --language zh)))[1], qr/错误：--wait："x" 不是/, 'a wrong option is Chinese');
like((pg_haops('n1', qw(report --language zh --from 昨天)))[1], qr/错误：--from："昨天" 不是有效/,
	'the report has Chinese errors, which keep Chinese input');

# The reason of an event is formatted in English by another member.
open(my $conf, '>>', $cluster->data('n2') . '/postgresql.auto.conf') or die $!;
print $conf "wal_level = minimal\nrecovery_min_apply_delay = '1h'\nwork_mem = '7MB'\n";
close $conf;
$cluster->sql('n2', 'SELECT pg_reload_conf()');
$cluster->until_true(sub { (pg_haops('n1', 'events'))[1] =~ /not fit to restart or to take over/ },
	'n2 reports its configuration');
is((pg_haops('n1', 'pause'))[0], 0, 'failover is paused');
$said = all_in_chinese('n2', 'misconfigured');
like($said->{events}, qr/该节点不满足重启或接管的条件：.*wal_level/, 'the reason is shown');
unlike($said->{doctor}, qr/设置 设置了/, 'the name of a setting is not translated');
is((pg_haops('n1', 'resume'))[0], 0, 'failover is resumed');

$cluster->stop('n2');
$cluster->until_true(sub { $cluster->member('n2')->{state} eq 'silent' }, 'n2 is silent');
$said = all_in_chinese('n1', 'standby down');
like($said->{doctor}, qr/^严重     n2.*连接被拒绝/m, 'an error of the system is translated');
like($said->{$_}, qr{docs/zh-CN/troubleshooting[.]md}, "$_ names the Chinese page") for qw(status doctor);

$cluster->stop('n1');
all_in_chinese('n1', 'nodes down');
$text = ($cluster->run(qw(pg_haops status --language zh --data), $cluster->dir . '/nowhere'))[2];
like($text, qr/^pg_haops status: 错误：/, 'an error of the command is Chinese');
is_deeply([ english_lines($text =~ s/^pg_haops status: //gmr) ], [], '... with its cause and hint');
done_testing();
