-- cluster.sql: members and events of the cluster. The views show the same on every node.

CREATE FUNCTION haops_internal.cluster_members(
	OUT member text, OUT id integer, OUT kind text, OUT role text, OUT state text, OUT votes boolean,
	OUT priority integer, OUT sync text, OUT term bigint, OUT timeline integer, OUT lsn pg_lsn, OUT replay_lsn pg_lsn,
	OUT lag_bytes bigint, OUT last_seen interval, OUT lease interval, OUT blocks text[], OUT address text,
	OUT peer_address text, OUT this_server boolean)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_cluster_members';
COMMENT ON FUNCTION haops_internal.cluster_members() IS 'source of haops.cluster';

CREATE VIEW haops.cluster AS SELECT * FROM haops_internal.cluster_members();
COMMENT ON VIEW haops.cluster IS 'members of the cluster with role, state and lag; empty on a server outside a cluster';
COMMENT ON COLUMN haops.cluster.member IS 'name of the member';
COMMENT ON COLUMN haops.cluster.id IS 'number of the member; never reused';
COMMENT ON COLUMN haops.cluster.kind IS 'data: a PostgreSQL server; witness: only votes';
COMMENT ON COLUMN haops.cluster.role IS 'leader, standby, learner (does not vote yet) or witness';
COMMENT ON COLUMN haops.cluster.state IS 'state of the member in a word: leader, following, silent, ...';
COMMENT ON COLUMN haops.cluster.votes IS 'whether the member counts for a majority';
COMMENT ON COLUMN haops.cluster.priority IS
'election priority: among members with equal WAL, the highest is elected; 0: never the leader';
COMMENT ON COLUMN haops.cluster.sync IS
'quorum: commits may wait for this member; async: they do not; NULL: the leader or a witness';
COMMENT ON COLUMN haops.cluster.term IS 'term in which the last WAL of the member was written';
COMMENT ON COLUMN haops.cluster.timeline IS 'timeline of the member''s last WAL';
COMMENT ON COLUMN haops.cluster.lsn IS 'end of the WAL that the member has flushed';
COMMENT ON COLUMN haops.cluster.replay_lsn IS 'end of the WAL that the member has replayed';
COMMENT ON COLUMN haops.cluster.lag_bytes IS 'WAL of the leader that the member has not flushed yet, in bytes';
COMMENT ON COLUMN haops.cluster.last_seen IS 'time since the leader last heard from the member';
COMMENT ON COLUMN haops.cluster.lease IS 'remaining time of the lease; on the leader only';
COMMENT ON COLUMN haops.cluster.blocks IS 'reasons why the member cannot become the leader; NULL: it can';
COMMENT ON COLUMN haops.cluster.address IS 'address for clients';
COMMENT ON COLUMN haops.cluster.peer_address IS 'address for the other members';
COMMENT ON COLUMN haops.cluster.this_server IS 'whether the member is the server you are connected to';

CREATE FUNCTION haops_internal.event_list(
	OUT "time" timestamptz, OUT member text, OUT term bigint, OUT kind text, OUT severity text, OUT about text,
	OUT lsn pg_lsn, OUT value bigint, OUT message text)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_events';
COMMENT ON FUNCTION haops_internal.event_list() IS 'source of haops.events, oldest first';

CREATE VIEW haops.events AS
	SELECT e."time", e.member, e.term, e.kind, e.severity, e.about, e.lsn, e.value, e.message
	FROM haops_internal.event_list() WITH ORDINALITY
		AS e ("time", member, term, kind, severity, about, lsn, value, message, n)
	ORDER BY e.n DESC;
COMMENT ON VIEW haops.events IS 'the last 256 events of the cluster, newest first';
COMMENT ON COLUMN haops.events."time" IS 'time of the event, by the clock of the member that reported it';
COMMENT ON COLUMN haops.events.member IS 'member that reported the event';
COMMENT ON COLUMN haops.events.term IS 'term of that member at that time';
COMMENT ON COLUMN haops.events.kind IS 'kind of event, in a word';
COMMENT ON COLUMN haops.events.severity IS 'info, warning or critical';
COMMENT ON COLUMN haops.events.about IS 'member that the event is about';
COMMENT ON COLUMN haops.events.lsn IS 'WAL position, if the event has one';
COMMENT ON COLUMN haops.events.value IS 'number that belongs to the event, in the unit that the message names';
COMMENT ON COLUMN haops.events.message IS 'description of the event';

CREATE FUNCTION haops_internal.readiness_now(
	OUT ready boolean, OUT candidate text, OUT loss_bytes bigint, OUT reason text, OUT verdict text)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_readiness';
