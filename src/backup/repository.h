/*
 * repository.h: the directory in which a backup server keeps backups and WAL, as plain files
 *(docs/reference/backup.md).
 *
 *	cluster			whose they are
 *	wal/			pg_receivewal's folder. It holds no byte that is not of the cluster's history
 *	aside/TIME/		WAL behind a fork
 *	base/ID/		a backup that was verified; ID.new is being made, ID.old is being removed
 *	generations/	the same for each later system identifier of the cluster (generation.h)
 *	notes/			what can't be derived from these. Nothing in it is needed for a restore
 */
#ifndef HA_BACKUP_REPOSITORY_H
#define HA_BACKUP_REPOSITORY_H

#include <jansson.h>

#include "rejoin/clone/clone.h"
#include "common/path.h"

/* The backup server's private key is in a note of this name. The root may have a copy of its key file. */
#define HA_REPOSITORY_IDENTITY "identity"
#define HA_REPOSITORY_KEY_COPY "renewed.key"

/* Where pgBackRest keeps backups and WAL in our place (pgbackrest/pgbackrest.h). */
typedef struct HaStanza
{
	char name[64];		   /* empty = the built-in engine */
	char config[PATH_MAX]; /* empty = pgBackRest's default */
	int repo;
	int own_repo;		 /* the one that the directory remembers; 0 = the directory is new */
	const char *program; /* NULL = pgbackrest in PATH */
} HaStanza;

typedef struct HaRepository
{
	char directory[PATH_MAX / 2]; /* real path */
	char root[PATH_MAX / 2];	  /* the one that the user has named; `directory` is one of its generations */
	char programs[PATH_MAX];	  /* empty until ha_repository_find_programs() */
	HaTeller teller;
	const char *aside; /* NULL, or see ha_repository_look_aside() */
	HaTli timeline;	   /* whose history to follow in a stanza; 0 = see pgbackrest/timeline.h */

	/* From the file `cluster` */
	uint64_t system_id;
	char cluster_id[40]; /* a cluster that was restored has another one */
	char name[64];
	int major;
	uint32_t segment_bytes;
	HaStanza stanza;

	bool listed_only; /* use the last listing of the stanza, and never wait for its storage */
} HaRepository;

static inline bool
ha_repository_has_stanza(const HaRepository *repository)
{
	return repository->stanza.name[0] != '\0';
}

/* This function tells whether --pgbackrest-repo has chosen another repository than the directory's own. */
static inline bool
ha_repository_uses_other_repo(const HaRepository *repository)
{
	return repository->stanza.own_repo != 0 && repository->stanza.own_repo != repository->stanza.repo;
}

/* Who holds what. Locks are on directories, so they can be had in a repository that is read-only. */
typedef enum HaRepositoryLock
{
	HA_LOCK_SERVER, /* one backup server */
	HA_LOCK_DRILL,	/* one drill */
	HA_LOCK_LIST,	/* one listing of the stanza */
	HA_LOCK_READ,	/* restores and drills, together */
	HA_LOCK_REMOVE	/* retention, while nobody reads */
} HaRepositoryLock;

/* A path below the repository. */
extern HaPath
ha_repository_path(const HaRepository *repository, const char *format, ...) __attribute__((format(printf, 2, 3)));

extern void
ha_repository_say(const HaRepository *repository, const char *format, ...) __attribute__((format(printf, 2, 3)));

/*
 * Opens one that is there. With `may_be_new` a missing or empty directory will do, too: system_id is 0 then, until
 * ha_repository_begin().
 */
extern bool
ha_repository_open(HaRepository *repository, const char *directory, bool may_be_new, HaTeller teller, HaFault *fault);

/*
 * From now on the WAL is read as it was before aside/NAME and the later ones were made, with the history of that time:
 * nothing that a leader says about its history puts a moment out of reach. Nothing happens for NULL.
 */
extern bool ha_repository_look_aside(HaRepository *repository, const char *name, HaFault *fault);

/* The name may also be the path of a directory with a member's discarded WAL. This makes such a path absolute. */
extern const char *ha_repository_locate_aside(const char *given);

static inline bool
ha_repository_is_kept_wal(const char *aside)
{
	return aside != NULL && strchr(aside, '/') != NULL;
}

/* Writes the file `cluster` from the struct if it is new, and makes what is missing of the rest. */
extern bool ha_repository_begin(const HaRepository *repository, HaFault *fault);

/* Finds PostgreSQL's programs of the repository's version, also elsewhere unless `wanted` is given. Refuses root. */
extern bool ha_repository_find_programs(HaRepository *repository, const char *wanted, HaFault *fault);

/* Returns a descriptor, which is closed to give the lock up; -1 when it was not to be had within limit_us. */
extern int ha_repository_lock(const HaRepository *repository, HaRepositoryLock lock, HaUs limit_us);

/* Bytes that are left alone on the file system of `path`: a twentieth of it, 2 GB at the most. */
extern uint64_t ha_repository_reserve(const char *path);

/* ---- Notes: notes/NAME.json ---- */

/* An object, empty when the note is missing or damaged. The caller's. */
extern json_t *ha_repository_note(const HaRepository *repository, const char *name);

/* A note about another pgBackRest repository than the directory's own gets the number of that repository. */
extern bool ha_repository_write_note(const HaRepository *repository, const char *name, json_t *note, HaFault *fault);

/* This function tells whether a note was written for the pgBackRest repository that is in use. */
extern bool ha_repository_note_applies(const HaRepository *repository, const json_t *note);

/* Values of an object. What is missing reads as "" or 0, and these are written as null. Texts are made ASCII. */
extern const char *ha_json_text(const json_t *note, const char *name);
extern int64_t ha_json_time(const json_t *note, const char *name);
extern json_t *ha_json_last(const json_t *object, const char *name); /* of an array */
extern json_int_t ha_json_inner_number(const json_t *object, const char *part, const char *name);
extern void ha_json_set_text(json_t *note, const char *name, const char *text);
extern void ha_json_set_time(json_t *note, const char *name, int64_t wall_us);
extern void ha_json_set_lsn(json_t *note, const char *name, HaLsn lsn);
extern void ha_json_set_seconds(json_t *note, const char *name, HaUs us);

#endif
