/*
 * systemd_unit.c: see systemd_unit.h.
 */
#include "pgtools/systemd_unit.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/child.h"
#include "common/clock.h"
#include "common/path.h"

#define ASK_LIMIT_MS 3000
#define POLL_MS 10

static bool
find_name(pid_t pid, HaSystemdUnit *unit)
{
	FILE *file = fopen(ha_path("/proc/%d/cgroup", (int) pid).text, "re");
	char line[1024];

	if (file == NULL)
		return false;
	while (fgets(line, sizeof(line), file) != NULL)
	{
		const char *last = strrchr(line, '/');

		if (last != NULL && strstr(last, ".service\n") != NULL)
			snprintf(unit->name, sizeof(unit->name), "%.*s", (int) strcspn(last + 1, "\n"), last + 1);
	}
	fclose(file);
	return unit->name[0] != '\0';
}

static const char *
value_after(const char *output, const char *prefix)
{
	const char *at = strstr(output, prefix);

	return at != NULL ? at + strlen(prefix) : "";
}

bool
ha_systemd_unit_find(pid_t postmaster, HaSystemdUnit *unit)
{
	char *const argv[] = {"/bin/systemctl", "show", "--property=Restart,Type,MainPID", "--", unit->name, NULL};
	char *const environment[] = {NULL};
	HaChild child = {0};
	HaPath output;
	const char *restart;

	memset(unit, 0, sizeof(*unit));
	if (!find_name(postmaster, unit) || !ha_child_start(&child, argv, environment, ASK_LIMIT_MS, ha_clock_now()))
		return false;
	while (!ha_child_serve(&child, ha_clock_now()))
		(void) poll(NULL, 0, POLL_MS);
	output = ha_path("%.*s", (int) child.output_bytes, child.output);
	restart = value_after(output.text, "Restart=");
	snprintf(unit->restart, sizeof(unit->restart), "%.*s", (int) strcspn(restart, "\n"), restart);
	unit->is_main = strtol(value_after(output.text, "MainPID="), NULL, 10) == postmaster;
	unit->notify = strstr(output.text, "Type=notify") != NULL && unit->is_main;
	return child.exit_code == 0 && unit->restart[0] != '\0';
}

bool
ha_systemd_unit_prevents_rejoin(const HaSystemdUnit *unit)
{
	return unit->notify && strcmp(unit->restart, "on-failure") != 0 && strcmp(unit->restart, "always") != 0;
}
