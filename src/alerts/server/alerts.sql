-- alerts.sql: rules, alerts and notifications.

-- ---- Rules ----

CREATE TABLE haops.alert_rule (
	name text PRIMARY KEY CHECK (name ~ '^[a-z][a-z0-9_]{0,62}$'),
	query text NOT NULL,
	comparison text CHECK (comparison IN ('>', '>=', '<', '<=', '=', '<>')),
	threshold double precision
		CONSTRAINT threshold_and_comparison_go_together CHECK ((threshold IS NULL) = (comparison IS NULL)),
	critical_threshold double precision,
	end_threshold double precision,
	unit text CHECK (unit IN ('bytes', 'seconds', 'percent', 'count')),
	identified_by text[],
	pending_for interval NOT NULL DEFAULT '0' CHECK (extract(epoch FROM pending_for) BETWEEN 0 AND 31557600),
	keep_firing_for interval NOT NULL DEFAULT '0' CHECK (extract(epoch FROM keep_firing_for) BETWEEN 0 AND 31557600),
	every interval NOT NULL DEFAULT '15 s' CHECK (extract(epoch FROM every) BETWEEN 1 AND 86400),
	severity text NOT NULL DEFAULT 'warning' CHECK (severity IN ('info', 'warning', 'critical')),
	summary text NOT NULL DEFAULT '{rule}: {value}',
	description text NOT NULL DEFAULT '',
	remedy text NOT NULL DEFAULT '' CONSTRAINT remedy_is_one_line CHECK (remedy !~ E'[\x01-\x1f]'),
	summary_zh text,
	description_zh text,
	labels jsonb NOT NULL DEFAULT '{}' CHECK (jsonb_typeof(labels) = 'object'),
	channels text[] CHECK (cardinality(channels) <= 64 AND channels::text !~ '[^{},]{34}'),
	evaluate_on text NOT NULL DEFAULT 'leader' CHECK (evaluate_on IN ('leader', 'standbys', 'every node')),
	expect_rows boolean NOT NULL DEFAULT false,
	inhibited_by text[] NOT NULL DEFAULT '{}',
	equal_labels text[] NOT NULL DEFAULT '{node}',
	repeat_every interval NOT NULL DEFAULT '4 h' CHECK (extract(epoch FROM repeat_every) BETWEEN 0 AND 31557600),
	page text CHECK (page ~ '^https://[!-~]{1,240}$'),
	enabled boolean NOT NULL DEFAULT true,
	owner name NOT NULL DEFAULT current_user,
	owner_id oid,
	is_default boolean NOT NULL DEFAULT false,
	changed_at timestamptz CHECK (changed_at BETWEEN '1970-01-01' AND '9999-01-01'),
	databases text[] CONSTRAINT databases_are_1_to_100_patterns
		CHECK (cardinality(databases) BETWEEN 1 AND 100 AND octet_length(databases::text) <= 8192
			AND array_position(databases, NULL) IS NULL),
	CONSTRAINT only_the_leader_evaluates_other_databases CHECK (databases IS NULL OR evaluate_on = 'leader'),
	CONSTRAINT texts_and_lists_have_16_kb_in_all CHECK (octet_length(summary) + octet_length(description)
		+ octet_length(remedy) + coalesce(octet_length(summary_zh), 0) + coalesce(octet_length(description_zh), 0)
		+ octet_length(concat(labels, identified_by, channels, inhibited_by, equal_labels)) <= 16384),
	CONSTRAINT only_an_order_has_more_thresholds CHECK (coalesce(critical_threshold, end_threshold) IS NULL
		OR coalesce(comparison, '') IN ('>', '>=', '<', '<=')));
