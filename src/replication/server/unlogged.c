/*
 * unlogged.c: see unlogged.h.
 */
#include "runtime/server/compat.h"

#include "replication/server/unlogged.h"

#include <unistd.h>

#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "catalog/pg_tablespace_d.h"
#include "common/controldata_utils.h"
#include "common/file_perm.h"
#include "common/files.h"
#include "replication/server/promotion.h"
#include "storage/bufmgr.h"
#include "storage/procsignal.h"
#include "storage/smgr.h"

#define MANIFEST "pgsql_tmp.unlogged_manifest"
#define LINKS "pgsql_tmp.unlogged" /* in each database directory, to be on its file system */

/* The fake LSN counter can only be advanced in steps of one, and a promotion has a deadline. */
#define FAKE_LSN_MAX UINT64CONST(1000000000)

typedef struct Manifest
{
	uint64 system_identifier;
	XLogRecPtr checkpoint;
	pg_time_t checkpoint_time;
	XLogRecPtr fake_lsn;
	uint64 files; /* 0 = nothing is preserved */
} Manifest;

static Manifest manifest; /* inherited by the startup process */
static void (*prev_rm_startup)(void);

/* Lists what matches in all database directories. False if the list may be incomplete; to be freed in either case. */
static bool
find(const char *name, glob_t *found)
{
	const char *const tablespaces[] = {"base", "pg_tblspc/[0-9]*/" TABLESPACE_VERSION_DIRECTORY};
	bool ok = true;

	memset(found, 0, sizeof(*found));
	for (size_t i = 0; i < lengthof(tablespaces); i++)
	{
		char pattern[MAXPGPATH];
		int result;

		snprintf(pattern, sizeof(pattern), "%s/[0-9]*/%s", tablespaces[i], name);
		result = ha_files_glob("", pattern, GLOB_ERR | GLOB_NOSORT | (i > 0 ? GLOB_APPEND : 0), found);
		ok = ok && (result == 0 || result == GLOB_NOMATCH);
	}
	return ok;
}

static void
remove_links(void)
{
	glob_t directories;

	manifest.files = 0;
	if (ha_files_exists(MANIFEST))
		durable_unlink(MANIFEST, FATAL);
	(void) find(LINKS, &directories);
	for (size_t i = 0; i < directories.gl_pathc; i++)
		(void) ha_files_remove_tree(directories.gl_pathv[i], HA_FILE_WARN);
	globfree(&directories);
}

static bool
sync_directories(void)
{
	glob_t directories;
	bool ok = find(LINKS, &directories);

	for (size_t i = 0; ok && i < directories.gl_pathc; i++)
	{
		ok = ha_files_sync_directory(directories.gl_pathv[i], HA_FAULT_IGNORED);
		get_parent_directory(directories.gl_pathv[i]);
		ok = ok && ha_files_sync_directory(directories.gl_pathv[i], HA_FAULT_IGNORED);
	}
	globfree(&directories);
	return ok;
}

/* ---- Before recovery ---- */

static bool
link_fork(const char *database, Oid relation, const char *suffix)
{
	for (int segment = 0;; segment++)
	{
		char name[64];
		char from[MAXPGPATH];
		char to[MAXPGPATH];

		snprintf(name, sizeof(name), segment > 0 ? "%u%s.%d" : "%u%s", relation, suffix, segment);
		snprintf(from, sizeof(from), "%s/%s", database, name);
		snprintf(to, sizeof(to), "%s/" LINKS "/%s", database, name);
		if (link(from, to) != 0)
			return errno == ENOENT && (segment > 0 || suffix[0] != '\0'); /* the main fork must exist */
		manifest.files++;
	}
}

static bool
link_relations(void)
{
	glob_t init_forks;
	bool ok = find("[0-9]*_init", &init_forks);

	for (size_t i = 0; ok && i < init_forks.gl_pathc; i++)
	{
		char *database = init_forks.gl_pathv[i];
		Oid relation = atooid(last_dir_separator(database) + 1);
		char links[MAXPGPATH];

		get_parent_directory(database);
		snprintf(links, sizeof(links), "%s/" LINKS, database);
		ok = (MakePGDirectory(links) == 0 || errno == EEXIST) && link_fork(database, relation, "") &&
			link_fork(database, relation, "_fsm") && link_fork(database, relation, "_vm");
	}
	globfree(&init_forks);
	return ok &&
		(manifest.files == 0 ||
		 (sync_directories() &&
		  ha_files_write(MANIFEST, &manifest, sizeof(manifest), pg_file_create_mode, HA_FAULT_IGNORED)));
}

/* The member may have been restarted again while it waited for the election. */
static bool
read_manifest(void)
{
	size_t size;
	char *bytes = ha_files_read(MANIFEST, sizeof(manifest), &size);
	bool same = bytes != NULL && size == sizeof(manifest) && memcmp(bytes, &manifest, offsetof(Manifest, files)) == 0;

	if (same)
		memcpy(&manifest, bytes, size);
	free(bytes);
	return same;
}

