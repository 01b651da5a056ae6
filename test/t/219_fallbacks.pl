# A fallback gets nothing stale, and what waits follows when it is changed.
use strict;
use warnings;
use Test::More;
use HaAlerts;

my $story = HaAlerts->new(alone => 1);

sub waits
{
	my ($alert, $transition, $channel, $kind, $state) = @_;
	return $story->sql("INSERT INTO haops.alert_notification (alert_id, transition, channel, kind, severity, content,
		state) VALUES ('$alert', $transition, '$channel', '$kind', 'warning', '{\"zh\": {}}', '$state')");
}

sub kinds_for
{
	return $story->sql("SELECT string_agg(n ->> 'kind', ' ') FROM jsonb_array_elements(
		haops_internal.alert_claim('{broken}', '$_[0]', 1, 40)::jsonb -> 'notifications') n") // '';
}

waits('one', 1, 'broken', 'firing', 'failed');
waits('one', 2, 'second', 'resolved', 'sent');
is(kinds_for('second'), '', 'no beginning after the end');
is(kinds_for('third'), 'firing', 'another fallback gets what the one before has had');
$story->sql("INSERT INTO haops_internal.alert (alert_id, fingerprint, rule, labels, severity, state, since, starts_at,
	ended_at, transition, summary, description)
	VALUES ('one', '1', 'r', '{}', 'warning', 'ok', now(), now(), now(), 2, '', '')");
is(kinds_for('fourth'), 'late', 'what is over comes with its end');
done_testing();
