# Hints name the cause: a query that keeps a standby from connecting again, and a postmaster that hangs.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3, options => "max_standby_streaming_delay = -1\nmax_standby_archive_delay = -1");
my $leader = $cluster->until_writable;
my ($next, $reporter) = $cluster->others($leader);

sub told { return join '', ($cluster->run('pg_haops', @_, '--data', $cluster->data($next)))[ 1, 2 ] }

like(told('switchover', @$_), qr/did you mean --to\?/, "switchover @$_") for [$next], [ '--candidate', $next ];
like(told(qw(events --json --since 2020-01-01)), qr/\A(\{.*\}\n)+\z/, 'events since a day, for a program');

$cluster->sql($leader, 'CREATE TABLE t ()');
$cluster->until_true(sub { $cluster->sql($reporter, "SELECT to_regclass('t')") }, 'the table is there');
my $report = $cluster->session($reporter);
$report->do('BEGIN; TABLE t');
$cluster->sql($leader, 'ALTER TABLE t ADD i int');
$cluster->until_true(sub { $cluster->sql($reporter, 'SELECT count(*) FROM pg_locks WHERE NOT granted') },
	'replay waits');
$cluster->sql($leader, "SELECT pg_terminate_backend(pid) FROM pg_stat_replication
	WHERE application_name = '$reporter'");
ok($cluster->until_true(sub { told('status') =~ /^$reporter: a query blocks its WAL replay.*\n.*when the query ends/m },
	'status'), 'a report is named');
$report->do('COMMIT');
unlike(told(qw(status --wait 60)), qr/blocks its WAL replay|not all/, 'and nothing else was needed');

my $postmaster = $cluster->postmaster($reporter);
kill 'STOP', $postmaster;
{ local $HaOps::RACES = 1; told('switchover', '--to', $next) }
ok($cluster->until_true(sub { told('status') =~ /^$reporter: its postmaster does not process configuration reloads/m },
	'status'),
	'a postmaster that hangs has overridden nothing');
kill 'CONT', $postmaster;
done_testing();
