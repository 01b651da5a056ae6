# update.sed: turns parts of the install script into the middle of the update script; see update_begin.sql.
s/^CREATE (FUNCTION|VIEW|TRIGGER) /CREATE OR REPLACE \1 /
s/^CREATE (SCHEMA|TABLE|INDEX|UNIQUE INDEX) /&IF NOT EXISTS /
/^CREATE EVENT TRIGGER /{
	:statement
	/;$/!{N; b statement}
	s/.*/DO $$ BEGIN & EXCEPTION WHEN duplicate_object THEN END $$;/
}
/^INSERT INTO haops.alert_rule /{
	i CREATE UNLOGGED TABLE IF NOT EXISTS haops_update.default_rule (LIKE haops.alert_rule INCLUDING DEFAULTS);
	s/haops.alert_rule/haops_update.default_rule/
}