COMMENT ON TABLE haops.alert_rule IS
'alert rules: each row of the query whose value passes the threshold is an alert; the other columns are its labels; a
rule is checked when it is written; pg_dump keeps new and changed rules';
COMMENT ON COLUMN haops.alert_rule.name IS 'a-z, 0-9 and _';
COMMENT ON COLUMN haops.alert_rule.query IS
'one SELECT with schema-qualified names; its column "value" is compared with the threshold, and an optional column '
'"since" is when the problem began; it runs read only, with the privileges of haops_alerts, for at most two '
'seconds; the worst 100 rows are used';
COMMENT ON COLUMN haops.alert_rule.comparison IS
'operator that compares value with threshold; NULL: every row is an alert';
COMMENT ON COLUMN haops.alert_rule.threshold IS 'limit for the query''s column value, in the same unit';
COMMENT ON COLUMN haops.alert_rule.critical_threshold IS 'threshold at which the alert becomes critical; NULL: none';
COMMENT ON COLUMN haops.alert_rule.end_threshold IS
'a firing alert continues while its value is beyond this threshold; NULL: same as threshold';
COMMENT ON COLUMN haops.alert_rule.unit IS
'how {value} is formatted: bytes, seconds, percent or count; NULL: as a plain number';
COMMENT ON COLUMN haops.alert_rule.identified_by IS
'columns that identify an alert; among rows with equal values the worst is used; NULL: all columns';
COMMENT ON COLUMN haops.alert_rule.remedy IS
'a statement or command for the reader to copy; {label} is replaced without quoting; only superusers can set it';
COMMENT ON COLUMN haops.alert_rule.pending_for IS 'how long the condition must hold before the alert fires';
COMMENT ON COLUMN haops.alert_rule.keep_firing_for IS
'how long the condition must be gone before the alert is resolved';
COMMENT ON COLUMN haops.alert_rule.every IS 'interval between two evaluations';
COMMENT ON COLUMN haops.alert_rule.severity IS 'info, warning or critical';
COMMENT ON COLUMN haops.alert_rule.summary IS
'first line of a notification; {label} and {value} are replaced';
COMMENT ON COLUMN haops.alert_rule.description IS
'what the alert means and what to do; {label} and {value} are replaced';
COMMENT ON COLUMN haops.alert_rule.summary_zh IS 'the summary in Chinese; NULL: summary is used';
COMMENT ON COLUMN haops.alert_rule.description_zh IS 'the description in Chinese; NULL: description is used';
COMMENT ON COLUMN haops.alert_rule.labels IS 'additional labels of all its alerts, name: value';
COMMENT ON COLUMN haops.alert_rule.channels IS
'channels that are notified; {}: none; NULL, or if none of the listed channels exists: all channels that accept the '
'alert''s severity';
COMMENT ON COLUMN haops.alert_rule.evaluate_on IS
'leader, standbys or every node; alerts of the last two have the label node';
COMMENT ON COLUMN haops.alert_rule.expect_rows IS
'true: when the query returns no row, the state of its alerts is unknown';
COMMENT ON COLUMN haops.alert_rule.inhibited_by IS
'rules whose firing alerts suppress the notifications of this rule';
COMMENT ON COLUMN haops.alert_rule.equal_labels IS
'labels that must match for inhibited_by to apply; labels that this rule''s alert lacks are ignored';
COMMENT ON COLUMN haops.alert_rule.repeat_every IS
'interval between two notifications while an alert fires; 0: only one';
COMMENT ON COLUMN haops.alert_rule.page IS 'https address of a page about the rule, linked in notifications';
COMMENT ON COLUMN haops.alert_rule.enabled IS 'false: the rule is not evaluated';
COMMENT ON COLUMN haops.alert_rule.owner IS
'who wrote the query: a superuser or a member of haops_alerts';
COMMENT ON COLUMN haops.alert_rule.owner_id IS
'OID of the owner when the rule was written; a later role of the same name does not own the rule';
COMMENT ON COLUMN haops.alert_rule.is_default IS 'true: the rule came with pg_haops';
COMMENT ON COLUMN haops.alert_rule.changed_at IS 'when a user changed it last; NULL: never';
COMMENT ON COLUMN haops.alert_rule.databases IS
'the watched databases in which the query runs: {*} for all, or names with * and ?; a leading ! excludes; its alerts get
the label database; NULL: only pg_haops.database';

CREATE FUNCTION haops_internal.alert_rule_check(query text, has_threshold boolean, identified_by text[]) RETURNS void
LANGUAGE c VOLATILE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_alert_rule_check';
COMMENT ON FUNCTION haops_internal.alert_rule_check(text, boolean, text[]) IS
'raises an error unless the text is a query that a rule can have; plans the query as haops_alerts, does not run it';

