-- sequences.sql: how much of each sequence is used. The view waits for no lock; its C stands in sequences.c.

CREATE FUNCTION haops_internal.sequence_value(sequence oid, OUT last_value bigint, OUT reason text)
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_sequence_value';
COMMENT ON FUNCTION haops_internal.sequence_value(oid) IS
'last value of a sequence; NULL with the code of a message if there is none, or if the sequence is locked';

CREATE FUNCTION haops_internal.column_in_children(parent oid, parent_attnum integer,
	OUT child oid, OUT child_attnum integer)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL SAFE ROWS 1 COST 1
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $$
	WITH RECURSIVE tree (oid) AS (
		SELECT inhrelid FROM pg_inherits WHERE inhparent = parent
		UNION SELECT unnest(ARRAY(SELECT inhrelid FROM pg_inherits WHERE inhparent = t.oid)) FROM tree t
		WHERE (SELECT c.relhassubclass FROM pg_class c WHERE c.oid = t.oid))
	SELECT t.oid, (SELECT attnum FROM pg_attribute WHERE attrelid = t.oid
		AND attname = (SELECT attname FROM pg_attribute WHERE (attrelid, attnum) = (parent, parent_attnum)))
	FROM tree t WHERE (SELECT c.relhastriggers AND c.relpersistence <> 't' FROM pg_class c WHERE c.oid = t.oid)
$$;
COMMENT ON FUNCTION haops_internal.column_in_children(oid, integer) IS
'a column in those partitions and children of its table that a foreign key may reference';
GRANT EXECUTE ON FUNCTION haops_internal.column_in_children(oid, integer) TO pg_monitor, haops_operator;

CREATE FUNCTION haops_internal.key_follows_sequence(index oid, sequence oid) RETURNS boolean
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_key_follows_sequence';
COMMENT ON FUNCTION haops_internal.key_follows_sequence(oid, oid) IS
'whether a primary key has a value near the last one of a sequence';

-- Where no key shows whom the sequence feeds, an integer key without a default may be the one.
CREATE FUNCTION haops_internal.integer_key_of(sequence oid, OUT relid oid, OUT attnum smallint, OUT is_found boolean)
RETURNS SETOF record
LANGUAGE sql VOLATILE STRICT PARALLEL RESTRICTED ROWS 1
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $$
	WITH key AS MATERIALIZED (
		SELECT i.indrelid, a.attnum, a.attlen = 4 AS is_integer,
			haops_internal.key_follows_sequence(i.indexrelid, $1) AS follows
		FROM pg_index i JOIN pg_attribute a ON (a.attrelid, a.attnum) = (i.indrelid, i.indkey[0])
		JOIN pg_type y ON y.oid = a.atttypid AND y.typoutput IN ('int4out'::regproc, 'int8out'::regproc)
		JOIN pg_class t ON t.oid = i.indrelid AND t.relpersistence = 'p'
			AND t.relnamespace::regnamespace::text NOT IN ('haops', 'haops_internal')
		WHERE i.indisprimary AND a.attidentity = '' AND NOT EXISTS (SELECT FROM pg_attrdef ad
			JOIN pg_depend d ON (d.classid, d.objid) = (ad.tableoid, ad.oid)
			JOIN pg_sequence s ON (d.refclassid, d.refobjid) = (t.tableoid, s.seqrelid)
			WHERE (ad.adrelid, ad.adnum) = (a.attrelid, a.attnum)))
	SELECT indrelid, attnum, true FROM key WHERE is_integer AND follows
	UNION ALL
	SELECT NULL, NULL, false FROM key HAVING bool_or(is_integer) AND NOT bool_or(follows)
$$;
COMMENT ON FUNCTION haops_internal.integer_key_of(oid) IS
'the integer keys that the application fills from a sequence; one row of NULL if that is in doubt';
GRANT EXECUTE ON FUNCTION haops_internal.key_follows_sequence(oid, oid), haops_internal.integer_key_of(oid)
	TO pg_monitor, haops_operator;

