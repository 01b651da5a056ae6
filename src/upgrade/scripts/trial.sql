-- The new version runs this in single-user mode, and writes its first objection to the file haops_problem. These
-- statements are one transaction, so after any error there is no file with a result.
CREATE TEMP TABLE need (kind text, name text, place text);
COPY need FROM 'haops_needs';
CREATE TEMP TABLE sample (c int);
CREATE FUNCTION pg_temp.error_of(statement text) RETURNS text LANGUAGE plpgsql AS $$ BEGIN
	EXECUTE statement; RETURN NULL; EXCEPTION WHEN OTHERS THEN RETURN SQLERRM; END $$;
CREATE TEMP TABLE problem AS
	SELECT 0 AS rank, 'version' AS kind, coalesce(max(default_version), '') AS name, '' AS place, '' AS detail
	FROM pg_available_extensions WHERE name = 'pg_haops'
	HAVING max(default_version) IS DISTINCT FROM '@VERSION@'
	UNION ALL SELECT 1, *, '' FROM need
	WHERE kind = 'extension' AND name NOT IN (SELECT name FROM pg_available_extensions)
	UNION ALL SELECT 2, n.*, detail FROM (SELECT kind, name, min(place) FROM need
	WHERE kind IN ('library', 'option') GROUP BY 1, 2) n,
	pg_temp.error_of(CASE kind WHEN 'library' THEN format('LOAD %L', name) ELSE
	format('ALTER TABLE sample ALTER c SET (%I = %L)', split_part(name, '=', 1), split_part(name, '=', 2)) END)
	detail WHERE detail IS NOT NULL
	UNION ALL SELECT 3, kind, setting, place, detail FROM (SELECT kind, name, min(place) FROM need
	WHERE kind = 'setting' GROUP BY 1, 2) n (kind, line, place), split_part(line, '=', 1) setting,
	pg_temp.error_of(format('ALTER DATABASE template0 SET %I = %L', setting, substr(line, length(setting) + 2)))
	detail WHERE detail IS NOT NULL
	UNION ALL SELECT 4, 'rule', coalesce(line_number::text, ''),
	coalesce(to_jsonb(r) ->> 'file_name', current_setting('hba_file')), coalesce(error, 'invalid line')
	FROM pg_hba_file_rules r WHERE type IS NULL;
DO $$ BEGIN EXECUTE format('COPY (SELECT kind, name, place, detail FROM problem ORDER BY rank, name, place
	LIMIT 1) TO %L', current_setting('data_directory') || '/haops_problem'); END $$;
