/*
 * deputy.c: see deputy.h.
 */
#include "rejoin/deputy.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <stdlib.h>
#include <string.h>

#include "member/engine/alone.h"
#include "member/watermark.h"
#include "peer/address.h"
#include "common/files.h"

static void
tell(const HaTeller *teller, const char *text)
{
	char line[1024];

	snprintf(line, sizeof(line), "deputy: %.1000s", text);
	if (teller->tell != NULL)
		teller->tell(teller->self, line);
}

static void
on_event(void *self, const HaEventRecord *record, bool own)
{
	if (own && record->severity != HA_SEVERITY_INFO)
		tell(self, ha_event_message(record, HA_LANGUAGE_EN).text);
}

/* The copy logs in with the present key. */
static bool
on_key(void *self, HaKeyStep step, const HaKey *key, HaKeyring *keys, HaFault *fault)
{
	(void) self, (void) step, (void) key, (void) keys;
	return ha_fault(fault, NULL, "this member is being rewound or cloned");
}

static void
on_fatal(void *self, const char *text)
{
	tell(self, text);
	_exit(1);
}

/* Where the server would listen, and with its keys. */
static bool
read_options(const HaLocal *local, HaEngineOptions *options, HaFault *fault)
{
	char address[HA_PGDATA_VALUE_SIZE];
	HaKeyError error = ha_keyring_read(local->key_file, &options->keys);

	if (error != HA_KEY_OK)
		return ha_fault(fault, NULL, "%s", ha_key_text(error));
	if (!ha_local_setting_if_known(local, "pg_haops.listen_address", address, fault))
		return false;
	return address[0] == '\0' || ha_address_split(address, options->listen_host, &options->listen_port) ||
		ha_fault(fault, NULL, "pg_haops.listen_address is not a valid address");
}

/* 0 = there is no such file. */
static int64_t
written_ns(const char *path)
{
	struct stat about;

	return stat(path, &about) == 0 ? (int64_t) about.st_mtim.tv_sec * 1000000000 + about.st_mtim.tv_nsec : 0;
}

/* Makes an event of the line that the rejoin has left in this file, unless it is the same as before. */
static void
report_cause(HaEngine *engine, HaEventCode code, const char *path)
{
	static HaEventRecord last;
	char *line = ha_files_read(path, 4096, NULL);
	HaEventRecord event;

	if (line == NULL)
		return;
	line[strcspn(line, "\n")] = '\0';
	event = HA_EVENT(code, line);
	free(line);
	if (strcmp(event.text, last.text) != 0)
		ha_engine_say(engine, event);
	last = event;
}

/* The failure of an earlier run is not told: this one may be copying well, and others must wait for that. */
static void
run(const HaLocal *local, HaStore *store, const HaInterim *interim)
{
	HaTeller teller = interim->teller;
	const HaWorld world = {.self = &teller, .event = on_event, .fatal = on_fatal, .take_key = on_key};
	HaEngineOptions options = {.store = store,
							   .state_directory = local->state,
							   .moved = ha_moved_read(local->state),
							   .software = HA_VERSION};
	HaFault fault = {.text = ""};
	HaEngine *engine = read_options(local, &options, &fault) ? ha_alone_open(&options, &world, &fault) : NULL;
	HaPg pg = HA_PG_OF_DEPUTY;
	char verdict[PATH_MAX];
	char failure[PATH_MAX];
	int64_t earlier_ns;

	if (engine == NULL || !ha_files_path(verdict, local->state, HA_LOCAL_NEEDS_CLONE) ||
		!ha_files_path(failure, local->state, HA_LOCAL_REJOIN_FAILED))
		on_fatal(&teller, fault.text);
	if (ha_watermark_beyond(local->state, &store->hard.history))
		pg.blocks |= HA_BLOCK_DATA_OLDER;
	earlier_ns = written_ns(failure);
	do
	{
		pg.told_blocks = ha_files_exists(verdict) ? HA_BLOCK_NEEDS_CLONE :
			written_ns(failure) != earlier_ns	  ? HA_BLOCK_REJOIN_FAILED :
													0;
		ha_engine_facts(engine, &pg);
		if (pg.told_blocks == HA_BLOCK_NEEDS_CLONE)
			report_cause(engine, HA_EV_NEEDS_CLONE, verdict);
		else if (pg.told_blocks == HA_BLOCK_REJOIN_FAILED)
			report_cause(engine, HA_EV_COPY_FAILED, failure);
		ha_interim_show(interim, engine);
	} while (ha_alone_turn(engine));
}

pid_t
ha_deputy_begin(const HaLocal *local, HaStore *store, const HaInterim *interim)
{
	pid_t parent = getpid();
	pid_t pid;

	fflush(NULL);
	pid = fork();
	if (pid < 0)
		tell(&interim->teller, strerror(errno));
	if (pid != 0)
		return pid > 0 ? pid : 0;
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent)
		run(local, store, interim);
	_exit(0);
}

/* It has nothing to finish: the state file bears an end at any moment (R5). */
void
ha_deputy_end(pid_t *deputy)
{
	if (*deputy == 0)
		return;
	kill(*deputy, SIGKILL);
	while (waitpid(*deputy, NULL, 0) < 0 && errno == EINTR)
		;
	*deputy = 0;
}
