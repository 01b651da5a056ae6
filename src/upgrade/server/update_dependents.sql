-- update_dependents.sql: replaces or removes objects of ours, and keeps the user's objects and rules that use them.
--
-- A step calls set_aside() for an object that goes, or that cannot be replaced in place, such as a view that loses a
-- column. That moves it into the schema haops_update, so the install script can create its successor. At the end,
-- drop_old_objects() binds the user's objects to the successors. If one of them, or one of the user's rules, needs
-- something that is gone, the update fails with their names and changes nothing.

CREATE FUNCTION haops_update.redefine(role oid, statement text) RETURNS void
LANGUAGE c STRICT AS 'MODULE_PATHNAME', 'ha_api_update_redefine';

CREATE FUNCTION haops_update.bind_view(role oid, query text, view oid) RETURNS void
LANGUAGE c STRICT AS 'MODULE_PATHNAME', 'ha_api_update_bind_view';

CREATE FUNCTION haops_update.result_columns(role oid, query text) RETURNS text[]
LANGUAGE c STRICT AS 'MODULE_PATHNAME', 'ha_api_update_result_columns';

-- An owner may lack the rights that it takes to define his object again, so the superuser who runs the update does it.
CREATE FUNCTION haops_update.updater() RETURNS oid LANGUAGE sql AS $$
	SELECT oid FROM pg_roles WHERE rolname = current_user
$$;

-- ---- What the user has, while our objects still have their names ----

CREATE UNLOGGED TABLE haops_update.dependent AS
	WITH d AS (
		SELECT DISTINCT d.classid, d.objid FROM pg_depend d
		JOIN haops_update.object o ON (o.classid, o.objid, o.objsubid) = (d.refclassid, d.refobjid, 0)
		WHERE o.kind <> 'SCHEMA')
	SELECT d.*, pg_describe_object(c.tableoid, c.oid, 0) AS name, c.oid AS view, pg_get_viewdef(c.oid) AS definition
	FROM d JOIN pg_rewrite r ON (r.tableoid, r.oid) = (d.classid, d.objid) JOIN pg_class c ON c.oid = r.ev_class
	WHERE r.ev_type = '1' AND (c.tableoid, c.oid) NOT IN (SELECT classid, objid FROM haops_update.object)
	UNION ALL
	SELECT d.*, pg_describe_object(d.classid, d.objid, 0), NULL,
		regexp_replace(pg_get_ruledef(r.oid), '^CREATE', 'CREATE OR REPLACE')
	FROM d JOIN pg_rewrite r ON (r.tableoid, r.oid) = (d.classid, d.objid) JOIN pg_class c ON c.oid = r.ev_class
	WHERE r.ev_type <> '1'
	UNION ALL
	SELECT d.*, pg_describe_object(d.classid, d.objid, 0), NULL, pg_get_functiondef(p.oid)
	FROM d JOIN pg_proc p ON (p.tableoid, p.oid) = (d.classid, d.objid)
	WHERE p.prosqlbody IS NOT NULL AND (p.tableoid, p.oid) NOT IN (SELECT classid, objid FROM haops_update.object)
	UNION ALL
	SELECT d.*, pg_describe_object(d.classid, d.objid, 0), NULL,
		regexp_replace(pg_get_triggerdef(t.oid), '^CREATE TRIGGER', 'CREATE OR REPLACE TRIGGER')
	FROM d JOIN pg_trigger t ON (t.tableoid, t.oid) = (d.classid, d.objid) JOIN pg_class c ON c.oid = t.tgrelid
	WHERE NOT t.tgisinternal
		AND t.tgfoid NOT IN (SELECT objid FROM haops_update.object WHERE kind = 'FUNCTION');

-- The user's triggers on our tables would run as a superuser, and without his search_path.
CREATE UNLOGGED TABLE haops_update.paused_trigger AS
	SELECT o.identity AS relation, t.tgname AS name, t.tgenabled AS state
	FROM pg_trigger t JOIN pg_class c ON c.oid = t.tgrelid
	JOIN haops_update.object o ON (o.classid, o.objid, o.objsubid) = (c.tableoid, c.oid, 0)
	WHERE c.relkind = 'r' AND NOT t.tgisinternal
		AND t.tgfoid NOT IN (SELECT objid FROM haops_update.object WHERE kind = 'FUNCTION');

