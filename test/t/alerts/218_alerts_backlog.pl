# A backlog of notifications costs in proportion to its size, whatever the statistics say. The worker has 5 s for a
# claim.
use strict;
use warnings;
use Test::More;
use HaAlerts;

my $story = HaAlerts->new(receiver => { no_limits => 1 }, options => "autovacuum = off\n");

sub fill
{
	my ($name, $count, $state) = @_;
	return "INSERT INTO haops.alert_notification (alert_id, transition, channel, kind, severity, content, state)
		SELECT '$name' || i, t, 'away', (ARRAY['firing', 'resolved'])[t], 'warning', '{}', '$state'
		FROM generate_series(1, $count) i, generate_series(1, 2) t;";
}

# In one session, which has made its plans while nothing waited.
sub drain
{
	my $claim = "haops_internal.alert_claim('{}', 'away', 1, 40)";
	my $answer = "haops_internal.alert_answered(1, 40, true, '', 'n1')";
	my $one = fill("one' || round || '-", 1, 'queued');
	my $many = fill('many', 10000, 'queued');

	return $story->cluster->sql_or_error('n1', "SET statement_timeout = '20 s'; DO \$\$ BEGIN
		FOR round IN 1 .. 10 LOOP $one PERFORM $claim; PERFORM $answer; END LOOP;
		$many PERFORM $claim; PERFORM $answer; END \$\$;
		SELECT count(*) FROM haops_internal.alert_due");
}

is(drain(), 0, 'twenty thousand, in a table that has never been analyzed');
$story->sql('TRUNCATE haops.alert_notification; ANALYZE haops.alert_notification');
is(drain(), 0, 'in one that was empty');
$story->sql('TRUNCATE haops.alert_notification;' . fill('old', 5000, 'sent') . 'ANALYZE haops.alert_notification');
is(drain(), 0, 'and in one where nothing waited');

# A message that is cut has told the first ones of its own order, which is by value.
$story->sql('TRUNCATE haops.alert_notification');
$story->channel(narrow => 'wecom');
$story->until_sql('SELECT count(*) FROM haops.alert_channel', 'a channel');
$story->rule('wordy', summary => 'thing {thing} is ' . 'very ' x 25 . 'wrong');
$story->wrong('wordy', map { ("t$_" => 100 + $_) } 1 .. 40);
$story->until_sql("SELECT count(*) = 40 FROM haops.alert_notification WHERE state = 'sent'", 'all are sent', 120);
my @messages = $story->receiver->taken;
my %told = map { $_ => 1 } map { $_->{text} =~ /thing (t\d+) is/g } @messages;
is(@messages > 1 && keys %told, 40, 'what is recorded as sent has arrived');
done_testing();