CREATE FUNCTION haops_internal.alert_template_check(template text) RETURNS void
LANGUAGE c IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_alert_template_check';
COMMENT ON FUNCTION haops_internal.alert_template_check(text) IS
'raises an error when the braces of a rule''s text are wrong';

-- Its author may not be allowed to plan the query; so a label counts as there when the query has its name, or a star.
CREATE FUNCTION haops_internal.alert_rule_doubts(r haops.alert_rule) RETURNS SETOF text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
	SELECT DISTINCT format('{%s} is not a label of this rule, and will not be replaced', m[1])
	FROM regexp_matches(replace(concat_ws(' ', r.summary, r.description, r.summary_zh, r.description_zh, r.remedy),
		'{{', ''), '\{(\w+)\}', 'g') m
	WHERE m[1] NOT IN ('value', 'node', 'rule') AND NOT r.labels ? m[1]
		AND (m[1] <> 'database' OR r.databases IS NULL)
		AND r.query !~* ('\m' || replace(m[1], 'exported_node', 'node') || '\M')
		AND r.query !~* '(select|distinct|[,.])\s*[*]|\m(table|values)\M'
	UNION ALL
	SELECT format('inhibited_by lists "%s", but no rule has that name yet', other) FROM unnest(r.inhibited_by) other
	WHERE NOT EXISTS (SELECT FROM haops.alert_rule WHERE name = other)
	UNION ALL
	SELECT 'with channels = ''{}'' this rule sends no notifications; set channels to NULL to notify all channels'
	WHERE r.channels = '{}' AND NOT r.is_default
	UNION ALL
	SELECT format('equal_labels lists "%s", which is not a label of this rule and is ignored', label)
	FROM unnest(r.equal_labels) label WHERE label NOT IN ('node', 'severity') AND NOT r.labels ? label
		AND (label <> 'database' OR r.databases IS NULL)
		AND strpos(lower(r.query), lower(label)) = 0 AND r.query !~* '(select|distinct|[,.])\s*[*]|\mtable\M'
	UNION ALL
	SELECT 'the label "severity" does not set the severity; use the column severity' WHERE r.labels ? 'severity'
	UNION ALL
	SELECT 'the threshold is NaN, which no value can pass' WHERE r.threshold = 'NaN'
	UNION ALL
	SELECT 'end_threshold has no effect, because it is beyond threshold'
	WHERE CASE left(r.comparison, 1) WHEN '>' THEN r.end_threshold > r.threshold ELSE r.end_threshold < r.threshold END
	UNION ALL
	SELECT format('the rules of this database are not evaluated: pg_haops.database is "%s"', home)
	FROM current_setting('pg_haops.database', true) home
	WHERE home <> current_database() AND current_setting('pg_haops.monitor', true) = 'on'
$$;
COMMENT ON FUNCTION haops_internal.alert_rule_doubts(haops.alert_rule) IS 'what seems to be misspelled in a rule';

-- A query reads with the rights of haops_alerts, so only its members may write one. A restored rule replaces the
-- default rule of the same name.
CREATE FUNCTION haops_internal.alert_rule_written() RETURNS trigger
LANGUAGE plpgsql VOLATILE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
DECLARE
	may_give boolean := (SELECT r.rolsuper FROM pg_roles r WHERE r.rolname = current_user);
	restored boolean := TG_OP = 'INSERT' AND NEW.changed_at IS NOT NULL;
	-- In another database the same text reads other data. The default rules on tables are meant for all.
	same_query boolean := TG_OP = 'UPDATE' AND NEW.query = OLD.query
		AND (NEW.databases IS NOT DISTINCT FROM OLD.databases OR OLD.databases = '{*}'
			OR OLD.is_default AND OLD.name IN (SELECT rule FROM haops_internal.rule_traits() WHERE one_database));
	doubt pg_catalog.text;
