-- indexes.sql: redundant and invalid indexes, and foreign keys without an index.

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
'the last step of a partitioned index, which is taken back unless the index is valid';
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

-- ---- Redundant ----

CREATE FUNCTION haops_internal.find_redundant_indexes(
	OUT namespace oid, OUT relation oid, OUT table_name name, OUT index_relation oid, OUT index_name name,
	OUT covering_relation oid, OUT covering_name name, OUT verdict text, OUT why text, OUT bytes bigint,
	OUT drop_statement text, OUT warnings text[])
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED ROWS 1000
AS 'MODULE_PATHNAME', 'ha_api_redundant_indexes';
COMMENT ON FUNCTION haops_internal.find_redundant_indexes() IS 'source of haops.redundant_indexes';

CREATE VIEW haops.redundant_indexes AS
	SELECT n.nspname AS schema, r.table_name AS "table", r.index_name AS index, r.covering_name AS covered_by,
		r.verdict, r.why, r.bytes, haops_internal.briefly(r.drop_statement) AS drop_statement,
		haops_internal.index_undo(r.index_relation) AS create_statement,
		nullif(pg_catalog.array_remove(r.warnings || ARRAY[
			CASE WHEN haops_internal.index_bytes(r.covering_relation) > greatest(2 * r.bytes, 8388608)
				THEN 'the other index is more than twice as large: queries will read more'
				WHEN r.bytes > 1048576 AND 2 = (SELECT count(DISTINCT indnkeyatts)
					FROM pg_catalog.pg_index WHERE indexrelid IN (index_relation, covering_relation))
				THEN 'the other one has its rows in another order: queries that use this one may read more' END,
			CASE WHEN (SELECT i.indisunique FROM pg_catalog.pg_index i WHERE i.indexrelid = r.index_relation)
				THEN 'an INSERT with ON CONFLICT may fail at that moment' END,
			CASE WHEN pg_catalog.pg_is_in_recovery() THEN 'this standby may be behind: ask the primary' END], NULL),
				'{}') AS warnings, r.index_relation, r.covering_relation
	FROM haops_internal.find_redundant_indexes() r
	JOIN pg_catalog.pg_namespace n ON n.oid = r.namespace ORDER BY r.bytes DESC NULLS LAST;
COMMENT ON VIEW haops.redundant_indexes IS 'indexes that another index of the same table can replace';
COMMENT ON COLUMN haops.redundant_indexes.schema IS 'schema of the table and its indexes';
COMMENT ON COLUMN haops.redundant_indexes."table" IS 'name of the table';
COMMENT ON COLUMN haops.redundant_indexes.index IS
'index that can be dropped; a partitioned index stands for its partitions';
COMMENT ON COLUMN haops.redundant_indexes.covered_by IS 'index that replaces it, and is not redundant itself';
COMMENT ON COLUMN haops.redundant_indexes.verdict IS 'redundant; information: it depends on the queries, see warnings';
COMMENT ON COLUMN haops.redundant_indexes.why IS 'why the other index replaces it';
COMMENT ON COLUMN haops.redundant_indexes.bytes IS 'size on disk, of all partitions';
COMMENT ON COLUMN haops.redundant_indexes.drop_statement IS 'statement that drops the index';
COMMENT ON COLUMN haops.redundant_indexes.create_statement IS
'statements that create the index again, to be run one by one; NULL: its table is locked, or it has a type or function
of another role, who should make it himself, or needs a search_path: keep pg_get_indexdef()';
COMMENT ON COLUMN haops.redundant_indexes.warnings IS 'what to check before you drop the index; NULL: nothing';
COMMENT ON COLUMN haops.redundant_indexes.index_relation IS 'OID of the index';
COMMENT ON COLUMN haops.redundant_indexes.covering_relation IS 'OID of the index that replaces it';

-- ---- Invalid ----

