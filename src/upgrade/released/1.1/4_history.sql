-- The samples of statements and databases move from the tables of 1.0 into the activity history.

CREATE FUNCTION haops_update.import_history(kind text, origin text, query text) RETURNS void
LANGUAGE c STRICT AS 'MODULE_PATHNAME', 'ha_api_history_import';

CREATE PROCEDURE haops_update.move_history() LANGUAGE plpgsql AS $$
DECLARE
	old pg_catalog.text :=
		CASE WHEN EXISTS (TABLE haops_update.first_catalog) THEN 'haops_update' ELSE 'haops_internal' END;
	origin pg_catalog.text := (SELECT '1_0-' || oid FROM pg_database WHERE datname = current_database());
	-- Since the primary has run this library, both have been recorded.
	cutoff pg_catalog.timestamptz := (SELECT coalesce(to_timestamp(min(id) / 1000.0), 'infinity')
		FROM haops_internal.history('load', '-infinity', 'infinity', step_ms => 1) WHERE value[9] > 0);
BEGIN
	PERFORM haops_update.import_history('statements', origin, format($q$
		SELECT since, taken_at, queryid, NULL, current_database(), coalesce(r.rolname::text, userid::text), toplevel,
			(SELECT oid FROM pg_database WHERE datname = current_database()),
			calls, ((exec_ms + plan_ms) * 1e6)::bigint, rows, blocks_hit, blocks_read, blocks_dirtied, temp_blocks,
			wal_bytes::bigint, partial::integer::bigint
		FROM %I.statement_sample LEFT JOIN pg_roles r ON r.oid = userid WHERE taken_at <= to_timestamp(%L)
		ORDER BY taken_at $q$, old, extract(epoch FROM cutoff)));
	PERFORM haops_update.import_history('texts', origin, format($q$
		SELECT day, day + interval '1 s', queryid, query, 2::bigint
		FROM (SELECT DISTINCT date_bin('1 day', taken_at, 'epoch') AS day, queryid FROM %1$I.statement_sample) s
		JOIN %1$I.statement_text USING (queryid) ORDER BY day $q$, old));

	-- Each database has sampled all of them, hence one origin.
	PERFORM haops_update.import_history('databases', '1_0', format($q$
		SELECT * FROM (SELECT lag(taken_at) OVER w AS since, taken_at, datid::bigint, haops_internal.history_member(),
				coalesce(d.datname::text, datid::text),
				(1000 * extract(epoch FROM taken_at - lag(taken_at) OVER w))::bigint,
				blocks_hit - lag(blocks_hit) OVER w, blocks_read - lag(blocks_read) OVER w,
				temp_bytes - lag(temp_bytes) OVER w, temp_files - lag(temp_files) OVER w,
				deadlocks - lag(deadlocks) OVER w, commits - lag(commits) OVER w, rollbacks - lag(rollbacks) OVER w
			FROM %I.health_sample LEFT JOIN pg_database d ON d.oid = datid WHERE taken_at <= to_timestamp(%L)
			WINDOW w AS (PARTITION BY datid, started_at, counted_since ORDER BY taken_at)) s
		WHERE since IS NOT NULL ORDER BY taken_at $q$, old, extract(epoch FROM cutoff)));

	DELETE FROM haops_internal.statement_run;
	DROP VIEW IF EXISTS haops_internal.statement_texts;
	DROP TABLE IF EXISTS haops_internal.statement_last, haops_internal.statement_sample, haops_internal.statement_text,
		haops_internal.health_sample;
	DROP FUNCTION IF EXISTS haops_internal.statement_take(), haops_internal.statement_kept(text),
		haops_internal.health_take(), haops_internal.standby_samples(),
		haops_internal.statement_counters_info(), haops_internal.statement_info_rows(),
		haops_internal.known_blocking_s(bigint, double precision);
END
$$;

-- Whoever was allowed to read the samples may read what replaces them.
INSERT INTO haops_update.privilege
SELECT 'FUNCTION', schema, successor, NULL, '', grantor, is_grantable, 'EXECUTE', place, grantee, granted
FROM haops_update.privilege, unnest('{history, history_member, statement_costs}'::text[]) AS successor
WHERE granted AND (schema, name) = ('haops_internal', 'needs_samples');

-- The history is in files, so a rollback would not undo this.
INSERT INTO haops_update.later_step (name)
SELECT 'haops_update.move_history' WHERE current_setting('haops_update.trial', true) IS DISTINCT FROM 'on';
