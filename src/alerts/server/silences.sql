-- silences.sql: times in which no notification is sent.

CREATE TABLE haops.alert_silence (
	id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
	matchers jsonb NOT NULL DEFAULT '{}' CHECK (jsonb_typeof(matchers) = 'object')
		CONSTRAINT patterns_are_strings CHECK (NOT jsonb_path_exists(matchers, 'strict $.* ? (@.type() != "string")',
			'{}', true))
		CONSTRAINT matchers_have_at_most_2_kb CHECK (octet_length(matchers::text) <= 2048),
	starts_at timestamptz NOT NULL CHECK (starts_at BETWEEN '2000-01-01Z' AND '3000-01-01Z'),
	ends_at timestamptz NOT NULL CHECK (ends_at > starts_at),
	every interval CHECK (extract(epoch FROM every) BETWEEN 3600 AND 31557600
		AND extract(year FROM every) = 0 AND extract(month FROM every) = 0 AND extract(day FROM every) BETWEEN 0 AND 366
		AND extract(epoch FROM ends_at) - extract(epoch FROM starts_at) < extract(epoch FROM every)),
	ended_at timestamptz,
	created_by name NOT NULL DEFAULT current_user,
	comment text NOT NULL CONSTRAINT comment_has_at_most_16_kb CHECK (octet_length(comment) <= 16384));
COMMENT ON TABLE haops.alert_silence IS
'silences: no notification is sent for an alert or an event that matches an active one';
COMMENT ON COLUMN haops.alert_silence.id IS 'argument of haops.unsilence()';
COMMENT ON COLUMN haops.alert_silence.matchers IS
'label: pattern; all must match; * matches any characters, ? one character; a leading ! negates; {} matches everything';
COMMENT ON COLUMN haops.alert_silence.starts_at IS 'start of the first window';
COMMENT ON COLUMN haops.alert_silence.ends_at IS 'end of the first window';
COMMENT ON COLUMN haops.alert_silence.every IS 'repeat interval: hours, or days in the server''s time zone; NULL: once';
COMMENT ON COLUMN haops.alert_silence.ended_at IS 'when haops.unsilence() ended the silence';
COMMENT ON COLUMN haops.alert_silence.created_by IS 'role that created the silence';
COMMENT ON COLUMN haops.alert_silence.comment IS 'reason for the silence';
SELECT pg_catalog.pg_extension_config_dump('haops.alert_silence', '');
SELECT pg_catalog.pg_extension_config_dump('haops.alert_silence_id_seq', '');

-- Events are sent up to a day late, so the windows of the last day count.
CREATE VIEW haops.silences AS
	SELECT s.id, w.starts_at <= n.now AND n.now < w.ends_at AS active, w.starts_at, w.ends_at, s.matchers, s.comment
	FROM haops.alert_silence s
	CROSS JOIN (SELECT pg_catalog.clock_timestamp()) AS n (now)
	CROSS JOIN LATERAL (SELECT greatest(pg_catalog.floor(extract(epoch FROM n.now - s.starts_at)
		/ extract(epoch FROM s.every)), 0)::integer) AS k (past)
	CROSS JOIN LATERAL pg_catalog.generate_series(greatest(k.past - 26, 0), k.past + (s.every IS NOT NULL)::integer) i
	CROSS JOIN LATERAL (SELECT t, least(CASE WHEN i = 0 THEN s.ends_at -- in seconds: a day may have 23 hours
			ELSE t + extract(epoch FROM s.ends_at - s.starts_at) * interval '1 s' END, s.ended_at)
		FROM (SELECT s.starts_at + coalesce(i * s.every, '0')) AS b (t)) AS w (starts_at, ends_at)
	WHERE w.ends_at > greatest(w.starts_at, n.now - interval '1 day')
	ORDER BY w.starts_at;
COMMENT ON VIEW haops.silences IS
'time windows of the silences: those of the last day, the current ones and the next ones';
COMMENT ON COLUMN haops.silences.id IS 'as in haops.alert_silence';
COMMENT ON COLUMN haops.silences.active IS 'true: this window is in effect now';
COMMENT ON COLUMN haops.silences.starts_at IS 'when this window begins';
COMMENT ON COLUMN haops.silences.ends_at IS 'when this window ends';
COMMENT ON COLUMN haops.silences.matchers IS 'as in haops.alert_silence';
COMMENT ON COLUMN haops.silences.comment IS 'reason for the silence';

