-- indexes.sql: redundant and invalid indexes.

-- ---- Single indexes ----

CREATE FUNCTION haops_internal.index_bytes(index oid) RETURNS bigint
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_index_bytes';
COMMENT ON FUNCTION haops_internal.index_bytes(oid) IS
'size of an index with its partitions, or of a plain table, read without a lock; NULL: it is gone';

CREATE FUNCTION haops_internal.index_create_statement(index oid) RETURNS text
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_index_create_statement';
COMMENT ON FUNCTION haops_internal.index_create_statement(oid) IS
'statement that creates an index again; NULL: the index is gone, or its table is locked';

-- The index of a partitioned table takes over an invalid one, too, which a step before it has left.
CREATE FUNCTION haops_internal.attaching(statement text) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.briefly(statement || '; DO $a$BEGIN ASSERT NOT EXISTS (SELECT FROM pg_index '
		'WHERE NOT indisvalid AND age(xmin) = 0), ''a step has failed: see haops.invalid_indexes''; END$a$')
$$;
COMMENT ON FUNCTION haops_internal.attaching(text) IS
'the last step of creating a partitioned index, which is rolled back unless the index is valid';
GRANT EXECUTE ON FUNCTION haops_internal.attaching(text) TO pg_monitor, haops_operator;

-- The constants of an expression are read with the rights of whoever runs the statement, and that runs the checks of
-- domains: so it may have no type, function or operator that somebody else can change, and no type made of others.
CREATE FUNCTION haops_internal.index_is_plain(indexes oid[], statements text) RETURNS boolean
LANGUAGE plpgsql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
SET plan_cache_mode = force_generic_plan
AS $$
BEGIN
	RETURN strpos(statements, 'ROW(') = 0 -- its constants take the type of whatever stands beside it
		AND NOT EXISTS (SELECT FROM pg_depend d, LATERAL (
			SELECT t.typowner, t.typnamespace, coalesce(e.typtype, t.typtype) IN ('b', 'e') FROM pg_type t
				LEFT JOIN pg_type e ON e.typarray = t.oid AND e.oid = t.typelem
				WHERE (t.tableoid, t.oid) = (d.refclassid, d.refobjid)
			UNION ALL -- Before PostgreSQL 17 a body may need the search_path of whoever has made the index.
			SELECT p.proowner, p.pronamespace, g.lanname IN ('c', 'internal') OR p.prosqlbody IS NOT NULL
					OR (p.proconfig::text ~ 'search_path=') IS true
					OR current_setting('server_version_num')::integer >= 170000
				FROM pg_proc p JOIN pg_language g ON g.oid = p.prolang
				WHERE (p.tableoid, p.oid) = (d.refclassid, d.refobjid)
			UNION ALL -- These have an operator that can't be given its schema.
			SELECT oprowner, oprnamespace, oprname <> '=' OR statements !~ 'IS DISTINCT FROM|NULLIF[(]|CASE'
				FROM pg_operator WHERE (tableoid, oid) = (d.refclassid, d.refobjid)) AS o (owner, namespace, plain)
			WHERE d.classid = 'pg_class'::regclass AND d.objid = ANY (indexes)
				AND NOT (o.plain AND haops_internal.is_trusted(o.owner, o.namespace)));
END
$$;
COMMENT ON FUNCTION haops_internal.index_is_plain(oid[], text) IS
'whether the statements that create these indexes mean the same in any session, and run no code of others';
GRANT EXECUTE ON FUNCTION haops_internal.index_is_plain(oid[], text) TO pg_monitor, haops_operator;