SELECT haops_update.run_as(haops_update.updater(), format('ALTER TABLE %s DISABLE TRIGGER %I', relation, name))
FROM haops_update.paused_trigger;

CREATE PROCEDURE haops_update.resume_triggers() LANGUAGE sql AS $$
	SELECT haops_update.run_as(haops_update.updater(), format('ALTER TABLE %s %s TRIGGER %I', relation,
		CASE state WHEN 'O' THEN 'ENABLE' WHEN 'A' THEN 'ENABLE ALWAYS' WHEN 'R' THEN 'ENABLE REPLICA'
			ELSE 'DISABLE' END, name))
	FROM haops_update.paused_trigger
$$;

-- The first 1.0 release does not have the role that evaluates the rules.
CREATE FUNCTION haops_update.try_rule(query text, OUT columns text[], OUT error text) LANGUAGE plpgsql AS $$
BEGIN
	columns := haops_update.result_columns(coalesce(to_regrole('haops_alerts'), 'pg_monitor'), query);
EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
	RAISE;
WHEN OTHERS THEN
	error := SQLERRM;
END
$$;

-- A rule that is broken already does not stop the update, unless it gets another error. The same holds for a rule that
-- reads the tables of another database.
CREATE UNLOGGED TABLE haops_update.rule_before AS
	SELECT r.name, tried.*
	FROM (SELECT name, query FROM haops.alert_rule WHERE changed_at IS NOT NULL OR NOT is_default OFFSET 0) r,
		haops_update.try_rule(r.query) tried;

-- ---- Setting objects aside ----

CREATE UNLOGGED TABLE haops_update.old_object (classid oid, objid oid, kind text, name name);

-- A successor gets the readers of the old relation, whatever the default privileges were then and are now.
CREATE PROCEDURE haops_update.keep_readers(old haops_update.object) LANGUAGE sql AS $$
	INSERT INTO haops_update.privilege (kind, schema, name, identity, grantor, privilege_type, grantee, granted)
	SELECT old.kind, old.schema, old.name, old.identity, old.owner, 'SELECT', r.oid::regrole,
		r.oid IN (SELECT grantee FROM aclexplode(old.acl) WHERE privilege_type = 'SELECT')
	FROM pg_roles r
	WHERE r.oid <> old.owner AND r.rolname NOT IN ('pg_monitor', 'haops_operator', 'haops_worker')
		AND (r.oid IN (SELECT grantee FROM aclexplode(old.acl))
			OR r.oid IN (SELECT (aclexplode(defaclacl)).grantee FROM pg_default_acl))
$$;

-- The names are qualified, but have no arguments. Those that this catalog lacks are ignored.
CREATE PROCEDURE haops_update.set_aside(VARIADIC names text[]) LANGUAGE plpgsql AS $$
DECLARE
	old haops_update.object;
BEGIN
	FOREACH old IN ARRAY ARRAY(SELECT o FROM haops_update.object o
		WHERE o.objsubid = 0 AND o.schema || '.' || o.name = ANY (names) ORDER BY o.kind)
	LOOP
		INSERT INTO haops_update.old_object VALUES (old.classid, old.objid, old.kind, old.name);
		IF old.kind <> 'FUNCTION' THEN
			CALL haops_update.keep_readers(old);
		END IF;
		IF old.kind = 'TABLE' AND (SELECT relrowsecurity FROM pg_class WHERE oid = old.objid) THEN
			RAISE 'cannot update pg_haops because table % has row security', old.identity
				USING ERRCODE = 'feature_not_supported', HINT = 'Disable it, update, and create its policies again.';
		END IF;
		-- This takes it from pg_dump's list.
		IF old.kind <> 'FUNCTION' AND old.objid IN (SELECT unnest(extconfig) FROM pg_extension) THEN
			EXECUTE format('ALTER EXTENSION pg_haops DROP %s %s', old.kind, old.identity);
		END IF;
		IF old.kind <> 'SEQUENCE' THEN
			EXECUTE format('ALTER %s %s SET SCHEMA haops_update', old.kind, old.identity);
		END IF;
	END LOOP;
END
$$;

-- ---- The end of the old objects ----