CREATE FUNCTION haops_internal.silence_fits(pattern text, label text) RETURNS boolean
LANGUAGE c IMMUTABLE STRICT PARALLEL SAFE AS 'MODULE_PATHNAME', 'ha_api_silence_fits';
COMMENT ON FUNCTION haops_internal.silence_fits(text, text) IS 'whether the pattern of a silence matches this text';

CREATE FUNCTION haops_internal.silence_names(label text) RETURNS SETOF text
LANGUAGE c STABLE STRICT PARALLEL RESTRICTED ROWS 20 AS 'MODULE_PATHNAME', 'ha_api_silence_names';
COMMENT ON FUNCTION haops_internal.silence_names(text) IS 'for "rule" the names of events, for "node" those of members';

-- A label is known when the text of a rule has it: its query is not run for this.
CREATE FUNCTION haops_internal.silence_tell(matchers jsonb) RETURNS void
LANGUAGE plpgsql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
DECLARE
	m pg_catalog.record;
	everything boolean := true;
BEGIN
	FOR m IN SELECT e.key, e.value, count(n) FILTER (WHERE haops_internal.silence_fits(e.value, n)) AS fit,
			count(n) AS names
		FROM jsonb_each_text(matchers) e LEFT JOIN LATERAL (
			SELECT haops_internal.silence_names(e.key)
			UNION SELECT r.name FROM haops.alert_rule r WHERE e.key = 'rule'
			UNION SELECT unnest('{info,warning,critical}'::text[]) WHERE e.key = 'severity'
			UNION SELECT a.labels ->> e.key FROM haops.alerts a) AS known (n) ON true
		GROUP BY 1, 2
	LOOP
		everything := everything AND (m.key = 'node' AND m.value = '*'
			OR m.key IN ('rule', 'severity') AND m.fit = m.names);
		IF m.key NOT IN ('rule', 'severity', 'node') AND m.value = '' THEN
			RAISE WARNING 'this silence also matches alerts that have no label "%"', m.key;
		END IF;
		IF m.key = 'node' AND m.value ~ '^![^*?]+$' AND m.fit = m.names THEN
			RAISE WARNING 'this silence excludes no node: no node is named "%"', substr(m.value, 2);
		END IF;
		IF m.key IN ('rule', 'severity', 'node') AND m.value = '' THEN
			RAISE WARNING 'the pattern for % is empty, and matches no name', m.key;
		END IF;
		CONTINUE WHEN m.fit > 0 OR m.value = ''
			OR m.key IN ('rule', 'severity', 'node') AND haops_internal.silence_fits(m.value, '');
		IF m.key IN ('rule', 'severity', 'node') THEN
			RAISE WARNING 'this silences nothing: no % is named "%"', m.key, m.value;
		ELSIF m.key IN ('value', 'since') THEN
			RAISE WARNING 'this silences nothing: "%" is not a label', m.key;
		ELSIF (m.names = 0 OR matchers ? 'rule') AND NOT EXISTS (SELECT FROM haops.alert_rule r
			WHERE haops_internal.silence_fits(coalesce(matchers ->> 'rule', '*'), r.name) AND (r.labels ? m.key
				OR m.key = 'database' AND r.databases IS NOT NULL
				OR r.query ~* '(select|[,.])\s*[*]' AND NOT r.is_default OR m.key !~ '^\w+$'
				OR (replace(m.key, 'exported_node', 'node'))
					= ANY (regexp_split_to_array(replace(r.query, 'haops.', 'haops_'), '\W+')))) THEN
			RAISE WARNING 'this silences nothing: no rule % the label "%"',
				CASE WHEN matchers ? 'rule' THEN 'of that name has' ELSE 'has' END, m.key;
		ELSE
			RAISE NOTICE 'no current alert has the value "%" for label "%"', m.value, m.key;
		END IF;
	END LOOP;
	IF matchers ->> 'node' <> '*' AND (EXISTS (SELECT FROM haops.alert_rule r
		WHERE r.name = matchers ->> 'rule' AND r.evaluate_on = 'leader' AND strpos(r.summary, '{node}') = 0
			AND r.query !~* '\mnode\M' AND NOT r.labels ? 'node')
		OR matchers ->> 'rule' IN ('failover', 'no-leader', 'majority-lost', 'not-ready', 'paused', 'discarded',
			'forced'))
	THEN
		RAISE WARNING 'this silences nothing: the rule "%" is about the whole cluster, not a node', matchers ->> 'rule';
	END IF;
	IF EXISTS (SELECT FROM haops.alert_rule r WHERE r.name = matchers ->> 'rule'
		AND r.name NOT IN (SELECT t.rule FROM haops_internal.rule_traits() t WHERE t.covers_event)
		AND matchers ->> 'severity' IN ('info', 'warning', 'critical') AND matchers ->> 'severity' <> r.severity
		AND (matchers ->> 'severity' <> 'critical' OR r.critical_threshold IS NULL))
		OR matchers ->> 'severity' = 'info' AND matchers ->> 'rule' IN (VALUES ('down'), ('failover')
			UNION ALL SELECT t.rule FROM haops_internal.rule_traits() t WHERE t.covers_event)
	THEN
		RAISE WARNING 'this silences nothing: the rule "%" is never %', matchers ->> 'rule', matchers ->> 'severity';
	END IF;
	FOR m IN SELECT key, string_agg(r.name, ', ' ORDER BY r.name) AS rules
		FROM jsonb_each_text(matchers - '{rule,severity,value,since}'::text[]) e, haops.alert_rule r
		WHERE r.enabled AND haops_internal.silence_fits(coalesce(matchers ->> 'rule', '*'), r.name)
			AND e.value <> '*' AND replace(key, 'exported_node', 'node') <> ALL (r.identified_by) AND NOT r.labels ? key
			AND (key <> 'database' OR r.databases IS NULL)
			AND (key <> 'node' OR r.evaluate_on = 'leader' AND r.query ~* '\mnode\M' AND NOT r.is_default)
			AND (strpos(concat(r.summary, r.description), '{' || key || '}') > 0 OR (matchers ? 'rule'
				OR NOT r.is_default) AND key = ANY (regexp_split_to_array(r.query, '\W+'))
				OR EXISTS (SELECT FROM haops.alerts a WHERE a.rule = r.name AND a.labels ? key)) GROUP BY 1 ORDER BY 1
	LOOP
		RAISE WARNING 'this does not silence %: "%" is not among the labels that identify an alert', m.rules, m.key
			USING HINT = 'One alert may stand for several rows. Use the labels in identified_by of haops.alert_rule.';
	END LOOP;
	IF matchers = '{"severity": "!info"}' THEN
		RAISE NOTICE 'this silences all warning and critical notifications, including those of a failover';
	ELSIF everything THEN
		RAISE NOTICE 'this silences all alerts and all events of the cluster, including a failover';
	ELSIF matchers - '{rule,severity,node}'::text[] = '{}' AND coalesce(matchers ->> 'node', '*') = '*'
		AND haops_internal.silence_fits(coalesce(matchers ->> 'rule', '*'), 'failover')
		AND (haops_internal.silence_fits(coalesce(matchers ->> 'severity', '*'), 'warning')
			OR haops_internal.silence_fits(matchers ->> 'severity', 'critical')) THEN
		RAISE NOTICE 'this can also silence the notification of a failover';
	END IF;