-- REINDEX CONCURRENTLY leaves an index with a special name beside the original one.
CREATE VIEW haops.invalid_indexes AS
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
		CASE j.state WHEN 'building' THEN 'CREATE INDEX or REINDEX is at work: ' || j.phase
			WHEN 'in progress' THEN 'its table is locked, perhaps by CREATE or DROP INDEX CONCURRENTLY'
			WHEN 'unknown' THEN 'being built or left over: only the primary knows'
			WHEN 'incomplete' THEN pg_catalog.format(CASE WHEN j.lacking = 0
				THEN 'all partitions have theirs: ALTER INDEX ... ATTACH PARTITION one of them once more' ELSE
				'%s partitions have no valid index attached: it was created ON ONLY the parent; create them '
				'CONCURRENTLY, and ALTER INDEX ... ATTACH PARTITION each' END
				|| '; log in as the owner for it: his code may run', j.lacking)
			WHEN 'half dropped' THEN 'DROP INDEX CONCURRENTLY did not finish'
			WHEN 'leftover' THEN pg_catalog.format(CASE j.suffix
				WHEN 'ccnew' THEN 'REINDEX CONCURRENTLY failed while it built this; %I is as it was'
				ELSE 'REINDEX CONCURRENTLY did not finish; %I has taken its place' END, j.twin)
			ELSE CASE WHEN j.indisready THEN 'CREATE or DROP'
				ELSE 'CREATE' END || ' INDEX CONCURRENTLY failed' || CASE WHEN j.indisunique THEN
				', perhaps because of duplicates: remove these first' ELSE '' END END AS why,
		j.indisready AS costs_writes,
		haops_internal.index_bytes(j.indexrelid) AS bytes,
		CASE WHEN j.state IN ('half dropped', 'leftover', 'failed') AND NOT j.relispartition AND NOT EXISTS (
				SELECT FROM pg_catalog.pg_constraint k WHERE k.conindid = j.indexrelid)
			THEN haops_internal.printable(pg_catalog.format('DROP INDEX %s%s', j.concurrently, j.qualified))
			END AS drop_statement,
		CASE WHEN j.state = 'failed' AND NOT j.made_again
			THEN haops_internal.printable(pg_catalog.format('REINDEX INDEX %s%s', j.concurrently, j.qualified))
			END AS repair_statement,
		j.indexrelid AS index_relation
	FROM judged j;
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
'statement that makes the index valid; NULL: there is none, or wait';
COMMENT ON COLUMN haops.invalid_indexes.index_relation IS 'OID of the index';

-- ---- Foreign keys ----

CREATE FUNCTION haops_internal.index_serves_key(
	index pg_catalog.pg_index, key_columns smallint[], operators oid[], first_column boolean) RETURNS boolean
LANGUAGE C STABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_index_serves_key';
COMMENT ON FUNCTION haops_internal.index_serves_key(pg_catalog.pg_index, smallint[], oid[], boolean) IS
'whether an index finds the rows of a foreign key, or at least begins with one of its columns';

CREATE FUNCTION haops_internal.rows_estimated(t pg_catalog.pg_class) RETURNS bigint
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$ SELECT CASE WHEN t.reltuples >= 0 THEN t.reltuples::bigint ELSE nullif(pg_stat_get_live_tuples(t.oid), 0) END $$;
COMMENT ON FUNCTION haops_internal.rows_estimated(pg_catalog.pg_class) IS 'by ANALYZE, or else by the counters';

-- An entry has 12 bytes besides its key, up to 7 more for alignment, and 85 % of the file hold them. Where the rows or
-- the width of a column are not known, the index is taken to be as large as the table.
CREATE FUNCTION haops_internal.index_bytes_to_come(of_table oid, columns name[]) RETURNS numeric
LANGUAGE sql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	WITH RECURSIVE tree (oid) AS (
		SELECT of_table UNION ALL
		SELECT c.oid FROM tree t JOIN pg_inherits h ON h.inhparent = t.oid
		JOIN pg_class c ON c.oid = h.inhrelid AND c.relispartition)
	SELECT coalesce(round(sum(haops_internal.index_bytes(c.oid) * coalesce(CASE WHEN c.reltuples > 0
		THEN (19 + k.width) / 0.85 * c.reltuples::numeric / nullif(c.relpages, 0) / current_setting('block_size')::int
		END, 1))), 0)
	FROM tree t JOIN pg_class c ON c.oid = t.oid AND c.relkind IN ('r', 'm')
	JOIN pg_namespace n ON n.oid = c.relnamespace
	CROSS JOIN LATERAL (
		SELECT CASE WHEN count(w.bytes) = cardinality(columns) THEN sum(w.bytes) END
		FROM pg_attribute a, LATERAL (SELECT CASE WHEN a.attlen > 0 THEN a.attlen ELSE (SELECT max(s.avg_width)
			FROM pg_stats s WHERE (s.schemaname, s.tablename, s.attname) = (n.nspname, c.relname, a.attname)) END)
			AS w (bytes)
		WHERE a.attrelid = c.oid AND a.attname = ANY (columns)) AS k (width)
$$;
COMMENT ON FUNCTION haops_internal.index_bytes_to_come(oid, name[]) IS
'how large an index of these columns would be, rather too much than too little';

