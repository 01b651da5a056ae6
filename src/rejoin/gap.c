/*
 * gap.c: see gap.h.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/pure/foreign_message.h"
#include "pgtools/member_query.h"
#include "rejoin/gap.h"
#include "pgtools/waldump.h"
#include "member/watermark.h"
#include "common/files.h"
#include "common/path.h"
#include "pgtools/login.h"
#include "pgtools/pgconn.h"
#include "pgtools/pure/ledger.h"

#define ASK_LIMIT_US (10 * 1000 * HA_US_PER_MS)
#define PAGE_BYTES 8192
#define HEADER_BYTES 24 /* of a record: its length, the link to the one before, its checksum. And of a page */
#define HEADER_HEX_SIZE (4 * HEADER_BYTES + 1)

/* pg_waldump ends with an error that names the last record that is whole. */
static void
keep_end(void *self, const char *line)
{
	const char *at = ha_foreign_after(line, HA_FOREIGN_BAD_RECORD_AT);
	unsigned high;
	unsigned low;

	if (at != NULL && sscanf(at, "%8X/%8X", &high, &low) == 2)
		*(HaLsn *) self = (HaLsn) high << 32 | low;
}

/* The control file knows the end from below only: WAL may have come that was not replayed. */
static HaLsn
find_end(const HaLocal *local, const HaControl *control)
{
	HaLsn end = control->min_recovery > control->checkpoint ? control->min_recovery : control->checkpoint;
	const HaWaldump dump = {local->programs, local->data, control->segment_bytes, keep_end, &end};

	(void) ha_waldump_read(&dump, ha_pgdata_control_tli(control), end, "--quiet", HA_FAULT_IGNORED);
	return end;
}

/* The last orders of the stopped server hide its restore_command. It writes new ones when it starts. */
bool
ha_gap_restore_command(const HaLocal *local, char command[HA_PGDATA_VALUE_SIZE])
{
	(void) ha_files_write_line(local->state, HA_LOCAL_SERVER_CONF, "include_if_exists = '" HA_LEDGER_FILE "'",
							   HA_FILE_WARN);
	return ha_pgdata_setting(local->programs, local->config, "restore_command", command, HA_FAULT_IGNORED);
}

static bool
may_restore(const HaLocal *local)
{
	char command[HA_PGDATA_VALUE_SIZE];

	return !ha_gap_restore_command(local, command) || command[0] != '\0';
}

static HaPgTarget
target_of(const HaMember *leader, const HaKey *key)
{
	return ha_member_login(&(HaMemberLogin){key, leader, "pg_haops rejoin", .limit_us = ASK_LIMIT_US});
}

bool
ha_gap_check(const HaLocal *local, const HaControl *control, HaLsn fork, const HaMember *leader, const HaKey *key,
			 HaFault *fault)
{
	uint64_t segment = (fork != 0 ? fork : find_end(local, control)) / control->segment_bytes;
	uint64_t next = fork != 0 ? segment : segment + 1;
	char name[2][HA_WALDUMP_NAME_SIZE];
	char text[64] = "";
	HaFault why = {.text = ""};

	/* Whatever timeline they are on. The next one will do when the last record ends with its segment. */
	ha_waldump_name(0, segment * control->segment_bytes, control->segment_bytes, name[0]);
	ha_waldump_name(0, next * control->segment_bytes, control->segment_bytes, name[1]);
	if (!ha_pgconn_value(target_of(leader, key),
						 HA_SQL("SELECT count(*) FROM pg_ls_waldir() WHERE substr(name, 9) IN ($1, $2)", name[0] + 8,
								name[1] + 8),
						 text, sizeof(text), &why))
		return fork == 0 || ha_fault(fault, why.hint, "%s", why.text);
	return strcmp(text, "0") != 0 || (fork == 0 && may_restore(local)) ||
		ha_fault_lasting(fault, NULL, "the leader %s no longer has the WAL that this member needs", leader->name);
}

/* Where the record at `start` ends, at the most: with the headers of its pages, and its padding. */
typedef struct Reach
{
	HaLsn start;
	HaLsn end;
	uint32_t segment_bytes;
} Reach;

static void
keep_reach(void *self, const char *line)
{
	Reach *reach = self;
	const char *at = strstr(line, "len (rec/tot):");
	unsigned bytes;

	if (at == NULL || sscanf(at, "len (rec/tot): %*u/%u", &bytes) != 1)
		return;
	reach->end = reach->start + bytes + bytes / 128 + 3 * HEADER_BYTES;
	if (strstr(line, "desc: SWITCH") != NULL)
		reach->end += reach->segment_bytes - reach->end % reach->segment_bytes;
}

