-- edited_rules.sql: the views that only stored rules read, because a user edited or copied lock_wait of version 1.0.

CREATE VIEW haops_internal.timed_blocker AS
	SELECT CASE WHEN NOT prepared THEN session::integer END AS pid, CASE WHEN prepared THEN session END AS gid, session,
		database, username, blocked, remedy, now() - since AS xact_age, now() - since AS longest_wait,
		now() - since AS seen_for, value * interval '1 s' AS waits_total, NULL::interval AS idle_for,
		0::bigint AS transaction, true AS is_named,
		(SELECT threshold FROM haops.alert_rule WHERE name = 'lock_wait')
	FROM haops_internal.lock_alert WHERE value IS NOT NULL;
COMMENT ON VIEW haops_internal.timed_blocker IS 'blockers for which sessions wait';

CREATE VIEW haops_internal.told_holder AS SELECT database, username FROM haops_internal.lock_alert WHERE value IS NULL;
COMMENT ON VIEW haops_internal.told_holder IS 'blockers for which no session is waiting now';
GRANT SELECT ON haops_internal.timed_blocker, haops_internal.told_holder TO pg_monitor;
