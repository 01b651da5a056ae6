/*
 * store.c: see store.h.
 */
#include "member/store.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "member/binding.h"

#define NEW_FILE HA_STORE_FILE ".new"
#define RELOCATED_RUNS 1000 /* the others ignore the original, if it is started again (R6) */
#define OLD_FILE HA_STORE_FILE ".old"

static const struct
{
	const char *text;
	const char *hint;
} errors[HA_STORE_ERROR_COUNT] = {
	[HA_STORE_OK] = {"the state file is in order", NULL},
	[HA_STORE_NO_DIRECTORY] = {"the state directory could not be opened", NULL},
	[HA_STORE_UNSAFE_DIRECTORY] = {"the state directory belongs to another user, or is writable by group or others",
								   "make the user that runs the member the owner of the directory, and set its "
								   "mode to 0700"},
	[HA_STORE_MISSING] = {"there is no state file",
						  "if the member has lost its state, add it again with: pg_haops join --adopt"},
	[HA_STORE_EXISTS] = {"a state file already exists",
						 "this directory belongs to a cluster; remove the member from that cluster first with "
						 "pg_haops leave"},
	[HA_STORE_UNSAFE] = {"the state file belongs to another user, is not a regular file, or is accessible by group "
						 "or others",
						 "make the user that runs the member the owner of the file, and set its mode to 0600"},
	[HA_STORE_BUSY] = {"the member is running: another process has its state file open",
					   "stop the member that runs on this directory first"},
	[HA_STORE_FOREIGN] =
		{"the state file was copied from another member, or was moved here",
		 "if this member was moved, run pg_haops relocate; if it is a copy, run pg_haops uninstall; to replace the "
		 "original member with this copy, remove the original with pg_haops leave, then run: pg_haops join --adopt"},
	[HA_STORE_BROKEN] = {"the state file is damaged",
						 "if the member has lost its state, add it again with: pg_haops join --adopt"},
	[HA_STORE_NEWER] = {"the state file was written by a newer release of pg_haops", "install that release"},
	[HA_STORE_IMPOSSIBLE] = {"the state to be saved contains invalid values", NULL},
	[HA_STORE_BACKWARDS] = {"the state to be saved is older than the state on disk", NULL},
	[HA_STORE_FAILED] = {"the state file could not be read or written",
						 "fix the disk, then restart the member; it cannot take part in the cluster until then"},
	[HA_STORE_DEAD] = {"the state file is no longer used, because an earlier write failed",
					   "fix the disk, then restart the member; it cannot take part in the cluster until then"},
};

static const HaStoreCalls system_calls = {pread, pwrite, fdatasync, fsync, posix_fallocate, posix_fadvise};

/* ---- The state directory ---- */

/*
 * Symbolic links are resolved once, on the way to the directory, and never followed below it. Both must
 * belong to the user who runs us; nobody else may write in the directory or has any right on the file. A
 * reader (look_only) may also be root.
 */

typedef struct HaStateDir
{
	int fd; /* -1 = not open */
	char real[PATH_MAX];
} HaStateDir;

/* Root may look at anybody's state, but nobody makes or keeps state in another's name. */
static bool
owned(const struct stat *file, bool look_only)
{
	return file->st_uid == geteuid() || (look_only && geteuid() == 0);
}

/* Closes what is open and sets it to -1; keeps errno. */
static void
ha_statedir_close_fd(int *fd)
{
	int saved = errno;

	if (*fd >= 0)
		close(*fd);
	*fd = -1;
	errno = saved;
}

static void
ha_statedir_close(HaStateDir *dir)
{
	ha_statedir_close_fd(&dir->fd);
}

