-- removed_names_rules.sql: the user's alert rules that mention a name of removed_names.txt, which is $1.
-- Unless $2 is true, it lists only what the update cannot judge: rules for other databases, and names of rules.
WITH removed AS (
	SELECT split_part(line, ' ', 1) AS kind, string_to_array(split_part(line, ' ', 2), '.') AS path
	FROM string_to_table($1, E'\n') AS line
	WHERE split_part(line, ' ', 1) IN ('view', 'function', 'column', 'rule'))
SELECT format('alert rule %s mentions %s', r.name, string_agg(array_to_string(path, '.'), ', ' ORDER BY path))
FROM haops.alert_rule r JOIN removed
	ON path <@ regexp_split_to_array(lower(concat_ws(' ', r.query, r.summary, r.description, r.identified_by)),
		'[^a-z0-9_]+')
WHERE r.enabled AND r.changed_at IS NOT NULL AND ($2::boolean OR r.databases IS NOT NULL OR kind = 'rule')
	AND (kind <> 'column' OR path[1:2] NOT IN (SELECT path FROM removed))
	AND (kind <> 'rule' OR path[1] NOT IN (SELECT name FROM haops.alert_rule WHERE changed_at IS NOT NULL))
GROUP BY r.name ORDER BY r.name