-- A partitioned index can't be built concurrently, but it takes over those that its partitions have.
-- The text of an expression must mean the same in any session. That of a partition's index can be another than its
-- parent's: they are compared after constants are folded.
CREATE FUNCTION haops_internal.index_undo(index oid) RETURNS text
LANGUAGE sql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
SET datestyle = 'ISO'
SET intervalstyle = 'postgres'
SET extra_float_digits = 3
AS $$
	WITH RECURSIVE whole AS MATERIALIZED (SELECT haops_internal.index_create_statement(index) AS statement),
	part (id) AS (
		SELECT index FROM whole WHERE statement !~ '^[A-Z ]* INDEX CONCURRENTLY '
		UNION ALL SELECT h.inhrelid FROM part JOIN pg_inherits h ON h.inhparent = part.id),
	leaf AS (
		SELECT id, haops_internal.index_create_statement(id) AS creates FROM part
		WHERE (SELECT c.relkind FROM pg_class c WHERE c.oid = id) = 'i')
	SELECT haops_internal.printable(CASE WHEN computes THEN format(copy, 'haops.path', 'search_path')
			|| E';\nSET search_path TO pg_catalog, pg_temp;\n' ELSE '' END
		|| coalesce(l.creates, '')
		|| CASE WHEN l.count = 0 THEN haops_internal.briefly(statement) ELSE haops_internal.attaching(statement) END
		|| concat((SELECT string_agg(format(E';\nCOMMENT ON INDEX %s IS %L', d.objoid::regclass, d.description), '')
				FROM pg_description d WHERE d.classoid = 'pg_class'::regclass AND d.objsubid = 0
					AND d.objoid = ANY (index || ARRAY(SELECT id FROM leaf))),
			(SELECT string_agg(format(E';\nALTER INDEX %s ALTER %s SET STATISTICS %s', attrelid::regclass, attnum,
				attstattarget), '' ORDER BY attrelid <> index) FROM pg_attribute
				WHERE attrelid = ANY (family) AND attstattarget >= 0),
			(SELECT string_agg(format(E';\nALTER TABLE %s CLUSTER ON %I', i.indrelid::regclass, c.relname), '')
				FROM pg_index i, pg_class c WHERE i.indexrelid = ANY (family) AND i.indisclustered
					AND c.oid = indexrelid),
			CASE WHEN computes THEN E';\n' || format(copy, 'search_path', 'haops.path') END,
			(SELECT string_agg(E';\nANALYZE ' || i.indrelid::regclass, '' ORDER BY i.indrelid) FROM pg_index i
				WHERE i.indexrelid = ANY (family) AND i.indexprs IS NOT NULL -- only where there were statistics
					AND (SELECT c.relkind <> 'p' AND c.reltuples > 0 FROM pg_class c WHERE c.oid = i.indrelid))))
	-- RESET would give the path of the database's owner to one who has set his own against it.
	FROM whole, concat('SELECT pg_catalog.set_config(%L, pg_catalog.current_setting(%L, true), false)') AS copy,
		(SELECT count(*), string_agg(creates || E';\n', '' ORDER BY id) AS creates FROM leaf
		HAVING count(*) = count(creates)) l,
		(SELECT array_agg(indexrelid), bool_or(indexprs IS NOT NULL OR indpred IS NOT NULL) FROM pg_index
			WHERE indexrelid = ANY (index || ARRAY(SELECT id FROM leaf))) AS f (family, computes)
	WHERE index = ANY (family) -- its text comes from the newest catalog; of what the snapshot lacks nothing is known
		AND CASE WHEN computes THEN haops_internal.index_is_plain(family, concat(statement, l.creates)) ELSE true END
$$;
COMMENT ON FUNCTION haops_internal.index_undo(oid) IS
'the statements that create an index again without holding up writers, given its own; NULL: a table is locked';
GRANT EXECUTE ON FUNCTION haops_internal.index_undo(oid) TO pg_monitor, haops_operator;

-- Most indexes are simple: one statement creates them again. The views then skip index_undo(), which takes far longer.
CREATE VIEW haops_internal.index_traits AS
	SELECT i.*, c.relname, c.relkind, c.relispartition,
		c.relkind = 'i' AND i.indexprs IS NULL AND i.indpred IS NULL AND NOT i.indisclustered
			AND NOT EXISTS (SELECT FROM pg_catalog.pg_description d WHERE d.objoid = i.indexrelid) AS is_simple
	FROM (SELECT indexrelid, indrelid, indisunique, indisexclusion, indisreplident, indisclustered, indkey, indexprs,
		indpred, indisvalid AND indisready AND indislive AS is_usable FROM pg_catalog.pg_index) i
	JOIN pg_catalog.pg_class c ON c.oid = i.indexrelid;
COMMENT ON VIEW haops_internal.index_traits IS 'what the views of redundant and unused indexes need to know of each';

-- Nothing says which indexes were built since.
CREATE FUNCTION haops_internal.collation_warning() RETURNS text
LANGUAGE sql VOLATILE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT 'index.collation_changed'
	WHERE EXISTS (SELECT FROM pg_database d WHERE CASE WHEN d.datname = current_database()
			THEN d.datcollversion <> pg_database_collation_actual_version(d.oid) END)
		OR EXISTS (SELECT FROM pg_collation c WHERE CASE WHEN c.oid = ANY (ARRAY(
				SELECT DISTINCT refobjid FROM pg_depend WHERE refclassid = 'pg_collation'::regclass))
			AND NOT pg_is_other_temp_schema(c.collnamespace)
			THEN c.collversion <> pg_collation_actual_version(c.oid) END)
$$;
COMMENT ON FUNCTION haops_internal.collation_warning() IS 'code of the reason to drop no index for now, or NULL';