BEGIN
	IF TG_OP = 'UPDATE' AND NEW IS NOT DISTINCT FROM OLD THEN
		RETURN NEW;
	END IF;
	IF restored THEN
		DELETE FROM haops.alert_rule r WHERE r.name = NEW.name AND r.is_default AND r.changed_at IS NULL;
		IF FOUND AND NOT NEW.is_default THEN
			RAISE WARNING 'your rule "%" replaces the default rule of the same name', NEW.name;
		END IF;
	END IF;
	IF NOT may_give THEN
		NEW.is_default := TG_OP = 'UPDATE' AND OLD.is_default;
		NEW.owner := CASE WHEN same_query THEN OLD.owner ELSE current_user END;
		IF NEW.owner = current_user AND NOT pg_has_role('haops_alerts', 'USAGE') THEN
			RAISE EXCEPTION 'only members of haops_alerts can write the query of a rule'
				USING ERRCODE = 'insufficient_privilege', HINT = 'You can change the other columns.';
		END IF;
		-- Superusers paste it.
		IF NEW.remedy NOT IN ('', coalesce(OLD.remedy, '')) THEN
			RAISE EXCEPTION 'only superusers can write the remedy of a rule' USING ERRCODE = 'insufficient_privilege';
		ELSIF NEW.remedy ~ '\{' AND (NEW.query, NEW.labels, NEW.evaluate_on)
			<> (OLD.query, OLD.labels, OLD.evaluate_on) THEN
			NEW.remedy := '';
			RAISE NOTICE
				'the remedy of this rule was cleared, because it uses labels that may have changed; a superuser can '
				'set it again';
		END IF;
	END IF;
	-- Whoever has created the extension may leave; the first superuser can't be dropped.
	IF may_give AND TG_OP = 'INSERT' AND NEW.is_default AND NOT restored THEN
		NEW.owner := pg_get_userbyid(10);
	END IF;
	NEW.owner_id := CASE WHEN TG_OP = 'UPDATE' AND NEW.owner = OLD.owner AND NEW.query = OLD.query THEN OLD.owner_id
		ELSE (SELECT r.oid FROM pg_roles r WHERE r.rolname = NEW.owner) END;
	IF NEW.channels IS DISTINCT FROM OLD.channels AND NEW.channels <> '{}' THEN
		PERFORM haops_internal.alert_channels_check(NEW.channels, restored AND may_give);
	END IF;
	-- Who moves the threshold moves that for the end, or the alert would not end where he expects it.
	IF NEW.end_threshold = OLD.end_threshold AND NEW.threshold <> OLD.threshold THEN
		NEW.end_threshold := CASE WHEN NEW.unit = 'percent' AND NEW.comparison LIKE '<%'
			THEN 100 - (100 - OLD.end_threshold) * (100 - NEW.threshold) / nullif(100 - OLD.threshold, 0)
			ELSE OLD.end_threshold * NEW.threshold / nullif(OLD.threshold, 0) END;
		RAISE NOTICE 'end_threshold was changed in proportion to threshold, to %', NEW.end_threshold;
	END IF;
	IF (NEW.threshold, NEW.critical_threshold) IS DISTINCT FROM (OLD.threshold, OLD.critical_threshold)
		AND (NEW.comparison LIKE '>%' AND NEW.threshold >= NEW.critical_threshold
			OR NEW.comparison IN ('<', '<=') AND NEW.threshold <= NEW.critical_threshold)
	THEN
		RAISE WARNING 'this rule is critical as soon as it fires: critical_threshold is %', NEW.critical_threshold;
	END IF;
	IF TG_OP = 'UPDATE' OR NOT NEW.is_default THEN
		FOR doubt IN SELECT haops_internal.alert_rule_doubts(NEW) WHERE NOT restored LOOP
			RAISE WARNING '%', doubt;
		END LOOP;
		NEW.changed_at := coalesce(NULLIF(NEW.changed_at, OLD.changed_at), clock_timestamp());
	END IF;
	IF TG_OP = 'INSERT' OR NEW.query <> OLD.query
		OR NEW.identified_by IS DISTINCT FROM OLD.identified_by AND pg_has_role('haops_alerts', 'USAGE')
	THEN
		BEGIN
			PERFORM haops_internal.alert_rule_check(NEW.query, NEW.comparison IS NOT NULL, NEW.identified_by);
		EXCEPTION WHEN OTHERS THEN -- one rule whose table is gone must not cost a restore all the others
			IF SQLSTATE IN ('3F000', '42P01', '42703', '42704', '42883') AND ( -- undefined here, where it does not run
				SELECT NOT (bool_and(fits) FILTER (WHERE p ^@ '!') AND bool_or(fits) FILTER (WHERE NOT p ^@ '!'))
				FROM unnest(NEW.databases) p, haops_internal.silence_fits(p, current_database()) fits)
			THEN
				RAISE NOTICE 'the query is checked when it first runs in its databases: see haops.alert_evaluation';
			ELSIF may_give AND restored THEN
				RAISE WARNING 'rule % cannot be evaluated: %', NEW.name, SQLERRM;
			ELSE
				RAISE;
			END IF;
		END;
	END IF;
	PERFORM haops_internal.alert_template_check(NEW.summary), haops_internal.alert_template_check(NEW.description),
		haops_internal.alert_template_check(NEW.summary_zh), haops_internal.alert_template_check(NEW.description_zh),
		haops_internal.alert_template_check(NEW.remedy);
	IF TG_OP = 'INSERT' AND NOT restored AND NEW.summary = '{rule}: {value}' AND NEW.query !~* '\m(value|table)\M|[*]'
	THEN
		RAISE WARNING 'this rule has no value and no summary, so its notifications will show only its name';
	END IF;
	RETURN NEW;
