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
