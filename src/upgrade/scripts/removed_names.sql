-- removed_names.sql: the objects of this database that use a name of removed_names.txt, which is $1.
WITH line AS (
	SELECT split_part(line, ' ', 1) AS kind, string_to_array(split_part(line, ' ', 2), '.') AS path
	FROM string_to_table($1, E'\n') AS line),
own AS (
	SELECT d.classid, d.objid FROM pg_depend d JOIN pg_extension e ON (e.tableoid, e.oid) = (d.refclassid, d.refobjid)
	WHERE e.extname = 'pg_haops' AND d.deptype = 'e'),
removed AS (
	SELECT l.kind, l.path, own.*, coalesce(a.attnum, 0) AS attnum
	FROM own CROSS JOIN pg_identify_object_as_address(own.classid, own.objid, 0) AS o
	JOIN line l ON l.kind IN ('view', 'function', 'column') AND l.path[1:2] = o.object_names
	LEFT JOIN pg_attribute a ON (a.attrelid, a.attname) = (own.objid, l.path[3])
	WHERE l.kind <> 'column' OR a.attnum IS NOT NULL),
used AS (
	SELECT coalesce(c.tableoid, d.classid) AS classid, coalesce(c.oid, d.objid) AS objid,
		array_to_string(r.path, '.') AS name
	FROM removed r JOIN pg_depend d ON (d.refclassid, d.refobjid, d.refobjsubid) = (r.classid, r.objid, r.attnum)
	LEFT JOIN pg_rewrite w ON (w.tableoid, w.oid, w.ev_type) = (d.classid, d.objid, '1')
	LEFT JOIN pg_class c ON c.oid = w.ev_class
	WHERE d.deptype = 'n'
		-- The first 1.0 release has a table in the place of a removed view, with constraints of its own.
		AND NOT EXISTS (
			SELECT FROM pg_constraint k WHERE (k.tableoid, k.oid, k.conrelid) = (d.classid, d.objid, r.objid)))
SELECT format('%s uses %s', pg_describe_object(classid, objid, 0), string_agg(DISTINCT name, ', '))
FROM used WHERE (classid, objid) NOT IN (TABLE own) GROUP BY classid, objid ORDER BY 1
