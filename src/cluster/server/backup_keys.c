/*
 * backup_keys.c: see backup_keys.h.
 */
#include "runtime/server/compat.h"

#include "cluster/server/backup_keys.h"

#include "common/files.h"
#include "member/local.h"
#include "pgtools/backup_key.h"
#include "pgtools/login.h"
#include "runtime/server/guc.h"

#define PARCEL_BYTES_MAX 2000

static char *
read_parcels(char path[MAXPGPATH])
{
	char *file;
	char *copy;

	ha_guc_state_path(HA_LOCAL_BACKUP_KEYS, path);
	file = ha_files_read(path, (size_t) HA_BACKUP_KEY_PARCELS * (PARCEL_BYTES_MAX + 1), NULL);
	copy = pstrdup(file != NULL ? file : "");
	free(file);
	return copy;
}

void
ha_backup_keys_keep(const char *parcel)
{
	char path[MAXPGPATH];
	const char *text = psprintf("%s%s\n", read_parcels(path), parcel);
	HaFault fault;
	int count = 0;

	if (strlen(parcel) > PARCEL_BYTES_MAX)
		ereport(ERROR, errmsg("the parcel for the backup server is too long"));
	for (const char *c = text; *c != '\0'; c++)
		count += *c == '\n';
	for (; count > HA_BACKUP_KEY_PARCELS; count--)
		text = strchr(text, '\n') + 1;
	if (!ha_files_write(path, text, strlen(text), 0600, &fault))
		ereport(ERROR, errmsg("%s", fault.text));
}

void
ha_backup_keys_show(const Port *port)
{
	if (strcmp(port->user_name, HA_LOGIN_BACKUP) != 0 || port->application_name == NULL ||
		strcmp(port->application_name, HA_BACKUP_KEY_ASKER) != 0)
		return;
	ereport(FATAL, errcode(ERRCODE_INVALID_PASSWORD), errmsg("the backup server has asked for its next key"),
			errdetail_internal("%s", read_parcels((char[MAXPGPATH]){0})),
			errdetail_log("Only the backup server can read the answer."));
}