CREATE VIEW haops_internal.sequences AS
	SELECT n.nspname AS schema, c.relname AS "sequence", c.oid AS relation,
		CASE WHEN a.attnum IS NOT NULL THEN format('%I.%I.%I', tn.nspname, t.relname, a.attname) END AS "column",
		v.last_value, l.largest AS "limit", s.seqincrement AS increment, s.seqcycle AS cycles,
		CASE WHEN s.seqcycle AND l.largest = CASE WHEN s.seqincrement > 0 THEN s.seqmax ELSE s.seqmin END
				OR v.last_value IS NULL OR o.retired THEN NULL
			WHEN sign(l.largest::numeric - l.start) = -sign(s.seqincrement::numeric) THEN 100 -- it begins beyond it
			WHEN r.restarted AND v.last_value < l.start THEN 100 -- below what its column takes
			ELSE round(100 * (v.last_value::numeric - l.start) / nullif(l.largest::numeric - l.start, 0), 2)
		END AS percent,
		CASE WHEN v.last_value IS NULL THEN haops_internal.msg(v.reason)
			WHEN s.seqcycle AND l.largest = CASE WHEN s.seqincrement > 0 THEN s.seqmax ELSE s.seqmin END
				THEN CASE WHEN EXISTS (SELECT FROM pg_catalog.pg_index i WHERE i.indrelid = a.attrelid AND i.indisunique
					AND i.indnkeyatts = 1 AND i.indkey[0] = a.attnum AND i.indpred IS NULL)
					THEN haops_internal.msg('sequence.cycles_unique') ELSE haops_internal.msg('sequence.cycles') END
			WHEN o.retired THEN haops_internal.msg('sequence.retired')
			WHEN NOT k.is_found THEN haops_internal.msg('sequence.unknown_column')
			WHEN r.restarted THEN haops_internal.msg('sequence.restarted')
			WHEN s.seqincrement > 0 AND s.seqstart < -30000 AND v.last_value BETWEEN s.seqstart / 4 AND 0
				THEN haops_internal.msg('sequence.nears_zero')
			WHEN l.largest <> CASE WHEN s.seqincrement > 0 THEN s.seqmax ELSE s.seqmin END
				THEN haops_internal.msg_join('; ', haops_internal.msg('sequence.narrow_column'),
					CASE WHEN a.atthasdef AND used.fed
					AND a.attrelid <> (SELECT min(d.refobjid) FROM pg_catalog.pg_depend d
						WHERE (d.classid, d.objid, d.refclassid, d.deptype) = (c.tableoid, c.oid, c.tableoid, 'a'))
					THEN haops_internal.msg('sequence.other_table') END)
			WHEN 20 IN (a.atttypid, (SELECT t.typbasetype FROM pg_catalog.pg_type t WHERE t.oid = a.atttypid))
				AND (s.seqtypid <> 20 OR s.seqincrement > 0 AND s.seqmax < 9223372036854775807)
				THEN haops_internal.msg('sequence.narrow_sequence') END AS note
	FROM pg_catalog.pg_sequence s
	JOIN pg_catalog.pg_class c ON c.oid = s.seqrelid
		AND (c.relpersistence <> 't' OR c.relnamespace = pg_catalog.pg_my_temp_schema())
	JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace AND n.nspname NOT IN ('haops', 'haops_internal')
	LEFT JOIN LATERAL (WITH RECURSIVE feeds AS (
		SELECT d.refobjid AS relid, d.refobjsubid AS attnum
		FROM pg_catalog.pg_depend d
		WHERE d.classid = 'pg_catalog.pg_class'::regclass AND d.objid = c.oid AND d.deptype IN ('a', 'i')
			AND d.refclassid = 'pg_catalog.pg_class'::regclass AND d.refobjsubid > 0
			AND (d.deptype = 'i' OR NOT EXISTS (SELECT FROM pg_catalog.pg_depend x -- else defaults say whom it feeds
				JOIN pg_catalog.pg_attrdef ad ON (ad.tableoid, ad.oid) = (x.classid, x.objid)
				WHERE (x.refclassid, x.refobjid) = (c.tableoid, c.oid) AND ad.adrelid = d.refobjid
				HAVING bool_and(ad.adnum <> d.refobjsubid) OFFSET 0))
		UNION
		SELECT ad.adrelid, ad.adnum
		FROM pg_catalog.pg_depend d
		JOIN pg_catalog.pg_attrdef ad ON ad.oid = d.objid
		JOIN pg_catalog.pg_class t ON t.oid = ad.adrelid AND t.relpersistence <> 't' -- anybody can make one
		WHERE d.classid = 'pg_catalog.pg_attrdef'::regclass AND d.refclassid = 'pg_catalog.pg_class'::regclass
			AND d.refobjid = c.oid AND CASE WHEN pg_catalog.pg_column_size(ad.adbin) < 8000 THEN
				ad.adbin::text ~ ':funcid 1574 ' AND ad.adbin::text !~ 'OPEXPR' -- plain nextval
				AND ad.adbin::text !~ ':funcid (?!1574 )[0-9]+ [^{]*:funcformat 0 ' END -- and no call but casts
			AND NOT EXISTS (SELECT FROM pg_catalog.pg_inherits h		-- its parent stands for it
				JOIN pg_catalog.pg_attrdef pd ON pd.adrelid = h.inhparent
				WHERE h.inhrelid = ad.adrelid AND pg_catalog.strpos(pd.adbin::text, ':funcid 1574 ') > 0
					AND c.oid IN (SELECT x.refobjid FROM pg_catalog.pg_depend x
						WHERE x.classid = d.classid AND x.objid = pd.oid OFFSET 0))
		UNION
		SELECT u.objid, u.objsubid -- by the default of a domain; OFFSET 0 makes that lookups, whatever statistics say
		FROM (SELECT objid FROM pg_catalog.pg_depend WHERE (refclassid, refobjid) = (c.tableoid, c.oid)
			AND classid = 'pg_catalog.pg_type'::regclass OFFSET 0) d
		CROSS JOIN LATERAL (SELECT u.objid, u.objsubid FROM pg_catalog.pg_type y
			JOIN pg_catalog.pg_depend u ON (u.refclassid, u.refobjid, u.classid) = (y.tableoid, y.oid, c.tableoid)
			JOIN pg_catalog.pg_class t ON t.oid = u.objid AND t.relkind IN ('r', 'p') AND NOT t.relispartition
				AND t.relpersistence <> 't'
			JOIN pg_catalog.pg_attribute a ON (a.attrelid, a.attnum) = (u.objid, u.objsubid) AND NOT a.atthasdef
			WHERE y.oid = d.objid AND y.typdefault ~ '^nextval[(][^(]*[)]$' OFFSET 0) u),
		refers (relid, attnum, keys, ends_first) AS ( -- a narrower column that references it, up to three keys away
		SELECT relid, attnum, 0, true FROM feeds
		UNION ALL
		SELECT child, child_attnum, 0, false FROM feeds, haops_internal.column_in_children(
			(SELECT oid FROM pg_catalog.pg_class WHERE oid = relid AND relhassubclass), attnum)
		UNION
		SELECT k.conrelid, k.conkey[i], f.keys + 1,
			(SELECT attlen & 255 FROM pg_catalog.pg_attribute WHERE (attrelid, attnum) = (k.conrelid, k.conkey[i]))
			< (SELECT attlen & 255 FROM pg_catalog.pg_attribute WHERE (attrelid, attnum) = (f.relid, k.confkey[i]))
		FROM refers f, LATERAL ( -- the length -1 of numeric counts as the greatest
			SELECT k.* FROM pg_catalog.pg_depend r
			JOIN pg_catalog.pg_constraint k ON r.classid = 'pg_catalog.pg_constraint'::regclass AND k.oid = r.objid
			WHERE (r.refclassid, r.refobjid, r.refobjsubid) = (c.tableoid, f.relid, f.attnum) OFFSET 0) k,
			pg_catalog.array_position(k.confkey, f.attnum::smallint) AS i
		WHERE k.confrelid = f.relid AND k.conparentid = 0 AND i IS NOT NULL AND f.keys < 3)
		SELECT relid, attnum, min(keys) = 0 AS fed FROM refers WHERE ends_first GROUP BY 1, 2
		) AS used ON true
	CROSS JOIN LATERAL haops_internal.sequence_value(c.oid) AS v
	LEFT JOIN LATERAL haops_internal.integer_key_of(CASE WHEN used.relid IS NULL AND s.seqmax > 2147483647
		AND s.seqincrement > 0 AND v.last_value BETWEEN 1610612736 AND 2200000000 -- from 75 % of integer to its end
		THEN c.oid END) AS k ON true
	LEFT JOIN pg_catalog.pg_attribute a ON a.attrelid = coalesce(used.relid, k.relid)
		AND a.attnum = coalesce(used.attnum, k.attnum) AND NOT a.attisdropped
	LEFT JOIN pg_catalog.pg_class t ON t.oid = a.attrelid
	LEFT JOIN pg_catalog.pg_namespace tn ON tn.oid = t.relnamespace
	LEFT JOIN LATERAL ( -- a domain has the output function of its base type: int2out, int4out, numeric_out
		SELECT CASE y.typoutput::oid WHEN 39 THEN 32767 WHEN 43 THEN 2147483647
			WHEN 1702 THEN CASE WHEN m > 0 AND (m >> 16) - (m & 2047) BETWEEN 1 AND 18
				THEN (10::numeric ^ ((m >> 16) - (m & 2047)))::bigint - 1 END END AS most
		FROM pg_catalog.pg_type y, LATERAL (SELECT greatest(a.atttypmod, y.typtypmod) - 4) AS p (m)
			WHERE y.oid = coalesce(a.atttypid, CASE WHEN NOT k.is_found THEN 'integer'::regtype END)) AS w ON true
	CROSS JOIN LATERAL ( -- OWNED BY is all that is left of it; a default that calls a function may still use it
		SELECT CASE WHEN v.last_value IS NULL OR a.attnum IS NULL OR EXISTS (SELECT FROM pg_catalog.pg_depend d
				WHERE (d.refclassid, d.refobjid) = (c.tableoid, c.oid) AND NOT EXISTS (
					SELECT FROM pg_catalog.pg_attrdef x
					JOIN pg_catalog.pg_class y ON y.oid = x.adrelid AND y.relpersistence = 't'
					WHERE (x.tableoid, x.oid) = (d.classid, d.objid)
					UNION ALL SELECT FROM pg_catalog.pg_rewrite x
					JOIN pg_catalog.pg_class y ON y.oid = x.ev_class AND y.relpersistence = 't'
					WHERE (x.tableoid, x.oid) = (d.classid, d.objid) OFFSET 0)) THEN false
			WHEN a.attidentity <> '' OR a.atttypid = 'pg_catalog.uuid'::regtype THEN NOT EXISTS (
				SELECT FROM pg_catalog.pg_depend d WHERE (d.classid, d.objid) = (c.tableoid, c.oid)
					AND (d.deptype = 'i' OR d.deptype = 'a' AND (d.refobjid, d.refobjsubid) <> (a.attrelid, a.attnum)))
			ELSE EXISTS (SELECT FROM pg_catalog.pg_attrdef ad WHERE (ad.adrelid, ad.adnum) = (a.attrelid, a.attnum)
				AND pg_catalog.strpos(ad.adbin::text, ':funcid 1574 ') > 0 -- by a name in a text it may be this one
				AND ad.adbin::text !~ ':funcid 1574 [^{]*[{](?!CONST)')
				AND EXISTS (SELECT FROM pg_catalog.pg_depend d
				WHERE (d.classid, d.objid, d.deptype, d.refobjid, d.refobjsubid)
					= (c.tableoid, c.oid, 'a', a.attrelid, a.attnum)) END) AS o (retired)
	CROSS JOIN LATERAL ( -- the usual first aid for one that is used up: it goes on from the most negative value
		SELECT (s.seqincrement > 0 AND s.seqstart > 0 AND v.last_value < 0 AND NOT s.seqcycle) IS TRUE) AS r (restarted)
	CROSS JOIN LATERAL (
		SELECT CASE WHEN r.restarted THEN greatest(s.seqmin, -w.most - 1)
				WHEN v.last_value BETWEEN s.seqstart AND s.seqmax AND s.seqincrement > 0 -- a range of its own
					AND s.seqmax NOT IN (32767, 2147483647, 9223372036854775807) AND (w.most < s.seqmax) IS NOT TRUE
					OR v.last_value <= s.seqstart AND s.seqincrement < 0 AND (-w.most - 1 > s.seqmin) IS NOT TRUE
					AND s.seqmin NOT IN (-32768, -2147483648, -9223372036854775808) THEN s.seqstart
				WHEN s.seqincrement > 0 THEN greatest(s.seqmin, least(s.seqstart, 0))
				ELSE least(s.seqmax, greatest(s.seqstart, 0)) END AS start,
			CASE WHEN r.restarted THEN s.seqstart - 1
				WHEN s.seqincrement > 0 THEN least(s.seqmax, w.most)
				ELSE greatest(s.seqmin, -w.most - 1)
			END AS largest) AS l
	ORDER BY percent DESC NULLS LAST;