-- With a name, a statement that is pasted twice builds one index, and can be taken back.
CREATE FUNCTION haops_internal.index_name(namespace oid, of_table name, columns text) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT quote_ident(n.name)
	FROM concat(of_table, '_', replace(replace(columns, ', ', '_'), '"', '')) AS whole,
		substr((repeat('x', 16) || whole)::name::text, 17) AS part, generate_series(0, 99) AS i,
		LATERAL (SELECT part <> whole OR EXISTS ( -- an index of another table could get the same words
			SELECT FROM generate_series(2, length(part)) AS k, LATERAL (SELECT FROM pg_class
				WHERE relname = left(part, k - 1)::name AND relnamespace = namespace AND relkind IN ('r',
					'p') OFFSET 0) c
			WHERE substr(part, k, 1) = '_' AND k > length(of_table) + 1)
			OR EXISTS (SELECT FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid -- a_b, beside a and b
				WHERE c.relname = of_table AND c.relnamespace = namespace AND strpos(columns, a.attname::text) = 0
					AND strpos(replace(replace(columns, ', ', '_'), '"', ''), a.attname::text) > 0))
			AS a (ambiguous),
		concat(part, CASE WHEN ambiguous THEN '_' || to_hex(hashtext(of_table || columns)) END, '_idx', nullif(i, 0))
			AS n (name)
	WHERE NOT EXISTS (SELECT FROM pg_class WHERE relname = n.name::name AND relnamespace = namespace OFFSET 0) LIMIT 1
$$;
COMMENT ON FUNCTION haops_internal.index_name(oid, name, text) IS 'a free name for an index on these columns, quoted';

CREATE FUNCTION haops_internal.unfinished_index(of_table oid, key smallint[]) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT min(c.relname::text) || ' (invalid)' FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid
	WHERE i.indrelid = of_table AND NOT i.indisvalid AND NOT i.indisunique AND i.indpred IS NULL AND c.relam = 403
		AND arraycontains((i.indkey::smallint[])[0:cardinality(key) - 1], key)
$$;
COMMENT ON FUNCTION haops_internal.unfinished_index(oid, smallint[]) IS
'an index on these columns that somebody has begun: beside it a new one would be a duplicate';

