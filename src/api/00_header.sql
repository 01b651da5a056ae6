-- 00_header.sql: the beginning of the install script, which consists of the parts of src/api in the order of the
-- Makefile.
--
-- The script only creates objects. It never replaces one that exists.
\echo Use "CREATE EXTENSION pg_haops" to load this file. \quit

SET LOCAL search_path = pg_catalog, pg_temp;

-- Views keep what their backslashes meant here. Functions that have some set this for themselves.
DO $$
BEGIN
	IF NOT pg_catalog.current_setting('standard_conforming_strings')::boolean THEN
		RAISE 'pg_haops is not created with standard_conforming_strings = off' USING HINT =
			'SET it on in this session.';
	END IF;
END
$$;
