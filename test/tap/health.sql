-- A standby shows its own counters, although its history has those of all members.
SET search_path = public, tap;
SELECT plan(4);
SELECT eventually('middle', 'SELECT blocks_hit > 0 AND commits > 0 FROM haops.cache_hit
	WHERE database = ''postgres''', 't', 'the standby says what it did itself');
SELECT eventually('middle', $$SELECT count(DISTINCT member) > 1
	FROM haops_internal.commit_history('-infinity', 'infinity', '1 day')$$, 't', 'it has the leader''s samples');
SELECT is(ask('middle', $$SELECT count(*) FROM haops.cache_hit WHERE database = 'postgres'$$), '1',
	'but does not show them');
SELECT eventually('other', 'SELECT count(*) FROM haops.cache_hit WHERE taken_at < now() - interval ''1 minute''', '0',
	'and goes on taking them');
SELECT * FROM finish();
