-- classify.sql: the only SQL that matches the text of messages.
--
-- These texts come from other programs (PostgreSQL, pg_haops send, the backup server) or other members, and are
-- stored without a code. Default rules that a user has changed call answer_zh() and error_zh().

-- The first row that fits is used. What follows a colon may be a stranger's text, and decides nothing.
CREATE FUNCTION haops_internal.classify(subject text, message text) RETURNS text
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT coalesce((SELECT code FROM (VALUES
		('answer', 'signature', '^[^:]*(signature|clock skew)'),
		('answer', 'keyword', '^[^:]*keyword'),
		('answer', 'source_address', '^[^:]*this machine.s address'),
		('answer', 'address', '^[^:]*(address is|not that of|robot was|dissolved)'),
		('answer', 'rate_limit', '^[^:]*rate limit|^held$'),
		('answer', 'login', '^[^:]*refuses the login'),
		('answer', 'temporary', '^[^:]*(temporary error|is busy)'),
		('answer', 'not_public', '^no answer.*is not public'),
		('answer', 'none', '^no answer'),
		('answer', 'refused', '^the (robot|receiver|mail server|message is too)|^one of the robot'),
		('error', 'disk_full', 'No space left on device'),
		('error', 'permission', '[Pp]ermission denied'),
		('error', 'undefined_object', '" does not exist'),
		('error', 'no_connection', 'too many clients'),
		('error', 'too_many_rows', '^only the first '),
		-- These are a robot's rate limits and internal errors, which a relay has passed on.
		('refusal', 'channel', '[^0-9](130101|410100|45009|1123[23]|11247|19006)[^0-9]'),
		('refusal', 'channel',
			'^[^:]*(address|signature|clock|keyword|login|robot was|dissolved|HTTP (3..|40[145]|410))'),
		('refusal', 'content', ''),
		('delivery', 'partial', '^taken, but '),
		('delivery', 'complete', '^taken '),
		('evaluation', 'no_connection', '^[^:"]*too many clients'),
		('evaluation', 'unreachable', '^the leader does not reach it$'),
		('evaluation', 'too_many_rows', '^only the first '),
		('backup', 'gone', '^its folder is gone$'),
		('backup', 'parent_damaged', '^the backup on which it builds is damaged$')) AS p (subject, code, pattern)
	WHERE p.subject = $1 AND message ~ pattern LIMIT 1), 'other')
$$;
COMMENT ON FUNCTION haops_internal.classify(text, text) IS 'the code for the text of an answer, an error or a reason';

CREATE FUNCTION haops_internal.answer_zh(answer text) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.format_message(coalesce(
		haops_internal.msg('answer.status', kind, haops_internal.msg(status[1]), status[2]), kind), true)
	FROM haops_internal.msg('answer.' || haops_internal.classify('answer', answer)) AS kind,
		regexp_match(answer, '^[^(]*[(](HTTP|SMTP|code) (-?[0-9]+)[)]') AS status
$$;
COMMENT ON FUNCTION haops_internal.answer_zh(text) IS 'the kind of a channel''s answer, in Chinese';

CREATE FUNCTION haops_internal.channel_error_zh(error text) RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.format_message(coalesce(
		haops_internal.msg('answer.bad_line', substring(error FROM '^[^ ]*, line ([0-9]+)')),
		haops_internal.msg('answer.other')), true)
$$;
COMMENT ON FUNCTION haops_internal.channel_error_zh(text) IS 'where the file of a channel has an error, in Chinese';

-- A text without a translation comes back from cluster_word() unchanged, or cut if it is long.
CREATE FUNCTION haops_internal.error_zh(error text, view text) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT CASE WHEN code = 'other' AND NOT starts_with(error, translated) THEN translated
		ELSE haops_internal.format_message(haops_internal.msg('error.' || code, view), true) END
	FROM haops_internal.classify('error', error) AS code, haops_internal.cluster_word(error, 'zh') AS translated
$$;
COMMENT ON FUNCTION haops_internal.error_zh(text, text) IS
'an error in Chinese: its translation, or its kind and the view that shows it';

GRANT EXECUTE ON FUNCTION haops_internal.classify(text, text), haops_internal.answer_zh(text),
	haops_internal.channel_error_zh(text), haops_internal.error_zh(text, text) TO pg_monitor;
