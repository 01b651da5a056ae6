/*
 * alone.c: see alone.h.
 */
#include "member/engine/alone.h"

#include <poll.h>
#include <signal.h>
#include <sys/signalfd.h>

#include "common/clock.h"

#define HEARTBEATS_A_TIMEOUT 6
#define TIMEOUT_MS_UNKNOWN 3000
#define WAIT_MS_MAX 60000

static int signals = -1;

/* A descriptor on which the signals that end us are read; they are blocked from now on. */
static int
open_signals(void)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGTERM);
	sigaddset(&set, SIGINT);
	(void) sigprocmask(SIG_BLOCK, &set, NULL);
	(void) signal(SIGHUP, SIG_IGN);
	return signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
}

static HaTimes
times_of(const HaHard *hard)
{
	HaTimes times = {.election_timeout_ms = hard->election_timeout_ms};

	if (times.election_timeout_ms < HA_ELECTION_TIMEOUT_MS_MIN)
		times.election_timeout_ms = TIMEOUT_MS_UNKNOWN;
	times.heartbeat_interval_ms = times.election_timeout_ms / HEARTBEATS_A_TIMEOUT;
	return times;
}

HaEngine *
ha_alone_open(HaEngineOptions *options, const HaWorld *world, HaFault *fault)
{
	HaEngine *engine = NULL;
	char text[256] = "could not create a file descriptor for signals";

	options->times = times_of(&options->store->hard);
	if (signals < 0)
		signals = open_signals();
	if (signals >= 0)
		engine = ha_engine_open(options, world, text, sizeof(text));
	ha_keyring_wipe(&options->keys);
	if (engine == NULL)
		(void) ha_fault(fault, NULL, "%s", text);
	return engine;
}

bool
ha_alone_turn(HaEngine *engine)
{
	struct pollfd wait[2] = {{ha_engine_fd(engine), POLLIN, 0}, {signals, POLLIN, 0}};
	HaUs left_us;

	ha_engine_serve(engine);
	left_us = ha_engine_wake_us(engine) - ha_clock_now().boot_us;
	if (left_us > WAIT_MS_MAX * HA_US_PER_MS)
		left_us = WAIT_MS_MAX * HA_US_PER_MS;
	(void) poll(wait, 2, left_us <= 0 ? 0 : (int) ((left_us + 999) / HA_US_PER_MS));
	return wait[1].revents == 0;
}
