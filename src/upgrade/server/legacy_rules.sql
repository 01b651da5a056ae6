-- legacy_rules.sql: the rule names of the first 1.0 release, which had one rule for each severity.
--
-- Each name is a row of a child table of haops.alert_rule. It mirrors its successor, is never evaluated or dumped, and
-- passes changes on. A real rule may take its name.

CREATE VIEW haops_internal.legacy_rule_name (name, successor, severity, threshold) AS
	SELECT p.stem || '_' || s.severity, coalesce(p.successor, p.stem), s.severity, s.threshold::double precision
	FROM (VALUES ('connections', 'connections_used', 80, 95), ('disk_used', NULL, 80, 90),
			('idle_in_transaction', NULL, 300, 900), ('lag_bytes', NULL, 67108864, 1073741824),
			('lag_seconds', NULL, 30, 300), ('lock_wait', NULL, 60, 300), ('long_transaction', NULL, 1800, 7200),
			('prepared_transaction', NULL, 300, 3600), ('sequence_ends', NULL, 75, 90),
			('xid_age', NULL, 500000000, 1200000000)) AS p (stem, successor, warning, critical),
		LATERAL (VALUES ('warning', p.warning), ('critical', p.critical)) AS s (severity, threshold)
	UNION ALL VALUES ('member_down_warning', 'member_down', NULL, 60),
		('member_down_critical', 'member_still_down', NULL, 600), ('standby_broken', 'standby_needs_clone', NULL, NULL),
		('standby_no_receiver', 'standby_no_wal', NULL, NULL);
COMMENT ON VIEW haops_internal.legacy_rule_name IS
'old names with their default thresholds; each stands for one severity of its successor, or for all of it';

CREATE TABLE haops_internal.legacy_rule (PRIMARY KEY (name)) INHERITS (haops.alert_rule);
COMMENT ON TABLE haops_internal.legacy_rule IS 'the rows of haops.alert_rule that are deprecated names';

CREATE FUNCTION haops_internal.legacy_rule_row(old_name text, changes jsonb) RETURNS SETOF haops.alert_rule
LANGUAGE sql STABLE STRICT PARALLEL SAFE ROWS 1
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT jsonb_populate_record(r, jsonb_build_object('name', n.name, 'severity', coalesce(n.severity, r.severity),
		'threshold', coalesce(CASE n.severity WHEN 'critical' THEN r.critical_threshold END, r.threshold),
		'critical_threshold', NULL, 'end_threshold', NULL, 'remedy', '', 'changed_at', NULL) || changes)
	FROM haops_internal.legacy_rule_name n JOIN ONLY haops.alert_rule r ON r.name = n.successor
	WHERE n.name = old_name
$$;
COMMENT ON FUNCTION haops_internal.legacy_rule_row(text, jsonb) IS 'the part of a rule that an old name stands for';

CREATE FUNCTION haops_internal.legacy_rules_refresh() RETURNS trigger
LANGUAGE plpgsql VOLATILE SECURITY DEFINER PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
SET extra_float_digits = 1
AS $$
DECLARE
	wanted haops.alert_rule[] := ARRAY(
		SELECT haops_internal.legacy_rule_row(n.name, jsonb_build_object('enabled', false, 'is_default', true,
			'description', 'Deprecated name of ' || n.successor, 'description_zh', n.successor || ' 的旧名称'))
		FROM haops_internal.legacy_rule_name n WHERE n.name NOT IN (SELECT r.name FROM ONLY haops.alert_rule r));
BEGIN
	DELETE FROM haops_internal.legacy_rule l WHERE l::haops.alert_rule <> ALL (wanted);
	INSERT INTO haops_internal.legacy_rule SELECT * FROM unnest(wanted) w
	WHERE w.name NOT IN (SELECT l.name FROM haops_internal.legacy_rule l) ON CONFLICT DO NOTHING;
	RETURN NULL;
END
$$;
COMMENT ON FUNCTION haops_internal.legacy_rules_refresh() IS 'makes the old names mirror their successors';

-- ---- Changes ----

CREATE FUNCTION haops_internal.legacy_rule_set_severity(r haops.alert_rule, old haops_internal.legacy_rule_name,
	is_on boolean, new_threshold double precision) RETURNS haops.alert_rule
LANGUAGE plpgsql IMMUTABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	levels pg_catalog.float8[] := CASE r.severity WHEN 'critical' THEN ARRAY[NULL, r.threshold]
		ELSE ARRAY[r.threshold, r.critical_threshold] END;
	own integer := CASE old.severity WHEN 'warning' THEN 1 ELSE 2 END;
