-- The names of the first 1.0 release.
SELECT episode, muted, told_at FROM haops.alerts LIMIT 0;
SELECT (SELECT count(*) > 0 FROM haops.roles) AS roles, (SELECT count(*) > 0 FROM haops.inspect_checks()) AS checks;
SELECT current_setting('pg_haops.promise') = current_setting('pg_haops.election_timeout') AS same;

BEGIN;
CREATE TEMP VIEW rules AS SELECT name, enabled, severity, threshold, critical_threshold, channels
FROM haops.alert_rule WHERE name ~ '^sequence_ends' ORDER BY name;
GRANT SELECT ON rules TO haops_operator;
SET ROLE haops_operator;

-- A threshold goes to the successor, and back.
UPDATE haops.alert_rule SET threshold = 80 WHERE name = 'sequence_ends_warning';
UPDATE haops.alert_rule SET critical_threshold = 95 WHERE name = 'sequence_ends';
TABLE rules;

-- Each severity is turned off and on by itself.
UPDATE haops.alert_rule SET enabled = false WHERE name = 'sequence_ends_warning';
TABLE rules LIMIT 1;
UPDATE haops.alert_rule SET enabled = false WHERE name = 'sequence_ends_critical';
TABLE rules LIMIT 1;
UPDATE haops.alert_rule SET enabled = true WHERE name LIKE 'sequence\_ends\_%';
TABLE rules;

-- Statements over many rules do not mean the old names.
DELETE FROM haops.alert_rule WHERE name LIKE 'sequence_ends_%';
UPDATE haops.alert_rule SET enabled = false WHERE name <> 'sequence_ends';
TABLE rules;

-- An old name is no way to write a query.
SAVEPOINT s;
\set VERBOSITY terse
UPDATE haops.alert_rule SET query = 'SELECT 1 AS value', enabled = true WHERE name = 'sequence_ends_warning';
ROLLBACK TO s;
RESET ROLE;

-- References.
SELECT count(haops.silence('1 h', 'old', jsonb_build_object('rule', rule)))
FROM unnest('{disk_used_warning, disk_used_*, standby_broken}'::text[]) rule;
SELECT matchers FROM haops.alert_silence WHERE comment = 'old' ORDER BY id;
INSERT INTO haops.alert_rule (name, query, inhibited_by)
VALUES ('lock_wait_warning', 'SELECT 1 AS value', '{member_down_warning}');
SELECT query, inhibited_by FROM haops.alert_rule WHERE name = 'lock_wait_warning';
INSERT INTO haops.alert_rule (name, query) VALUES ('witness_down', 'SELECT 1 AS value') RETURNING enabled;
UPDATE haops.alert_rule SET enabled = false WHERE name IN ('witness_down', 'sequence_ends_warning');
SELECT count(*) AS previewed FROM haops.preview_alert('xid_age_warning');

-- Other channels for one severity need a separate rule.
UPDATE haops.alert_rule SET channels = '{}' WHERE name = 'sequence_ends_warning';
TABLE rules;
ROLLBACK;
