-- What a DBA sees of pg_haops: \df haops.* and \d haops.*. Whatever only pg_haops itself uses is in haops_internal.
SELECT p.oid::regprocedure AS function FROM pg_proc p
WHERE p.pronamespace = 'haops'::regnamespace
ORDER BY p.oid::regprocedure::text COLLATE "C";

SELECT c.relname AS relation, CASE c.relkind WHEN 'v' THEN 'view' WHEN 'r' THEN 'table' WHEN 'S' THEN 'sequence' END
	AS kind
FROM pg_class c
WHERE c.relnamespace = 'haops'::regnamespace AND c.relkind NOT IN ('i', 'c')
ORDER BY c.relkind DESC, c.relname COLLATE "C";

-- Each of them has a description, and so has each of their columns.
SELECT pg_describe_object(o.classid, o.objid, 0) AS undocumented
FROM (SELECT 'pg_class'::regclass AS classid, oid AS objid FROM pg_class
		WHERE relnamespace = 'haops'::regnamespace AND relkind IN ('v', 'r')
	UNION ALL SELECT 'pg_proc'::regclass, oid FROM pg_proc WHERE pronamespace = 'haops'::regnamespace) AS o
WHERE obj_description(o.objid, o.classid::regclass::name) IS NULL
ORDER BY 1;

SELECT c.relname AS relation, a.attname AS undocumented FROM pg_attribute a JOIN pg_class c ON c.oid = a.attrelid
WHERE c.relnamespace = 'haops'::regnamespace AND c.relkind IN ('v', 'r') AND a.attnum > 0 AND NOT a.attisdropped
	AND col_description(c.oid, a.attnum) IS NULL
ORDER BY 1, a.attnum;

-- A function that is not in C has its search_path pinned.
SELECT p.oid::regprocedure AS unpinned FROM pg_proc p JOIN pg_language l ON l.oid = p.prolang
WHERE p.pronamespace IN ('haops'::regnamespace, 'haops_internal'::regnamespace) AND l.lanname <> 'c'
	AND NOT coalesce(p.proconfig @> ARRAY['search_path=pg_catalog, pg_temp'], false)
ORDER BY p.oid::regprocedure::text COLLATE "C";

-- Whoever may call a function can have it compiled under a search_path of his own, by plpgsql_validator(). So the type
-- of each variable names its schema, or is a keyword.
SELECT p.oid::regprocedure AS function, variable[1] AS unqualified
FROM pg_proc p, regexp_matches(p.prosrc, 'DECLARE(.*?)\mBEGIN\M', 'gi') AS block,
	regexp_matches(block[1], '(?:^|;)(?:\s|--[^\n]*\n)*(\w+ [^;]*)', 'g') AS variable
WHERE p.pronamespace IN ('haops'::regnamespace, 'haops_internal'::regnamespace)
	AND variable[1] !~* '^\w+ (constant )?((pg_catalog|haops|haops_internal)[.]|(bigint|integer|boolean)\M)'
ORDER BY p.oid::regprocedure::text COLLATE "C";
