-- Each row is something that a database needs: an extension, a library, a column option or a setting.
SET client_encoding = 'SQL_ASCII';
SELECT 'extension', extname::text FROM pg_extension
	UNION SELECT 'library', probin FROM pg_proc WHERE prolang = 13 AND probin IS NOT NULL AND oid >= 16384
	UNION SELECT 'library', plugin FROM pg_replication_slots WHERE database = current_database()
	UNION SELECT 'option', min(line) FROM pg_attribute, unnest(attoptions) line WHERE attrelid >= 16384
	GROUP BY split_part(line, '=', 1)
	UNION SELECT 'setting', line FROM (SELECT proconfig FROM pg_proc UNION ALL SELECT setconfig
	FROM pg_db_role_setting WHERE setdatabase IN (0, (SELECT oid FROM pg_database
	WHERE datname = current_database()))) c (list), unnest(list) line, split_part(line, '=', 1) name
	WHERE strpos(name, '.') = 0
