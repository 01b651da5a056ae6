-- The export worker runs this query on the catalog from before a commit. $1 and $2 have the tables and the numbers of
-- the columns that the commit has dropped. Each row has an object that went with them, or a statement for the loader,
-- or both. A late statement follows the values. An object without a statement comes back with another one.
-- PostgreSQL keeps the options whose names begin with pg_ by itself.
WITH RECURSIVE gone AS (
  SELECT a.*, format('ALTER TABLE ONLY %s ALTER %I', attrelid::regclass, attname) AS alteration
  FROM unnest($1, $2) d (id, number) JOIN pg_attribute a ON attrelid = id AND attnum = number
), dependent AS (
  SELECT classid, objid FROM pg_depend JOIN gone ON refobjid = attrelid AND refobjsubid = attnum
  WHERE refclassid = 'pg_class'::regclass AND objsubid = 0
  UNION
  SELECT d.classid, d.objid FROM pg_depend d JOIN dependent p ON d.refclassid = p.classid AND d.refobjid = p.objid
  WHERE d.objsubid = 0
), piece (stage, place, object, relation, index, statement) AS (
  SELECT 1, attnum::integer, 0::oid, attrelid, 0::oid, concat(
      format('ALTER TABLE %s ADD %I %s', attrelid::regclass, attname, format_type(atttypid, atttypmod)),
      CASE WHEN attcollation <> typcollation THEN format(' COLLATE %s', attcollation::regcollation) END)
    FROM gone JOIN pg_type t ON t.oid = atttypid WHERE attinhcount = 0
  UNION ALL
  SELECT 2, attnum, 0, attrelid, 0, alteration || ' SET ' || setting
    FROM gone JOIN pg_type t ON t.oid = atttypid, unnest(ARRAY[
      CASE WHEN attstorage <> typstorage THEN 'STORAGE ' || CASE attstorage
        WHEN 'p' THEN 'PLAIN' WHEN 'e' THEN 'EXTERNAL' WHEN 'm' THEN 'MAIN' ELSE 'EXTENDED' END END,
      'COMPRESSION ' || CASE attcompression WHEN 'p' THEN 'pglz' WHEN 'l' THEN 'lz4' END,
      'STATISTICS ' || nullif(attstattarget, -1),
      (SELECT '(' || string_agg(format('%I = %L', option_name, option_value), ', ') || ')'
        FROM pg_options_to_table(attoptions) WHERE NOT starts_with(option_name, 'pg_'))]) setting
    WHERE setting IS NOT NULL
  UNION ALL
  SELECT 2, attnum, 0, attrelid, 0, format('COMMENT ON COLUMN %s.%I IS %L', attrelid::regclass, attname, description)
    FROM gone JOIN pg_description ON classoid = 'pg_class'::regclass AND objoid = attrelid AND objsubid = attnum
  UNION ALL
  SELECT 2, attnum, d.oid, attrelid, 0, alteration || ' SET DEFAULT ' || pg_get_expr(adbin, adrelid)
    FROM gone JOIN pg_attrdef d ON adrelid = attrelid AND adnum = attnum
  UNION ALL
  SELECT 3, attnum, 0, attrelid, 0, format('UPDATE %s SET %2$I = DEFAULT WHERE pg_catalog.num_nulls(%2$I) = 1',
      attrelid::regclass, attname)
    FROM gone WHERE attnotnull AND atthasdef AND attinhcount = 0
  UNION ALL
  SELECT 4, attnum, 0, attrelid, 0, format('ALTER TABLE %s ALTER %I SET NOT NULL', attrelid::regclass, attname)
    FROM gone WHERE attnotnull
  UNION ALL
  SELECT 5, 0, indexrelid, indrelid, CASE WHEN NOT relispartition AND NOT EXISTS (SELECT FROM pg_constraint
        WHERE conindid = indexrelid AND contype <> 'f') THEN indexrelid ELSE 0 END, NULL
    FROM dependent JOIN pg_index ON classid = 'pg_class'::regclass AND indexrelid = objid
    JOIN pg_class c ON c.oid = indexrelid WHERE NOT indisclustered AND NOT indisreplident
  UNION ALL
  SELECT CASE contype WHEN 'f' THEN 6 ELSE 5 END, 0, c.oid, conrelid, 0,
      CASE WHEN conislocal AND conparentid = 0 AND contype <> 'n'
        THEN format('ALTER TABLE %s ADD CONSTRAINT %I %s', conrelid::regclass, conname, pg_get_constraintdef(c.oid)) END
    FROM dependent JOIN pg_constraint c ON classid = 'pg_constraint'::regclass AND c.oid = objid
  UNION ALL
  SELECT 6, 0, t.oid, tgrelid, 0, NULL
    FROM dependent JOIN pg_trigger t ON classid = 'pg_trigger'::regclass AND t.oid = objid WHERE tgisinternal
  UNION ALL
  SELECT 6, 0, s.oid, stxrelid, 0, concat_ws('; ', pg_get_statisticsobjdef(s.oid),
      format('ALTER STATISTICS %s.%I SET STATISTICS %s', stxnamespace::regnamespace, stxname,
        coalesce(stxstattarget, -1)))
    FROM dependent JOIN pg_statistic_ext s ON classid = 'pg_statistic_ext'::regclass AND s.oid = objid
)
SELECT object, relation, stage > 2, index, statement FROM (TABLE piece UNION ALL
  SELECT 7, 0, object, relation, 0, format('COMMENT ON %s %s IS %L', CASE classoid
      WHEN 'pg_class'::regclass THEN 'INDEX'
      WHEN 'pg_constraint'::regclass THEN 'CONSTRAINT' WHEN 'pg_trigger'::regclass THEN 'TRIGGER' ELSE 'STATISTICS' END,
      (pg_identify_object(classoid, objoid, 0)).identity, description)
    FROM piece JOIN pg_description ON objoid = object) p
ORDER BY stage, relation, place, object
