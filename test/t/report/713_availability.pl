# The report's availability counts a stop of all members, and outages at the edge of the period.
# Totals keep to one database.
use strict;
use warnings;
use HaOps;
use JSON::PP qw(decode_json);
use Test::More;

HaOps::shorten(HISTORY_FLUSH => 1000);
my $c = HaOps->new(nodes => 2, witnesses => 1, options => "pg_haops.health_interval = 1s\n");

sub report
{
	my (@options) = @_;
	my $report = decode_json($c->run_ok(qw(pg_haops report --format json --data), $c->data('n1'), @options));

	return { summary => join(' ', map { $_->{message} } @{ $report->{summary} }),
		map { $_->{number} => $_->{rows} } @{ $report->{sections} } };
}

$c->sql('n1', $_) for 'CREATE EXTENSION pg_haops', 'CREATE DATABASE shop', 'CREATE DATABASE crm';
my ($holder, $waiter) = map { $c->session('n1', dbname => 'shop') } 1, 2;
$holder->do('BEGIN; SELECT pg_advisory_xact_lock(1)');
$waiter->begin('SELECT pg_advisory_xact_lock(1)');
$c->pass_time(5);
$holder->do('COMMIT');
$waiter->finish;
$c->pass_time(2);
cmp_ok(report(qw(--database shop))->{64}[0]{waited_ms}, '>=', 3000, 'a database has its lock waits');
is(report(qw(--database crm))->{64}[0]{waited_ms}, 0, 'and not those of another');
is(report(qw(--database crm))->{64}[0]{transactions}, undef, 'its transactions are not known');

my $stopped = time;
$c->power_off($_) for qw(n2 n1);
$c->pass_time(12);
my $started = time;
$c->start($_) for qw(n1 n2);
$c->until_writable;
my $longest_s = time - $stopped + 3;
$c->until_ready($c->leader);

my $whole = report();
my $uptime = $whole->{22}[0];
ok($uptime->{stopped_ms} >= 11_000 && $uptime->{stopped_ms} <= 1000 * $longest_s, 'a power cut of all is an outage')
  or diag("$uptime->{stopped_ms} ms");
like($whole->{summary}, qr/All members had stopped/, 'and is in the summary');
ok($uptime->{is_partial} && $uptime->{period_ms} < 1000 * (time - $^T + 1), 'a young cluster is not judged by a week');

my @inside = map { $c->sql($c->leader, "SELECT to_timestamp($_)") } $stopped + 4, $started - 2;
like($c->run_ok(qw(pg_haops report --format markdown --data), $c->data('n1'), '--from', $inside[0], '--to', $inside[1]),
	qr/Availability was about 0 %/, 'a period within an outage has no availability');

done_testing();
