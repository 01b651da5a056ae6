-- Messages: a code with arguments, formatted last.
SET search_path = haops_internal, public;
\pset format unaligned

SELECT m, format_message(m) AS en, format_message(m, true) AS zh FROM (VALUES
	(msg('bloat.reclaimable', '1 GB', '2 GB', 50)),
	(msg('object.prepared_in', 'it''s', 'My "db"')),
	(msg('object.slot', 'lost, failed: %s')), -- a name is not translated
	(msg_join('; ', msg('lost'), NULL, 'lost', msg('vacuum.due', msg_list('{due.analyze,due.wraparound}')))),
	(msg('an unknown state, 100%s')),
	('{"en": "only English"}')) AS v (m);
SELECT msg('object.slot', NULL) IS NULL AS no_argument, msg_join(', ', NULL, NULL) IS NULL AS no_parts,
	msg_list('{}') IS NULL AS no_codes, msg_join(', ', VARIADIC NULL::jsonb[]) IS NULL AS no_array;

-- Malformed messages lose their text, and raise no error.
SELECT m, format_message(m) FROM jsonb_array_elements(
	'[null, 1, [], {}, [""], [[]], {"en": []}, ["object.slot"], ["object.slot", true], [", "]]') AS m;

-- Each Chinese text is Chinese, and has the arguments of the English one. This lists the exceptions.
SELECT code FROM jsonb_object_keys(message_catalog()) AS code,
	LATERAL (SELECT msg(code, '<1>', '<2>', '<3>', '<4>', '<5>', '<6>')) AS v (m)
WHERE format_message(m, true) ~ '^[ -~]*$'
	OR ARRAY(SELECT regexp_matches(format_message(m), '<\d>', 'g') ORDER BY 1)
		<> ARRAY(SELECT regexp_matches(format_message(m, true), '<\d>', 'g') ORDER BY 1)
ORDER BY code COLLATE "C";

-- Each code that a function, a view or a rule names is in the catalog.
WITH source (text) AS (
	SELECT prosrc FROM pg_proc WHERE pronamespace = 'haops_internal'::regnamespace AND proname <> 'message_catalog'
	UNION ALL SELECT definition FROM pg_views WHERE schemaname ~ '^haops'
	UNION ALL SELECT query FROM haops.alert_rule
	UNION ALL SELECT quote_literal('why.' || "check") FROM inspect_checks())
SELECT count(*) > 300 AS found, array_agg(m[1]) FILTER (WHERE NOT (SELECT message_catalog()) ? m[1]) AS unknown
FROM source, regexp_matches(text, '''((?!pg_|haops)[a-z]+\.[a-z_]+)''', 'g') AS m;

-- No decision depends on the wording, and a session notices when the catalog is replaced.
CREATE TABLE public.regress_cycle (id int PRIMARY KEY GENERATED ALWAYS AS IDENTITY (CYCLE));
INSERT INTO regress_cycle DEFAULT VALUES;
BEGIN;
CREATE OR REPLACE FUNCTION haops_internal.message_catalog() RETURNS jsonb LANGUAGE sql
AS $$ SELECT jsonb '{"sequence.cycles_unique": {"en": "reworded"}}' $$;
SELECT finding FROM haops.inspect() WHERE object = 'public.regress_cycle.id';
ROLLBACK;
SELECT note FROM haops.sequences WHERE sequence = 'regress_cycle_id_seq';

-- Each section that this database can give runs.
SELECT DISTINCT value FROM jsonb_each_text(report_rows('{}', current_database())) WHERE value ~ '^"' ORDER BY 1;

-- Reports in different languages can be compared.
CREATE ROLE regress_super SUPERUSER LOGIN;
SELECT haops.report('markdown', 'zh') AS previous \gset
SELECT line FROM string_to_table(:'previous', E'\n') AS line WHERE line ~ '^[-|].*regress.?_(super|cycle\.id)';
SELECT f ->> 'new' AS new FROM json_array_elements(haops.report('json', 'en', :'previous')::json -> 'findings') AS f
WHERE f ->> 'object' = 'role regress_super';
DROP ROLE regress_super;
SELECT line FROM string_to_table(haops.report('markdown', 'zh', :'previous'), E'\n') AS line WHERE line ~ '^\| roles';
DROP TABLE regress_cycle;

-- Text from other programs. What a receiver has written after the colon decides nothing.
SELECT answer_zh(a), classify('refusal', a) AS refusal, classify('delivery', a) AS delivery FROM unnest(ARRAY[
	'the robot''s rate limit is reached (code 11232)', 'the receiver refuses it (HTTP 400): bad signature',
	'taken, but 1 of the recipients were refused']) AS a;
SELECT error_zh('could not write: No space left on device', 'haops.backups'), error_zh('', 'haops.drills'),
	channel_error_zh('team.conf, line 3: unknown key');
