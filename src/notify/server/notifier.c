/*
 * notifier.c: see notifier.h.
 */
#include "runtime/server/compat.h"

#include "notify/server/notifier.h"

#include "common/helper.h"
#include "notify/server/guc_sender.h"
#include "runtime/server/workers.h"

#define FULL_MS 20 /* retry interval while the helper's socket is full */

/* Each channel has one request at a time; requests of dropped channels may still be unanswered. */
#define ASKED_MAX (2 * HA_CHANNELS_MAX)

static HaHelper helper;
static char message[HA_HELPER_MESSAGE_MAX];
static uint64 last_number = 0;
static struct
{
	uint64 number; /* 0 = free */
	HaUs until_us;
} asked[ASKED_MAX];

void
ha_notifier_start(void)
{
	static char program[MAXPGPATH];

	ha_workers_program(program);
	if (!ha_helper_init(&helper, program, "send"))
		ereport(ERROR, (errmsg("pg_haops sender: could not create a file descriptor for the sending process: %m")));
}

void
ha_notifier_stop(void)
{
	ha_helper_stop(&helper);
}

int
ha_notifier_fd(void)
{
	return ha_helper_fd(&helper);
}

bool
ha_notifier_serve(HaNow now)
{
	for (int i = 0; i < ASKED_MAX; i++)
	{
		if (asked[i].number != 0 && now.mono_us >= asked[i].until_us)
			ha_helper_kill(&helper);
	}
	if (!ha_helper_serve(&helper, now))
		return false;
	memset(asked, 0, sizeof(asked));
	ereport(WARNING,
			(errmsg("pg_haops: %s", helper.error),
			 errdetail("The process will be restarted, and unconfirmed notifications will be sent again.")));
	return true;
}

/* An index of a free element, -1 = none. */
static int
free_place(void)
{
	for (int i = 0; i < ASKED_MAX; i++)
	{
		if (asked[i].number == 0)
			return i;
	}
	return -1;
}

bool
ha_notifier_ready(void)
{
	return free_place() >= 0 && ha_helper_takes(&helper);
}

int
ha_notifier_wait_ms(HaNow now)
{
	return ha_child_runs(&helper.child) && !ha_helper_takes(&helper) ? FULL_MS : ha_helper_wait_ms(&helper, now);
}

uint64
ha_notifier_ask(HaNotifierRequest *request, int limit_ms, HaNow now)
{
	int place = free_place();
	size_t size;

	strlcpy(request->directory, ha_guc_channel_path(), sizeof(request->directory));
	request->number = last_number + 1;
	size = ha_notifier_put_request(message, sizeof(message), request);
	if (place < 0 || size == 0 || !ha_helper_send(&helper, message, size))
		return 0;
	asked[place].number = ++last_number;
	asked[place].until_us = now.mono_us + limit_ms * HA_US_PER_MS;
	return last_number;
}

bool
ha_notifier_answer(HaNotifierAnswer *answer)
{
	size_t size = ha_helper_receive(&helper, message, sizeof(message));

	if (size == 0)
		return false;
	if (!ha_notifier_get_answer(message, size, answer))
	{
		ha_helper_kill(&helper);
		return false;
	}
	helper.error[0] = '\0';
	for (int i = 0; i < ASKED_MAX; i++)
	{
		if (asked[i].number == answer->number)
			asked[i].number = 0;
	}
	return true;
}

const char *
ha_notifier_trouble(void)
{
	return helper.error[0] != '\0' ? helper.error : NULL;
}
