-- slowdowns.sql: why a database or a statement was slow; see activity/slowdown.h.

CREATE FUNCTION haops_internal.slowdowns("from" timestamptz, "to" timestamptz, well_at timestamptz DEFAULT 'infinity',
	OUT is_regression boolean, OUT database text, OUT queryid bigint, OUT members text, OUT application text,
	OUT since timestamptz, OUT added_s float8, OUT mean_ms float8, OUT blocks float8, OUT usual_ms float8,
	OUT usual_blocks float8, OUT what text, OUT what_zh text, OUT cause text, OUT cause_zh text, OUT remedy text)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED ROWS 3
AS 'MODULE_PATHNAME', 'ha_api_slowdowns';
COMMENT ON FUNCTION haops_internal.slowdowns IS
'the slowdowns that continue and began after well_at; without that time, those of the busiest parts of the period';

CREATE FUNCTION haops_internal.all_slowdowns("from" timestamptz, "to" timestamptz, well_at timestamptz,
	OUT is_regression boolean, OUT database text, OUT queryid bigint, OUT members text, OUT application text,
	OUT since timestamptz, OUT added_s float8, OUT mean_ms float8, OUT blocks float8, OUT usual_ms float8,
	OUT usual_blocks float8, OUT what text, OUT what_zh text, OUT cause text, OUT cause_zh text, OUT remedy text,
	OUT subject text, OUT may_begin boolean, OUT repair text)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED ROWS 3
AS 'MODULE_PATHNAME', 'ha_api_all_slowdowns';
COMMENT ON FUNCTION haops_internal.all_slowdowns IS 'the same, with those that only keep an alert that they have';

CREATE FUNCTION haops_internal.statement_cause("from" timestamptz, "to" timestamptz, database text, id bigint,
	has_slowed boolean, OUT cause text, OUT cause_zh text, OUT remedy text, OUT old_steps text, OUT new_steps text,
	OUT ddl_id bigint, OUT repair text)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED ROWS 1
AS 'MODULE_PATHNAME', 'ha_api_cause_and_repair';
COMMENT ON FUNCTION haops_internal.statement_cause IS 'why a statement is slow, by its watched runs and its plans';

CREATE FUNCTION haops_internal.likeliest_ddl("from" timestamptz, "to" timestamptz, database text, tables text,
	OUT id bigint, OUT query text, OUT is_of_table boolean)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED ROWS 1
AS 'MODULE_PATHNAME', 'ha_api_likeliest_ddl';
COMMENT ON FUNCTION haops_internal.likeliest_ddl IS
'the DDL of a period that is likeliest to have changed a plan of these tables at its end';

-- The owner of a database chooses its name, so only a plain one is printed. The views of pg_haops show all databases.
CREATE FUNCTION haops_internal.remedy_in(database text, remedy text) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.printable(remedy || CASE WHEN remedy ^@ 'TABLE haops' THEN ';'
		WHEN database ~ E'[\x01-,./:-@[-^`{-\x7f]|^-' THEN '; -- psql -d DBNAME' ELSE '; -- psql -d ' || database END)
	WHERE octet_length(remedy || database) < 235
$$;
COMMENT ON FUNCTION haops_internal.remedy_in IS 'the remedy of a cause as it can be pasted; NULL: it cannot';

GRANT EXECUTE ON FUNCTION haops_internal.slowdowns, haops_internal.all_slowdowns, haops_internal.statement_cause,
	haops_internal.likeliest_ddl, haops_internal.remedy_in TO pg_monitor, haops_operator;
