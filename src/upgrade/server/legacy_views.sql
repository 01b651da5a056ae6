-- legacy_views.sql: the relations and functions that only the manual of the first 1.0 release has.

CREATE VIEW haops.roles AS SELECT * FROM haops_internal.role_table();
COMMENT ON VIEW haops.roles IS 'deprecated: the roles of a member and the transitions between them';

CREATE VIEW haops.index_usage_member WITH (security_invoker) AS
	SELECT member, is_primary, counted_since, taken_at, fault FROM haops_internal.index_history_member;
COMMENT ON VIEW haops.index_usage_member IS 'deprecated: see haops.unused_indexes';

CREATE VIEW haops.alert_delivery WITH (security_invoker) AS
	SELECT alert_id AS episode, transition, channel, kind, severity, content AS notice, state, created_at, claim,
		attempts, tried_at, via, node, answer
	FROM haops.alert_notification;
COMMENT ON VIEW haops.alert_delivery IS 'deprecated name of haops.alert_notification';

DO $$
BEGIN
	EXECUTE string_agg(format('COMMENT ON COLUMN %s.%I IS ''deprecated''', attrelid::regclass, attname), ';')
	FROM pg_attribute
		WHERE attrelid = ANY ('{haops.roles, haops.index_usage_member, haops.alert_delivery}'::regclass[]);
END
$$;

CREATE FUNCTION haops.inspect_checks(
	OUT number integer, OUT "check" text, OUT only_on text, OUT why text, OUT query text) RETURNS SETOF record
LANGUAGE sql IMMUTABLE PARALLEL SAFE ROWS 50
SET search_path = pg_catalog, pg_temp
AS $$ SELECT * FROM haops_internal.inspect_checks() $$;
COMMENT ON FUNCTION haops.inspect_checks() IS 'deprecated: the checks of haops.inspect()';

GRANT SELECT ON haops.roles, haops.index_usage_member, haops.alert_delivery TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops.inspect_checks() TO pg_monitor, haops_operator;
