/*
 * verify.c: see verify.h.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "backup/verify.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/pure/checksum.h"
#include "common/pure/foreign_message.h"

#define OWN_ARGUMENTS 4
#define AUTO_CONF_LINE "{ \"Path\": \"postgresql.auto.conf\","

/* `argv` has room for the program and its options at its start, and ends with NULL. */
static void
begin(const HaRepository *repository, const char *folder, const char **argv, HaTask *task)
{
	HaPath path = ha_repository_path(repository, "base/%s", folder);
	const char *const own[OWN_ARGUMENTS] = {"pg_verifybackup", "--exit-on-error", "--no-parse-wal", path.text};

	memcpy(argv, own, sizeof(own));
	ha_task_begin(task, repository->programs,
				  &(HaProcessJob){.argv = argv, .cell = ha_cell_possible() ? &(HaCell){0} : NULL}, -1);
}

void
ha_verify_begin(const HaRepository *repository, const char *folder, HaTask *task)
{
	begin(repository, folder, (const char * [OWN_ARGUMENTS + 1]){0}, task);
}

bool
ha_verify_begin_without(const HaRepository *repository, const char *folder, json_t *paths, HaTask *task, HaFault *fault)
{
	const char **argv = calloc(OWN_ARGUMENTS + 2 * json_object_size(paths) + 1, sizeof(char *));
	size_t used = OWN_ARGUMENTS;
	const char *path;
	json_t *unused;

	if (argv == NULL)
		return ha_fault(fault, NULL, "out of memory");
	json_object_foreach(paths, path, unused)
	{
		argv[used++] = "-i";
		argv[used++] = path;
	}
	begin(repository, folder, argv, task);
	free((void *) argv);
	return true;
}

static bool
before_end(void *self, const HaWalRecord *record)
{
	return record->end < *(const HaLsn *) self;
}

/* pg_waldump, which pg_verifybackup would ask, does not name the file, and can't follow a change of timeline. */
static bool
check_own_wal(const HaRepository *repository, const char *folder, HaFault *fault)
{
	HaPath path = ha_repository_path(repository, "base/%s/pg_wal", folder);
	HaBackup backup = {0};
	HaWalFolder own = {0};
	HaScan scan = {.wal = &own, .visit = before_end, .self = &backup.end_lsn};
	HaWalEnd end = HA_WAL_DAMAGED;

	if (access(path.text, F_OK) != 0 && errno == ENOENT)
		return ha_fault_lasting(fault, NULL, "\"%s\" is missing", path.text);
	if (ha_backup_read(repository, folder, &backup, fault) &&
		ha_wal_folder_open(&own, repository, ha_path("base/%s/pg_wal", folder).text, fault))
		end = ha_scan_run(&scan, backup.start_lsn, fault);
	if (end == HA_WAL_END)
		ha_fault_lasting(fault, NULL, "\"%s\" is missing or damaged",
						 ha_wal_folder_path(&own, (HaWalFile){scan.segment, backup.tli, false, 0}).text);
	ha_wal_folder_close(&own);
	return end == HA_WAL_STOPPED;
}

/* pg_verifybackup passes this file over, because pg_basebackup -R would change it. The sum is in the source's byte
 * order. */
static bool
check_auto_conf(const HaRepository *repository, const char *folder, HaFault *fault)
{
	HaPath path = ha_repository_path(repository, "base/%s/postgresql.auto.conf", folder);
	FILE *manifest = fopen(ha_repository_path(repository, "base/%s/backup_manifest", folder).text, "re");
	char line[512];
	bool listed = false;
	size_t count = 0;
	char *text = ha_files_read(path.text, (size_t) 64 << 20, &count);
	int error = errno;
	uint32_t sum = text != NULL ? ha_checksum_crc32c(text, count) : 0;
	bool readable = text != NULL;

	free(text);
	while (manifest != NULL && !listed && fgets(line, sizeof(line), manifest) != NULL)
		listed = strncmp(line, AUTO_CONF_LINE, strlen(AUTO_CONF_LINE)) == 0;
	if (manifest != NULL)
		fclose(manifest);
	if (listed && !readable && error != ENOENT)
	{
		errno = error;
		return ha_file_fault(fault, HA_FILE_READ, path.text);
	}
	return !listed || (readable && strstr(line, ha_path("\"Checksum\": \"%08x\"", ntohl(sum)).text) != NULL) ||
		ha_fault_lasting(fault, NULL, "\"%s\" is missing or damaged", path.text);
}

bool
ha_verify_end(const HaRepository *repository, const char *folder, HaTask *task, HaFault *fault)
{
	HaControl control;

	if (!ha_task_await(task, fault))
		return task->end.exit_code == 1 && !task->end.interrupted &&
				!ha_foreign_says(task->end.tail, HA_FOREIGN_PERMISSION_DENIED) ?
			ha_fault_lasting(fault, NULL, "%s", task->end.tail) :
			false;
	if (!ha_pgdata_control(repository->programs, ha_repository_path(repository, "base/%s", folder).text, &control,
						   fault))
		return false;
	if (control.system_id != repository->system_id)
		return ha_fault_lasting(fault, NULL, "the backup belongs to another cluster: its system identifier differs");
	return check_auto_conf(repository, folder, fault) && check_own_wal(repository, folder, fault);
}

/* `unstored` gets the reason why a verdict could not be stored. */
static bool
conclude(const HaRepository *repository, const HaBackup *backup, HaTask *task, HaFault *unstored, HaFault *fault)
{
	bool ok = ha_verify_end(repository, backup->id, task, fault);
	HaBackup noted = *backup;

	if (!ok && !fault->lasting)
		return false;
	noted.state = ok ? HA_BACKUP_GOOD : HA_BACKUP_DAMAGED;
	noted.checked_us = ha_clock_wall_us();
	snprintf(noted.reason, sizeof(noted.reason), "%s", ok ? "" : fault->text);
	(void) ha_backup_write_verdict(repository, &noted, unstored);
	return ok || ha_fault_lasting(fault, NULL, "backup %s is damaged: %s", backup->id, noted.reason);
}

bool
ha_verify_end_noted(const HaRepository *repository, const HaBackup *backup, HaTask *task, HaFault *fault)
{
	HaFault unstored = {.text = ""};
	bool ok = conclude(repository, backup, task, &unstored, fault);

	if (!ok && unstored.text[0] != '\0')
		ha_repository_say(repository, "warning: %s", unstored.text);
	return ok;
}

bool
ha_verify(const HaRepository *repository, const HaBackup *backup, HaFault *fault)
{
	HaTask task;

	ha_verify_begin(repository, backup->id, &task);
	return ha_verify_end_noted(repository, backup, &task, fault);
}

bool
ha_verify_and_store(const HaRepository *repository, const HaBackup *backup, HaFault *fault)
{
	HaFault unstored = {.text = ""};
	HaTask task;
	bool ok;

	ha_verify_begin(repository, backup->id, &task);
	ok = conclude(repository, backup, &task, &unstored, fault);
	if (unstored.text[0] == '\0')
		return ok;
	*fault = unstored;
	return false;
}
