/*
 * schedule.c: see schedule.h.
 */
#include "operate/schedule.h"

#include <signal.h>
#include <string.h>

#include "common/clock.h"
#include "common/moment.h"
#include "common/process.h"
#include "common/typed_time.h"

#define LATE_US (60 * HA_SECOND_US)
#define POLL_US (100 * HA_US_PER_MS)

bool
ha_schedule_read(const char *text, int64_t *at_us, HaFault *fault)
{
	if (!ha_typed_time_future(text, ha_clock_wall_us(), at_us, fault))
		return false;
	if (*at_us < ha_clock_wall_us())
		return ha_fault(fault, NULL, "%s is in the past", ha_moment_text(*at_us).text);
	return true;
}

bool
ha_schedule_await(HaReach *reach, int64_t at_us, HaFault *fault)
{
	sigset_t hangup;
	sigset_t usual;

	/* A closed terminal cancels the operation, unless nohup has made the process ignore the signal. */
	sigemptyset(&hangup);
	sigaddset(&hangup, SIGHUP);
	sigprocmask(SIG_UNBLOCK, &hangup, &usual);
	ha_command_say("waiting until %s; interrupt this command or close its terminal to cancel",
				   ha_moment_text(at_us).text);
	while (ha_clock_wall_us() < at_us)
	{
		if (!ha_process_pause(POLL_US))
			return ha_fault(fault, NULL, "interrupted; nothing was changed");
	}
	sigprocmask(SIG_SETMASK, &usual, NULL);

	/* The cluster may have got a new key meanwhile. */
	if (reach->is_local && !ha_local_read_key(reach->local.key_file, &reach->contact.key, fault))
		return false;
	if (ha_clock_wall_us() - at_us >= LATE_US)
		return ha_fault(fault, NULL, "the scheduled time %s was missed by more than a minute; nothing was changed",
						ha_moment_text(at_us).text);
	return true;
}
