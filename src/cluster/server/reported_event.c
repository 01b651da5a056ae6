/*
 * reported_event.c: see reported_event.h.
 */
#include "runtime/server/compat.h"

#include "cluster/server/reported_event.h"

#include "runtime/server/shmem.h"
#include "status/pure/event_decode.h"

void
ha_reported_event_record(const char *text)
{
	HaEventRecord event = ha_event_from_text(HA_EVENT_KIND_SERVER, HA_SEVERITY_INFO, text);
	const HaEventType *type = ha_event_type(event.code);

	if (!type->reported)
		ereport(ERROR, errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("this text is not an event that a program may report"));
	event.severity = type->severity;
	if (!ha_shmem_say(event))
		ereport(ERROR, errcode(ERRCODE_OBJECT_IN_USE), errmsg("the queue of events is full"));
}