END
$$;
COMMENT ON FUNCTION haops_internal.alert_rule_written() IS
'checks a rule that is written, and who writes it';

CREATE TRIGGER written BEFORE INSERT OR UPDATE ON haops.alert_rule
FOR EACH ROW EXECUTE FUNCTION haops_internal.alert_rule_written();
-- Otherwise session_replication_role, or a replication origin, would go round it.
ALTER TABLE haops.alert_rule ENABLE ALWAYS TRIGGER written;

SELECT pg_catalog.pg_extension_config_dump('haops.alert_rule', 'WHERE NOT is_default OR changed_at IS NOT NULL');

-- ---- Alerts ----

CREATE TABLE haops_internal.alert (
	alert_id text PRIMARY KEY,
	fingerprint text NOT NULL,
	rule text NOT NULL,
	labels jsonb NOT NULL,
	severity text NOT NULL,
	state text NOT NULL,
	since timestamptz NOT NULL,
	starts_at timestamptz NOT NULL,
	fired_at timestamptz,
	ended_at timestamptz,
	notified_at timestamptz,
	unknown_since timestamptz,
	transition integer NOT NULL,
	value text,
	summary text,
	description text,
	suppressed_by text,
	definition text,
	reason text,
	summary_zh text,
	summary_en text,
	worst jsonb,
	description_zh text,
	number bigint,
	repair text);