CREATE VIEW haops.unindexed_foreign_keys AS
	-- Keys of partitioned tables without an index of their own, with the keys of their partitions.
	WITH RECURSIVE part AS (
		SELECT k.oid AS root, k.oid FROM pg_catalog.pg_constraint k
		JOIN pg_catalog.pg_class t ON t.oid = k.conrelid AND t.relkind = 'p'
		WHERE k.contype = 'f' AND k.conparentid = 0 AND NOT EXISTS (
			SELECT FROM pg_catalog.pg_index i WHERE i.indrelid = k.conrelid
				AND haops_internal.index_serves_key(i.*, k.conkey, k.conpfeqop, false))
		UNION ALL
		SELECT p.root, k.oid FROM part p JOIN pg_catalog.pg_constraint k ON k.conparentid = p.oid
		WHERE k.conrelid NOT IN (SELECT inhrelid FROM pg_catalog.pg_inherits WHERE inhdetachpending)),
	-- The key needs an index if a partition has none. When each has the same plain one, that of the whole table only
	-- attaches them; it would build what is missing while all writers wait.
	leaf AS (
		SELECT p.root, haops_internal.rows_estimated(t.*) AS rows_estimated, t.oid,
			NOT EXISTS (SELECT FROM pg_catalog.pg_index i WHERE i.indrelid = k.conrelid
				AND haops_internal.index_serves_key(i.*, k.conkey, k.conpfeqop, false)) AS lacks,
			EXISTS (SELECT FROM pg_catalog.pg_index i JOIN pg_catalog.pg_class c ON c.oid = i.indexrelid
				WHERE i.indrelid = k.conrelid AND i.indkey::text = pg_catalog.array_to_string(k.conkey, ' ')
					AND i.indisvalid AND NOT i.indisunique AND i.indpred IS NULL -- DESC is attached, too
					AND c.relam = 403 AND (NOT c.relispartition OR (SELECT r.indisvalid FROM pg_catalog.pg_index r
						WHERE r.indexrelid = pg_catalog.pg_partition_root(c.oid)))
					AND NOT EXISTS (SELECT FROM pg_catalog.pg_opclass o
						WHERE o.oid = ANY (i.indclass) AND NOT o.opcdefault)
					AND haops_internal.index_serves_key(i.*, k.conkey, k.conpfeqop, false)) AS has_plain,
			EXISTS (SELECT FROM pg_catalog.pg_index i WHERE i.indrelid = k.conrelid
				AND i.indkey::text = pg_catalog.array_to_string(k.conkey, ' ')) AS has_alike,
			haops_internal.unfinished_index(k.conrelid, k.conkey) AS unfinished
		FROM part p
		JOIN pg_catalog.pg_constraint k ON k.oid = p.oid
		JOIN pg_catalog.pg_class t ON t.oid = k.conrelid AND t.relkind = 'r'),
	lacking AS (
		SELECT root, pg_catalog.sum(rows_estimated)::bigint AS rows_estimated,
			pg_catalog.array_agg(oid) FILTER (WHERE NOT has_plain) AS tables,
			pg_catalog.bool_or(has_alike) AS takes_over, pg_catalog.min(unfinished) AS unfinished
		FROM leaf GROUP BY root HAVING pg_catalog.bool_or(lacks))
	SELECT n.nspname AS schema, t.relname AS "table", k.conname AS constraint,
		(SELECT pg_catalog.array_agg(a.attname ORDER BY p.place) FROM pg_catalog.unnest(k.conkey)
			WITH ORDINALITY AS p (attnum, place)
			JOIN pg_catalog.pg_attribute a ON a.attrelid = k.conrelid AND a.attnum = p.attnum) AS columns,
		rn.nspname AS referenced_schema, r.relname AS referenced_table,
		coalesce(l.rows_estimated, haops_internal.rows_estimated(t.*)) AS rows_estimated,
		pg_catalog.pg_stat_get_tuples_deleted(r.oid) + CASE WHEN r.relkind <> 'p' THEN 0 ELSE (
			WITH RECURSIVE tree (oid) AS (
				SELECT r.oid
				UNION ALL SELECT h.inhrelid FROM tree JOIN pg_catalog.pg_inherits h ON h.inhparent = tree.oid)
			SELECT pg_catalog.sum(pg_catalog.pg_stat_get_tuples_deleted(tree.oid))::bigint FROM tree)
			END AS referenced_changes,
		coalesce(u.unfinished, (SELECT pg_catalog.min(c.relname::text) FROM pg_catalog.pg_index i
			JOIN pg_catalog.pg_class c ON c.oid = i.indexrelid
			WHERE i.indrelid = k.conrelid AND i.indkey[0] = ANY (k.conkey)
				AND haops_internal.index_serves_key(i.*, k.conkey, k.conpfeqop, true)))
			AS partly_by,
		haops_internal.printable(CASE WHEN key.converted OR u.unfinished IS NOT NULL THEN NULL WHEN t.relkind <> 'p'
			THEN pg_catalog.format('CREATE INDEX CONCURRENTLY %s ON %I.%I (%s)', x.name, n.nspname, t.relname,
				key.names)
			ELSE (SELECT pg_catalog.string_agg(pg_catalog.format(E'CREATE INDEX CONCURRENTLY %s ON %s.%I (%s);\n',
						haops_internal.index_name(p.relnamespace, p.relname, key.names), p.relnamespace::regnamespace,
						p.relname, key.names), '' ORDER BY p.relname)
				FROM pg_catalog.pg_class p WHERE p.oid = ANY (l.tables)) || haops_internal.attaching(
					pg_catalog.format('CREATE INDEX %s ON %I.%I (%s)', x.name, n.nspname, t.relname, key.names))
			END) AS create_statement,
		CASE WHEN NOT key.converted AND u.unfinished IS NULL AND l.takes_over IS NOT true
			THEN haops_internal.briefly(pg_catalog.format('DROP INDEX %s%I.%s',
				CASE WHEN t.relkind <> 'p' THEN 'CONCURRENTLY ' END, n.nspname, x.name))
		END AS drop_statement
	FROM pg_catalog.pg_constraint k
	JOIN pg_catalog.pg_class t ON t.oid = k.conrelid
	JOIN pg_catalog.pg_namespace n ON n.oid = t.relnamespace
	JOIN pg_catalog.pg_class r ON r.oid = k.confrelid
	JOIN pg_catalog.pg_namespace rn ON rn.oid = r.relnamespace
	LEFT JOIN lacking l ON l.root = k.oid
	CROSS JOIN LATERAL (
		-- No index of a column serves when it is converted for the comparison.
		SELECT pg_catalog.string_agg(pg_catalog.quote_ident(a.attname), ', ' ORDER BY p.place),
			pg_catalog.bool_or(w.typtype <> 'p' AND w.typoutput <> y.typoutput -- a domain has that of its base type
				AND (w.typname, y.typoutput::oid) NOT IN (('text', 1047), ('inet', 1427)) -- varchar, cidr
				OR EXISTS (SELECT FROM pg_catalog.pg_attribute b JOIN pg_catalog.pg_collation l ON l.oid =
					b.attcollation
					WHERE b.attrelid = k.confrelid AND b.attnum = k.confkey[p.place] AND NOT l.collisdeterministic
						AND l.oid <> a.attcollation))
		FROM pg_catalog.unnest(k.conkey) WITH ORDINALITY AS p (attnum, place)
		JOIN pg_catalog.pg_attribute a ON a.attrelid = k.conrelid AND a.attnum = p.attnum
		JOIN pg_catalog.pg_type y ON y.oid = a.atttypid
		JOIN pg_catalog.pg_operator o ON o.oid = k.conpfeqop[p.place]
		JOIN pg_catalog.pg_type w ON w.oid = o.oprright) AS key (names, converted)
	CROSS JOIN LATERAL haops_internal.index_name(t.relnamespace, t.relname, key.names) AS x (name)
	CROSS JOIN LATERAL coalesce(haops_internal.unfinished_index(t.oid, k.conkey), l.unfinished) AS u (unfinished)
	WHERE k.contype = 'f' AND k.conparentid = 0 AND t.relpersistence <> 't'
		-- A key that is not enforced (PostgreSQL 18) needs no index.
		AND (k.convalidated OR coalesce((pg_catalog.to_jsonb(k) ->> 'conenforced')::boolean, true))
		AND NOT EXISTS (
			SELECT FROM pg_catalog.pg_index i WHERE i.indrelid = k.conrelid AND i.indkey[0] = ANY (k.conkey)
				-- A unique one on some of the columns finds one row at most.
				AND haops_internal.index_serves_key(i.*, k.conkey, k.conpfeqop,
					i.indisunique AND (i.indkey::smallint[])[0:i.indnkeyatts - 1] <@ k.conkey))
		AND (t.relkind <> 'p' OR l.root IS NOT NULL)
	ORDER BY rows_estimated DESC NULLS LAST;
