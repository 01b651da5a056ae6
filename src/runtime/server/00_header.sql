-- 00_header.sql: the beginning of the install script and of the update script. The Makefile lists their parts.
--
-- The install script only creates objects. It never replaces one that exists.
\echo Use "CREATE EXTENSION pg_haops" to load this file. \quit

SET LOCAL search_path = pg_catalog, pg_temp;

-- The database's owner may have changed these, and the script must mean the same in every database.
SET LOCAL quote_all_identifiers = off;
SET LOCAL array_nulls = on;
SET LOCAL transform_null_equals = off;

-- Views keep what their backslashes meant here. Functions that have some set this for themselves.
DO $$
BEGIN
	IF NOT pg_catalog.current_setting('standard_conforming_strings')::boolean THEN
		RAISE 'cannot install or update pg_haops with standard_conforming_strings = off' USING HINT =
			'Run SET standard_conforming_strings = on in this session.';
	END IF;
	IF EXISTS (SELECT FROM pg_settings WHERE name = 'pg_haops.state_directory')
		AND string_to_array(coalesce(current_setting('pg_haops.version', true), '1.0'), '.')::integer[]
			< string_to_array('@VERSION@', '.')::integer[]
	THEN
		RAISE 'a new version of pg_haops is installed, but this server still runs an older version' USING
			ERRCODE = 'object_not_in_prerequisite_state',
			HINT = 'In a cluster, run "pg_haops upgrade". Otherwise, restart the server first.';
	END IF;
END
$$;
