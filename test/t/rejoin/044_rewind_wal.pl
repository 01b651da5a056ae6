# E41: a rewind copies neither the WAL that both members have, nor the leader's files that wait to be written. Nor when
# it was cut off, before pg_rewind began or after it had removed those files.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(lossy => 1, nodes => 2, witnesses => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms");

sub wal { return $cluster->data($_[0]) . "/pg_wal/$_[1]" }

sub cut_off
{
	my ($name, $when) = @_;
	my $marker = $cluster->state_file($name, 'rewinding');
	my $done = $cluster->dir . "/$when";

	$cluster->replace_program('pg_rewind', <<~"END");
		[[ "\$*" = *--dry-run* ]] && { "\$real" "\$@" --debug &>$done.dry; exec "\$real" "\$@"; }
		if [ $when = before ]; then sed -i s/tries=1/tries=0/ $marker; else "\$real" "\$@" --debug &>$done.real; fi
		touch $done
		kill -KILL \$PPID
		END
	$cluster->begin_start($name);
	$cluster->until_true(sub { -e $done && !$cluster->postmaster($name) }, 'the rejoin is killed');
	$cluster->replace_program('pg_rewind');
	return;
}

sub fetched_dry { return `sed -n 's/.*\\(pg_wal.[0-9A-F]\\{24\\}\\) (COPY).*/\\1/p' @{[ $cluster->dir ]}/$_[0].dry` }

$cluster->sql($cluster->until_writable, 'CREATE TABLE t (i int)');
for my $when (@{ HaOps::amount(['after'], [qw(before after)]) })
{
	my $old = $cluster->until_writable;
	my ($new) = $cluster->others($old);
	my $segment = 'INSERT INTO t VALUES (1); SELECT pg_walfile_name(pg_switch_wal())';

	$cluster->until_streaming($new, $old);
	my @common = map { $cluster->sql($old, $segment) } 1 .. 3;
	$cluster->sql($old, 'CHECKPOINT');
	push @common, map { $cluster->sql($old, $segment) } 1 .. 2;
	$cluster->sql($old, 'UPDATE t SET i = 2');
	$cluster->until_true(sub { $cluster->sql($new, 'SELECT min(i) FROM t') == 2 }, 'the standby has it all');

	# The member's own files are known by their time. It lacks the first one.
	utime(1, 1, wal($old, $_)) or die $! for @common;
	unlink wal($old, $common[0]) or die $!;
	my $sender = $cluster->sql($old, 'SELECT pid FROM pg_stat_replication');
	kill 'STOP', $sender;
	$cluster->sql($old, 'UPDATE t SET i = 3');
	$cluster->power_off($old);
	$cluster->until_writable(undef, $new);
	my $recycled = $cluster->sql($new, 'SELECT pg_walfile_name(pg_current_wal_lsn() + 20 * 16 * 1024 * 1024)');
	system('cp', wal($new, $common[0]), wal($new, $recycled)) == 0 or die;
	cut_off($old, $when);
	is(fetched_dry($when), '', 'the dry run fetches no WAL');
	is(`grep -c 'block [0-9]' @{[ $cluster->dir ]}/$when.dry` + 0, 0, 'nor the changed blocks');
	$cluster->begin_start($old);
	$cluster->until_streaming($old, $new);

	is((stat wal($old, $_))[9], 1, "cut off $when: $_ is still the member's own") for @common[ 1, 2 ];
	is(`grep -c 'pg_wal/$_ (COPY)' @{[ $cluster->dir ]}/$when.real` + 0, 0, "nor is $_ copied, after the checkpoint")
	  for $when eq 'after' ? @common[ 3, 4 ] : ();
	is(system('cmp', wal($old, $common[0]), wal($new, $common[0])), 0, 'what it lacked is copied');
	ok(!-e wal($old, $recycled), 'a file without WAL is not');
	is((stat wal($old, $common[1]))[3], 1, 'nothing is left aside');
	$cluster->until_true(sub { ($cluster->sql_or_error($old, 'SELECT max(i) FROM t') // 0) == 2 }, 'its rows');
	is($cluster->sql($new, "SELECT count(*) FROM pg_ls_dir('pg_wal') AS f WHERE f = '$recycled'"), 1, 'others see all');
	$cluster->run_ok('pg_haops', 'status', '--wait', 60, '--data', $cluster->data($old));
}

undef $cluster;
done_testing();
