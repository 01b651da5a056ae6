/*
 * fork_heap.c: see fork_heap.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/fork_heap.h"

#include <malloc.h>
#include <pthread.h>

#include "utils/timestamp.h"

static void
before_fork(void)
{
#ifdef __GLIBC__
	static TimestampTz trimmed_at = 0;

	if (IsUnderPostmaster || trimmed_at == PgReloadTime)
		return;
	trimmed_at = PgReloadTime;
	(void) malloc_trim(0);
#endif
}

void
ha_fork_heap_install(void)
{
	(void) pthread_atfork(before_fork, NULL, NULL);
}