-- ---- Redundant ----

CREATE FUNCTION haops_internal.find_redundant_indexes(
	OUT namespace oid, OUT relation oid, OUT table_name name, OUT index_relation oid, OUT index_name name,
	OUT covering_relation oid, OUT covering_name name, OUT verdict text, OUT why text, OUT bytes bigint,
	OUT drop_statement text, OUT warnings text[])
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED ROWS 1000
AS 'MODULE_PATHNAME', 'ha_api_redundant_indexes';
COMMENT ON FUNCTION haops_internal.find_redundant_indexes() IS 'source of haops.redundant_indexes';

CREATE VIEW haops_internal.redundant_indexes AS
	SELECT n.nspname AS schema, r.table_name AS "table", r.index_name AS index, r.covering_name AS covered_by,
		r.verdict, haops_internal.msg(r.why) AS why, r.bytes,
		haops_internal.briefly(r.drop_statement) AS drop_statement,
		CASE WHEN i.is_simple THEN haops_internal.briefly(haops_internal.index_create_statement(r.index_relation))
			ELSE haops_internal.index_undo(r.index_relation) END AS create_statement,
		nullif(pg_catalog.array_remove(r.warnings || ARRAY[(SELECT haops_internal.collation_warning()),
			CASE WHEN haops_internal.index_bytes(r.covering_relation) > greatest(2 * r.bytes, 8388608)
				THEN 'index.other_larger'
				WHEN r.bytes > 1048576 AND 2 = (SELECT count(DISTINCT indnkeyatts)
					FROM pg_catalog.pg_index WHERE indexrelid IN (index_relation, covering_relation))
				THEN 'index.other_order' END,
			CASE WHEN (SELECT c.relam IN (783, 3580, 4000) FROM pg_catalog.pg_class c -- GiST, BRIN, SP-GiST
					WHERE c.oid = r.covering_relation)
				THEN 'index.other_degraded' END,
			CASE WHEN i.indisunique THEN 'index.on_conflict' END,
			CASE WHEN pg_catalog.pg_is_in_recovery() THEN 'index.standby_behind' END], NULL),
				'{}') AS warnings, r.index_relation, r.covering_relation
	FROM haops_internal.find_redundant_indexes() r
	LEFT JOIN LATERAL (SELECT * FROM haops_internal.index_traits WHERE indexrelid = r.index_relation OFFSET 0) i ON true
	JOIN pg_catalog.pg_namespace n ON n.oid = r.namespace ORDER BY r.bytes DESC NULLS LAST;
COMMENT ON VIEW haops_internal.redundant_indexes IS 'source of haops.redundant_indexes';
GRANT SELECT ON haops_internal.redundant_indexes TO pg_monitor, haops_operator;

CREATE VIEW haops.redundant_indexes AS
	SELECT schema, "table", index, covered_by, verdict, haops_internal.format_message(why) AS why, bytes,
		drop_statement, create_statement, CASE WHEN warnings IS NOT NULL
			THEN ARRAY(SELECT haops_internal.format_message(haops_internal.msg(pg_catalog.unnest(warnings))))
		END AS warnings, index_relation, covering_relation
	FROM haops_internal.redundant_indexes;
COMMENT ON VIEW haops.redundant_indexes IS 'indexes that another index of the same table can replace';
COMMENT ON COLUMN haops.redundant_indexes.schema IS 'schema of the table and its indexes';
COMMENT ON COLUMN haops.redundant_indexes."table" IS 'name of the table';
COMMENT ON COLUMN haops.redundant_indexes.index IS
'index that can be dropped; a partitioned index stands for its partitions';
COMMENT ON COLUMN haops.redundant_indexes.covered_by IS 'index that replaces it, and is not redundant itself';
COMMENT ON COLUMN haops.redundant_indexes.verdict IS
	'redundant; information: whether the index can be dropped depends on the queries, see warnings';
COMMENT ON COLUMN haops.redundant_indexes.why IS 'why the other index replaces it';
COMMENT ON COLUMN haops.redundant_indexes.bytes IS 'size on disk, of all partitions';
COMMENT ON COLUMN haops.redundant_indexes.drop_statement IS 'statement that drops the index';
COMMENT ON COLUMN haops.redundant_indexes.create_statement IS
'statements that recreate the index, to be run one by one; NULL: the table is locked, or the index uses another role''s
type or function (that role should recreate it) or needs a search_path; save pg_get_indexdef() instead';
COMMENT ON COLUMN haops.redundant_indexes.warnings IS 'what to check before you drop the index; NULL: nothing';
COMMENT ON COLUMN haops.redundant_indexes.index_relation IS 'OID of the index';
COMMENT ON COLUMN haops.redundant_indexes.covering_relation IS 'OID of the index that replaces it';

