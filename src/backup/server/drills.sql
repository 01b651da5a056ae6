-- drills.sql: failover drills, and the view of all drills. Those of backups come from backup.sql.

CREATE TABLE haops_internal.failover_drill (
	drill varchar(32) PRIMARY KEY, fault text CHECK (fault IN ('switchover', 'kill', 'freeze', 'partition')),
	verdict text CHECK (verdict IN ('passed', 'failed', 'not_tried')), reason varchar(2000), started timestamptz,
	ended timestamptz, old_leader varchar(32), new_leader varchar(32), outage_ms int, lost_commits bigint,
	commits bigint DEFAULT 0, seen timestamptz DEFAULT pg_catalog.now());
COMMENT ON TABLE haops_internal.failover_drill IS
	'source of haops.drills; the clients of a drill increment the column commits';

CREATE VIEW haops.drills AS
	SELECT drill, 'restore' AS kind, backup, target, verdict, reason, started, duration_s * interval '1 s' AS duration,
		copy_s * interval '1 s' AS copy, verify_s * interval '1 s' AS verify, recover_s * interval '1 s' AS recover,
		ask_s * interval '1 s' AS ask, expected_lsn, reached_lsn, newest_commit, isolation,
		NULL AS old_leader, NULL AS new_leader, NULL AS outage, NULL AS lost_commits
	FROM haops_internal.drill
	UNION ALL
	SELECT drill::text, fault, NULL, NULL, verdict, reason::text, started, ended - started,
		NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL,
		old_leader::text, new_leader::text, outage_ms * interval '1 ms', lost_commits
	FROM haops_internal.failover_drill
	ORDER BY started DESC;
COMMENT ON VIEW haops.drills IS 'the last 100 restore drills and the last 100 failover drills, newest first';
COMMENT ON COLUMN haops.drills.drill IS 'name of the drill';
COMMENT ON COLUMN haops.drills.kind IS 'restore; or the fault of a failover drill: switchover, kill, freeze, partition';
COMMENT ON COLUMN haops.drills.backup IS 'the backup that was restored';
COMMENT ON COLUMN haops.drills.target IS 'restore target: latest, a time, an LSN or a name';
COMMENT ON COLUMN haops.drills.verdict IS
'passed; failed: the data or the service was not recovered; not_tried: the drill could not be run';
COMMENT ON COLUMN haops.drills.reason IS 'why the drill did not pass';
COMMENT ON COLUMN haops.drills.started IS 'start time of the drill';
COMMENT ON COLUMN haops.drills.duration IS 'total duration of the drill';
COMMENT ON COLUMN haops.drills.copy IS 'time for copying the backup; verification runs in parallel';
COMMENT ON COLUMN haops.drills.verify IS 'time for verifying the backup';
COMMENT ON COLUMN haops.drills.recover IS 'time for replaying WAL; a real restore takes this time plus the copy time';
COMMENT ON COLUMN haops.drills.ask IS
	'time for checking the restored data: the status commit, amcheck and your checks in questions/';
COMMENT ON COLUMN haops.drills.expected_lsn IS 'LSN at which recovery was expected to end';
COMMENT ON COLUMN haops.drills.reached_lsn IS 'LSN at which recovery ended';
COMMENT ON COLUMN haops.drills.newest_commit IS 'time of the last commit that was restored';
COMMENT ON COLUMN haops.drills.isolation IS
'namespaces: no network, and only the copy is writable; settings: namespaces were unavailable, so only PostgreSQL '
'settings restricted the drill';
COMMENT ON COLUMN haops.drills.old_leader IS 'leader on which the drill caused the fault';
COMMENT ON COLUMN haops.drills.new_leader IS 'member that took over';
COMMENT ON COLUMN haops.drills.outage IS
	'longest time in which the drill''s clients could not commit, up to the takeover';
COMMENT ON COLUMN haops.drills.lost_commits IS
'acknowledged commits of the drill''s clients that the new leader did not have';

-- ---- For "pg_haops drill --fault", which logs in as haops_backup ----

CREATE FUNCTION haops_internal.drill_commit(name text) RETURNS bigint
LANGUAGE plpgsql VOLATILE STRICT SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	number bigint;
BEGIN
	IF NOT pg_is_in_recovery() THEN
		PERFORM set_config('synchronous_commit', 'on', true);
		INSERT INTO haops_internal.failover_drill AS d (drill, commits)
			SELECT name, 1 WHERE (SELECT count(*) FROM haops_internal.failover_drill) < 200
			ON CONFLICT (drill) DO UPDATE SET commits = d.commits + 1, seen = now() RETURNING d.commits INTO number;
	END IF;
	RETURN number;
END
$$;
COMMENT ON FUNCTION haops_internal.drill_commit(text) IS
'commits once for a drill client, and returns the commit count; NULL on a standby';

CREATE FUNCTION haops_internal.tell_failover_drill(sentence text, passed boolean) RETURNS void
LANGUAGE C VOLATILE STRICT AS 'MODULE_PATHNAME', 'ha_api_tell_failover_drill';
COMMENT ON FUNCTION haops_internal.tell_failover_drill(text, boolean) IS
	'records an event for the result of a failover drill';

-- At most ten are told in ten minutes: the log of events is short.
CREATE FUNCTION haops_internal.drill_record(name text, fault text, verdict text, reason text, old_leader text,
	new_leader text, outage_ms bigint, lost_commits bigint) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	began pg_catalog.timestamptz;
BEGIN
	LOCK TABLE haops_internal.failover_drill IN EXCLUSIVE MODE;
	IF verdict = 'not_tried' AND EXISTS (SELECT FROM haops_internal.failover_drill d WHERE d.drill = name
		OR d.ended IS NULL AND d.seen BETWEEN now() - interval '10 s' AND now() + interval '10 s')
	THEN
		RAISE EXCEPTION 'another failover drill is in progress, or was running a few seconds ago'
			USING ERRCODE = 'object_in_use';
	END IF;
	DELETE FROM haops_internal.failover_drill d WHERE d.drill = name RETURNING d.started INTO began;
	DELETE FROM haops_internal.failover_drill d
		WHERE d.drill IN (SELECT o.drill FROM haops_internal.failover_drill o ORDER BY o.seen DESC OFFSET 99);
	INSERT INTO haops_internal.failover_drill VALUES (name, fault, verdict, nullif(reason, ''), coalesce(began, now()),
		CASE WHEN verdict <> 'not_tried' THEN now() END, old_leader, new_leader, outage_ms, lost_commits);
	IF verdict <> 'not_tried' AND (SELECT count(*) FROM haops.events e WHERE e."time" > now() - interval '10 min'
		AND e.kind = 'failover-drill') < 10
	THEN
		PERFORM haops_internal.tell_failover_drill(concat_ws('; ', fault || ' of ' || old_leader, new_leader
			|| ' took over, no writes for ' || outage_ms || ' ms, ' || lost_commits || ' commits lost',
			nullif(reason, '')), verdict = 'passed');
	END IF;
END
$$;
COMMENT ON FUNCTION haops_internal.drill_record(text, text, text, text, text, text, bigint, bigint) IS
'writes the row of a failover drill, and records its result as an event';

GRANT SELECT ON haops.drills TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.drill_commit(text),
	haops_internal.drill_record(text, text, text, text, text, text, bigint, bigint) TO haops_backup;