BEGIN
	IF is_on AND NOT r.enabled THEN
		levels[3 - own] := NULL;
		r.enabled := true;
	END IF;
	levels[own] := CASE WHEN coalesce(is_on, levels[own] IS NOT NULL)
		THEN coalesce(new_threshold, levels[own], old.threshold) END;
	IF new_threshold IS NOT NULL AND levels[own] IS NULL THEN
		RAISE WARNING 'rule % is disabled, so the threshold % was not saved', old.name, new_threshold;
	END IF;
	IF coalesce(levels[1], levels[2]) IS NULL THEN
		r.enabled := false;
		RETURN r;
	END IF;
	r.threshold := coalesce(levels[1], levels[2]);
	r.critical_threshold := CASE WHEN levels[1] IS NOT NULL THEN levels[2] END;
	r.severity := CASE WHEN levels[1] IS NULL THEN 'critical' ELSE replace(r.severity, 'critical', 'warning') END;
	RETURN r;
END
$$;
COMMENT ON FUNCTION haops_internal.legacy_rule_set_severity IS
'the rule with one of its two thresholds turned on or off, or moved; NULL leaves that as it is';

-- What the successor cannot express, such as other channels for one severity, needs a separate rule. The successor then
-- gives that severity up, so that nothing is reported twice.
CREATE FUNCTION haops_internal.legacy_rules_apply(changes jsonb) RETURNS SETOF text
LANGUAGE plpgsql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	simple constant pg_catalog.text[] := '{enabled, threshold, pending_for, keep_firing_for, every, repeat_every}';
	old haops_internal.legacy_rule_name;
	r haops.alert_rule;
	change pg_catalog.jsonb;
BEGIN
	FOR old IN SELECT * FROM haops_internal.legacy_rule_name n WHERE changes -> n.name <> '{}' ORDER BY n.name LOOP
		change := changes -> old.name;
		IF change - simple - '{channels, labels, page}'::text[] <> '{}' OR change - simple <> '{}' AND EXISTS (
			SELECT FROM haops_internal.legacy_rule_name n
			WHERE n.successor = old.successor AND (changes -> n.name) - simple IS DISTINCT FROM change - simple)
		THEN
			RETURN NEXT old.name;
			change := '{"enabled": false}';
		END IF;
		SELECT * INTO r FROM ONLY haops.alert_rule s WHERE s.name = old.successor FOR UPDATE;
		IF old.severity IS NOT NULL THEN
			r := haops_internal.legacy_rule_set_severity(r, old, (change ->> 'enabled')::boolean,
				(change ->> 'threshold')::double precision);
			change := change - '{enabled, threshold}'::text[];
		END IF;
		r := jsonb_populate_record(r, change);
		UPDATE ONLY haops.alert_rule s SET (enabled, severity, threshold, critical_threshold, pending_for,
			keep_firing_for, every, repeat_every, channels, labels, page) = (r.enabled, r.severity, r.threshold,
			r.critical_threshold, r.pending_for, r.keep_firing_for, r.every, r.repeat_every, r.channels, r.labels,
				r.page)
		WHERE s.name = old.successor;
	END LOOP;
END
$$;
COMMENT ON FUNCTION haops_internal.legacy_rules_apply(jsonb) IS
'applies {old name: {column: value}} to the successors; returns the names that must become separate rules';

-- SET enabled = false would otherwise look like no change.
CREATE FUNCTION haops_internal.legacy_rule_switched() RETURNS trigger
LANGUAGE plpgsql VOLATILE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	NEW.changed_at := now();
	RETURN NEW;
END
$$;
COMMENT ON FUNCTION haops_internal.legacy_rule_switched() IS 'marks an old name whose column enabled is assigned';

-- A statement that also matches a successor or an own rule may match old names by accident, and must not turn a default
-- rule off through them. Neither must one that removes rules.
CREATE FUNCTION haops_internal.legacy_rules_forward() RETURNS trigger
LANGUAGE plpgsql VOLATILE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	names pg_catalog.text[] := ARRAY(SELECT o.name FROM old_rows o JOIN haops_internal.legacy_rule_name n USING (name)
		WHERE o.is_default AND o.changed_at IS NULL ORDER BY 1);
	changes pg_catalog.jsonb;
	changed haops.alert_rule[];
	separate pg_catalog.text[];
