-- lock_history.sql: who blocked whom, as the sampler saw it.

CREATE FUNCTION haops.lock_history("from" timestamptz, "to" timestamptz,
	OUT started_at timestamptz, OUT ended_at timestamptz, OUT lasted interval, OUT database text, OUT target text,
	OUT blocker_pid integer, OUT blocker_gid text, OUT blocker_username text, OUT blocker_application text,
	OUT blocker_client text, OUT blocker_state text, OUT blocker_query text, OUT lock_type text, OUT mode text,
	OUT username text, OUT application text, OUT query text, OUT waits bigint, OUT waits_total interval,
	OUT blocked integer, OUT member text, OUT blocking_id bigint)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT first, last, last - first, label[2], label[10], nullif(value[3], 0), label[6], label[3], label[4], label[5],
		label[7], label[8], label[9], label[11], label[12], label[13], label[14], greatest(value[4], 1),
		value[5] * interval '1 ms', value[6], label[1], id
	FROM haops_internal.history('locks', $1, $2), to_timestamp(value[1] / 1000.0) AS first,
		to_timestamp(value[2] / 1000.0) AS last
	WHERE first < $2 AND last >= $1
	ORDER BY first DESC
$$;
COMMENT ON FUNCTION haops.lock_history IS 'shows the rows of haops.lock_history for a period';

CREATE VIEW haops.lock_history AS SELECT * FROM haops.lock_history('-infinity', 'infinity');
COMMENT ON VIEW haops.lock_history IS
'past lock waits of all databases and members: one row for each blocker and waiting statement, the newest first';
COMMENT ON COLUMN haops.lock_history.started_at IS 'start of the first wait';
COMMENT ON COLUMN haops.lock_history.ended_at IS 'last time that one of these sessions was seen waiting';
COMMENT ON COLUMN haops.lock_history.lasted IS 'time from started_at to ended_at';
COMMENT ON COLUMN haops.lock_history.database IS 'database of the blocker';
COMMENT ON COLUMN haops.lock_history.target IS
	'locked table (for a row lock, the row''s table), or another locked object';
COMMENT ON COLUMN haops.lock_history.blocker_pid IS 'process at the head of the chain; NULL: a prepared transaction';
COMMENT ON COLUMN haops.lock_history.blocker_gid IS 'identifier of the prepared transaction';
COMMENT ON COLUMN haops.lock_history.blocker_username IS 'user of the blocker';
COMMENT ON COLUMN haops.lock_history.blocker_application IS 'application_name of the blocker';
COMMENT ON COLUMN haops.lock_history.blocker_client IS 'client address of the blocker; local: a Unix socket';
COMMENT ON COLUMN haops.lock_history.blocker_state IS 'state of the blocker at the first wait';
COMMENT ON COLUMN haops.lock_history.blocker_query IS
'current or last statement of the blocker at that time, without constants; an earlier statement may have taken the '
'lock';
COMMENT ON COLUMN haops.lock_history.lock_type IS 'type of lock, as in haops.lock_waits';
COMMENT ON COLUMN haops.lock_history.mode IS 'lock mode that the blocker held';
COMMENT ON COLUMN haops.lock_history.username IS 'user of the waiting sessions';
COMMENT ON COLUMN haops.lock_history.application IS 'application_name of the waiting sessions';
COMMENT ON COLUMN haops.lock_history.query IS 'waiting statement, without constants';
COMMENT ON COLUMN haops.lock_history.waits IS 'number of waits that were seen';
COMMENT ON COLUMN haops.lock_history.waits_total IS 'total duration of these waits';
COMMENT ON COLUMN haops.lock_history.blocked IS
	'highest number of sessions that waited for this blocker at the same time';
COMMENT ON COLUMN haops.lock_history.member IS 'member on which the waits occurred';
COMMENT ON COLUMN haops.lock_history.blocking_id IS 'identifier shared by all rows of one blocking transaction';

CREATE FUNCTION haops_internal.blockings(OUT pid integer, OUT gid text, OUT database text, OUT username text,
	OUT application text, OUT target text, OUT blocked integer, OUT first_wait timestamptz, OUT last_wait timestamptz,
	OUT waits_total interval)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED ROWS 5
AS 'MODULE_PATHNAME', 'ha_api_blockings';
COMMENT ON FUNCTION haops_internal.blockings() IS 'the blockers of the lock history that still hold their lock';

GRANT SELECT ON haops.lock_history TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops.lock_history TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.blockings() TO pg_monitor;
