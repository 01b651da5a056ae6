-- report_figures.sql: words and figures as people read them. The JSON report has the raw values.

CREATE FUNCTION haops_internal.report_text(words text, html boolean) RETURNS text
LANGUAGE sql IMMUTABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
	SELECT CASE WHEN html THEN e ELSE regexp_replace(translate(e, E'\n\r', '  '), '([\\`*_\[\]|#!~])', '\\\1', 'g') END
	FROM replace(replace(replace(regexp_replace(coalesce(words, ''), E'[\x01-\x08\x0b-\x1f\x7f]', '?', 'g'),
		'&', '&amp;'), '<', '&lt;'), '>', '&gt;') e
$$;
COMMENT ON FUNCTION haops_internal.report_text(text, boolean) IS 'escapes a text for HTML or Markdown';

CREATE FUNCTION haops_internal.report_word(word text, zh boolean) RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.format_message(haops_internal.msg(word), zh)
$$;
COMMENT ON FUNCTION haops_internal.report_word(text, boolean) IS 'the text of a message without arguments';

CREATE FUNCTION haops_internal.report_word_if_any(code text, zh boolean) RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT nullif(haops_internal.format_message(haops_internal.msg(code), zh), code)
$$;
COMMENT ON FUNCTION haops_internal.report_word_if_any(text, boolean) IS 'the same; NULL if the catalog lacks the code';

-- The functions that run for each cell are in PL/pgSQL, which plans them once in a session.
CREATE FUNCTION haops_internal.report_number(number numeric) RETURNS text
LANGUAGE plpgsql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	RETURN CASE WHEN abs(number) >= 99.95 THEN to_char(number, 'FM9,999,999,999,999,999,999,999')
		ELSE trim_scale(round(number,
			CASE WHEN abs(number) >= 10 THEN 1 WHEN abs(number) >= 0.1 THEN 2 ELSE 3 END))::text
		END;
END
$$;
COMMENT ON FUNCTION haops_internal.report_number(numeric) IS 'a number with thousands separators and a short fraction';

CREATE FUNCTION haops_internal.report_duration(ms numeric) RETURNS jsonb
LANGUAGE plpgsql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	s constant bigint := round(ms / 1000);
BEGIN
	RETURN CASE WHEN ms < 999.5 AND ms <> 0 THEN haops_internal.msg('unit.ms', haops_internal.report_number(ms))
		WHEN s < 60 THEN haops_internal.msg('unit.seconds', haops_internal.report_number(round(ms / 1000, 1)))
		WHEN s < 3600 THEN haops_internal.msg_join(' ', haops_internal.msg('unit.minutes', s / 60),
			haops_internal.msg('unit.seconds', nullif(s % 60, 0)))
		WHEN s < 86400 THEN haops_internal.msg_join(' ', haops_internal.msg('unit.hours', s / 3600),
			haops_internal.msg('unit.minutes', nullif(s / 60 % 60, 0)))
		ELSE haops_internal.msg_join(' ', haops_internal.msg('unit.days', haops_internal.report_number(s / 86400)),
			haops_internal.msg('unit.hours', nullif(s / 3600 % 24, 0))) END;
END
$$;
COMMENT ON FUNCTION haops_internal.report_duration(numeric) IS 'milliseconds as a message, in at most two units';

CREATE FUNCTION haops_internal.report_size(bytes numeric) RETURNS text
LANGUAGE plpgsql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	power constant integer := least(floor(log(1024, greatest(abs(bytes), 1))), 5);
	amount constant pg_catalog.numeric := bytes / 1024.0 ^ power;
BEGIN
	RETURN haops_internal.report_number(round(amount, (abs(amount) < 10)::integer)) || ' '
		|| ('{B,kB,MB,GB,TB,PB}'::text[])[power + 1];
END
$$;
COMMENT ON FUNCTION haops_internal.report_size(numeric) IS 'bytes with a unit';

-- Released sections have their sizes and durations as PostgreSQL writes them.
CREATE FUNCTION haops_internal.report_figure(name text, value json, zh boolean) RETURNS text
LANGUAGE plpgsql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	words constant pg_catalog.text := value #>> '{}';
BEGIN
	IF json_typeof(value) = 'number' AND name <> 'pid' THEN
		RETURN CASE WHEN name = 'share' THEN haops_internal.report_number(round(100 * words::numeric, 1)) || ' %'
			WHEN name ~ '(^|_)bytes(_|$)' THEN haops_internal.report_size(words::numeric)
			WHEN name ~ '_ms(_|$)' OR name = 'seconds' THEN haops_internal.format_message(
				haops_internal.report_duration(words::numeric * CASE name WHEN 'seconds' THEN 1000 ELSE 1 END), zh)
			ELSE haops_internal.report_number(words::numeric) END;
	ELSIF name = 'duration' THEN
		RETURN haops_internal.format_message(
			haops_internal.report_duration(1000 * extract(epoch FROM words::interval)), zh);
	ELSIF name IN ('size', 'free', 'lag', 'reclaimable') AND words ~ '^[0-9]+ (bytes|[kMGTP]B)$' THEN
		RETURN haops_internal.report_size(pg_size_bytes(words));
	ELSIF name IN ('member', 'members') AND words = 'this server' THEN
		RETURN haops_internal.report_word(words, zh);
	END IF;
	RETURN words;
END
$$;
COMMENT ON FUNCTION haops_internal.report_figure(text, json, boolean) IS 'a value, formatted by the name of its column';

-- The findings of other checks also have process IDs, statements or options, which must stay as they are.
CREATE FUNCTION haops_internal.report_finding("check" text, finding text) RETURNS text
LANGUAGE sql IMMUTABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT CASE WHEN "check" IN ('sequences', 'unindexed_foreign_keys', 'autovacuum', 'activity', 'table_bloat',
			'index_bloat', 'redundant_indexes', 'unused_indexes', 'recovery_conflicts', 'fence')
		THEN regexp_replace(finding, '(?<=(?:^|[ (]|：|（)[0-9]+)(?=(?:[0-9]{3})+(?![0-9A-Za-z_"-]))', ',', 'g')
		ELSE finding END
$$;
COMMENT ON FUNCTION haops_internal.report_finding(text, text) IS 'the text of a finding with thousands separators';

GRANT EXECUTE ON FUNCTION haops_internal.report_text(text, boolean), haops_internal.report_word(text, boolean),
	haops_internal.report_word_if_any(text, boolean), haops_internal.report_number(numeric),
	haops_internal.report_duration(numeric), haops_internal.report_size(numeric),
	haops_internal.report_figure(text, json, boolean), haops_internal.report_finding(text, text)
	TO pg_monitor, haops_operator;