BEGIN
	IF names = '{}' OR cardinality(names) = (SELECT count(*) FROM haops.alert_rule r WHERE r.tableoid <> TG_RELID)
		AND TG_OP = 'UPDATE'
	THEN
		RETURN NULL;
	ELSIF TG_OP = 'DELETE' OR EXISTS (SELECT FROM old_rows o
		WHERE NOT o.is_default OR o.name IN (SELECT n.successor FROM haops_internal.legacy_rule_name n))
	THEN
		names := ARRAY(SELECT n.name FROM haops_internal.legacy_rule_name n
			WHERE n.name = ANY (names) AND n.successor NOT IN (SELECT o.name FROM old_rows o) ORDER BY 1);
		IF names <> '{}' THEN
			RAISE WARNING 'deprecated rule names were not changed: %', array_to_string(names, ', ')
				USING HINT = 'To change these rules, update them in a separate statement. To remove one, disable it.';
		END IF;
		RETURN NULL;
	END IF;
	changes := jsonb_object_agg(o.name, (
		SELECT coalesce(jsonb_object_agg(c.key, c.value), '{}') FROM jsonb_each(to_jsonb(r) - 'changed_at') c
		WHERE c.value <> to_jsonb(o) -> c.key OR c.key = 'enabled' AND r.changed_at IS NOT NULL))
	FROM old_rows o JOIN haops.alert_rule r USING (name) WHERE o.name = ANY (names);
	changed := ARRAY(SELECT haops_internal.legacy_rule_row(c.key, c.value || '{"is_default": false}')
		FROM jsonb_each(changes) c);
	separate := ARRAY(SELECT haops_internal.legacy_rules_apply(changes));
	IF separate <> '{}' THEN
		INSERT INTO haops.alert_rule SELECT * FROM unnest(changed) r WHERE r.name = ANY (separate);
	END IF;
	RAISE NOTICE 'deprecated rule name: %', (SELECT string_agg(format(CASE WHEN n.name = ANY (separate)
		THEN '%s is now a separate rule, no longer a part of %s' ELSE 'the change of %s was applied to %s' END,
		n.name, n.successor), '; ' ORDER BY n.name) FROM haops_internal.legacy_rule_name n WHERE n.name = ANY (names));
	RETURN NULL;
END
$$;
COMMENT ON FUNCTION haops_internal.legacy_rules_forward() IS 'passes a change of old names on to their successors';

-- ---- References ----

CREATE FUNCTION haops_internal.legacy_rule_inhibitors() RETURNS trigger
LANGUAGE plpgsql VOLATILE SECURITY DEFINER PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	NEW.inhibited_by := NEW.inhibited_by || ARRAY(
		SELECT DISTINCT n.successor FROM haops_internal.legacy_rule_name n JOIN haops_internal.legacy_rule USING (name)
		WHERE n.name = ANY (NEW.inhibited_by) AND n.successor <> ALL (NEW.inhibited_by || NEW.name));
	RETURN NEW;
END
$$;
COMMENT ON FUNCTION haops_internal.legacy_rule_inhibitors() IS 'adds the successors of old names to inhibited_by';

CREATE FUNCTION haops_internal.legacy_rule_silenced() RETURNS trigger
LANGUAGE plpgsql VOLATILE SECURITY DEFINER PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	pattern pg_catalog.text := NEW.matchers ->> 'rule';
	successors pg_catalog.text[];
	old_severity pg_catalog.text;
BEGIN
	SELECT array_agg(DISTINCT n.successor), CASE count(*) WHEN 1 THEN min(n.severity) END INTO successors, old_severity
	FROM haops_internal.legacy_rule_name n WHERE haops_internal.silence_fits(pattern, n.name)
		AND NOT EXISTS (SELECT FROM ONLY haops.alert_rule r WHERE haops_internal.silence_fits(pattern, r.name));
	IF cardinality(successors) = 1 THEN
		NEW.matchers := jsonb_strip_nulls(jsonb_build_object('severity', old_severity)) || NEW.matchers
			|| jsonb_build_object('rule', successors[1]);
	ELSIF successors = '{member_down, member_still_down}' THEN
		NEW.matchers := NEW.matchers || '{"rule": "member_*down"}';
	ELSIF successors IS NOT NULL THEN
		RAISE WARNING 'silence % matches only deprecated rule names, and silences nothing', NEW.id
			USING HINT = format('Silence these rules instead: %s.', array_to_string(successors, ', '));
	END IF;
	RETURN NEW;
END
$$;
COMMENT ON FUNCTION haops_internal.legacy_rule_silenced() IS 'makes a silence for an old name match its successor';

