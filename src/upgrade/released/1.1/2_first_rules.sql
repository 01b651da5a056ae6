-- The first 1.0 release had one rule for each severity. What the DBA changed in them goes to their successors. A rule
-- with a change that the successor cannot express becomes his own.

-- Each old name stands for one severity of its successor, or for all of it.
CREATE VIEW haops_update.old_name (name, successor, severity, threshold) AS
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

-- Returns the rule with one of its two thresholds turned on or off, or moved. NULL leaves that as it is.
CREATE FUNCTION haops_update.set_severity(r anyelement, old haops_update.old_name, is_on boolean,
	new_threshold double precision) RETURNS anyelement
LANGUAGE plpgsql AS $$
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

-- What the successor cannot express, such as other channels for one severity, needs a separate rule. The successor then
-- gives that severity up, so that nothing is reported twice. This takes {old name: {column: value}}, and returns the
-- names of the separate rules.
CREATE FUNCTION haops_update.apply_changes(changes jsonb) RETURNS SETOF text
LANGUAGE plpgsql AS $$
DECLARE
	simple constant pg_catalog.text[] := '{enabled, threshold, pending_for, keep_firing_for, every, repeat_every}';
	old haops_update.old_name;
	r haops.alert_rule;
	change pg_catalog.jsonb;
BEGIN
	FOR old IN SELECT * FROM haops_update.old_name n WHERE changes -> n.name <> '{}' ORDER BY n.name LOOP
		change := changes -> old.name;
		IF change - simple - '{channels, labels, page}'::text[] <> '{}' OR change - simple <> '{}' AND EXISTS (
			SELECT FROM haops_update.old_name n
			WHERE n.successor = old.successor AND (changes -> n.name) - simple IS DISTINCT FROM change - simple)
		THEN
			RETURN NEXT old.name;
			change := '{"enabled": false}';
		END IF;
		SELECT * INTO r FROM haops.alert_rule s WHERE s.name = old.successor FOR UPDATE;
		IF old.severity IS NOT NULL THEN
			r := haops_update.set_severity(r, old, (change ->> 'enabled')::boolean,
				(change ->> 'threshold')::double precision);
			change := change - '{enabled, threshold}'::text[];
		END IF;
		r := jsonb_populate_record(r, change);
		UPDATE haops.alert_rule s SET (enabled, severity, threshold, critical_threshold, pending_for,
			keep_firing_for, every, repeat_every, channels, labels, page) = (r.enabled, r.severity, r.threshold,
			r.critical_threshold, r.pending_for, r.keep_firing_for, r.every, r.repeat_every, r.channels, r.labels,
				r.page)
		WHERE s.name = old.successor;
	END LOOP;
END
$$;

-- The defaults of the rules that have a successor, to find what the DBA has changed. `rest` is a hash of the columns
-- that a successor cannot take over.
CREATE VIEW haops_update.old_default (name, pending_for, every, rest) AS VALUES
	('connections_critical', '60 s', '15 s', '23dd3b62'), ('connections_warning', '300 s', '15 s', 'c4a5a3bd'),
	('disk_used_critical', '0 s', '60 s', '78b0cc67'), ('disk_used_warning', '0 s', '60 s', '53be3170'),
	('idle_in_transaction_critical', '0 s', '30 s', 'bb06ca6e'),
	('idle_in_transaction_warning', '0 s', '30 s', '95b80220'),
	('lag_bytes_critical', '300 s', '15 s', '9bf2d983'), ('lag_bytes_warning', '120 s', '15 s', '5da476ed'),
	('lag_seconds_critical', '300 s', '15 s', '0bb1d9b5'), ('lag_seconds_warning', '120 s', '15 s', '1ad29f71'),
	('lock_wait_critical', '0 s', '15 s', 'fdf1a175'), ('lock_wait_warning', '0 s', '15 s', 'c45da4e0'),
	('long_transaction_critical', '0 s', '60 s', '6ac17f8d'),
	('long_transaction_warning', '0 s', '60 s', '29540d9f'),
	('member_down_critical', '0 s', '15 s', '85802a5c'), ('member_down_warning', '0 s', '15 s', 'c9a51213'),
	('prepared_transaction_critical', '0 s', '60 s', 'a2de9f80'),
	('prepared_transaction_warning', '0 s', '60 s', '40804a78'),
	('sequence_ends_critical', '0 s', '1800 s', 'd6bc712e'),
	('sequence_ends_warning', '0 s', '1800 s', 'c6dae796'), ('standby_broken', '0 s', '15 s', '98b2ee82'),
	('standby_no_receiver', '60 s', '15 s', 'b84c6c4e'), ('xid_age_critical', '0 s', '600 s', '967cd71c'),
	('xid_age_warning', '0 s', '600 s', '0848a1a4');