COMMENT ON VIEW haops_internal.sequences IS 'source of haops.sequences';
GRANT SELECT ON haops_internal.sequences TO pg_monitor, haops_operator;

CREATE VIEW haops.sequences AS
	SELECT schema, sequence, relation, "column", last_value, "limit", increment, cycles, percent,
		haops_internal.format_message(note) AS note
	FROM haops_internal.sequences;
COMMENT ON VIEW haops.sequences IS 'how much of each sequence is used, with respect to the type of its column';
COMMENT ON COLUMN haops.sequences.schema IS 'schema of the sequence';
COMMENT ON COLUMN haops.sequences."sequence" IS 'name of the sequence';
COMMENT ON COLUMN haops.sequences.relation IS 'OID of the sequence';
COMMENT ON COLUMN haops.sequences."column" IS 'column that takes its values from the sequence; NULL: not known';
COMMENT ON COLUMN haops.sequences.last_value IS 'last value returned; NULL: see note';
COMMENT ON COLUMN haops.sequences."limit" IS 'last possible value of the sequence or the column';
COMMENT ON COLUMN haops.sequences.increment IS 'difference between two values';
COMMENT ON COLUMN haops.sequences.cycles IS 'whether the sequence starts again at its end';
COMMENT ON COLUMN haops.sequences.percent IS
'percentage of the values used, counted from the start value if the sequence has a custom limit; NULL: the sequence '
'cycles, was never used, or no longer supplies its column';
COMMENT ON COLUMN haops.sequences.note IS 'additional information';

GRANT SELECT ON haops.sequences TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.sequence_value(oid) TO pg_monitor, haops_operator;