-- Triggers fire in the order of their names.
CREATE TRIGGER legacy_forward_delete AFTER DELETE ON haops.alert_rule REFERENCING OLD TABLE AS old_rows
EXECUTE FUNCTION haops_internal.legacy_rules_forward();
CREATE TRIGGER legacy_forward_update AFTER UPDATE ON haops.alert_rule REFERENCING OLD TABLE AS old_rows
EXECUTE FUNCTION haops_internal.legacy_rules_forward();
CREATE TRIGGER legacy_refresh AFTER INSERT OR UPDATE OR DELETE ON haops.alert_rule
EXECUTE FUNCTION haops_internal.legacy_rules_refresh();
CREATE TRIGGER legacy_inhibitors BEFORE INSERT OR UPDATE OF inhibited_by ON haops.alert_rule
FOR EACH ROW WHEN (NEW.inhibited_by <> '{}') EXECUTE FUNCTION haops_internal.legacy_rule_inhibitors();
CREATE TRIGGER switched BEFORE UPDATE OF enabled ON haops_internal.legacy_rule
FOR EACH ROW EXECUTE FUNCTION haops_internal.legacy_rule_switched();
CREATE TRIGGER legacy_rule BEFORE INSERT ON haops.alert_silence
FOR EACH ROW WHEN (NEW.matchers ? 'rule') EXECUTE FUNCTION haops_internal.legacy_rule_silenced();

CREATE FUNCTION haops_internal.legacy_rule_yield() RETURNS trigger
LANGUAGE plpgsql VOLATILE SECURITY DEFINER PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	DELETE FROM ONLY haops.alert_rule r WHERE r.name = NEW.name AND r.is_default AND r.changed_at IS NULL;
	RETURN NEW;
END
$$;
COMMENT ON FUNCTION haops_internal.legacy_rule_yield() IS
'frees a deprecated name for a user''s rule, because the second 1.0 release allowed such rules';
CREATE TRIGGER legacy_yield BEFORE INSERT ON haops.alert_rule
FOR EACH ROW WHEN (NEW.name IN ('witness_down', 'archive_slow', 'blocks_many') AND NOT NEW.is_default)
EXECUTE FUNCTION haops_internal.legacy_rule_yield();

-- Each of these three covered a part of what another rule reports now, so it cannot stand for that rule.
INSERT INTO haops.alert_rule (is_default, enabled, name, severity, comparison, threshold, unit, pending_for, every,
	inhibited_by, identified_by, query, summary, description, summary_zh, description_zh) VALUES
(true, false, 'witness_down', 'warning', '>', 60, 'seconds', '0', '15 s', '{}', '{node}',
	$$SELECT c.member AS node, extract(epoch FROM c.last_seen)::int AS value FROM haops.cluster c
	WHERE c.kind = 'witness'$$,
	'witness {node} has not answered for {value}', 'Check its machine and its process.',
	'见证节点 {node} 已 {value} 没有应答', '请检查其主机和进程。'),
(true, false, 'archive_slow', 'warning', NULL, NULL, NULL, '5 min', '1 min', '{archive_failing}', '{}',
	$$SELECT a.state FROM haops.wal_archiving a WHERE a.severity = 'warning'$$,
	'WAL archiving: {state}', 'See haops.wal_archiving.', 'WAL 归档：{state}', '请查看 haops.wal_archiving。'),
(true, false, 'blocks_many', 'critical', '>=', 10, NULL, '0', '15 s', '{}', '{database, username, application}',
	$$SELECT b.database, b.username, b.application, max(b.blocked) AS value FROM haops.blockers b GROUP BY 1, 2, 3$$,
	'{username} in {database} blocks {value} sessions', 'See haops.lock_tree and haops.blockers.',
	'{database} 中的 {username} 阻塞了 {value} 个会话', '请查看 haops.lock_tree 和 haops.blockers。');

GRANT SELECT ON haops_internal.legacy_rule_name TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.legacy_rule_row, haops_internal.legacy_rule_set_severity,
	haops_internal.legacy_rules_apply TO haops_operator;

-- For edited versions and copies of 1.0's query of lock_wait.
CREATE VIEW haops_internal.timed_blocker AS
	SELECT CASE WHEN NOT prepared THEN session::integer END AS pid, CASE WHEN prepared THEN session END AS gid, session,
		database, username, blocked, remedy, now() - since AS xact_age, now() - since AS longest_wait,
		now() - since AS seen_for, value * interval '1 s' AS waits_total, NULL::interval AS idle_for,
		0::bigint AS transaction, true AS is_named,
		(SELECT threshold FROM haops.alert_rule WHERE name = 'lock_wait')
	FROM haops_internal.lock_alert WHERE value IS NOT NULL;
COMMENT ON VIEW haops_internal.timed_blocker IS 'deprecated: blockers for which sessions wait';

CREATE VIEW haops_internal.told_holder AS SELECT database, username FROM haops_internal.lock_alert WHERE value IS NULL;
COMMENT ON VIEW haops_internal.told_holder IS 'deprecated: blockers for which no session is waiting now';
GRANT SELECT ON haops_internal.timed_blocker, haops_internal.told_holder TO pg_monitor;
