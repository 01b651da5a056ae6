# Notifications are sent outside the server, by a helper of the sender worker (`pg_haops send`). It is killed and
# stopped while requests are under way: each notification arrives with the id that it had, no server process notices.
use strict;
use warnings;
use Test::More;
use HaAlerts;

my $story = HaAlerts->new(channels => { team => ['feishu', 'events = off'], hook => ['webhook', 'events = off'],
		mail => ['mail', 'to = dba@example.com', 'events = off'] });
my ($cluster, $receiver) = ($story->cluster, $story->receiver);
my @channels = qw(feishu:team webhook:hook mail);

$story->rule('r', severity => 'critical', repeat_every => '0');
$story->until_sql('SELECT count(*) = 3 FROM haops.alert_channel', 'the channels are read');
my $session = $cluster->session('n1');

# Backends, and the workers that visit a database, come and go.
sub lasting_processes
{
	return join ' ', sort { $a <=> $b }
	  grep { `ps -o args= -p $_` =~ /checkpointer|pg_haops (ha|maintenance|alerts|sender)\b/ } $cluster->pids('n1');
}
my $workers = lasting_processes();
like($workers, qr/^\d+( \d+){4}$/, 'the lasting processes are found');

sub of_process { my ($pid, $what) = @_; return join(' ', split(/\0/, `cat /proc/$pid/$what`)) }

# ---- What it is ----

my $first = $story->helper('n1');
like(of_process($first, 'cmdline'), qr/pg_haops send$/, 'the helper has no arguments');
my @open = map { readlink($_) // () } glob "/proc/$first/fd/*";
is(scalar(grep { m{^/(?!dev/null)} } @open), 0, 'and no file of the server') or diag("@open");
unlike(`cat /proc/$first/maps`, qr{pg_haops\.so|/dev/zero|SYSV|PostgreSQL}, 'nor its shared memory');
my %foreign = map { $_ => 1 } map { `cat /proc/$_/maps` =~ /(lib(?:curl|jansson)\S*)/g } $cluster->pids('n1');
is(join(' ', keys %foreign), '', 'no process of the server has the libraries that talk to strangers');
kill 'HUP', $first;

# ---- It is killed, then stopped, while receivers have a request and don't answer ----

for my $signal (qw(KILL STOP SEGV))
{
	$receiver->control(map { { channel => $_, what => 'nothing', times => 1 } } @channels);
	$story->wrong('r', $signal => 95);
	$story->until_sql("SELECT count(*) = 3 FROM haops.alert_notification d JOIN haops_internal.alert e USING (alert_id)"
		. " WHERE e.labels ->> 'thing' = '$signal' AND d.state = 'sending'", 'three requests are under way');
	my $pid = $story->helper('n1');
	kill $signal, $pid;
	$story->until_taken($_, qr/$signal is at 95/) for @channels;
	isnt($story->helper('n1'), $pid, "$signal: another helper sends what the first one was sending");
	$story->until_sql("SELECT count(*) = 3 FROM haops.alert_notification d JOIN haops_internal.alert e USING (alert_id)"
		. " WHERE e.labels ->> 'thing' = '$signal' AND d.state = 'sent'", 'all is sent');
	for my $channel (@channels)
	{
		my %ids = map { $_ => 1 } map { @{ $_->{ids} } } $receiver->taken($channel, qr/$signal is at 95/);
		is(keys %ids, 1, "$signal: $channel is told with one id");
	}
}

# ---- Who noticed ----

is($session->do('SELECT 1'), '1', 'a session goes on');
is(lasting_processes(), $workers, 'the server has the processes that it had');
like($cluster->log_of('n1'), qr/pg_haops send was terminated by signal 9/, 'the log says what happened');
$session->close;

# ---- It ends with the server ----

my $last = $story->helper('n1');
kill 'KILL', $cluster->postmaster('n1');
$cluster->until_true(sub { !$cluster->lives($last) }, 'the helper is gone');
pass('the helper does not outlive the server');
done_testing();
