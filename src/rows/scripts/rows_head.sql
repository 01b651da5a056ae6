-- The script of rows/export.h begins with this in each database. The sections of the tables then only fill temporary
-- tables, and the attempts of rows_tail.sql do all the work. So a file that is cut short changes nothing, and psql
-- reports its \if.
\if true
\if :{?dry_run}
\else
\set dry_run off
\endif
\pset pager off
\set FETCH_COUNT 0
BEGIN ISOLATION LEVEL READ COMMITTED READ WRITE;
SET LOCAL search_path = pg_catalog, pg_temp;
DO $$ BEGIN
  IF current_setting('is_superuser') <> 'on' THEN
    RAISE 'only a superuser can load this file'
      USING DETAIL = format('The current role is %I. Only a superuser can keep triggers from firing.', current_user);
  END IF;
END $$;
SET LOCAL session_replication_role = replica; SET LOCAL row_security = off; SET LOCAL jit = off;
SET LOCAL standard_conforming_strings = on; SET LOCAL client_min_messages = notice; SET LOCAL work_mem = '64MB';
SET LOCAL statement_timeout = 0; SET LOCAL idle_in_transaction_session_timeout = 0;
SET LOCAL lc_monetary = 'C'; SET LOCAL array_nulls = on; SET LOCAL xmloption = content; SET LOCAL bytea_output = hex;
SET LOCAL DateStyle = 'ISO, MDY'; SET LOCAL IntervalStyle = postgres; SET LOCAL extra_float_digits = 3;
SET LOCAL TimeZone = 'UTC'; SET LOCAL quote_all_identifiers = off;
DO $$ BEGIN PERFORM set_config(name, '0', true) FROM pg_settings WHERE name = 'transaction_timeout'; END $$;
CREATE TEMP TABLE haops_file (origin text, is_redo boolean, attempt_limit integer, pass integer,
  is_trial boolean DEFAULT :'dry_run', attempt integer DEFAULT 0, first_attempt timestamptz, given jsonb);
-- The first key_count columns identify a row. Without a key, a row is identified by all of its values. The sections of
-- the second pass have the values of dropped columns.
CREATE TEMP TABLE haops_section (number integer, name text, key_count integer, adds_or_removes boolean, pass integer);
CREATE TEMP TABLE haops_identity (number integer, system bigint, database oid, relation oid);
CREATE TEMP VIEW haops_table AS SELECT * FROM pg_temp.haops_section WHERE pass = (SELECT pass FROM pg_temp.haops_file);
CREATE TEMP TABLE haops_column (number integer, place integer, name name, type text, full_type text, differs boolean,
  is_new boolean, initial text);
-- A step changes a row from `expected` to `wanted`; NULL means that there is no row. It follows the step `previous` of
-- the same row, or is the first one if that is 0. Others are known to have written the `overwritten` places.
CREATE TEMP TABLE haops_rows (id integer, previous integer, commit integer, expected text[], wanted text[],
  overwritten integer[]);
-- Only an undo has statements, which bring back dropped columns. The late ones follow the values.
CREATE TEMP TABLE haops_statement (number integer, name text, is_late boolean, statement text);
CREATE TEMP TABLE haops_owned (number integer, sequence oid, file oid);
-- Only lost commits have these three. A commit with a reason is left out.
CREATE TEMP TABLE haops_commit (number integer PRIMARY KEY, xid bigint, committed text, step_count bigint,
  has_ddl boolean, reason text);
CREATE TEMP TABLE haops_lost_name (commit integer, relation oid, attribute smallint, name name);
CREATE TEMP TABLE haops_sequence (name text, value bigint, logged bigint, is_called boolean, is_at_fork boolean);
