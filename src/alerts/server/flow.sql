-- flow.sql: functions of the alerts worker: they store alerts, claim notifications for a message and record the
-- receiver's answer. They are planned at each call: a plan that was kept from a calm day reads a backlog for each row.

CREATE FUNCTION haops_internal.alert_rank(rule text, severity text, value text) RETURNS numeric[]
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT ARRAY[array_position('{info, warning, critical}', severity),
		CASE WHEN value ~ '^-?([0-9]+([.][0-9]+)?(e[-+][0-9]{1,3})?|Infinity)$' THEN value::numeric END * (
			SELECT CASE rtrim(r.comparison, '=') WHEN '>' THEN 1 WHEN '<' THEN -1 END
			FROM haops.alert_rule r WHERE r.name = rule)]
$$;
COMMENT ON FUNCTION haops_internal.alert_rank(text, text, text) IS 'orders the states of an alert: greater is worse';

CREATE FUNCTION haops_internal.alert_store(round jsonb) RETURNS void
LANGUAGE plpgsql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
SET plan_cache_mode = force_custom_plan
AS $$
BEGIN
	DELETE FROM haops_internal.alert e
	WHERE e.fired_at IS NULL AND e.alert_id IN (SELECT jsonb_array_elements_text(round -> 'dropped'));

	INSERT INTO haops_internal.alert AS e (alert_id, fingerprint, rule, labels, severity, state, since, starts_at,
		fired_at, ended_at, notified_at, unknown_since, transition, value, summary, description, suppressed_by,
		definition, reason, summary_zh, summary_en, worst, description_zh, number, repair)
	SELECT r.alert_id, r.fingerprint, r.rule, r.labels, r.severity, r.state, haops_internal.alert_time(r.since_us),
		haops_internal.alert_time(r.starts_us), haops_internal.alert_time(r.fired_us),
		haops_internal.alert_time(r.ended_us), haops_internal.alert_time(r.notified_us),
		haops_internal.alert_time(r.unknown_since_us), r.transition, r.value, r.summary, r.description,
		r.suppressed_by, r.definition, r.reason,
		coalesce(r.summary_zh, a.summary_zh), coalesce(r.summary_en, a.summary_en),
		CASE WHEN a.alert_id IS NULL THEN NULL WHEN (a.severity, a.value) = (r.severity, r.value) THEN a.worst
			WHEN haops_internal.alert_rank(r.rule, w.worst ->> 'severity', w.worst ->> 'value')
				> haops_internal.alert_rank(r.rule, r.severity, r.value) THEN w.worst END,
		coalesce(r.description_zh, a.description_zh),
		coalesce(a.number, CASE WHEN r.fired_us <> 0 THEN nextval('haops_internal.alert_number') END),
		nullif(coalesce(r.repair, a.repair), '')
	FROM jsonb_to_recordset(round -> 'alerts') AS r (alert_id text, fingerprint text, rule text, labels jsonb,
		severity text, state text, since_us bigint, starts_us bigint, fired_us bigint, ended_us bigint,
		notified_us bigint, unknown_since_us bigint, transition integer, value text, summary text, description text,
		suppressed_by text, definition text, reason text, summary_zh text, summary_en text, description_zh text,
		repair text)
	LEFT JOIN LATERAL (SELECT * FROM haops_internal.alert WHERE alert_id = r.alert_id OFFSET 0) a ON true
	CROSS JOIN LATERAL (SELECT coalesce(a.worst, jsonb_build_object('severity', a.severity, 'value', a.value,
		'labels', a.labels, 'summary', a.summary, 'summary_zh', a.summary_zh))) AS w (worst)
	ON CONFLICT (alert_id) DO UPDATE SET (alert_id, fingerprint, rule, labels, severity, state, since, starts_at,
		fired_at, ended_at, notified_at, unknown_since, transition, value, summary, description, suppressed_by,
		definition, reason, summary_zh, summary_en, worst, description_zh, number, repair) = ROW(excluded.*);

	-- A channel is told when it has a notification of the present severity.
	-- To one that has none, the alert begins; to those that have, the end
	-- is sent, even if the rule has other channels now, with the words that they know.
	INSERT INTO haops.alert_notification (alert_id, transition, channel, kind, severity, content)
	SELECT r.alert_id, r.transition, c.channel, CASE WHEN told.content IS NULL THEN 'firing'
			WHEN r.kind <> 'untold' THEN r.kind WHEN told.severity = 'critical' THEN 'eased' ELSE 'firing' END,
		r.severity, CASE WHEN r.kind <> 'resolved' THEN r.content || (
				SELECT jsonb_build_object('number', max(a.number), 'repair', split_part(max(a.repair), ' ', 1))
				FROM haops_internal.alert a WHERE a.alert_id = r.alert_id)
			ELSE told.content || r.content
			|| jsonb_strip_nulls(jsonb_build_object('summary', told.content -> 'last_seen'))
			|| jsonb_build_object('labels', told.content -> 'labels', 'zh',
				(told.content -> 'zh') || (r.content -> 'zh')
				|| jsonb_strip_nulls(jsonb_build_object('summary', told.content #> '{zh, last_seen}'))) END
	FROM jsonb_to_recordset(round -> 'notifications') AS r (alert_id text, transition integer, kind text, severity text,
			channels text[], but text[], content jsonb)
	CROSS JOIN LATERAL (
		SELECT unnest(r.channels) AS channel
		UNION
		SELECT d.channel FROM haops.alert_notification d
		WHERE d.alert_id = r.alert_id AND (r.kind = 'eased' OR r.kind = 'resolved' AND d.channel <> ALL (r.but))) c
	LEFT JOIN LATERAL (
		SELECT d.content, d.severity FROM haops.alert_notification d
		WHERE d.alert_id = r.alert_id AND d.channel = c.channel
		ORDER BY d.transition DESC LIMIT 1) told ON true
	WHERE r.kind <> 'untold' OR told.severity IS DISTINCT FROM r.severity
	ON CONFLICT (alert_id, transition, channel) DO NOTHING;
END
$$;
COMMENT ON FUNCTION haops_internal.alert_store(jsonb) IS 'stores the changes of one round of evaluation';

CREATE FUNCTION haops_internal.alert_time(us bigint) RETURNS timestamptz
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$ SELECT timestamptz 'epoch' + NULLIF(us, 0) * interval '1 microsecond' $$;
COMMENT ON FUNCTION haops_internal.alert_time(bigint) IS
'converts microseconds since 1970; 0 becomes NULL';

-- A notification must not overtake an older one of the same alert: it waits while that one is being sent. OFFSET 0
-- makes that one lookup for each row: a join that is planned for one waiting row compares each with all.
CREATE VIEW haops_internal.alert_due AS
	SELECT d.alert_id, d.transition, d.channel, d.kind, d.severity, d.created_at, d.attempts, d.alone
	FROM haops.alert_notification d
	WHERE d.state IN ('queued', 'failed') AND NOT EXISTS (
		SELECT FROM haops.alert_notification s
		WHERE s.alert_id = d.alert_id AND s.channel = d.channel AND s.state = 'sending' OFFSET 0);
COMMENT ON VIEW haops_internal.alert_due IS 'notifications that can be sent now';
COMMENT ON COLUMN haops_internal.alert_due.alert_id IS 'as in haops_internal.alert';
COMMENT ON COLUMN haops_internal.alert_due.transition IS 'as in haops.alert_notification';
COMMENT ON COLUMN haops_internal.alert_due.channel IS 'the channel to notify';
COMMENT ON COLUMN haops_internal.alert_due.kind IS 'as in haops.alert_notification';
COMMENT ON COLUMN haops_internal.alert_due.severity IS 'info, warning or critical';
COMMENT ON COLUMN haops_internal.alert_due.created_at IS 'when it was written';
COMMENT ON COLUMN haops_internal.alert_due.attempts IS 'as in haops.alert_notification';
COMMENT ON COLUMN haops_internal.alert_due.alone IS 'as in haops.alert_notification';

CREATE FUNCTION haops_internal.alert_bare(content jsonb) RETURNS jsonb
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT jsonb_build_object('labels', '{}'::jsonb, 'remedy', 'TABLE haops.alert_history;', 'page', '', 'value', '',
		'summary', 'an alert of rule ' || (content ->> 'rule'),
		'description', 'The receiver refused this alert several times, so its text is omitted.',
		'zh', jsonb_build_object('value', '', 'summary', '规则 ' || (content ->> 'rule') || ' 的一条告警',
			'description', '接收方多次拒绝了这条告警，因此省略了告警内容。'))
$$;
COMMENT ON FUNCTION haops_internal.alert_bare(jsonb) IS
'the text that replaces the content of a notification that the receiver keeps refusing';

CREATE FUNCTION haops_internal.alert_statements(words jsonb) RETURNS jsonb
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT words || jsonb_strip_nulls(jsonb_build_object(
		'summary', haops_internal.with_statements(words ->> 'summary', now()),
		'description', haops_internal.with_statements(words ->> 'description', now())))
$$;
COMMENT ON FUNCTION haops_internal.alert_statements(jsonb) IS
'the words of a notification in one language, with the statements that they refer to';

CREATE FUNCTION haops_internal.alert_claim(failing text[], through text, of_number bigint, most integer)
RETURNS text
LANGUAGE plpgsql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
SET plan_cache_mode = force_custom_plan
AS $$
DECLARE
	crowd constant integer := 1000;
	waiting bigint;
	singly boolean;
	notifications pg_catalog.jsonb;
BEGIN
	-- A fallback gets notifications of its own, and so hears the end. The others wait for their channel. It gets
	-- nothing older than what it has.
	WITH passed AS (
		UPDATE haops.alert_notification d SET via = through
		WHERE d.channel = ANY (failing) AND d.state IN ('queued', 'sending', 'failed')
			AND d.via IS DISTINCT FROM through
		RETURNING d.alert_id, d.transition, d.kind, d.severity, d.content)
	INSERT INTO haops.alert_notification (alert_id, transition, channel, kind, severity, content)
	SELECT p.alert_id, p.transition, through, p.kind, p.severity, p.content FROM passed p
	WHERE NOT EXISTS (SELECT FROM haops.alert_notification n
		WHERE n.alert_id = p.alert_id AND n.channel = through AND n.transition > p.transition OFFSET 0)
		AND (p.kind <> 'resolved'
			OR NOT EXISTS (SELECT FROM haops_internal.alert_channels() c WHERE c.name = through AND NOT c.resolved))
	ON CONFLICT (alert_id, transition, channel) DO NOTHING;

	-- Only the newest notification of an alert is sent. It also says what the channel missed.
	WITH due AS (
		SELECT d.alert_id, d.transition, d.channel, d.kind,
			row_number() OVER newest AS place,
			bool_or(d.kind IN ('firing', 'late')) OVER (PARTITION BY d.alert_id, d.channel) AND NOT EXISTS (
				SELECT FROM haops.alert_notification s
				WHERE s.alert_id = d.alert_id AND s.channel = d.channel AND s.state = 'sent' OFFSET 0) AS untold
		FROM haops_internal.alert_due d
		WHERE d.channel = through
		WINDOW newest AS (PARTITION BY d.alert_id, d.channel ORDER BY d.transition DESC))
	UPDATE haops.alert_notification d SET
		state = CASE WHEN u.place = 1 THEN d.state ELSE 'merged' END,
		kind = CASE WHEN u.place > 1 THEN d.kind WHEN d.kind = 'resolved' THEN 'late' ELSE 'firing' END
	FROM due u
	WHERE d.alert_id = u.alert_id AND d.transition = u.transition AND d.channel = u.channel
		AND (u.place > 1 OR u.kind IN ('resolved', 'repeat', 'eased') AND u.untold);

	-- No end follows on a channel that takes none, or on its fallback: what is over by now must not come as firing.
	WITH stale AS MATERIALIZED (
		SELECT d.alert_id, d.transition, e.ended_at, e.reason FROM haops_internal.alert_due d,
			LATERAL (SELECT * FROM haops_internal.alert a WHERE a.alert_id = d.alert_id OFFSET 0) e
		WHERE d.channel = through AND d.kind NOT IN ('resolved', 'late') AND e.ended_at IS NOT NULL)
	UPDATE haops.alert_notification d SET kind = CASE d.kind WHEN 'firing' THEN 'late' ELSE d.kind END,
		state = CASE d.kind WHEN 'firing' THEN d.state ELSE 'merged' END,
		content = d.content || jsonb_build_object('ends_us', (extract(epoch FROM s.ended_at) * 1000000)::bigint,
			'reason', s.reason, 'value', '', 'zh', (d.content -> 'zh') || '{"value": ""}')
	FROM stale s WHERE d.alert_id = s.alert_id AND d.transition = s.transition AND d.channel = through;

	SELECT count(*) INTO waiting FROM haops_internal.alert_due d WHERE d.channel = through;

	-- A receiver may refuse the words of one alert. That must not hold up the others: each is tried alone, in turn,
	-- and then without its words. Not when the answer blames the address or the login (222_one_behind_another.pl).
	singly := waiting <= crowd AND EXISTS (
		SELECT FROM haops_internal.alert_channels() c WHERE c.name = through AND c.state = 'broken' AND c.failures > 0
			AND haops_internal.classify('refusal', c.answer) = 'content');

	-- An alert that has come again waits for a message of its own: the end of the last one must not be the last word.
	WITH due AS (
		SELECT d.*, a.rule, a.value, a.fired_at, d.kind IN ('resolved', 'late') AS ends, bool_or(d.kind IN ('resolved',
			'late'))
			OVER (PARTITION BY coalesce(a.fingerprint, d.alert_id)) AS one_ends
		FROM haops_internal.alert_due d LEFT JOIN haops_internal.alert a USING (alert_id)
		WHERE d.channel = through),
	chosen AS (
		SELECT d.alert_id, d.transition, d.channel, row_number() OVER (ORDER BY
			singly AND d.alone % 3 = 0, CASE WHEN singly THEN d.attempts END, d.ends,
			array_position(ARRAY['critical', 'warning', 'info'], d.severity),
			CASE WHEN d.ends THEN d.fired_at END DESC, -- the last stage of a trouble says what it was
			date_trunc('minute', d.created_at), d.rule,
			CASE WHEN d.value ~ '^-?[0-9]{1,30}([.][0-9]{1,30})?$' THEN d.value::numeric END
				* CASE WHEN r.comparison ~ '<' THEN 1 ELSE -1 END,
			d.created_at, d.alert_id, d.channel) AS place
		FROM due d LEFT JOIN haops.alert_rule r ON r.name = d.rule
		WHERE d.ends OR NOT d.one_ends
		ORDER BY place LIMIT CASE WHEN singly THEN 1 ELSE most END),
	claimed AS (
		UPDATE haops.alert_notification d SET state = 'sending', claim = of_number, place = c.place,
			alone = d.alone + singly::integer
		FROM chosen c
		WHERE d.alert_id = c.alert_id AND d.transition = c.transition AND d.channel = c.channel
		RETURNING c.place, haops_internal.alert_statements(d.content) || jsonb_build_object('kind', d.kind,
			'id', format('%s-%s', d.alert_id, d.transition))
			|| CASE WHEN d.content ? 'zh'
				THEN jsonb_build_object('zh', haops_internal.alert_statements(d.content -> 'zh')) ELSE '{}' END
			|| CASE WHEN singly AND d.alone % 3 = 0 THEN haops_internal.alert_bare(d.content) ELSE '{}' END AS content)
	SELECT jsonb_agg(c.content ORDER BY c.place) INTO notifications FROM claimed c;

	IF notifications IS NULL THEN
		RETURN NULL;
	END IF;

	-- After a long outage, one message says how many notifications there are, instead of thousands of messages.
	IF waiting > crowd THEN
		UPDATE haops.alert_notification d SET state = 'sending', claim = of_number, place = NULL
		FROM haops_internal.alert_due u
		WHERE u.channel = through AND d.alert_id = u.alert_id AND d.transition = u.transition
			AND d.channel = u.channel;
	END IF;
	RETURN jsonb_build_object('channel', through, 'notifications', notifications,
		'more', CASE WHEN waiting > crowd THEN waiting - jsonb_array_length(notifications) ELSE 0 END)::text;
END
$$;
COMMENT ON FUNCTION haops_internal.alert_claim(text[], text, bigint, integer) IS
'claims the notifications that are due for a channel, and for the failing ones whose fallback it is, the most severe
first, and returns them as one message; NULL: there are none';

CREATE FUNCTION haops_internal.alert_answered(of_number bigint, told integer, taken boolean, said text, by_node text)
RETURNS void
LANGUAGE plpgsql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
SET plan_cache_mode = force_custom_plan
AS $$
DECLARE
	crowd constant integer := 1000;
BEGIN
	-- A message after a long outage contains the first notifications, and stands for all of them.
	WITH claimed AS (
		SELECT d.alert_id, d.transition, d.channel, count(*) OVER () AS together, coalesce(d.place, crowd) AS place
		FROM haops.alert_notification d
		WHERE d.claim = of_number AND d.state = 'sending')
	UPDATE haops.alert_notification d SET
		state = CASE WHEN c.place > told AND c.together <= crowd THEN 'queued' WHEN NOT taken THEN 'failed'
			WHEN c.place > told THEN 'merged' ELSE 'sent' END,
		attempts = d.attempts + (c.place <= told OR c.together > crowd)::integer,
		tried_at = clock_timestamp(), node = by_node,
		answer = CASE WHEN c.place > told AND taken AND c.together > crowd
			THEN format('not sent individually: one message reported a backlog of %s notifications', c.together)
			ELSE said END
	FROM claimed c
	WHERE d.alert_id = c.alert_id AND d.transition = c.transition AND d.channel = c.channel;
END
$$;
COMMENT ON FUNCTION haops_internal.alert_answered(bigint, integer, boolean, text, text) IS
'records the result of a message that contained the first `told` of the claimed notifications';

CREATE FUNCTION haops_internal.alert_reclaim(under_way bigint[]) RETURNS void
LANGUAGE sql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
	UPDATE haops.alert_notification d SET state = 'queued',
		answer = 'the result of the last attempt is unknown; the notification will be sent again'
	WHERE d.state = 'sending' AND d.claim <> ALL (under_way)
$$;
COMMENT ON FUNCTION haops_internal.alert_reclaim(bigint[]) IS
'queues notifications again that were being sent when a server ended';

CREATE FUNCTION haops_internal.alert_expire(kept interval) RETURNS void
LANGUAGE sql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
	DELETE FROM haops.alert_notification d
	WHERE d.created_at < clock_timestamp() - kept AND d.state <> 'sending'
		AND NOT EXISTS (SELECT FROM haops_internal.alert e WHERE e.alert_id = d.alert_id AND e.ended_at IS NULL);
	DELETE FROM haops_internal.alert e
	WHERE e.ended_at < clock_timestamp() - kept
		AND NOT EXISTS (SELECT FROM haops.alert_notification d WHERE d.alert_id = e.alert_id);
	DELETE FROM haops.alert_silence s
	WHERE least(s.ended_at, CASE WHEN s.every IS NULL THEN s.ends_at END) < clock_timestamp() - greatest(kept, '1 day');
$$;
COMMENT ON FUNCTION haops_internal.alert_expire(interval) IS
'deletes alerts that ended before this time, their notifications and old silences';

CREATE FUNCTION haops_internal.alert_evaluated(round jsonb) RETURNS void
LANGUAGE plpgsql VOLATILE STRICT PARALLEL UNSAFE
SET plan_cache_mode = force_generic_plan
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	INSERT INTO haops.alert_evaluation AS e (rule, node, known, why, since)
	SELECT r.rule, r.node, r.known, r.why, clock_timestamp()
	FROM jsonb_to_recordset(round -> 'rules') AS r (rule text, node text, known boolean, why text)
	WHERE NOT EXISTS ( -- a conflict would lock the row, and so write WAL
		SELECT FROM haops.alert_evaluation o
		WHERE (o.rule, o.node, o.known) = (r.rule, r.node, r.known) AND o.why IS NOT DISTINCT FROM r.why)
	ON CONFLICT (rule, node) DO UPDATE SET (known, why, since) = (excluded.known, excluded.why,
		CASE WHEN e.known = excluded.known THEN e.since ELSE excluded.since END);
	DELETE FROM haops.alert_evaluation e
	WHERE NOT EXISTS (SELECT FROM haops.alert_rule r WHERE r.name = e.rule AND r.enabled
		AND CASE WHEN r.evaluate_on = 'leader' THEN e.node = 'leader'
			ELSE round -> 'standbys' ? e.node OR r.evaluate_on = 'every node' AND e.node = round ->> 'leader' END);
END
$$;
COMMENT ON FUNCTION haops_internal.alert_evaluated(jsonb) IS
'stores for each rule whether it could be evaluated';

CREATE TABLE haops.alert_evaluation (
	rule text, node text, known boolean NOT NULL, why text, since timestamptz NOT NULL, PRIMARY KEY (rule, node));
COMMENT ON TABLE haops.alert_evaluation IS 'whether each enabled rule can be evaluated';
COMMENT ON COLUMN haops.alert_evaluation.rule IS 'name of the rule';
COMMENT ON COLUMN haops.alert_evaluation.node IS 'the node that evaluates it, or leader';
COMMENT ON COLUMN haops.alert_evaluation.known IS
'false: the last evaluation failed, so the state of its alerts is unknown and does not change';
COMMENT ON COLUMN haops.alert_evaluation.why IS 'why the evaluation failed, or which rows were ignored';
COMMENT ON COLUMN haops.alert_evaluation.since IS 'when the column known changed last';

GRANT SELECT ON haops_internal.alert_due, haops.alert_rule, haops_internal.alert, haops.alert_notification,
	haops.alerts, haops.alert_history, haops.alert_evaluation TO pg_monitor, haops_operator;
GRANT INSERT, UPDATE, DELETE ON haops.alert_rule TO haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.alert_rule_check(text, boolean, text[]),
	haops_internal.alert_template_check(text), haops_internal.alert_rule_doubts(haops.alert_rule) TO haops_operator;
