-- The steps of release 1.3.

DROP VIEW IF EXISTS haops_internal.regression_alert;
DROP FUNCTION IF EXISTS haops_internal.ddl_before;

DROP VIEW IF EXISTS haops_internal.error_alert;
DROP FUNCTION IF EXISTS haops_internal.error_bursts;
