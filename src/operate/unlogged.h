/*
 * unlogged.h: keeps planned commands from emptying unlogged tables, whose rows exist only on the leader.
 *
 * The files show which databases have such tables, so a cluster without any costs one query. The user accepts the loss
 * once with --lose-unlogged, or for good with pg_haops.lose_unlogged.
 */
#ifndef HA_OPERATE_UNLOGGED_H
#define HA_OPERATE_UNLOGGED_H

#include "common/path.h"
#include "operate/reach.h"

#define HA_UNLOGGED_WARNING \
	"unlogged tables and sequences are reset by a crash and by every change of leader (failover, switchover, " \
	"rolling restart), but survive a clean restart if the leader stays the same"

/* This joins each database `d` with the init forks of its unlogged relations, as `path` and `file`. */
#define HA_UNLOGGED_FILES_SQL \
	"(SELECT 'base/' || d.oid UNION ALL SELECT format('pg_tblspc/%s/PG_%s_%s/%s', t.oid," \
	" current_setting('server_version_num')::int / 10000, catalog_version_no, d.oid)" \
	" FROM pg_tablespace t, pg_control_system()) s (path), pg_ls_dir(path, true, false) file WHERE file ~ '_init$'"

/* On the leader, this names the databases that have any unlogged relation. */
#define HA_UNLOGGED_DATABASES_SQL \
	"SELECT string_agg(datname, ', ' ORDER BY oid) FROM pg_database d WHERE NOT pg_is_in_recovery() AND EXISTS (" \
	"SELECT FROM " HA_UNLOGGED_FILES_SQL ")"

#define HA_UNLOGGED_OPTION(reach) \
	{"lose-unlogged", HA_OPTION_FLAG, &(reach).loses_unlogged, NULL, "proceed even if that empties unlogged tables"}

/* Returns the first tables that have rows, after a space and in parentheses, or nothing if the server does not say. */
extern HaPath ha_unlogged_names(const HaReach *reach, const HaMember *member);

/* Refuses a change of this leader if rows would be lost. A leader that does not answer is no reason to keep it. */
[[nodiscard]] extern bool ha_unlogged_check(const HaReach *reach, const HaStatus *leader, HaFault *fault);

#endif