/* Called only if a record follows the shutdown checkpoint, and before it is replayed (PerformWalRecovery()). */
static void
redo_starts(void)
{
	if (manifest.files > 0)
	{
		remove_links();
		ereport(LOG, errmsg("pg_haops: unlogged relations are reset: there is WAL after the shutdown checkpoint"));
	}
	if (prev_rm_startup != NULL)
		prev_rm_startup();
}

void
ha_unlogged_preserve(void)
{
	bool crc_ok;
	ControlFileData *control = get_controlfile(DataDir, &crc_ok);
	bool usable = crc_ok && !ha_files_exists(BACKUP_LABEL_FILE);
	bool clean = usable && control->state == DB_SHUTDOWNED;

	manifest = (Manifest){control->system_identifier, control->checkPoint, control->checkPointCopy.time,
						  control->unloggedLSN, 0};
	pfree(control);
	if (clean || !usable || !read_manifest())
		remove_links();
	if (clean && !link_relations())
	{
		ereport(WARNING, errmsg("pg_haops: unlogged relations are reset: could not link their files: %m"));
		remove_links();
	}
	if (RmgrTable[RM_XLOG_ID].rm_startup != redo_starts)
	{
		prev_rm_startup = RmgrTable[RM_XLOG_ID].rm_startup;
		RmgrTable[RM_XLOG_ID].rm_startup = redo_starts;
	}
}

/* ---- At the end of recovery ---- */

static void
find_links(glob_t *links)
{
	glob_t directories;

	memset(links, 0, sizeof(*links));
	(void) find(LINKS, &directories); /* the caller counts */
	for (size_t i = 0; i < directories.gl_pathc; i++)
		(void) ha_files_glob(directories.gl_pathv[i], "*", GLOB_NOSORT | (i > 0 ? GLOB_APPEND : 0), links);
	globfree(&directories);
}

/* A hot standby session or autoprewarm may have opened a recreated file in the moment that it existed. */
static void
invalidate_caches(const glob_t *links)
{
	SMgrRelation *relations = palloc(links->gl_pathc * sizeof(SMgrRelation));

	for (size_t i = 0; i < links->gl_pathc; i++)
	{
		const char *path = links->gl_pathv[i];
		Oid tablespace = DEFAULTTABLESPACE_OID;
		Oid database = InvalidOid;

		if (sscanf(path, "base/%u", &database) != 1)
			(void) sscanf(path, "pg_tblspc/%u/%*[^/]/%u", &tablespace, &database);
		relations[i] = ha_smgr_open(tablespace, database, atooid(last_dir_separator(path) + 1));
	}
	WaitForProcSignalBarrier(EmitProcSignalBarrier(PROCSIGNAL_BARRIER_SMGRRELEASE));
	DropRelationsAllBuffers(relations, (int) links->gl_pathc);
}

/* An error must end recovery: the next one resets the relations that were already restored. */
static void
restore(const glob_t *links)
{
	/* Recovery has reset the counter, and GiST detects concurrent page splits by comparing its values. */
	while (GetFakeLSNForUnloggedRel() < manifest.fake_lsn)
		;
	durable_unlink(MANIFEST, FATAL);
	for (size_t i = 0; i < links->gl_pathc; i++)
	{
		const char *from = links->gl_pathv[i];
		char to[MAXPGPATH];

		snprintf(to, sizeof(to), "%.*s%s", (int) (strstr(from, "/" LINKS) - from), from, last_dir_separator(from));
		if (rename(from, to) != 0)
			ereport(FATAL, errcode_for_file_access(), errmsg("pg_haops: could not restore \"%s\": %m", to));
	}
	if (!sync_directories())
		ereport(FATAL, errcode_for_file_access(), errmsg("pg_haops: could not sync unlogged relations: %m"));
	invalidate_caches(links);
	ereport(LOG, errmsg("pg_haops: unlogged relations keep their contents from the clean shutdown"));
}

/* That message comes after ResetUnloggedRelations(). 630_unlogged.pl watches it. */
void
ha_unlogged_on_log(const ErrorData *error)
{
	glob_t links;

	if (manifest.files == 0 || !ha_promotion_takes_timeline(error))
		return;
	find_links(&links);
	if (links.gl_pathc != manifest.files)
		ereport(WARNING, errmsg("pg_haops: unlogged relations are reset: their preserved files are incomplete"));
	else if (manifest.fake_lsn > FAKE_LSN_MAX)
		ereport(WARNING, errmsg("pg_haops: unlogged relations are reset: the fake LSN counter is too high to restore"));
	else
	{
		/* Not the hook's ErrorContext. The process exits soon. */
		MemoryContext previous = MemoryContextSwitchTo(TopMemoryContext);

		restore(&links);
		MemoryContextSwitchTo(previous);
	}
	globfree(&links);
	remove_links();
}
