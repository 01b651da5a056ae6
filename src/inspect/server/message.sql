-- message.sql: findings and notes as data. Internal views pass them on; public views and the report format them.
--
-- A message is jsonb, and so is each of its arguments and parts:
--     ["code", argument, ...]     an entry of message_catalog.sql; an unknown code stands for itself
--     ["; ", part, ...]           a list; its separator ends with a space
--     {"en": ..., "zh": ...}      text from another catalog, such as that of events
--     "text"                      a name, a figure or the output of another program; never translated

CREATE FUNCTION haops_internal.msg(code text) RETURNS jsonb
LANGUAGE C IMMUTABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_msg';
COMMENT ON FUNCTION haops_internal.msg(text) IS 'a message without arguments';

CREATE FUNCTION haops_internal.msg(code text, VARIADIC arguments "any") RETURNS jsonb
LANGUAGE C STABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_msg';
COMMENT ON FUNCTION haops_internal.msg(text, "any") IS 'a message; NULL if any argument is, as with the operator ||';

CREATE FUNCTION haops_internal.msg_join(separator text, VARIADIC parts "any") RETURNS jsonb
LANGUAGE C STABLE PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_msg_join';
COMMENT ON FUNCTION haops_internal.msg_join(text, "any") IS 'a list of the parts that are not NULL; NULL if all are';

CREATE FUNCTION haops_internal.msg_list(codes text[]) RETURNS jsonb
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
RETURN haops_internal.msg_join('; ', VARIADIC ARRAY(SELECT haops_internal.msg(pg_catalog.unnest(codes))));
COMMENT ON FUNCTION haops_internal.msg_list(text[]) IS 'a list of messages without arguments';

CREATE FUNCTION haops_internal.msg_cluster(word text) RETURNS jsonb
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$ SELECT jsonb_build_object('en', word, 'zh', haops_internal.cluster_word(word, 'zh')) $$;
COMMENT ON FUNCTION haops_internal.msg_cluster(text) IS
	'an English value or reason as a message, with its Chinese translation if one is known';

CREATE FUNCTION haops_internal.format_message(message jsonb, zh boolean DEFAULT false) RETURNS text
LANGUAGE C STABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_format_message';
COMMENT ON FUNCTION haops_internal.format_message(jsonb, boolean) IS
'the text of a message; Chinese needs a database in UTF8 or SQL_ASCII';

GRANT EXECUTE ON FUNCTION haops_internal.msg(text), haops_internal.msg(text, "any"),
	haops_internal.msg_join(text, "any"), haops_internal.msg_list(text[]), haops_internal.msg_cluster(text),
	haops_internal.format_message(jsonb, boolean) TO pg_monitor, haops_operator;