COMMENT ON FUNCTION haops_internal.readiness_now() IS 'source of haops.readiness';

CREATE FUNCTION haops_internal.is_lossless()
RETURNS boolean
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_is_lossless';
COMMENT ON FUNCTION haops_internal.is_lossless() IS 'source of haops.readiness.lossless';

CREATE VIEW haops.readiness AS SELECT *, haops_internal.is_lossless() AS lossless FROM haops_internal.readiness_now();
COMMENT ON VIEW haops.readiness IS
'whether a failover would succeed now, to which member, and how much WAL it would lose; on the leader only';
COMMENT ON COLUMN haops.readiness.ready IS 'whether a failure of the leader would lead to a failover';
COMMENT ON COLUMN haops.readiness.candidate IS 'member that would take over';
COMMENT ON COLUMN haops.readiness.loss_bytes IS
'WAL that this member has not received yet, in bytes; 0 if lossless';
COMMENT ON COLUMN haops.readiness.reason IS 'what prevents a failover';
COMMENT ON COLUMN haops.readiness.verdict IS
'state of the cluster, on any member: well, manual, single, not_ready, unwell, gone, paused, stalled, no_leader,
no_majority, fenced';
COMMENT ON COLUMN haops.readiness.lossless IS
'whether every commit waits for a standby; false if synchronous_commit lets some go without';

CREATE FUNCTION haops_internal.fence_now(
	OUT member boolean, OUT role text, OUT term bigint, OUT leader text, OUT open boolean, OUT lease interval,
	OUT refused bigint, OUT unacknowledged bigint)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_fence';
COMMENT ON FUNCTION haops_internal.fence_now() IS 'source of haops.fence';

CREATE VIEW haops.fence AS SELECT * FROM haops_internal.fence_now();
COMMENT ON VIEW haops.fence IS 'whether this server may acknowledge commits, and how many it refused';
COMMENT ON COLUMN haops.fence.member IS 'whether this server is a member of a cluster';
COMMENT ON COLUMN haops.fence.role IS 'role of this server in elections: follower, candidate, leader, ...';
COMMENT ON COLUMN haops.fence.term IS 'term that this server knows';
COMMENT ON COLUMN haops.fence.leader IS 'leader that this server knows';
COMMENT ON COLUMN haops.fence.open IS 'whether this server acknowledges commits';
COMMENT ON COLUMN haops.fence.lease IS 'remaining time of the lease; on the leader only';
COMMENT ON COLUMN haops.fence.refused IS 'commits refused since the server started';
COMMENT ON COLUMN haops.fence.unacknowledged IS 'commits written but not acknowledged since the server started';

CREATE FUNCTION haops_internal.role_table(
	OUT role text, OUT trigger text, OUT next_role text, OUT sentence text)
RETURNS SETOF record
LANGUAGE C IMMUTABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_roles';
COMMENT ON FUNCTION haops_internal.role_table() IS 'roles of a member and the transitions between them';

CREATE FUNCTION haops_internal.member_blocks(OUT member text, OUT code text)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_member_blocks';
COMMENT ON FUNCTION haops_internal.member_blocks() IS
'the elements of haops.cluster.blocks as codes';

CREATE FUNCTION haops_internal.localized_events(language text,
	OUT "time" timestamptz, OUT member text, OUT term bigint, OUT kind text, OUT severity text, OUT about text,
	OUT lsn pg_lsn, OUT value bigint, OUT message text, OUT code text, OUT brief text, OUT discarded_commits bigint)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_localized_events';
COMMENT ON FUNCTION haops_internal.localized_events(text) IS
'events in en or zh, oldest first; brief omits the output of hooks; discarded_commits is -1 if they were not counted';

CREATE FUNCTION haops_internal.cluster_problems(language text,
	OUT code text, OUT member text, OUT severity text, OUT reason text, OUT remedy text)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_cluster_problems';
COMMENT ON FUNCTION haops_internal.cluster_problems(text) IS
'what is wrong with the cluster, in en or zh';

CREATE FUNCTION haops_internal.cluster_word(word text, language text)
RETURNS text
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_cluster_word';
COMMENT ON FUNCTION haops_internal.cluster_word(text, text) IS
'a fixed value of the views of the cluster, in en or zh';

GRANT SELECT ON haops.cluster, haops.events, haops.readiness, haops.fence TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION
	haops_internal.cluster_members(), haops_internal.event_list(), haops_internal.readiness_now(),
	haops_internal.fence_now(), haops_internal.role_table(), haops_internal.member_blocks(),
	haops_internal.localized_events(text), haops_internal.cluster_problems(text),
	haops_internal.cluster_word(text, text)
	TO pg_monitor, haops_operator;
