# A fallback gets nothing stale, and what waits follows when it is changed. No channel's last word is an old one.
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

$story->sql("INSERT INTO haops_internal.alert SELECT (jsonb_populate_record(a, '{\"alert_id\": \"again\",
	\"ended_at\": null}')).* FROM haops_internal.alert a");
waits('one', 2, 'direct', 'resolved', 'failed');
waits('again', 1, 'direct', 'firing', 'failed');
$story->sql("DELETE FROM haops.alert_notification WHERE channel = 'broken'");
is(kinds_for('direct') . ', ' . kinds_for('direct'), 'resolved, firing', 'an old end comes before the new beginning');

$story = HaAlerts->new(channels => { web => 'webhook', other => 'feishu' }, receiver => { no_limits => 1 });
$story->rule('odd', query => 'SELECT thing, 1 + 1, value FROM public.trouble', critical_threshold => 98);
$story->wrong('odd', x => 95);
ok($story->until_taken('webhook:web', qr/x is at 95/), 'a column without a name');
$story->drop_channel('web');
$story->until_sql('SELECT count(*) = 1 FROM haops.alert_channel', 'the channel is away');
$story->wrong('odd', x => 99);
$story->until_taken('feishu:other', qr/x is at 99/);
$story->channel(web => 'webhook');
ok($story->until_taken('webhook:web', qr/x is at 99/), 'a channel that is back hears that it has become critical');

$story->channel(web => [ 'webhook', 'resolved = off' ]);
$story->until_sql("SELECT NOT resolved FROM haops.alert_channel WHERE name = 'web'", 'it takes no ends');
waits('two', 2, 'broken', 'resolved', 'failed');
is(kinds_for('web'), '', 'and gets none as a fallback');

my $cluster = $story->cluster;
like(join('', $cluster->run(qw(psql -X -d postgres -h), $cluster->dir, '-p', $cluster->node('n1')->{port}, '-c',
	"UPDATE haops.alert_rule SET summary = '{thing} {thign}', inhibited_by = '{dsik}' WHERE name = 'odd'")),
	qr/^(?!.*\{thing).*\{thign\} is not a label.*"dsik", but no rule has that name/s,
	'what is misspelled in a rule is named');
$story->drop_channel($_) for qw(web other);
$story->until_sql("SELECT bool_and(note ~ 'has no usable channel') FROM haops.alerts",
	'without a channel the alerts say so');
done_testing();