-- Returns a line for each object that cannot be bound to the successors.
CREATE FUNCTION haops_update.bind_dependents() RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE
	other haops_update.dependent;
BEGIN
	FOR other IN SELECT * FROM haops_update.dependent WHERE (classid, objid) IN (
		SELECT d.classid, d.objid FROM pg_depend d
		JOIN haops_update.old_object o ON (o.classid, o.objid) = (d.refclassid, d.refobjid)) ORDER BY name
	LOOP
		BEGIN
			IF other.view IS NOT NULL THEN
				PERFORM haops_update.bind_view(haops_update.updater(), other.definition, other.view);
			ELSE
				PERFORM haops_update.redefine(haops_update.updater(), other.definition);
			END IF;
		EXCEPTION WHEN insufficient_privilege THEN -- of the sandbox
			RETURN NEXT format('%s: it has a constant of a domain whose check must not run as a superuser', other.name);
		WHEN syntax_error_or_access_rule_violation OR integrity_constraint_violation THEN
			RETURN NEXT format('%s: %s', other.name, SQLERRM);
		END;
	END LOOP;
END
$$;

-- Returns a line for each enabled rule that this update would break. With SELECT *, a query can lose a label silently.
CREATE FUNCTION haops_update.broken_rules() RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE
	rule pg_catalog.record;
BEGIN
	FOR rule IN
		SELECT r.name, r.enabled, coalesce(nullif(tried.error, w.error), (
			SELECT format('column "%s" does not exist', min(label)) FROM unnest(w.columns) label
			WHERE label <> ALL (tried.columns) AND (label = ANY (r.identified_by || r.equal_labels) OR strpos(
				concat(r.summary, r.description, r.summary_zh, r.description_zh, r.remedy), '{' || label || '}') > 0)
			HAVING count(*) > 0)) AS error
		FROM haops.alert_rule r JOIN haops_update.rule_before w USING (name), haops_update.try_rule(r.query) tried
		ORDER BY r.name
	LOOP
		CONTINUE WHEN rule.error IS NULL;
		IF rule.enabled THEN
			RETURN NEXT format('alert rule %s: %s', rule.name, rule.error);
		ELSE
			RAISE WARNING 'disabled alert rule % needs a change before it can work again: %', rule.name, rule.error;
		END IF;
	END LOOP;
END
$$;

CREATE PROCEDURE haops_update.drop_old_objects() LANGUAGE plpgsql AS $$
DECLARE
	objects pg_catalog.text[] := ARRAY(SELECT haops_update.bind_dependents());
	rules pg_catalog.text[] := ARRAY(SELECT haops_update.broken_rules());
	hint pg_catalog.text := 'Change or drop them, and update again. See "Removed names" in docs/reference/upgrade.md.';
	detail pg_catalog.text;
	statement pg_catalog.text;
BEGIN
	-- The triggers of an older catalog cannot run under this library.
	IF rules <> '{}' AND '@OLD_VERSION@' <> '@LAST_VERSION@' THEN
		hint := hint || ' Before you change or disable a rule, run '
			'ALTER TABLE haops.alert_rule DISABLE TRIGGER written; the update enables the trigger again.';
	END IF;
	IF objects || rules <> '{}' THEN
		RAISE 'cannot update pg_haops because version @VERSION@ cannot keep some of your views or rules'
			USING ERRCODE = 'dependent_objects_still_exist', DETAIL = array_to_string(objects || rules, '; '),
				HINT = hint;
	END IF;
	BEGIN
		FOR statement IN
			SELECT format('DROP %s %s', upper(i.type), string_agg(i.identity, ', '))
			FROM haops_update.old_object o, pg_identify_object(o.classid, o.objid, 0) i WHERE o.kind <> 'SEQUENCE'
			GROUP BY i.type ORDER BY array_position('{view, table, function}', i.type)
		LOOP
			EXECUTE statement;
		END LOOP;
	EXCEPTION WHEN dependent_objects_still_exist THEN
		GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL;
		RAISE 'cannot update pg_haops because other objects depend on its old definitions' USING ERRCODE = SQLSTATE,
			DETAIL = replace(replace(detail, 'haops_update.', 'haops.'), E'\n', '; '),
			HINT = 'Drop them, update, and create them again.';
	END;
END
$$;
