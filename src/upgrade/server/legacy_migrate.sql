-- legacy_migrate.sql: copies the contents of the first 1.0 catalog into the new objects, and drops it.

CREATE PROCEDURE haops_update.copy_samples() LANGUAGE plpgsql AS $$
DECLARE
	same pg_catalog.text;
BEGIN
	FOREACH same IN ARRAY '{member_settings, index_usage}'::text[]
	LOOP
		EXECUTE format('INSERT INTO haops_internal.%1$I TABLE haops_update.%1$I', same);
	END LOOP;
	INSERT INTO haops_internal.index_usage_member SELECT m.*, NULL, d.oid
	FROM haops_update.index_usage_member m JOIN pg_database d ON d.datname = current_database();
	INSERT INTO haops_internal.index_seen SELECT s.*, coalesce(pg_partition_root(i.indrelid)::oid, i.indrelid)
	FROM haops_update.index_seen s JOIN pg_index i ON i.indexrelid = s.index_relation;
END
$$;

CREATE PROCEDURE haops_update.copy_alerts() LANGUAGE plpgsql AS $$
BEGIN
	-- Names and labels change, so what still holds fires anew. A "resolved" for the old alert would contradict that.
	INSERT INTO haops_internal.alert SELECT * FROM haops_update.alert_episode WHERE fired_at IS NOT NULL;
	UPDATE haops_internal.alert SET state = 'resolved', ended_at = now(), reason = 'pg_haops was upgraded'
	WHERE ended_at IS NULL;
	INSERT INTO haops.alert_evaluation TABLE haops_update.alert_evaluation;
	INSERT INTO haops.alert_delivery TABLE haops_update.alert_delivery;
	UPDATE haops.alert_notification SET content = content || jsonb_build_object('zh', content); -- it had one language
	INSERT INTO haops.alert_silence (id, matchers, starts_at, ends_at, created_by, comment) OVERRIDING SYSTEM VALUE
	SELECT id, (SELECT coalesce(jsonb_object_agg(key, coalesce(value, '')), '{}') FROM jsonb_each_text(matchers)),
		greatest(starts_at, '2000-01-01Z'), ends_at, created_by, comment
	FROM haops_update.alert_silence;
	PERFORM setval('haops.alert_silence_id_seq', last_value, is_called) FROM haops_update.alert_silence_id_seq;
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
	DELETE FROM ONLY haops.alert_rule WHERE name NOT IN (SELECT name FROM haops_update.alert_rule)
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
	INTO changes FROM haops_internal.legacy_rule_name n JOIN haops_update.old_default d USING (name)
	LEFT JOIN haops_update.alert_rule r USING (name);
	separate := ARRAY(SELECT haops_internal.legacy_rules_apply(changes));

	-- An own rule may have a name that a default rule has taken since. It stays, and the default rule gets another one.
	UPDATE ONLY haops.alert_rule SET name = name || '_default'
	WHERE name IN (SELECT name FROM haops_update.alert_rule WHERE NOT is_default) AND name <> ALL (first_names);

	-- As in a restore, the trigger replaces the default rule, and warns of a query that needs a grant.
	INSERT INTO haops.alert_rule
	SELECT n.* FROM haops_update.alert_rule r, jsonb_populate_record(NULL::haops.alert_rule,
		to_jsonb(r) || '{"remedy": ""}') n
	WHERE r.changed_at IS NOT NULL AND (NOT changes ? r.name OR r.name = ANY (separate));
END
$$;

CREATE PROCEDURE haops_update.drop_old() LANGUAGE plpgsql AS $$
DECLARE
	detail pg_catalog.text;
	other pg_catalog.record;
BEGIN
	FOR other IN TABLE haops_update.dependent LOOP
		BEGIN
			PERFORM haops_update.run_as(other.owner, other.definition);
		EXCEPTION WHEN syntax_error_or_access_rule_violation THEN
			RAISE dependent_objects_still_exist
				USING DETAIL = format('The owner of %s cannot define it again: %s.', other.name, SQLERRM);
		END;
	END LOOP;
	EXECUTE format('DROP VIEW %s; DROP TABLE %s', string_agg(c.oid::regclass::text, ', ') FILTER (WHERE relkind = 'v'),
		string_agg(c.oid::regclass::text, ', ') FILTER (WHERE relkind = 'r'))
	FROM haops_update.old_object o JOIN pg_class c ON (c.tableoid, c.oid) = (o.classid, o.objid);
	EXECUTE 'DROP FUNCTION ' || string_agg(objid::regprocedure::text, ', ')
	FROM haops_update.old_object WHERE kind = 'FUNCTION';
EXCEPTION WHEN dependent_objects_still_exist THEN
	GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL;
	RAISE 'cannot update pg_haops because other objects depend on its old definitions' USING ERRCODE = SQLSTATE,
		DETAIL = replace(detail, 'haops_update.', 'haops.'), HINT = 'Drop them, update, and create them again.';
END
$$;

DO $$
BEGIN
	IF EXISTS (TABLE haops_update.old_object) THEN
		CALL haops_update.copy_samples();
		CALL haops_update.copy_rules();
		CALL haops_update.copy_alerts();

		-- Privileges follow an object into the schema haops_internal, and to its new name.
		INSERT INTO haops_update.privilege
		SELECT kind, CASE name WHEN 'alert_delivery' THEN 'haops' ELSE 'haops_internal' END,
			CASE name WHEN 'alert_delivery' THEN 'alert_notification' WHEN 'alert_episode' THEN 'alert'
				WHEN 'haops' THEN 'haops_internal' ELSE name END,
			"column", '', grantor, is_grantable, privilege_type, place, grantee, granted
		FROM haops_update.privilege WHERE privilege_type <> 'CREATE';
		CALL haops_update.restore_privileges(); -- the owners of views need theirs
		CALL haops_update.drop_old();
	END IF;
END
$$;
