/*
 * channel_test.h: a backend has the sender worker send a test message, and waits for the answer.
 */
#ifndef HA_NOTIFY_SERVER_CHANNEL_TEST_H
#define HA_NOTIFY_SERVER_CHANNEL_TEST_H

#include "common/pure/types.h"

/* True when it was delivered; the answer is in UTF8. An error while another test runs. */
extern bool ha_channel_test(const char *channel, HaUs limit_us, const char **answer);

/* Has the sender read the channels' files now. If it is busy, it reads them within five seconds anyway. */
extern void ha_channel_rescan(void);

#endif
