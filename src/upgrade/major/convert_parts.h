/*
 * convert_parts.h: what the files behind convert.h and check.h share.
 */
#ifndef HA_UPGRADE_MAJOR_CONVERT_PARTS_H
#define HA_UPGRADE_MAJOR_CONVERT_PARTS_H

#include "operate/databases.h"
#include "upgrade/major/convert.h"
#include "common/process.h"

/* These are the subfolders of HA_CONVERT_FOLDER. */
#define HA_WORK_OLD "old"		  /* PostgreSQL's own directories of the old version make a data directory here. */
#define HA_WORK_NEW "new"		  /* This is the data directory of the new version until the swap. */
#define HA_WORK_TRIAL "trial"	  /* This empty data directory serves the checks. */
#define HA_WORK_SCRATCH "scratch" /* This is the working directory of pg_upgrade and its children. */
#define HA_WORK_LOG "log"		  /* The logs of a failed pg_upgrade stay here. */

/* These files mark the progress of a conversion. */
#define HA_WORK_CONVERTED HA_WORK_OLD "/haops_converted"
#define HA_WORK_SWAP_BEGUN HA_WORK_OLD "/haops_swap_begun"

#define HA_WORK_SECOND_US (1000 * HA_US_PER_MS)
#define HA_WORK_STEP_LIMIT_US (600 * HA_WORK_SECOND_US)
#define HA_WORK_LONG_LIMIT_US (7 * 24 * 3600 * HA_WORK_SECOND_US)
#define HA_WORK_PORT 50432 /* The temporary servers have only a private socket, so no port can conflict. */

/* ---- convert_work.c ---- */

extern HaPath ha_work_path(const HaLocal *local, const char *name);
extern bool ha_work_has(const HaLocal *local, const char *name);
extern bool ha_work_remove(const HaLocal *local, const char *name, HaFault *fault);

/* This function writes a file durably. */
extern bool ha_work_write(const char *path, const char *text, HaFault *fault);

/* This function runs a program to its end. The fault has its name and its last lines. */
extern bool ha_work_run(const HaProcessJob *job, HaFault *fault);

/* This function returns the value for --jobs. */
extern HaSqlNumber ha_work_jobs(void);

/*
 * This function writes a postgresql.conf into the subfolder `name`, for a server of version `major`. The file has the
 * member's settings, without those that reach beyond that folder, and then the lines `more`.
 */
extern bool ha_work_configure(const HaLocal *local, const char *name, int major, const char *more, HaFault *fault);

/* This function adapts a postgresql.auto.conf to that major version. */
extern bool ha_work_adapt_auto_conf(const char *path, int major, HaFault *fault);

/* This function calls `visit` for each directory of that major version in the tablespaces of a data directory. */
typedef bool (*HaTablespaceVisitor)(const char *directory, HaFault *fault);
extern bool ha_work_visit_tablespaces(const char *data, int major, HaTablespaceVisitor visit, HaFault *fault);

/* ---- convert_login.c ---- */

/* These facts let a command log in to a server on this machine through its socket. */
typedef struct HaSocketLogin
{
	char role[HA_DATABASE_NAME_SIZE];
	char directory[PATH_MAX];
	int port;
} HaSocketLogin;

/* The target logs in to this machine's member by the cluster's key, and is valid until the next call. */
extern HaPgTarget ha_work_member_target(const HaLocal *local, const char *database);

/* This function finds the bootstrap superuser and the socket of the running member, and tries the login. */
extern bool ha_work_superuser(const HaLocal *local, HaSocketLogin *login, HaFault *fault);
extern HaPgTarget ha_work_socket_target(const HaSocketLogin *login, const char *database);

/*
 * This function calls `visit` for each database that takes connections, with its name in printable form. The target
 * logs in by `login`, or by the cluster's key if that is NULL.
 */
typedef bool (*HaWorkDatabaseVisitor)(void *self, HaPgTarget target, const char *database, HaFault *fault);
extern bool ha_work_visit_databases(const HaLocal *local, const HaSocketLogin *login, HaWorkDatabaseVisitor visit,
									void *self, HaFault *fault);

/* This function returns the variables that pass the user's password on to a program. The list ends with NULL. */
extern const char *const *ha_work_password_environment(void);

/* ---- convert_servers.c ---- */

/* The temporary servers in HA_WORK_OLD and HA_WORK_NEW share a private socket directory. */
typedef struct HaWorkServers
{
	const HaLocal *local;
	const char *programs; /* These are the new programs. */
	int major;			  /* This is the new version. */
	HaSocketLogin login;
	pid_t watcher; /* This process stops the servers if the command is killed. */
	int watcher_fd;
	const char *promised_slots;
} HaWorkServers;

/* The caller sets local, programs, major and login.role, and calls ha_work_servers_end() even after a failure. */
extern bool ha_work_servers_begin(HaWorkServers *servers, HaFault *fault);
extern void ha_work_servers_end(HaWorkServers *servers);

/* `name` is HA_WORK_OLD or HA_WORK_NEW. */
extern bool ha_work_server_configure(const HaWorkServers *servers, const char *name, HaFault *fault);
extern bool ha_work_server_start(const HaWorkServers *servers, const char *name, HaFault *fault);
extern bool ha_work_server_stop(const HaLocal *local, const char *name, HaFault *fault);

/* This function ends pg_upgrade, its children and both servers, and removes their socket directory. */
extern bool ha_work_servers_stop_all(const HaLocal *local, HaFault *fault);

/* ---- convert_pg_upgrade.c ---- */

/* With `live`, this function only checks the running member. Otherwise it upgrades HA_WORK_OLD. */
extern bool ha_work_pg_upgrade(const HaWorkServers *servers, const HaSocketLogin *live, HaFault *fault);

/* ---- convert_slots.c ---- */

#define HA_WORK_SLOTS_SINCE 17 /* Older versions cannot tell whether a stopped slot has sent everything. */

/* This function hides the logical slots from pg_upgrade. *kept, for PQclear(), lists those to create again. */
extern bool ha_work_slots_hide(const HaWorkServers *servers, PGresult **kept, HaFault *fault);
extern bool ha_work_slots_unhide(const HaLocal *local, HaFault *fault);

/* While the new server runs, this function creates those slots. A failure is only a warning. */
extern bool ha_work_slots_create(const HaWorkServers *servers, const PGresult *kept, HaFault *fault);

#endif
