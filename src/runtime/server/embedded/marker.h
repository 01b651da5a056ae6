/*
 * marker.h: how a call of one of our functions passes through PostgreSQL's parser and planner without a row of pg_proc.
 *
 * expand.c writes a marker: a call of built-in functions that takes any arguments and has the result type that we
 * choose. After parse analysis, marker.c changes it into a call of a carrier, quote_nullable(anyelement). That is a
 * function in SQL which every database has, so fmgr_hook sees its calls, and can hand them to call.c.
 */
#ifndef HA_RUNTIME_SERVER_EMBEDDED_MARKER_H
#define HA_RUNTIME_SERVER_EMBEDDED_MARKER_H

#define HA_MARKER_TAG "pg_haops call"

/* A format for the result type, the function's number, and whether the last argument has the keyword VARIADIC. */
#define HA_MARKER_BEGIN \
	"pg_catalog.jsonb_populate_record(NULL::%s, pg_catalog.jsonb_build_array('" HA_MARKER_TAG "', %d, %s"
#define HA_MARKER_END "))"

#endif
