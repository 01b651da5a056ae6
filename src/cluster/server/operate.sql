-- operate.sql: functions that change the cluster. They send a request to the leader, and return when a majority of the
-- members has stored the change.

CREATE FUNCTION haops.switchover(member text DEFAULT NULL)
RETURNS text
LANGUAGE C VOLATILE PARALLEL UNSAFE
AS 'MODULE_PATHNAME', 'ha_api_switchover';
COMMENT ON FUNCTION haops.switchover(text) IS 'makes another member the leader; without a name, the best one';

CREATE FUNCTION haops.pause()
RETURNS text
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE
AS 'MODULE_PATHNAME', 'ha_api_pause';
COMMENT ON FUNCTION haops.pause() IS 'switches automatic failover off, until haops.resume()';

CREATE FUNCTION haops.resume()
RETURNS text
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE
AS 'MODULE_PATHNAME', 'ha_api_resume';
COMMENT ON FUNCTION haops.resume() IS 'switches automatic failover on again';

CREATE FUNCTION haops.set_priority(member text, priority integer)
RETURNS text
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE
AS 'MODULE_PATHNAME', 'ha_api_set_priority';
COMMENT ON FUNCTION haops.set_priority(text, integer) IS
'sets the priority of a member in elections; 0: never the leader';

CREATE FUNCTION haops.set_sync(wanted integer, minimum integer DEFAULT 0)
RETURNS text
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE
AS 'MODULE_PATHNAME', 'ha_api_set_sync';
COMMENT ON FUNCTION haops.set_sync(integer, integer) IS
'sets how many other members must flush each commit (-1 is auto), and the minimum when members fail';

CREATE FUNCTION haops.set_vote(member text, votes boolean)
RETURNS text
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE
AS 'MODULE_PATHNAME', 'ha_api_set_vote';
COMMENT ON FUNCTION haops.set_vote(text, boolean) IS
'sets whether a member counts for a majority and can be elected; if only the leader votes, failover is manual';

GRANT EXECUTE ON FUNCTION
	haops.switchover(text), haops.pause(), haops.resume(), haops.set_priority(text, integer),
	haops.set_sync(integer, integer), haops.set_vote(text, boolean)
	TO haops_operator;
