/*
 * helper.h: a command of the program `pg_haops` that a server process keeps running as its child, for work that must
 * not be done inside the server.
 *
 * The two talk through a socket that keeps the boundaries of messages; it is the helper's standard input, and its only
 * descriptor beside those for its output. The helper may crash, hang or be killed at any time: it is started again
 * after a pause, which doubles each time until one of them has run for a minute. Nothing here waits, but for
 * ha_helper_stop(). A helper ends with the process that started it.
 */
#ifndef HA_COMMON_HELPER_H
#define HA_COMMON_HELPER_H

#include "common/child.h"

#define HA_HELPER_MESSAGE_MAX (128 * 1024)
#define HA_HELPER_ERROR_SIZE 256

typedef struct HaHelper
{
	const char *program; /* absolute path; the caller's */
	const char *command;
	char *const *argv; /* NULL = just these two; the caller may set it */
	HaChild child;
	int input;						  /* of a reader; else -1 */
	int socket;						  /* -1 = it does not run */
	int ready;						  /* see ha_helper_fd() */
	HaUs pause_us;					  /* before the next start */
	HaUs start_us;					  /* when it may be started, monotonic */
	char error[HA_HELPER_ERROR_SIZE]; /* why the last one ended, or could not be started */
} HaHelper;

/* Starts nothing yet. False when there is no descriptor: errno says more. */
extern bool ha_helper_init(HaHelper *helper, const char *program, const char *command);

/* The same for one that gets `input`, which stays the caller's, instead of the socket. There are no messages. */
extern void ha_helper_init_reader(HaHelper *helper, const char *program, const char *command, int input);

/* One descriptor for the whole life: readable when the helper has sent a message, or closed its socket. */
extern int ha_helper_fd(const HaHelper *helper);

/*
 * Starts the helper when it does not run and its pause is over. True when one has ended since the last call, or could
 * not be started: helper->error says why, and what it was asked will not be answered.
 */
extern bool ha_helper_serve(HaHelper *helper, HaNow now);

/* Milliseconds until ha_helper_serve() should be called at the latest; -1 = no need by time. */
extern int ha_helper_wait_ms(const HaHelper *helper, HaNow now);

/* True when it runs and would take a message now. */
extern bool ha_helper_takes(const HaHelper *helper);

/* False when the message could not be sent. `size` <= HA_HELPER_MESSAGE_MAX. */
extern bool ha_helper_send(HaHelper *helper, const void *message, size_t size);

/* The size of the next message, which was copied to `message`; 0 = there is none. */
extern size_t ha_helper_receive(HaHelper *helper, void *message, size_t size);

/* Kills it, because it hangs or sends nonsense; the next ha_helper_serve() sees that it ended. */
extern void ha_helper_kill(HaHelper *helper);

/* Ends it for good. Waits for some milliseconds. */
extern void ha_helper_stop(HaHelper *helper);

#endif
