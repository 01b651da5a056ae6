/*
 * interim.c: see interim.h.
 */
#include "rejoin/interim.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/files.h"

static void
tell_and_show(void *self, const char *text)
{
	HaInterim *interim = self;

	ha_board_put_progress(interim->board, text);
	if (interim->teller.tell != NULL)
		interim->teller.tell(interim->teller.self, text);
}

HaTeller
ha_interim_open(HaInterim *interim, HaTeller teller, bool wanted)
{
	*interim = (HaInterim){.teller = teller};
	if (wanted)
		interim->board = ha_board_make(&interim->board_fd);
	return interim->board != NULL ? (HaTeller){tell_and_show, interim} : teller;
}

/* False unless all are known: a password file that was not read would open the port to everybody. */
static bool
read_settings(const HaLocal *local, HaWebSettings *settings)
{
	static const char *const name[] = {"pg_haops.web_address",	"pg_haops.web_parts",		  "pg_haops.web_cert_file",
									   "pg_haops.web_key_file", "pg_haops.web_password_file", "cluster_name"};
	char value[6][HA_PGDATA_VALUE_SIZE];
	const HaWebTexts texts = {value[0], value[1], value[2], value[3], value[4], value[5]};
	HaFault fault = {.text = ""};

	for (int i = 0; i < 6; i++)
	{
		if (!ha_pgdata_setting(local->programs, local->config, name[i], value[i], &fault))
		{
			if (fault.code != HA_FAULT_UNKNOWN_SETTING)
				return false;
			snprintf(value[i], sizeof(value[i]), "%s", value[i] == texts.parts ? HA_WEB_PARTS_DEFAULT : "");
		}
		if (texts.address[0] == '\0')
			return false;
	}
	ha_web_settings_read(&texts, local->data, settings);
	return settings->port != 0;
}

void
ha_interim_serve(HaInterim *interim, const HaLocal *local)
{
	static HaWebSettings settings;
	char program[PATH_MAX];
	char *argv[] = {program, "serve", NULL};

	if (interim->board == NULL || !ha_files_path(program, local->programs, "pg_haops") ||
		!read_settings(local, &settings))
		return;
	ha_board_put_settings(interim->board, &settings);
	(void) ha_child_keep(&interim->child, argv, environ, interim->board_fd, ha_clock_now());
}

void
ha_interim_show(const HaInterim *interim, const HaEngine *engine)
{
	static HaSnapshot snapshot;
	static HaEventList events;

	if (interim->board == NULL)
		return;
	ha_engine_status(engine, &snapshot.status);
	snapshot.taken_us = ha_clock_boot_us();
	ha_board_put_snapshot(interim->board, &snapshot);
	ha_engine_events(engine, &events);
	ha_board_put_events(interim->board, &events);
}

void
ha_interim_close(HaInterim *interim)
{
	if (ha_child_runs(&interim->child))
		ha_child_stop(&interim->child, 0);
	if (interim->board != NULL)
		ha_board_free(interim->board, interim->board_fd);
	interim->board = NULL;
}