COMMENT ON VIEW haops.unindexed_foreign_keys IS 'foreign keys without an index on the referencing columns';
COMMENT ON COLUMN haops.unindexed_foreign_keys.schema IS 'schema of the referencing table';
COMMENT ON COLUMN haops.unindexed_foreign_keys."table" IS 'referencing table';
COMMENT ON COLUMN haops.unindexed_foreign_keys.constraint IS 'name of the foreign key';
COMMENT ON COLUMN haops.unindexed_foreign_keys.columns IS 'columns of the referencing table';
COMMENT ON COLUMN haops.unindexed_foreign_keys.referenced_schema IS 'schema of the referenced table';
COMMENT ON COLUMN haops.unindexed_foreign_keys.referenced_table IS 'referenced table';
COMMENT ON COLUMN haops.unindexed_foreign_keys.rows_estimated IS
'estimated rows of the referencing table, with its partitions; NULL: not known';
COMMENT ON COLUMN haops.unindexed_foreign_keys.referenced_changes IS
'rows deleted in the referenced table since its counters started; an update looks for rows only when it changes the
key';
COMMENT ON COLUMN haops.unindexed_foreign_keys.partly_by IS
'index that begins with one of the columns, which may be enough; with "(invalid)": one that is yet to be finished';
COMMENT ON COLUMN haops.unindexed_foreign_keys.create_statement IS
'statement that creates the missing index; for a partitioned table several, to be run one after the other;
NULL: the types of the two sides differ, so that none would serve; or partly_by names an invalid one';
COMMENT ON COLUMN haops.unindexed_foreign_keys.drop_statement IS
'statement that takes that back; on a standby its replay waits for long queries on the table, and then cancels them;
NULL: it would drop indexes that partitions have today, too';

GRANT SELECT ON haops.invalid_indexes, haops.unindexed_foreign_keys TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.index_bytes(oid), haops_internal.index_create_statement(oid),
	haops_internal.rows_estimated(pg_catalog.pg_class), haops_internal.index_name(oid, name, text),
	haops_internal.index_bytes_to_come(oid, name[]), haops_internal.unfinished_index(oid, smallint[]),
	haops_internal.index_serves_key(pg_catalog.pg_index, smallint[], oid[], boolean) TO pg_monitor, haops_operator;
GRANT SELECT ON haops.redundant_indexes TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.find_redundant_indexes() TO pg_monitor, haops_operator;
