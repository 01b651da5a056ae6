-- channels.sql: the channels of this node; tests of a channel and of a rule.

CREATE VIEW haops.alert_channel AS
	SELECT c.name, c.type, c.severity, c.events, c.resolved, c.fallback, c.state, c.failures, c.next_at, c.tried_at,
		c.answer, coalesce(d.waiting, 0) AS waiting, d.oldest
	FROM haops_internal.alert_channels() c
	LEFT JOIN (
		SELECT d.channel, pg_catalog.count(*) AS waiting, pg_catalog.min(d.created_at) AS oldest
		FROM haops.alert_notification d WHERE d.state IN ('queued', 'sending', 'failed') GROUP BY d.channel) d
		ON d.channel = c.name;
COMMENT ON VIEW haops.alert_channel IS
'channels of this node, from the files in pg_haops.channel_directory; addresses and secrets are not shown';
COMMENT ON COLUMN haops.alert_channel.name IS 'name of its file, without .conf';
COMMENT ON COLUMN haops.alert_channel.type IS 'feishu, dingtalk, wecom, slack, webhook or mail';
COMMENT ON COLUMN haops.alert_channel.severity IS 'lowest severity that is sent to it';
COMMENT ON COLUMN haops.alert_channel.events IS 'true: it is notified of events of the cluster';
COMMENT ON COLUMN haops.alert_channel.resolved IS 'true: it is notified of the end of alerts';
COMMENT ON COLUMN haops.alert_channel.fallback IS 'the channel that is used while this one fails';
COMMENT ON COLUMN haops.alert_channel.state IS
'working; failing: requests are retried; held: the receiver''s limit is reached; broken: the receiver refuses requests,
check address and secret; unusable: its file has an error';
COMMENT ON COLUMN haops.alert_channel.failures IS 'number of failed requests since the last successful one';
COMMENT ON COLUMN haops.alert_channel.next_at IS 'earliest time of the next request; NULL: now';
COMMENT ON COLUMN haops.alert_channel.tried_at IS 'time of this node''s last request';
COMMENT ON COLUMN haops.alert_channel.answer IS 'result of the last request, or the error in the file';
COMMENT ON COLUMN haops.alert_channel.waiting IS 'notifications that the receiver has not confirmed yet';
COMMENT ON COLUMN haops.alert_channel.oldest IS 'when the oldest waiting notification was created';

-- A dump may be restored before the channels are there.
CREATE FUNCTION haops_internal.alert_channels_check(channels text[], restored boolean) RETURNS void
LANGUAGE plpgsql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	unknown pg_catalog.text := (SELECT string_agg(format('"%s"', n), ', ') FROM unnest(channels) n
		WHERE NOT EXISTS (SELECT FROM haops_internal.alert_channels() c WHERE c.name = n));
BEGIN
	IF unknown IS NOT NULL AND restored THEN
		RAISE WARNING 'this node has no channel %', unknown;
	ELSIF unknown IS NOT NULL THEN
		RAISE EXCEPTION 'this node has no channel %', unknown USING ERRCODE = 'undefined_object',
			HINT = 'haops.alert_channel shows the channels; a new file is read within five seconds.';
	END IF;
END
$$;
COMMENT ON FUNCTION haops_internal.alert_channels_check(text[], boolean) IS
'raises an error for channels that do not exist';

CREATE FUNCTION haops.test_alert(channel text, OUT delivered boolean, OUT answer text, OUT took interval) RETURNS record
LANGUAGE c VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_test_alert';
COMMENT ON FUNCTION haops.test_alert(text) IS
'sends a test message through a channel of this node and returns the receiver''s answer';

CREATE FUNCTION haops.preview_alert(rule text, OUT fires boolean, OUT labels jsonb, OUT value text, OUT summary text,
	OUT description text, OUT note text) RETURNS SETOF record
LANGUAGE c VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_preview_alert';
COMMENT ON FUNCTION haops.preview_alert(text) IS
'evaluates a rule on this node, enabled or not, and shows its alerts without sending notifications; returns one row with
fires = false when there is no alert, the evaluation failed, or the rule is neither yours nor a superuser''s';

CREATE FUNCTION haops_internal.alert_observed() RETURNS json
LANGUAGE c VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_alert_observed';
COMMENT ON FUNCTION haops_internal.alert_observed() IS 'results of the rules on this node, for the leader';

GRANT SELECT ON haops.alert_channel TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.alert_channels(), haops_internal.alert_observed() TO pg_monitor,
	haops_operator;
GRANT EXECUTE ON FUNCTION haops.test_alert(text), haops.preview_alert(text),
	haops_internal.alert_channels_check(text[], boolean) TO haops_operator;
