-- The first 1.0 catalog has no schema haops_internal, and little in common with the later ones. So all its objects are
-- set aside, the install script creates everything anew, and later steps copy the contents.

CREATE UNLOGGED TABLE haops_update.first_catalog AS
	SELECT schema || '.' || name AS name FROM haops_update.object
	WHERE kind <> 'SCHEMA' AND objsubid = 0
		AND NOT EXISTS (SELECT FROM haops_update.object WHERE schema = 'haops_internal');

DO $$
DECLARE
	names pg_catalog.text[] := ARRAY(TABLE haops_update.first_catalog);
BEGIN
	CALL haops_update.set_aside(VARIADIC names);
END
$$;

-- A column that the DBA has added would be lost with its table, and so would the table's place in a publication.
CREATE PROCEDURE haops_update.refuse_additions() LANGUAGE plpgsql AS $$
DECLARE
	additions pg_catalog.text := string_agg(addition, '; ' ORDER BY addition) FROM (
		SELECT format('column %I of table haops.%I', a.attname, o.name)
		FROM haops_update.old_object o
		JOIN pg_attribute a ON a.attrelid = o.objid AND a.attnum > 0 AND NOT a.attisdropped
		WHERE o.kind = 'TABLE' AND o.name IN ('alert_rule', 'alert_silence')
			AND a.attname NOT IN (SELECT attname FROM pg_attribute WHERE attrelid = to_regclass('haops.' || o.name))
		UNION ALL
		SELECT format('table haops.%I in publication %I', o.name, p.pubname)
		FROM haops_update.old_object o JOIN pg_publication_rel r ON r.prrelid = o.objid AND o.kind = 'TABLE'
		JOIN pg_publication p ON p.oid = r.prpubid) AS found (addition);
BEGIN
	IF additions IS NOT NULL THEN
		RAISE 'cannot update pg_haops because it creates its tables again, and you have changed them'
			USING ERRCODE = 'dependent_objects_still_exist', DETAIL = additions,
				HINT = 'Save what you need, drop these, update, and add them again.';
	END IF;
END
$$;

CREATE PROCEDURE haops_update.copy_samples() LANGUAGE plpgsql AS $$
DECLARE
	here pg_catalog.oid := (SELECT oid FROM pg_database WHERE datname = current_database());
BEGIN
	INSERT INTO haops_internal.member_settings TABLE haops_update.member_settings;
	INSERT INTO haops_internal.index_usage SELECT u.*, here FROM haops_update.index_usage u;
	INSERT INTO haops_internal.index_usage_member SELECT m.*, NULL, here FROM haops_update.index_usage_member m;
	INSERT INTO haops_internal.index_seen SELECT s.*, coalesce(pg_partition_root(i.indrelid)::oid, i.indrelid), here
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
	INSERT INTO haops.alert_notification (alert_id, transition, channel, kind, severity, content, state, created_at,
		claim, attempts, tried_at, via, node, answer) TABLE haops_update.alert_delivery;
	UPDATE haops.alert_notification SET content = content || jsonb_build_object('zh', content); -- it had one language
	INSERT INTO haops.alert_silence (id, matchers, starts_at, ends_at, created_by, comment) OVERRIDING SYSTEM VALUE
	SELECT id, haops_update.renamed_matchers(id,
			(SELECT coalesce(jsonb_object_agg(key, coalesce(value, '')), '{}') FROM jsonb_each_text(matchers))),
		greatest(starts_at, '2000-01-01Z'), ends_at, created_by, comment
	FROM haops_update.alert_silence;
	PERFORM setval('haops.alert_silence_id_seq', last_value, is_called) FROM haops_update.alert_silence_id_seq;
END
$$;

-- Privileges follow an object into the schema haops_internal, and to its new name.
CREATE PROCEDURE haops_update.copy_privileges() LANGUAGE sql AS $$
	INSERT INTO haops_update.privilege
	SELECT kind, CASE name WHEN 'alert_delivery' THEN 'haops' ELSE 'haops_internal' END,
		CASE name WHEN 'alert_delivery' THEN 'alert_notification' WHEN 'alert_episode' THEN 'alert'
			WHEN 'haops' THEN 'haops_internal' ELSE name END,
		"column", '', grantor, is_grantable, privilege_type, place, grantee, granted
	FROM haops_update.privilege WHERE privilege_type <> 'CREATE'
$$;