CREATE SEQUENCE haops_internal.alert_number;
COMMENT ON SEQUENCE haops_internal.alert_number IS 'numbers the alerts as they fire';
CREATE INDEX alert_present ON haops_internal.alert (rule) WHERE ended_at IS NULL;
CREATE INDEX alert_past ON haops_internal.alert (ended_at) WHERE ended_at IS NOT NULL;
COMMENT ON TABLE haops_internal.alert IS
'alerts, from pending to resolved; written by the alerts worker of the leader; see the views haops.alerts and
haops.alert_history';
COMMENT ON COLUMN haops_internal.alert.alert_id IS '16 hexadecimal digits';
COMMENT ON COLUMN haops_internal.alert.fingerprint IS
'hash of rule and labels: the same each time that the alert fires again';
COMMENT ON COLUMN haops_internal.alert.rule IS 'name of the rule';
COMMENT ON COLUMN haops_internal.alert.labels IS 'name: value';
COMMENT ON COLUMN haops_internal.alert.severity IS 'info, warning or critical';
COMMENT ON COLUMN haops_internal.alert.state IS 'pending, firing, resolving or ok';
COMMENT ON COLUMN haops_internal.alert.since IS
'when the state began; moved forward by the time in which the state was unknown';
COMMENT ON COLUMN haops_internal.alert.starts_at IS 'when the condition began to hold';
COMMENT ON COLUMN haops_internal.alert.fired_at IS 'NULL: it has not fired';
COMMENT ON COLUMN haops_internal.alert.ended_at IS 'NULL: it has not ended';
COMMENT ON COLUMN haops_internal.alert.notified_at IS
'when the last firing notification was created; NULL: never';
COMMENT ON COLUMN haops_internal.alert.unknown_since IS
'since when the rule could not be evaluated; NULL: evaluation works';
COMMENT ON COLUMN haops_internal.alert.transition IS 'number of its last notification';
COMMENT ON COLUMN haops_internal.alert.value IS 'last measured value';
COMMENT ON COLUMN haops_internal.alert.summary IS 'with labels and value filled in';
COMMENT ON COLUMN haops_internal.alert.summary_zh IS 'the same in Chinese, for reports';
COMMENT ON COLUMN haops_internal.alert.summary_en IS 'the same in English, whatever pg_haops.language is';
COMMENT ON COLUMN haops_internal.alert.worst IS
'severity, value, labels, summary and summary_zh at its worst; NULL: the present ones';
COMMENT ON COLUMN haops_internal.alert.description IS 'with labels and value filled in';
COMMENT ON COLUMN haops_internal.alert.description_zh IS 'the same in Chinese, for the page';
COMMENT ON COLUMN haops_internal.alert.suppressed_by IS
'the silence, or the alert that inhibits it; NULL: it is not suppressed';
COMMENT ON COLUMN haops_internal.alert.definition IS
'hash of the rule''s query and threshold when the alert began';
COMMENT ON COLUMN haops_internal.alert.reason IS 'why it ended, when its condition still held';
COMMENT ON COLUMN haops_internal.alert.number IS 'as in haops.alerts';
COMMENT ON COLUMN haops_internal.alert.repair IS 'the label repair, if the query of a default rule has returned it';

CREATE TABLE haops.alert_notification (
	alert_id text NOT NULL,
	transition integer NOT NULL,
	channel text NOT NULL,
	kind text NOT NULL,
	severity text NOT NULL,
	content jsonb NOT NULL,
	state text NOT NULL DEFAULT 'queued' CHECK (state IN ('queued', 'sending', 'failed', 'sent', 'merged')),
	created_at timestamptz NOT NULL DEFAULT clock_timestamp(),
	claim bigint,
	place integer,
	attempts integer NOT NULL DEFAULT 0,
	alone integer NOT NULL DEFAULT 0,
	tried_at timestamptz,
	via text,
	node text,
	answer text,
	PRIMARY KEY (alert_id, transition, channel));
-- Statistics nearly always say that nothing waits, so the planner takes either index to find what is being sent of an
-- alert. Both must have alert_id, or a backlog costs its square (story 218).
CREATE INDEX alert_notification_due ON haops.alert_notification (channel, alert_id)
	WHERE state IN ('queued', 'sending', 'failed');
CREATE INDEX alert_notification_sending ON haops.alert_notification (alert_id, channel) WHERE state = 'sending';
CREATE INDEX alert_notification_created ON haops.alert_notification (created_at);
COMMENT ON TABLE haops.alert_notification IS
'notifications, one for each channel, with the receiver''s last answer; a notification is retried until the receiver
confirms it, and then kept for pg_haops.sample_retention';
COMMENT ON COLUMN haops.alert_notification.alert_id IS 'as in haops.alerts and haops.alert_history';
COMMENT ON COLUMN haops.alert_notification.transition IS
'number of the alert''s notification; the message contains the id <alert_id>-<transition>';
COMMENT ON COLUMN haops.alert_notification.channel IS 'the channel to notify';
COMMENT ON COLUMN haops.alert_notification.kind IS
'firing, repeat, eased (no longer critical), resolved, or late (it ended before the channel could be notified)';
COMMENT ON COLUMN haops.alert_notification.severity IS 'info, warning or critical';
COMMENT ON COLUMN haops.alert_notification.content IS 'content of the message';
COMMENT ON COLUMN haops.alert_notification.state IS
'queued; sending; failed: it is retried; sent: the receiver confirmed it; merged: a newer notification of the same alert
replaces it';
COMMENT ON COLUMN haops.alert_notification.created_at IS 'when it was written';
COMMENT ON COLUMN haops.alert_notification.claim IS 'number of the message that contains it';
COMMENT ON COLUMN haops.alert_notification.place IS
'position in the message; NULL: the message only counts this notification';
COMMENT ON COLUMN haops.alert_notification.attempts IS 'completed attempts, timeouts included';
COMMENT ON COLUMN haops.alert_notification.alone IS
'attempts to send it separately after the channel refused it; every third attempt omits its text';
COMMENT ON COLUMN haops.alert_notification.tried_at IS 'when the last attempt ended';
COMMENT ON COLUMN haops.alert_notification.via IS
'fallback channel that received the notification; that delivery has its own row';
COMMENT ON COLUMN haops.alert_notification.node IS 'the node that sent it';
COMMENT ON COLUMN haops.alert_notification.answer IS 'result of the last attempt';