CREATE PROCEDURE haops_update.copy_rules() LANGUAGE plpgsql AS $$
DECLARE
	first_names constant pg_catalog.text[] := '{
		archive_failing, archive_slow, blocks_many, cache_hit, checkpoints_requested, checksum_failure,
		connections_over_200, deadlocks, forced_vacuum, invalid_index, replay_paused, rollbacks, rule_not_evaluated,
		samples_stale, setting_pending, settings_drift, slot_in_danger, slot_lost, table_bloat, temp_bytes,
		witness_down}';
	changes pg_catalog.jsonb;
	separate pg_catalog.text[];
BEGIN
	INSERT INTO haops.alert_rule SELECT * FROM haops_update.default_rule ON CONFLICT DO NOTHING;
	DELETE FROM haops.alert_rule WHERE name NOT IN (SELECT name FROM haops_update.alert_rule)
		AND name = ANY (first_names);
	SELECT jsonb_object_agg(name, CASE WHEN r.name IS NULL THEN '{"enabled": false}'
		WHEN r.changed_at IS NULL AND r.is_default THEN '{}' ELSE jsonb_strip_nulls(jsonb_build_object(
			'enabled', nullif(r.enabled, true), 'threshold', nullif(r.threshold, n.threshold),
			'pending_for', nullif(r.pending_for, d.pending_for::interval), 'every', nullif(r.every, d.every::interval),
			'keep_firing_for', nullif(r.keep_firing_for, '0'), 'repeat_every', nullif(r.repeat_every, '4 h'),
			'channels', r.channels, 'labels', nullif(r.labels, '{}'), 'page', r.page,
			'rest', nullif(left(md5(concat_ws('|', r.query, r.comparison, r.severity, r.summary, r.description,
				r.summary_zh, r.description_zh, r.evaluate_on, r.expect_rows, r.inhibited_by, r.equal_labels)), 8),
				d.rest))) END)
	INTO changes FROM haops_update.old_name n JOIN haops_update.old_default d USING (name)
	LEFT JOIN haops_update.alert_rule r USING (name);
	separate := ARRAY(SELECT haops_update.apply_changes(changes));

	-- An own rule may have a name that a default rule has taken since. It stays, and the default rule gets another one.
	UPDATE haops.alert_rule SET name = name || '_default'
	WHERE name IN (SELECT name FROM haops_update.alert_rule WHERE NOT is_default) AND name <> ALL (first_names);

	-- As in a restore, the trigger replaces the default rule, and warns of a query that needs a grant.
	INSERT INTO haops.alert_rule
	SELECT n.* FROM haops_update.alert_rule r, jsonb_populate_record(NULL::haops.alert_rule,
		to_jsonb(r) || jsonb_build_object('remedy', '', 'inhibited_by', r.inhibited_by || ARRAY(
			SELECT DISTINCT o.successor FROM haops_update.old_name o
			WHERE o.name = ANY (r.inhibited_by) AND o.successor <> ALL (r.inhibited_by || r.name)))) n
	WHERE r.changed_at IS NOT NULL AND (NOT changes ? r.name OR r.name = ANY (separate));
END
$$;

-- A silence for an old name matches its successor.
CREATE FUNCTION haops_update.renamed_matchers(silence bigint, matchers jsonb) RETURNS jsonb LANGUAGE plpgsql AS $$
DECLARE
	pattern pg_catalog.text := matchers ->> 'rule';
	successors pg_catalog.text[];
	old_severity pg_catalog.text;
BEGIN
	SELECT array_agg(DISTINCT n.successor), CASE count(*) WHEN 1 THEN min(n.severity) END INTO successors, old_severity
	FROM haops_update.old_name n WHERE haops_internal.silence_fits(pattern, n.name)
		AND NOT EXISTS (SELECT FROM haops.alert_rule r WHERE haops_internal.silence_fits(pattern, r.name));
	IF cardinality(successors) = 1 THEN
		RETURN jsonb_strip_nulls(jsonb_build_object('severity', old_severity)) || matchers
			|| jsonb_build_object('rule', successors[1]);
	ELSIF successors = '{member_down, member_still_down}' THEN
		RETURN matchers || '{"rule": "member_*down"}';
	ELSIF successors IS NOT NULL THEN
		RAISE WARNING 'silence % matches only rule names that are removed, and silences nothing', silence
			USING HINT = format('Silence these rules instead: %s.', array_to_string(successors, ', '));
	END IF;
	RETURN matchers;
END
$$;

INSERT INTO haops_update.later_step (name)
SELECT ('haops_update.' || step)::regproc
FROM unnest('{refuse_additions, copy_samples, copy_rules, copy_alerts, copy_privileges}'::text[]) AS step
WHERE EXISTS (TABLE haops_update.first_catalog);
