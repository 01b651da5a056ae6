/*
 * server_name.c: see server_name.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/server_name.h"

#include <limits.h>
#include <unistd.h>

#include "consensus/pure/config.h"

const char *
ha_server_name(void)
{
	static char name[HA_NAME_SIZE];
	const char *after_version = cluster_name + strspn(cluster_name, "0123456789");
	bool is_debians = after_version > cluster_name && after_version[0] == '/';
	char host[HOST_NAME_MAX + 1] = "localhost";

	if (cluster_name[0] != '\0' && !is_debians)
		return cluster_name;
	if (name[0] != '\0')
		return name;
	(void) gethostname(host, sizeof(host));
	if (strcmp(after_version, "/main") == 0)
		after_version = "";
	snprintf(name, sizeof(name), "%.*s%s", (int) strcspn(host, "."), host, after_version);
	return name;
}