-- ---- Invalid ----

-- REINDEX CONCURRENTLY leaves an index with a special name beside the original one.
CREATE VIEW haops_internal.invalid_indexes AS
	WITH broken AS (
		SELECT i.*, c.relname, c.relkind, c.relnamespace, c.relispartition, i.indisunique AND i.indisready AS enforces,
			pg_catalog.substring(c.relname::text, '^(.*)_cc(?:new|old)\d*$') AS origin,
			pg_catalog.substring(c.relname::text, '_(cc(?:new|old))\d*$') AS suffix
		FROM pg_catalog.pg_index i
		JOIN pg_catalog.pg_class c ON c.oid = i.indexrelid
		WHERE NOT (i.indisvalid AND i.indisready AND i.indislive) AND c.relpersistence <> 't'),
	named AS (
		SELECT b.*, n.nspname, t.relname AS table_name,
			CASE b.relkind WHEN 'I' THEN '' ELSE 'CONCURRENTLY ' END AS concurrently,
			pg_catalog.format('%I.%I', n.nspname, b.relname) AS qualified,
			(SELECT p.phase FROM pg_catalog.pg_stat_progress_create_index p
				WHERE p.index_relid = b.indexrelid AND p.datname = pg_catalog.current_database() LIMIT 1) AS phase,
			EXISTS (SELECT FROM pg_catalog.pg_locks l WHERE l.locktype = 'relation' AND l.granted
				AND l.relation IN (b.indexrelid, b.indrelid)
				AND l.mode IN ('ShareUpdateExclusiveLock', 'ShareLock', 'AccessExclusiveLock')
				AND l.pid NOT IN (SELECT v.pid FROM pg_catalog.pg_stat_progress_vacuum v)
				AND l.pid NOT IN (SELECT v.pid FROM pg_catalog.pg_stat_progress_analyze v)
				AND l.database = (SELECT d.oid FROM pg_catalog.pg_database d
					WHERE d.datname = pg_catalog.current_database())) AS locked,
			CASE WHEN b.suffix IS NOT NULL THEN (
				SELECT o.relname FROM pg_catalog.pg_index i JOIN pg_catalog.pg_class o ON o.oid = i.indexrelid
				WHERE i.indrelid = b.indrelid AND i.indexrelid <> b.indexrelid
					AND (i.indisvalid AND i.indisready AND i.indislive
						OR b.suffix = 'ccnew' AND i.indisready >= b.enforces AND o.relname !~ '_cc(new|old)\d*$')
					AND i.indkey = b.indkey AND i.indclass = b.indclass AND i.indcollation = b.indcollation
					AND i.indoption = b.indoption AND i.indisunique = b.indisunique
					AND (i.indexprs IS NULL) = (b.indexprs IS NULL) AND (i.indpred IS NULL) = (b.indpred IS NULL)
					AND pg_catalog.starts_with(o.relname::text, b.origin)
				ORDER BY o.relname LIMIT 1) END AS twin,
			b.indexprs IS NULL AND b.indpred IS NULL AND EXISTS (SELECT FROM pg_catalog.pg_index i
				WHERE i.indrelid = b.indrelid AND i.indexprs IS NULL AND i.indpred IS NULL
					AND (i.indisvalid OR i.indislive AND i.indexrelid < b.indexrelid AND NOT b.relispartition -- retried
						AND i.indisready >= b.enforces AND i.indexrelid::regclass::text !~ '_cc(new|old)')
					AND i.indkey = b.indkey AND i.indclass = b.indclass AND i.indcollation = b.indcollation
					AND i.indoption = b.indoption AND i.indisunique = b.indisunique
					AND i.indnullsnotdistinct = b.indnullsnotdistinct) AS made_again,
			(SELECT pg_catalog.count(*) FROM pg_catalog.pg_inherits h
				WHERE b.relkind = 'I' AND h.inhparent = b.indrelid AND NOT EXISTS (
					SELECT FROM pg_catalog.pg_inherits x
					JOIN pg_catalog.pg_index p ON p.indexrelid = x.inhrelid
					WHERE x.inhparent = b.indexrelid AND p.indrelid = h.inhrelid AND p.indisvalid)) AS lacking
		FROM broken b
		JOIN pg_catalog.pg_class t ON t.oid = b.indrelid
		JOIN pg_catalog.pg_namespace n ON n.oid = b.relnamespace),
	judged AS (
		SELECT x.*, CASE WHEN x.phase IS NOT NULL THEN 'building'
			WHEN x.relkind = 'I' THEN 'incomplete'
			WHEN x.locked THEN 'in progress'
			WHEN pg_catalog.pg_is_in_recovery() THEN 'unknown'
			WHEN NOT x.indislive THEN 'half dropped'
			WHEN x.twin IS NOT NULL THEN 'leftover'
			ELSE 'failed' END AS state
		FROM named x)
	SELECT j.nspname AS schema, j.table_name AS "table", j.relname AS index, j.state,
		CASE j.state WHEN 'building' THEN haops_internal.msg('index.building', j.phase)
			WHEN 'in progress' THEN haops_internal.msg('index.in_progress')
			WHEN 'unknown' THEN haops_internal.msg('index.unknown_on_standby')
			WHEN 'incomplete' THEN haops_internal.msg_join('; ',
				CASE WHEN j.lacking = 0 THEN haops_internal.msg('index.attach_again')
					ELSE haops_internal.msg('index.not_attached', j.lacking) END,
				haops_internal.msg('remedy.as_owner'))
			WHEN 'half dropped' THEN haops_internal.msg('index.half_dropped')
			WHEN 'leftover' THEN haops_internal.msg(CASE j.suffix
				WHEN 'ccnew' THEN 'index.leftover_new'
				ELSE 'index.leftover_old' END, j.twin)
			ELSE haops_internal.msg_join(', ',
				haops_internal.msg(CASE WHEN j.indisready THEN 'index.failed_ready' ELSE 'index.failed' END),
				CASE WHEN j.indisunique THEN haops_internal.msg('index.duplicates') END) END AS why,
		j.indisready AS costs_writes,
		haops_internal.index_bytes(j.indexrelid) AS bytes,
		CASE WHEN may_drop
			THEN haops_internal.printable(pg_catalog.format('DROP INDEX %s%s', j.concurrently, j.qualified))
			END AS drop_statement,
		CASE WHEN may_rebuild
			THEN haops_internal.printable(pg_catalog.format('REINDEX INDEX %s%s', j.concurrently, j.qualified))
			END AS repair_statement,
		j.indexrelid AS index_relation,
		CASE WHEN may_rebuild THEN 'reindex' WHEN may_drop THEN 'drop_index' END AS repair
	FROM judged j, LATERAL (SELECT j.state = 'failed' AND NOT j.made_again,
		j.state IN ('half dropped', 'leftover', 'failed') AND NOT j.relispartition AND NOT EXISTS (
			SELECT FROM pg_catalog.pg_constraint k WHERE k.conindid = j.indexrelid)) AS m (may_rebuild, may_drop);