-- ---- Views ----

CREATE FUNCTION haops_internal.alert_channels(OUT name text, OUT type text, OUT severity text, OUT events boolean,
	OUT resolved boolean, OUT fallback text, OUT state text, OUT failures integer, OUT next_at timestamptz,
	OUT tried_at timestamptz, OUT answer text) RETURNS SETOF record
LANGUAGE c VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_alert_channels';
COMMENT ON FUNCTION haops_internal.alert_channels() IS 'see the view haops.alert_channel';

CREATE VIEW haops.alerts AS
	SELECT e.rule, e.severity,
		CASE WHEN e.unknown_since IS NOT NULL THEN 'unknown' ELSE e.state END AS state,
		haops_internal.with_statements(e.summary, pg_catalog.now()) AS summary, e.labels, e.value, e.starts_at,
		e.fired_at,
		(SELECT pg_catalog.max(d.created_at) FROM haops.alert_notification d
			WHERE d.alert_id = e.alert_id) AS notified_at,
		e.suppressed_by, e.unknown_since,
		haops_internal.with_statements(e.description, pg_catalog.now()) AS description, e.alert_id,
		(SELECT 'cannot be sent: this server has no usable channel; add one with pg_haops channel add'
			WHERE NOT pg_catalog.pg_is_in_recovery()
			AND NOT EXISTS (SELECT FROM haops_internal.alert_channels() c WHERE c.state <> 'unusable')) AS note,
		e.number, pg_catalog.split_part(e.repair, ' ', 1) AS repair
	FROM haops_internal.alert e
	WHERE e.ended_at IS NULL AND (e.fired_at IS NOT NULL OR e.unknown_since IS NULL)
		AND (SELECT pg_catalog.count(*) FROM haops_internal.alert_channels()) >= 0; -- it warns without the library
COMMENT ON VIEW haops.alerts IS 'current alerts of the rules';
COMMENT ON COLUMN haops.alerts.rule IS 'name of the rule';
COMMENT ON COLUMN haops.alerts.severity IS 'info, warning or critical';
COMMENT ON COLUMN haops.alerts.state IS
'pending: the condition has not held for pending_for yet; firing; resolving: the condition is gone, but not for '
'keep_firing_for yet; unknown: the rule cannot be evaluated now';
COMMENT ON COLUMN haops.alerts.summary IS 'first line of its notifications';
COMMENT ON COLUMN haops.alerts.labels IS 'name: value';
COMMENT ON COLUMN haops.alerts.value IS 'last measured value';
COMMENT ON COLUMN haops.alerts.starts_at IS 'when the condition began to hold';
COMMENT ON COLUMN haops.alerts.fired_at IS 'NULL: it has not fired yet';
COMMENT ON COLUMN haops.alerts.notified_at IS 'when the last firing notification was created; NULL: never';
COMMENT ON COLUMN haops.alerts.suppressed_by IS
'the silence, or the alert that inhibits it; NULL: notifications are sent';
COMMENT ON COLUMN haops.alerts.unknown_since IS 'since when the rule could not be evaluated; NULL: evaluation works';
COMMENT ON COLUMN haops.alerts.description IS 'what it means and what to do';
COMMENT ON COLUMN haops.alerts.note IS 'a warning if this server has no usable channel';
COMMENT ON COLUMN haops.alerts.alert_id IS 'as in haops.alert_notification';
COMMENT ON COLUMN haops.alerts.number IS 'short id for haops.fix() and the program; NULL: it has not fired yet';
COMMENT ON COLUMN haops.alerts.repair IS 'the kind of repair that haops.fix() would run; NULL: there is none';