END
$$;
COMMENT ON FUNCTION haops_internal.silence_tell(jsonb) IS 'warns when these matchers match nothing, or everything';

CREATE FUNCTION haops_internal.silence_place() RETURNS void
LANGUAGE plpgsql STABLE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	home pg_catalog.text := current_setting('pg_haops.database', true);
BEGIN
	IF pg_is_in_recovery() THEN
		RAISE EXCEPTION 'this server is a standby' USING ERRCODE = 'read_only_sql_transaction',
			HINT = 'Create and end silences on the leader. They apply to all members.';
	ELSIF home <> current_database() AND current_setting('pg_haops.monitor', true) = 'on' THEN
		RAISE EXCEPTION 'silences take effect only in database "%"', home
			USING ERRCODE = 'object_not_in_prerequisite_state',
				HINT = 'Connect to that database, which pg_haops.database specifies.';
	END IF;
END
$$;
COMMENT ON FUNCTION haops_internal.silence_place() IS 'raises an error where a silence would do nothing';

CREATE FUNCTION haops.silence(for_time interval, comment text, matchers jsonb DEFAULT '{}',
	starts_at timestamptz DEFAULT pg_catalog.clock_timestamp(), every interval DEFAULT '0') RETURNS bigint
LANGUAGE plpgsql VOLATILE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	number bigint;
	wrong pg_catalog.text;