COMMENT ON VIEW haops_internal.invalid_indexes IS 'source of haops.invalid_indexes';
GRANT SELECT ON haops_internal.invalid_indexes TO pg_monitor, haops_operator;

CREATE VIEW haops.invalid_indexes AS
	SELECT schema, "table", index, state, haops_internal.format_message(why) COLLATE "C" AS why, costs_writes, bytes,
		drop_statement, repair_statement, index_relation
	FROM haops_internal.invalid_indexes;
COMMENT ON VIEW haops.invalid_indexes IS
'indexes that queries cannot use: being built, failed, left over or incomplete';
COMMENT ON COLUMN haops.invalid_indexes.schema IS 'schema of the table and its indexes';
COMMENT ON COLUMN haops.invalid_indexes."table" IS 'name of the table';
COMMENT ON COLUMN haops.invalid_indexes.index IS 'name of the index';
COMMENT ON COLUMN haops.invalid_indexes.state IS
'building; in progress; failed; leftover (of REINDEX CONCURRENTLY); half dropped; incomplete (a partition has no index:
do not drop it); unknown (on a standby)';
COMMENT ON COLUMN haops.invalid_indexes.why IS 'explanation of the state';
COMMENT ON COLUMN haops.invalid_indexes.costs_writes IS 'whether every write to the table updates the index';
COMMENT ON COLUMN haops.invalid_indexes.bytes IS 'size on disk';
COMMENT ON COLUMN haops.invalid_indexes.drop_statement IS 'statement that drops the index; NULL: do not drop it';
COMMENT ON COLUMN haops.invalid_indexes.repair_statement IS
'statement that makes the index valid; NULL: there is none, or the index is still being built';
COMMENT ON COLUMN haops.invalid_indexes.index_relation IS 'OID of the index';

GRANT SELECT ON haops.redundant_indexes, haops.invalid_indexes TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.index_bytes(oid), haops_internal.index_create_statement(oid),
	haops_internal.find_redundant_indexes(), haops_internal.collation_warning() TO pg_monitor, haops_operator;