CREATE FUNCTION haops_internal.warn_outside_alert_database() RETURNS boolean
LANGUAGE plpgsql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	home pg_catalog.text := current_setting('pg_haops.database', true);
BEGIN
	IF home <> current_database() AND current_setting('pg_haops.monitor', true) = 'on' THEN
		RAISE WARNING 'alerts are stored in database "%"', home
			USING ERRCODE = 'object_not_in_prerequisite_state',
				HINT = 'Connect to that database, which pg_haops.database specifies.';
	END IF;
	RETURN true;
END
$$;
COMMENT ON FUNCTION haops_internal.warn_outside_alert_database() IS
'returns true; in a database other than pg_haops.database, raises a warning that names the right database';

CREATE VIEW haops.alert_history AS
	SELECT e.alert_id, e.rule, coalesce(e.worst ->> 'severity', e.severity) AS severity,
		haops_internal.with_statements(coalesce(e.worst ->> 'summary', e.summary), e.starts_at) AS summary,
		coalesce(e.worst -> 'labels', e.labels) AS labels,
		coalesce(e.worst ->> 'value', e.value) AS value, e.starts_at, e.fired_at, e.ended_at,
		coalesce(e.ended_at, pg_catalog.clock_timestamp()) - e.starts_at AS lasted,
		e.reason, d.notifications, d.sent, d.last_sent_at, e.severity AS last_severity, e.value AS last_value
	FROM haops_internal.alert e
	CROSS JOIN LATERAL (
		SELECT pg_catalog.count(*) FILTER (WHERE d.state <> 'merged') AS notifications,
			pg_catalog.count(*) FILTER (WHERE d.state = 'sent') AS sent,
			pg_catalog.max(d.tried_at) FILTER (WHERE d.state = 'sent') AS last_sent_at
		FROM haops.alert_notification d WHERE d.alert_id = e.alert_id) d
	WHERE e.fired_at IS NOT NULL AND haops_internal.warn_outside_alert_database();
COMMENT ON VIEW haops.alert_history IS 'alerts that fired during the last pg_haops.sample_retention';
COMMENT ON COLUMN haops.alert_history.alert_id IS 'as in haops.alert_notification';
COMMENT ON COLUMN haops.alert_history.rule IS 'name of the rule';
COMMENT ON COLUMN haops.alert_history.severity IS 'worst severity: info, warning or critical';
COMMENT ON COLUMN haops.alert_history.summary IS 'its summary at the worst value';
COMMENT ON COLUMN haops.alert_history.labels IS 'its labels at the worst value';
COMMENT ON COLUMN haops.alert_history.value IS 'worst measured value';
COMMENT ON COLUMN haops.alert_history.starts_at IS 'when the condition began to hold';
COMMENT ON COLUMN haops.alert_history.fired_at IS 'when it began to fire';
COMMENT ON COLUMN haops.alert_history.ended_at IS 'NULL: it has not ended';
COMMENT ON COLUMN haops.alert_history.lasted IS 'time since starts_at, until ended_at';
COMMENT ON COLUMN haops.alert_history.reason IS 'why the alert ended although its condition still held';
COMMENT ON COLUMN haops.alert_history.notifications IS 'number of notifications, counted once for each channel';
COMMENT ON COLUMN haops.alert_history.sent IS 'notifications that the receivers confirmed';
COMMENT ON COLUMN haops.alert_history.last_sent_at IS 'when the last notification was confirmed';
COMMENT ON COLUMN haops.alert_history.last_severity IS 'severity when the condition last held';
COMMENT ON COLUMN haops.alert_history.last_value IS 'value when the condition last held';

CREATE FUNCTION haops_internal.rule_traits(
	OUT rule text, OUT "check" text, OUT one_database boolean, OUT covers_event boolean) RETURNS SETOF record
LANGUAGE c IMMUTABLE STRICT PARALLEL SAFE ROWS 30
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_rule_traits';
COMMENT ON FUNCTION haops_internal.rule_traits() IS 'properties of the built-in rules; see rule_traits.h';
GRANT EXECUTE ON FUNCTION haops_internal.rule_traits() TO pg_monitor, haops_operator;
