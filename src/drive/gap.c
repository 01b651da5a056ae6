/*
 * gap.c: see gap.h.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "drive/gap.h"
#include "drive/waldump.h"
#include "io/files.h"
#include "io/login.h"
#include "io/mac.h"
#include "io/pgconn.h"

#define ASK_LIMIT_US (10 * 1000 * HA_US_PER_MS)

/* pg_waldump ends with an error that names the last record that is whole. */
static void
keep_end(void *self, const char *line)
{
	const char *at = strstr(line, "error in WAL record at ");
	unsigned high;
	unsigned low;

	if (at != NULL && sscanf(at, "error in WAL record at %8X/%8X", &high, &low) == 2)
		*(HaLsn *) self = (HaLsn) high << 32 | low;
}

/* The control file knows the end from below only: WAL may have come that was not replayed. */
static HaLsn
find_end(const HaLocal *local, const HaControl *control)
{
	HaLsn end = control->min_recovery > control->checkpoint ? control->min_recovery : control->checkpoint;
	const HaWaldump dump = {local->programs, local->data, control->segment_bytes, keep_end, &end};
	HaFault ignored;

	(void) ha_waldump_read(&dump, ha_pgdata_control_tli(control), end, "--quiet", &ignored);
	return end;
}

/* The last orders of the stopped server hide its restore_command. It writes new ones when it starts. */
static bool
may_restore(const HaLocal *local)
{
	char command[HA_PGDATA_VALUE_SIZE];
	HaFault ignored;

	ha_files_write_line(local->state, HA_LOCAL_SERVER_CONF, "");
	return !ha_pgdata_setting(local->programs, local->config, "restore_command", command, &ignored) ||
		command[0] != '\0';
}

bool
ha_gap_check(const HaLocal *local, const HaControl *control, HaLsn fork, const HaMember *leader, const HaKey *key,
			 HaFault *fault)
{
	uint64_t per_id = UINT64_C(0x100000000) / control->segment_bytes;
	uint64_t segment = (fork != 0 ? fork : find_end(local, control)) / control->segment_bytes;
	uint64_t next = fork != 0 ? segment : segment + 1;
	char conninfo[HA_LOGIN_CONNINFO_SIZE];
	char password[HA_LOGIN_PASSWORD_SIZE] = "";
	char sql[512];
	char text[64] = "";
	HaFault why = {.text = ""};
	bool asked;

	/* Whatever timeline they are on. The next one will do when the last record ends with its segment. */
	snprintf(sql, sizeof(sql),
			 "SELECT pg_catalog.count(*) FROM pg_catalog.pg_ls_waldir() WHERE pg_catalog.substr(name, 9) IN "
			 "('%08" PRIX64 "%08" PRIX64 "', '%08" PRIX64 "%08" PRIX64 "')",
			 segment / per_id, segment % per_id, next / per_id, next % per_id);
	asked = ha_login_conninfo(key, leader, "pg_haops rejoin", conninfo) && ha_login_password(key, password) &&
		ha_pgconn_ask(conninfo, password, sql, text, sizeof(text), ASK_LIMIT_US, &why);
	ha_mac_wipe(password, sizeof(password));
	if (!asked)
		return fork == 0 || ha_fault(fault, why.hint, "%s", why.text);
	return strcmp(text, "0") != 0 || (fork == 0 && may_restore(local)) ||
		ha_fault_lasting(fault, NULL, "the leader %s no longer has the WAL that this member needs", leader->name);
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
		ha_fault(fault, NULL, "\"%s\" can't be cut at the fork: %s", name, strerror(errno));
	if (fd >= 0)
		close(fd);
	return ok;
}