bool
ha_gap_check_watermark(const HaLocal *local, const HaControl *control, const HaHard *hard, HaFault *fault)
{
	HaWatermark watermark = ha_watermark_read(local->state);
	const HaHistoryEntry *entry = ha_history_at(&hard->history, watermark.lsn);
	Reach reach = {.segment_bytes = control->segment_bytes};
	const HaWaldump all = {local->programs, local->data, control->segment_bytes, keep_end, &reach.start};
	const HaWaldump last = {local->programs, local->data, control->segment_bytes, keep_reach, &reach};

	if (entry == NULL || entry->term != hard->led_term || control->tli != watermark.tli ||
		control->checkpoint >= watermark.lsn)
		return true;
	if (!ha_waldump_read(&all, control->tli, control->checkpoint, "--quiet", fault) ||
		(reach.start != 0 && !ha_waldump_read(&last, control->tli, reach.start, "--limit=1", fault)))
		return false;
	if (reach.start == 0) /* no error: it has read all files */
		reach.end = ha_waldump_files_end(&all, control->tli, control->checkpoint);
	return reach.end >= watermark.lsn ||
		ha_fault_lasting(fault, NULL,
						 "the end of this member's WAL is missing, so the pages to rewind cannot be "
						 "determined");
}

/* The header of the record at `lsn` in hexadecimal, with the header of a page if one is in between. */
static bool
read_header(const char *data, const char *name, uint32_t segment_bytes, HaLsn lsn, char hex[HEADER_HEX_SIZE])
{
	uint8_t bytes[2 * HEADER_BYTES];
	size_t count = lsn % PAGE_BYTES + HEADER_BYTES > PAGE_BYTES ? sizeof(bytes) : HEADER_BYTES;
	char path[PATH_MAX];
	int fd = ha_files_path(path, data, name) ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	ssize_t got = fd < 0 ? -1 : pread(fd, bytes, count, (off_t) (lsn % segment_bytes));

	for (ssize_t i = 0; i < got; i++)
		snprintf(hex + 2 * i, 3, "%02x", bytes[i]);
	if (fd >= 0)
		close(fd);
	return got > 0;
}

bool
ha_gap_check_foreign(const HaLocal *local, const HaControl *control, const HaStatus *leader, const HaKey *key,
					 HaFault *fault)
{
	HaHistory known = leader->config.history;
	const HaHistory *history = &known;
	HaLsn last = control->checkpoint;
	const HaWaldump dump = {local->programs, local->data, control->segment_bytes, keep_end, &last};
	const HaHistoryEntry *entry;
	char name[sizeof("pg_wal/") + HA_WALDUMP_NAME_SIZE] = "pg_wal/";
	char own[HEADER_HEX_SIZE];
	char theirs[HEADER_HEX_SIZE];

	while (known.count > 1 && ha_history_last(&known)->tli > ha_pgdata_control_tli(control))
		known.count--;
	if (!ha_waldump_follow(&dump, history, control->checkpoint, 0, "--quiet", fault))
		return false;
	entry = ha_history_at(history, last - last % control->segment_bytes + control->segment_bytes);
	ha_waldump_name(entry != NULL ? entry->tli : control->tli, last, control->segment_bytes, name + strlen(name));
	if (!read_header(local->data, name, control->segment_bytes, last, own))
		return ha_file_fault(fault, HA_FILE_READ, ha_path("%s/%s", local->data, name).text);
	if (!ha_pgconn_value(target_of(ha_config_member(&leader->config, leader->id), key),
						 HA_SQL("SELECT encode(pg_read_binary_file($1, $2, $3, true), 'hex')", name,
								ha_pgconn_number((int64_t) (last % control->segment_bytes)).text,
								ha_pgconn_number((int64_t) strlen(own) / 2).text),
						 theirs, sizeof(theirs), fault))
		return false;
	return strcmp(own, theirs) == 0 || (theirs[0] == '\0' && last < leader->pg.flush_lsn) ||
		ha_fault(fault, "run pg_haops join with an empty directory to copy the leader",
				 "\"%s\" has run as an independent primary: its WAL at " HA_LSN_FORMAT " differs from the leader's",
				 local->data, HA_LSN_ARGS(last));
}

bool
ha_gap_cut(const char *directory, uint32_t segment_bytes, HaTli tli, const HaHistory *leader, HaFault *fault)
{
	HaLsn end = 0;
	char name[sizeof("pg_wal/") + HA_WALDUMP_NAME_SIZE] = "pg_wal/";
	char path[PATH_MAX];
	int fd;
	bool ok;

	for (uint32_t i = leader->count; i-- > 0 && leader->entry[i].tli > tli;)
		end = leader->entry[i].start;
	ha_waldump_name(tli, end, segment_bytes, name + strlen(name));
	fd = ha_files_path(path, directory, name) ? open(path, O_WRONLY | O_CLOEXEC) : -1;
	ok = fd < 0 ?
		errno == ENOENT :
		ftruncate(fd, (off_t) (end % segment_bytes)) == 0 && ftruncate(fd, segment_bytes) == 0 && fsync(fd) == 0;
	if (!ok)
		ha_fault(fault, NULL, "could not truncate \"%s\" at the point of divergence: %s", name, strerror(errno));
	if (fd >= 0)
		close(fd);
	return ok;
}
