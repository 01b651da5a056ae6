-- This script prints the files that have the rows of the table :id: its own, and those of its partitions, long values
-- and sequences.
WITH tables AS (
	SELECT oid, reltoastrelid FROM pg_class
	WHERE oid = :'id'::oid OR oid IN (SELECT relid FROM pg_partition_tree(:'id'::oid)))
SELECT relfilenode FROM pg_class WHERE oid IN (
	SELECT oid FROM tables
	UNION SELECT reltoastrelid FROM tables
	UNION SELECT indexrelid FROM pg_index JOIN tables ON indrelid = reltoastrelid
	UNION SELECT objid FROM pg_depend JOIN pg_sequence ON seqrelid = objid JOIN tables ON refobjid = tables.oid)
