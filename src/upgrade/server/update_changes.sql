-- update_changes.sql: changes since the last release that running the install script again cannot make.
--
-- They run before it, on the catalog of the last release; see update_begin.sql. A release empties this file.

-- haops_internal.rule_parts and rule_merge have replaced these.
DROP FUNCTION haops_internal.legacy_rule_merge, haops_internal.legacy_rule_parts;
