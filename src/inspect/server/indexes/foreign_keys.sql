-- foreign_keys.sql: foreign keys without an index, and the statements that make one.

CREATE FUNCTION haops_internal.index_serves_key(
	index pg_catalog.pg_index, key_columns smallint[], operators oid[], first_column boolean) RETURNS boolean
LANGUAGE C STABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_index_serves_key';
COMMENT ON FUNCTION haops_internal.index_serves_key(pg_catalog.pg_index, smallint[], oid[], boolean) IS
'whether an index finds the rows of a foreign key, or at least begins with one of its columns';

CREATE FUNCTION haops_internal.rows_estimated(t pg_catalog.pg_class) RETURNS bigint
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT CASE WHEN t.reltuples > 0 THEN t.reltuples::bigint WHEN t.reltuples = 0 THEN live WHEN live = 0 THEN NULL
		WHEN live * 8192 >= haops_internal.index_bytes(t.oid) THEN live END -- else the counters have begun anew
	FROM pg_stat_get_live_tuples(t.oid) AS live
$$;
COMMENT ON FUNCTION haops_internal.rows_estimated(pg_catalog.pg_class) IS
	'estimated rows of a table, from ANALYZE or else from the statistics counters';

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
'estimated size of an index on these columns; errs on the high side';

-- With a name, a statement that is pasted twice builds one index, and can be taken back.
CREATE FUNCTION haops_internal.index_name(namespace oid, of_table name, columns text) RETURNS text
LANGUAGE C STABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_index_name';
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
'an unfinished index on these columns, which a new index would duplicate';

CREATE VIEW haops_internal.unindexed_foreign_keys AS
	-- Keys of partitioned tables without an index of their own, with the keys of their partitions.
	WITH RECURSIVE part AS (
		SELECT k.oid AS root, k.oid FROM pg_catalog.pg_constraint k
		JOIN pg_catalog.pg_partitioned_table t ON t.partrelid = k.conrelid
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
				AND i.indkey::text = pg_catalog.array_to_string(k.conkey, ' ') AND i.indpred IS NULL) AS has_alike,
			haops_internal.unfinished_index(k.conrelid, k.conkey) AS unfinished
		FROM part p
		JOIN pg_catalog.pg_constraint k ON k.oid = p.oid
		JOIN pg_catalog.pg_class t ON t.oid = k.conrelid AND t.relkind = 'r'),
	lacking AS (
		SELECT root, pg_catalog.sum(rows_estimated)::bigint AS rows_estimated,
			pg_catalog.array_agg(oid) FILTER (WHERE NOT has_plain) AS tables,
			pg_catalog.bool_or(has_alike) AS takes_over, pg_catalog.min(unfinished) AS unfinished
		FROM leaf GROUP BY root HAVING pg_catalog.bool_or(lacks)),
	-- The keys are chosen first, because writing their statements takes longer. OFFSET 0 keeps the planner from reading
	-- a whole catalog for one row.
	unserved AS MATERIALIZED (
		SELECT k.oid, k.conname, k.conrelid, k.conkey, k.confrelid, k.confkey, k.conpfeqop
		FROM pg_catalog.pg_constraint k WHERE k.contype = 'f' AND k.conparentid = 0
			-- A key that is not enforced (PostgreSQL 18) needs no index.
			AND (k.convalidated OR coalesce((pg_catalog.to_jsonb(k) ->> 'conenforced')::boolean, true))
			AND NOT EXISTS (
				SELECT FROM pg_catalog.pg_index i WHERE i.indrelid = k.conrelid AND i.indkey[0] = ANY (k.conkey)
					-- A unique one on some of the columns finds one row at most.
					AND haops_internal.index_serves_key(i.*, k.conkey, k.conpfeqop,
						i.indisunique AND (i.indkey::smallint[])[0:i.indnkeyatts - 1] <@ k.conkey) OFFSET 0))
	SELECT n.nspname AS schema, t.relname AS "table", k.conname AS constraint,
		key.columns, rn.nspname AS referenced_schema, r.relname AS referenced_table,
		coalesce(l.rows_estimated, CASE WHEN t.reltuples > 0 THEN t.reltuples::bigint
			ELSE haops_internal.rows_estimated(t.*) END) AS rows_estimated,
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
		END AS drop_statement, u.unfinished IS NOT NULL AS unfinished
	FROM unserved k
	JOIN pg_catalog.pg_class t ON t.oid = k.conrelid
	JOIN pg_catalog.pg_namespace n ON n.oid = t.relnamespace
	JOIN pg_catalog.pg_class r ON r.oid = k.confrelid
	JOIN pg_catalog.pg_namespace rn ON rn.oid = r.relnamespace
	LEFT JOIN lacking l ON l.root = k.oid
	CROSS JOIN LATERAL (
		-- No index of a column serves when it is converted for the comparison.
		SELECT pg_catalog.array_agg(a.attname ORDER BY p.place),
			pg_catalog.string_agg(pg_catalog.quote_ident(a.attname), ', ' ORDER BY p.place),
			pg_catalog.bool_or(w.typtype <> 'p' AND w.typoutput <> y.typoutput -- a domain has that of its base type
				AND (w.typname, y.typoutput::oid) NOT IN (('text', 1047), ('inet', 1427)) -- varchar, cidr
				OR a.attcollation <> 0 AND EXISTS (SELECT FROM pg_catalog.pg_attribute b
					JOIN pg_catalog.pg_collation l ON l.oid = b.attcollation
					WHERE b.attrelid = k.confrelid AND b.attnum = k.confkey[p.place] AND NOT l.collisdeterministic
						AND l.oid <> a.attcollation))
		FROM pg_catalog.unnest(k.conkey) WITH ORDINALITY AS p (attnum, place),
			LATERAL (SELECT attname, atttypid, attcollation FROM pg_catalog.pg_attribute
				WHERE attrelid = k.conrelid AND attnum = p.attnum OFFSET 0) a,
			LATERAL (SELECT typoutput FROM pg_catalog.pg_type WHERE oid = a.atttypid OFFSET 0) y,
			LATERAL (SELECT typname, typtype, typoutput FROM pg_catalog.pg_type WHERE oid = (
				SELECT oprright FROM pg_catalog.pg_operator WHERE oid = k.conpfeqop[p.place]) OFFSET 0) w)
		AS key (columns, names, converted)
	CROSS JOIN LATERAL haops_internal.index_name(t.relnamespace, t.relname, key.names) AS x (name)
	CROSS JOIN LATERAL (
		SELECT coalesce(pg_catalog.min(haops_internal.unfinished_index(i.indrelid, k.conkey)), l.unfinished)
		FROM pg_catalog.pg_index i WHERE i.indrelid = t.oid AND NOT i.indisvalid) AS u (unfinished)
	WHERE t.relpersistence <> 't' AND (t.relkind <> 'p' OR l.root IS NOT NULL)
	ORDER BY rows_estimated DESC NULLS LAST;
