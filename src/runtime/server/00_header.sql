-- 00_header.sql: the beginning of the install script and of the update script. The Makefile lists their parts.
--
-- The install script only creates objects. It never replaces one that exists.
\echo Use "CREATE EXTENSION pg_haops" to load this file. \quit

SET LOCAL search_path = pg_catalog, pg_temp;

-- Views keep what their backslashes meant here. Functions that have some set this for themselves.
DO $$
BEGIN
	IF NOT pg_catalog.current_setting('standard_conforming_strings')::boolean THEN
		RAISE 'pg_haops is not created with standard_conforming_strings = off' USING HINT =
			'SET it on in this session.';
	END IF;
	IF EXISTS (SELECT FROM pg_settings WHERE name = 'pg_haops.state_directory')
		AND current_setting('pg_haops.version', true) IS DISTINCT FROM '@VERSION@'
	THEN
		RAISE 'pg_haops @VERSION@ is installed, but this server still runs another version' USING
			ERRCODE = 'object_not_in_prerequisite_state', HINT = 'Run "pg_haops upgrade", or restart the server.';
	END IF;
END
$$;