BEGIN
	PERFORM haops_internal.silence_place();
	IF num_nulls(for_time, comment, matchers, starts_at, every) > 0 THEN
		RAISE EXCEPTION 'no argument of a silence may be NULL' USING ERRCODE = 'null_value_not_allowed';
	END IF;
	IF matchers = '{}' AND comment ~ '^ *[{] *"' THEN
		RAISE EXCEPTION 'the comment is missing, and this would silence everything'
			USING ERRCODE = 'invalid_parameter_value', HINT = 'The arguments are: duration, comment, matchers.';
	END IF;
	IF for_time <= interval '0' THEN
		RAISE EXCEPTION 'the duration of a silence must be positive' USING ERRCODE = 'invalid_parameter_value';
	END IF;
	IF every <> '0' AND (every < '1 h' OR every <= for_time OR date_trunc('month', every) <> '0') THEN
		RAISE EXCEPTION 'a silence cannot repeat every %', every USING ERRCODE = 'invalid_parameter_value',
			HINT = 'Specify an interval in hours, days or weeks that is at least one hour and longer than the silence.';
	END IF;
	IF every = '0' AND starts_at + for_time <= clock_timestamp() THEN
		RAISE EXCEPTION 'the end of this silence is in the past' USING ERRCODE = 'invalid_parameter_value';
	END IF;
	IF jsonb_typeof(matchers) <> 'object' THEN
		RAISE EXCEPTION 'matchers must be a JSON object of labels and patterns'
			USING ERRCODE = 'invalid_parameter_value',
				HINT = 'For example {"rule": "disk_*", "node": "n2"}; {} silences everything.';
	END IF;
	SELECT m.key INTO wrong FROM jsonb_each(matchers) m WHERE jsonb_typeof(m.value) <> 'string' LIMIT 1;
	IF FOUND THEN
		RAISE EXCEPTION 'the pattern for label "%" must be a string', wrong
			USING ERRCODE = 'invalid_parameter_value';
	END IF;
	PERFORM haops_internal.silence_tell(matchers);
	INSERT INTO haops.alert_silence (matchers, starts_at, ends_at, every, comment)
	VALUES (matchers, starts_at, starts_at + for_time, nullif(every, '0'), comment)
	RETURNING id INTO number;
	RETURN number;
END
$$;
COMMENT ON FUNCTION haops.silence(interval, text, jsonb, timestamptz, interval) IS
'suppresses notifications of the alerts and events that have these labels ({}: all, for maintenance); lasts '
'for_time from now or from starts_at, and repeats at the interval every if specified; the end of an alert is still '
'sent to channels that were notified of its beginning; returns the id for haops.unsilence()';

CREATE FUNCTION haops.unsilence(number bigint) RETURNS boolean
LANGUAGE plpgsql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	PERFORM haops_internal.silence_place();
	UPDATE haops.alert_silence s SET ended_at = clock_timestamp()
	WHERE s.id = number AND (s.ended_at <= clock_timestamp()) IS NOT true
		AND (s.ends_at > clock_timestamp() OR s.every IS NOT NULL);
	RETURN FOUND;
END
$$;
COMMENT ON FUNCTION haops.unsilence(bigint) IS
'ends a silence and its repetitions; returns false when no current or future silence has this id';

GRANT SELECT ON haops.alert_silence, haops.silences TO pg_monitor, haops_operator;
GRANT INSERT (matchers, starts_at, ends_at, every, comment), UPDATE (ended_at) ON haops.alert_silence TO haops_operator;
GRANT EXECUTE ON FUNCTION haops.silence(interval, text, jsonb, timestamptz, interval), haops.unsilence(bigint),
	haops_internal.silence_place(), haops_internal.silence_tell(jsonb) TO haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.silence_fits(text, text), haops_internal.silence_names(text)
	TO pg_monitor, haops_operator;
