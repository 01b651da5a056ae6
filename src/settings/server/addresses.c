/*
 * addresses.c: see addresses.h.
 */
#include "runtime/server/compat.h"

#include "settings/server/addresses.h"

#include "common/files.h"
#include "lib/stringinfo.h"
#include "member/local.h"
#include "peer/address.h"
#include "peer/resolver.h"
#include "postmaster/postmaster.h"
#include "runtime/server/shmem.h"

#define FILE_PATH HA_LOCAL_FOLDER "/" HA_ADDRESSES_FILE
#define FILE_BYTES_MAX (HA_MEMBERS_MAX * (HA_HOST_SIZE + 8))

void
ha_addresses_record(void)
{
	static char recorded[FILE_BYTES_MAX];
	static HaStatus status;
	StringInfoData text;

	if (!ha_shmem_status(&status) || !status.has_config)
		return;
	initStringInfo(&text);
	for (uint32 i = 0; i < status.config.member_count; i++)
	{
		const HaMember *member = &status.config.member[i];

		if (member->sql_host[0] != '\0')
			appendStringInfo(&text, "%s %u\n", ha_resolver_address(member->sql_host).text, member->sql_port);
	}
	if (strcmp(text.data, recorded) != 0 && ha_files_write(FILE_PATH, text.data, text.len, 0600, HA_FAULT_IGNORED))
		strlcpy(recorded, text.data, sizeof(recorded));
}

/* A host name that was never resolved may be this machine's, so it counts as that. */
bool
ha_addresses_include_this_server(void)
{
	char *text = ha_files_read(FILE_PATH, FILE_BYTES_MAX, NULL);
	bool included = false;
	int members = 0;

	for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;)
	{
		const char *host = strsep(&line, " ");

		if (line == NULL)
			continue;
		members++;
		included = included || (strtol(line, NULL, 10) == PostPortNumber && !ha_address_is_foreign(host, 0));
	}
	free(text);
	return included && members > 1;
}