static HaStoreError
ha_statedir_open(HaStateDir *dir, const char *directory, bool look_only)
{
	struct stat about;

	dir->fd = -1;
	if (realpath(directory, dir->real) == NULL)
		return HA_STORE_NO_DIRECTORY;
	dir->fd = open(dir->real, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (dir->fd < 0)
		return HA_STORE_NO_DIRECTORY;
	if (fstat(dir->fd, &about) == 0 && owned(&about, look_only) && (about.st_mode & 0022) == 0)
		return HA_STORE_OK;
	ha_statedir_close(dir);
	return HA_STORE_UNSAFE_DIRECTORY;
}

/* What it means that the state file could not be opened. */
static HaStoreError
open_error(int error_number)
{
	switch (error_number)
	{
		case ENOENT:
			return HA_STORE_MISSING;
		case ELOOP:
		case EISDIR:
		case EACCES:
		case EPERM:
		case ENXIO:
			return HA_STORE_UNSAFE;
		default:
			return HA_STORE_FAILED;
	}
}

/* Opens the state file; *fd is -1 unless HA_STORE_OK is returned. Nothing is said about its content. */
static HaStoreError
ha_statedir_open_file(const HaStateDir *dir, bool look_only, int *fd)
{
	int access = look_only ? O_RDONLY : O_RDWR;
	struct stat about;

	*fd = openat(dir->fd, HA_STORE_FILE, access | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	if (*fd < 0)
		return open_error(errno);
	if (fstat(*fd, &about) == 0 && S_ISREG(about.st_mode) && owned(&about, look_only) && (about.st_mode & 0077) == 0)
		return HA_STORE_OK;
	ha_statedir_close_fd(fd);
	return HA_STORE_UNSAFE;
}

/* True when the open file is the one that stands in the directory under this name. */
static bool
ha_statedir_names(const HaStateDir *dir, const char *name, int fd)
{
	struct stat named;
	struct stat held;

	return fstatat(dir->fd, name, &named, AT_SYMLINK_NOFOLLOW) == 0 && fstat(fd, &held) == 0 &&
		named.st_dev == held.st_dev && named.st_ino == held.st_ino;
}

/* The same for a writer, and locks it. */
static HaStoreError
ha_statedir_lock_file(const HaStateDir *dir, int *fd)
{
	HaStoreError error = ha_statedir_open_file(dir, false, fd);

	if (error != HA_STORE_OK)
		return error;
	if (flock(*fd, LOCK_EX | LOCK_NB) != 0)
		error = errno == EWOULDBLOCK ? HA_STORE_BUSY : HA_STORE_FAILED;
	/* It may have been set aside between the opening and the locking. */
	else if (!ha_statedir_names(dir, HA_STORE_FILE, *fd))
		error = HA_STORE_BUSY;
	if (error != HA_STORE_OK)
		ha_statedir_close_fd(fd);
	return error;
}

bool
ha_store_busy(const char *directory)
{
	HaStateDir dir;
	int fd = -1;
	bool busy = ha_statedir_open(&dir, directory, false) == HA_STORE_OK &&
		ha_statedir_lock_file(&dir, &fd) == HA_STORE_BUSY;

	ha_statedir_close_fd(&fd);
	ha_statedir_close(&dir);
	return busy;
}

/* ---- Errors ---- */

const char *
ha_store_text(HaStoreError error)
{
	assert(error < HA_STORE_ERROR_COUNT);
	return errors[error].text;
}

const char *
ha_store_hint(HaStoreError error)
{
	assert(error < HA_STORE_ERROR_COUNT);
	return errors[error].hint;
}

/* ---- The slots ---- */

typedef struct Slots
{
	uint8_t bytes[2][HA_RECORD_SIZE];
	HaChoice choice;
} Slots;

static HaStoreError
read_slots(int fd, const HaStoreCalls *calls, Slots *slots)
{
	struct stat about;

	if (fstat(fd, &about) != 0)
		return HA_STORE_FAILED;
	if (about.st_size != HA_STORE_SIZE)
		return HA_STORE_BROKEN;
	for (int i = 0; i < 2; i++)
	{
		ssize_t got = calls->pread(fd, slots->bytes[i], HA_RECORD_SIZE, (off_t) i * HA_RECORD_SIZE);

		if (got < 0)
			return HA_STORE_FAILED;
		if (got != HA_RECORD_SIZE)
			return HA_STORE_BROKEN;
	}
	switch (ha_record_choose(slots->bytes[0], slots->bytes[1], &slots->choice))
	{
		case HA_RECORD_OK:
			return HA_STORE_OK;
		case HA_RECORD_NEWER:
			return HA_STORE_NEWER;
		default:
			return HA_STORE_BROKEN;
	}
}

static bool
write_slot(const HaStore *store, int slot, const uint8_t bytes[HA_RECORD_SIZE])
{
	ssize_t put = store->calls->pwrite(store->fd, bytes, HA_RECORD_SIZE, (off_t) slot * HA_RECORD_SIZE);

	if (put >= 0 && put != HA_RECORD_SIZE)
		errno = EIO;
	return put == HA_RECORD_SIZE;
}

/*
 * Writes store->sequence + 1 into its own slot, makes it durable, and copies it over the other slot, which
 * will be durable with the next save at the latest: before that one overwrites the first. The store is dead
 * when this fails.
 */
static HaStoreError
write_state(HaStore *store, const HaHard *hard)
{
	HaRecord record = {store->sequence + 1, store->binding, *hard};
	uint8_t bytes[HA_RECORD_SIZE];
	int slot = (int) (record.sequence & 1);

	store->dead = true;
	if (ha_record_encode(&record, bytes) != HA_RECORD_OK)
		return HA_STORE_IMPOSSIBLE;
	if (!write_slot(store, slot, bytes) || store->calls->fdatasync(store->fd) != 0 ||
		!write_slot(store, 1 - slot, bytes))
		return HA_STORE_FAILED;
	store->sequence = record.sequence;
	store->hard = *hard;
	store->dead = false;
	return HA_STORE_OK;
}

/* ---- Create ---- */

static void
begin(HaStore *store, const HaStoreCalls *calls)
{
	memset(store, 0, sizeof(*store));
	store->fd = -1;
	store->calls = calls != NULL ? calls : &system_calls;
}

/* The end of every function that opens: an open store is left behind only when all was well. */
static HaStoreError
finish(HaStore *store, HaStateDir *dir, HaStoreError error)
{
	ha_statedir_close(dir);
	if (error != HA_STORE_OK)
		ha_store_close(store);
	return error;
}

static HaPlace
place_of(const HaStore *store, const HaStateDir *dir)
{
	return (HaPlace){dir->real, store->fd, HA_MACHINE_ID_FILE};
}

/* Makes the file under another name, with the state in both slots. */
static HaStoreError
make_new(HaStore *store, const HaStateDir *dir, const HaHard *hard)
{
	HaPlace place;
	HaStoreError error;
	int failed;

	store->fd = openat(dir->fd, NEW_FILE, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (store->fd < 0)
		return HA_STORE_FAILED;
	failed = store->calls->fallocate(store->fd, 0, HA_STORE_SIZE);
	if (failed != 0)
	{
		errno = failed;
		return HA_STORE_FAILED;
	}
	place = place_of(store, dir);
	if (flock(store->fd, LOCK_EX | LOCK_NB) != 0 || ha_binding_make(&place, &store->binding) != 0)
		return HA_STORE_FAILED;
	error = write_state(store, hard);
	if (error == HA_STORE_OK && store->calls->fsync(store->fd) != 0)
		error = HA_STORE_FAILED;
	return error;
}

/* Gives it its name, which must be free. */
static HaStoreError
name_new(const HaStore *store, const HaStateDir *dir)
{
	if (linkat(dir->fd, NEW_FILE, dir->fd, HA_STORE_FILE, 0) != 0)
		return errno == EEXIST ? HA_STORE_EXISTS : HA_STORE_FAILED;
	if (!ha_statedir_names(dir, HA_STORE_FILE, store->fd))
		return HA_STORE_BUSY;
	if (unlinkat(dir->fd, NEW_FILE, 0) != 0 || store->calls->fsync(dir->fd) != 0)
	{
		int saved = errno;

		(void) unlinkat(dir->fd, HA_STORE_FILE, 0);
		errno = saved;
		return HA_STORE_FAILED;
	}
	return HA_STORE_OK;
}

HaStoreError
ha_store_create(HaStore *store, const char *directory, const HaHard *hard, const HaStoreCalls *calls)
{
	HaStateDir dir;
	HaStoreError error;

	begin(store, calls);
	error = ha_statedir_open(&dir, directory, false);
	if (error == HA_STORE_OK && faccessat(dir.fd, HA_STORE_FILE, F_OK, AT_SYMLINK_NOFOLLOW) == 0)
		error = HA_STORE_EXISTS;
	if (error != HA_STORE_OK)
		return finish(store, &dir, error);

	/* What an interrupted attempt left is nobody's state: it never had the name. */
	(void) unlinkat(dir.fd, NEW_FILE, 0);
	error = make_new(store, &dir, hard);
	if (error == HA_STORE_OK)
		error = name_new(store, &dir);
	if (error != HA_STORE_OK)
	{
		int saved = errno;

		(void) unlinkat(dir.fd, NEW_FILE, 0);
		errno = saved;
	}
	return finish(store, &dir, error);
}

/* ---- Open, save, relocate ---- */

/* Makes both slots the same again, when a crash came between the two writes or one of them was lost. */
static HaStoreError
mend(const HaStore *store, const Slots *slots)
{
	if (memcmp(slots->bytes[0], slots->bytes[1], HA_RECORD_SIZE) == 0)
		return HA_STORE_OK;
	if (!write_slot(store, 1 - slots->choice.slot, slots->bytes[slots->choice.slot]) ||
		store->calls->fdatasync(store->fd) != 0)
		return HA_STORE_FAILED;
	return HA_STORE_OK;
}

/*
 * A process that ended after a failed fsync may have left pages that the kernel calls clean and the disk
 * never saw; and one that ended before its fsync, pages that are not durable yet. So they are written first,
 * then forgotten, then read.
 */
static HaStoreError
load(HaStore *store, Slots *slots)
{
	HaStoreError error;

	if (store->calls->fdatasync(store->fd) != 0)
		return HA_STORE_FAILED;
	(void) store->calls->fadvise(store->fd, 0, 0, POSIX_FADV_DONTNEED);
	error = read_slots(store->fd, store->calls, slots);
	if (error != HA_STORE_OK)
		return error;
	store->sequence = slots->choice.record.sequence;
	store->binding = slots->choice.record.binding;
	store->hard = slots->choice.record.hard;
	store->repaired = slots->choice.other_lost;
	return HA_STORE_OK;
}

/*
 * Opens, locks and reads, wherever the file was made; *own says whether it was here. The caller calls
 * finish().
 */
static HaStoreError
take(HaStore *store, HaStateDir *dir, const char *directory, Slots *slots, bool *own)
{
	HaStoreError error = ha_statedir_open(dir, directory, false);
	HaPlace place;
	int matches;

	if (error == HA_STORE_OK)
		error = ha_statedir_lock_file(dir, &store->fd);
	if (error == HA_STORE_OK)
		error = load(store, slots);
	if (error != HA_STORE_OK)
		return error;
	place = place_of(store, dir);
	matches = ha_binding_matches(&place, &store->binding);
	*own = matches == 1;
	return matches < 0 ? HA_STORE_FAILED : HA_STORE_OK;
}

HaStoreError
ha_store_open(HaStore *store, const char *directory, const HaStoreCalls *calls)
{
	HaStateDir dir;
	Slots slots;
	bool own = false;
	HaStoreError error;

	begin(store, calls);
	error = take(store, &dir, directory, &slots, &own);
	if (error == HA_STORE_OK && !own)
		error = HA_STORE_FOREIGN;
	if (error == HA_STORE_OK)
		error = mend(store, &slots);
	return finish(store, &dir, error);
}

HaStoreError
ha_store_reload(HaStore *store)
{
	Slots slots;
	HaStoreError error = load(store, &slots);

	return error == HA_STORE_OK ? mend(store, &slots) : error;
}

/* True when this would take back what the disk holds, and others may have been told. */
static bool
goes_back(const HaHard *was, const HaHard *now)
{
	if (!ha_uuid_equal(&was->cluster, &now->cluster) || was->id != now->id ||
		!ha_uuid_equal(&was->incarnation, &now->incarnation) ||
		(was->system_id != 0 && was->system_id != now->system_id &&
		 ha_history_generation(&was->history) == ha_history_generation(&now->history)))
		return true;
	if (now->term < was->term || now->run < was->run)
		return true;
	if (now->term == was->term && was->voted_for != 0 && now->voted_for != was->voted_for)
		return true;
	return ha_version_compare(now->config.version, was->config.version) < 0;
}

HaStoreError
ha_store_save(HaStore *store, const HaHard *hard)
{
	if (store->dead || store->fd < 0)
		return HA_STORE_DEAD;
	if (goes_back(&store->hard, hard))
	{
		store->dead = true;
		return HA_STORE_BACKWARDS;
	}
	return write_state(store, hard);
}

HaStoreError
ha_store_relocate(HaStore *store, const char *directory, const HaStoreCalls *calls)
{
	HaStateDir dir;
	Slots slots;
	HaHard hard;
	HaPlace place;
	bool own = false;
	HaStoreError error;

	begin(store, calls);
	error = take(store, &dir, directory, &slots, &own);
	if (error == HA_STORE_OK)
		error = mend(store, &slots);
	place = place_of(store, &dir);
	if (error == HA_STORE_OK && ha_binding_make(&place, &store->binding) != 0)
		error = HA_STORE_FAILED;
	if (error != HA_STORE_OK)
		return finish(store, &dir, error);

	hard = store->hard;
	hard.run += RELOCATED_RUNS;
	error = write_state(store, &hard);
	if (error == HA_STORE_OK && store->calls->fdatasync(store->fd) != 0)
		error = HA_STORE_FAILED;
	return finish(store, &dir, error);
}

/* ---- Without opening it for use ---- */

HaStoreError
ha_store_set_aside(const char *directory)
{
	HaStateDir dir;
	int fd = -1;
	HaStoreError error = ha_statedir_open(&dir, directory, false);

	if (error == HA_STORE_OK)
		error = ha_statedir_lock_file(&dir, &fd);
	if (error == HA_STORE_OK && (renameat(dir.fd, HA_STORE_FILE, dir.fd, OLD_FILE) != 0 || fsync(dir.fd) != 0))
		error = HA_STORE_FAILED;
	ha_statedir_close_fd(&fd);
	ha_statedir_close(&dir);
	return error;
}

HaStoreError
ha_store_peek(const char *directory, HaHard *hard)
{
	HaStore store;
	HaStateDir dir;
	Slots slots;
	HaPlace place;
	HaStoreError error;
	int own;

	memset(hard, 0, sizeof(*hard));
	begin(&store, NULL);
	error = ha_statedir_open(&dir, directory, true);
	if (error == HA_STORE_OK)
		error = ha_statedir_open_file(&dir, true, &store.fd);
	if (error == HA_STORE_OK)
	{
		/*
		 * A member that saves meanwhile may be met in both slots, one after the other; but not again and
		 * again.
		 */
		for (int attempt = 0; attempt < 5; attempt++)
		{
			error = read_slots(store.fd, store.calls, &slots);
			if (error != HA_STORE_BROKEN)
				break;
		}
	}
	if (error == HA_STORE_OK)
	{
		*hard = slots.choice.record.hard;
		place = place_of(&store, &dir);
		own = ha_binding_matches(&place, &slots.choice.record.binding);
		if (own != 1)
			error = own == 0 ? HA_STORE_FOREIGN : HA_STORE_FAILED;
	}
	ha_store_close(&store);
	ha_statedir_close(&dir);
	return error;
}

void
ha_store_close(HaStore *store)
{
	ha_statedir_close_fd(&store->fd);
}