COMMENT ON VIEW haops_internal.unindexed_foreign_keys IS 'source of haops.unindexed_foreign_keys';
GRANT SELECT ON haops_internal.unindexed_foreign_keys TO pg_monitor, haops_operator;

CREATE VIEW haops.unindexed_foreign_keys AS
	SELECT schema, "table", "constraint", columns, referenced_schema, referenced_table, rows_estimated,
		referenced_changes, partly_by, create_statement, drop_statement
	FROM haops_internal.unindexed_foreign_keys;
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
'rows deleted in the referenced table since its counters started; updates are not counted, because they search the '
'referencing table only when they change the key';
COMMENT ON COLUMN haops.unindexed_foreign_keys.partly_by IS
'index that begins with one of the columns, which may be enough; with "(invalid)": an unfinished index';
COMMENT ON COLUMN haops.unindexed_foreign_keys.create_statement IS
'statement that creates the missing index; for a partitioned table, several statements to be run one at a time; '
'NULL: no index would be used because the types of the referencing and referenced columns differ, or partly_by '
'names an invalid index';
COMMENT ON COLUMN haops.unindexed_foreign_keys.drop_statement IS
'statement that drops the new index; on a standby its replay waits for long queries on the table, then cancels them;
NULL: it would also drop existing indexes of partitions';

GRANT SELECT ON haops.unindexed_foreign_keys TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.rows_estimated(pg_catalog.pg_class),
	haops_internal.index_name(oid, name, text),
	haops_internal.index_bytes_to_come(oid, name[]), haops_internal.unfinished_index(oid, smallint[]),
	haops_internal.index_serves_key(pg_catalog.pg_index, smallint[], oid[], boolean) TO pg_monitor, haops_operator;
