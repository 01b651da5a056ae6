/*
 * disks.c: see disks.h.
 */
#include "status/pure/disks.h"

/* Returns the severity of the last event about the path; INFO means that no problem is open. */
static HaSeverity
state_of(HaEventLog log, const char *path)
{
	for (uint32_t i = log.count; i-- > 0;)
		if (ha_event_type(log.record[i].code)->of_disk && ha_event_arg_is(&log.record[i], 1, path))
			return log.record[i].severity;
	return HA_SEVERITY_INFO;
}

/* A critical disk stays so until it is fine, because it may hover around the critical threshold. */
static HaEventCode
change_of(HaDiskVerdict verdict, HaSeverity state)
{
	if (verdict == HA_DISK_CRITICAL && state != HA_SEVERITY_CRITICAL)
		return HA_EV_DISK_CRITICAL;
	if (verdict == HA_DISK_FILLING && state == HA_SEVERITY_INFO)
		return HA_EV_DISK_FILLING;
	return verdict == HA_DISK_FINE && state != HA_SEVERITY_INFO ? HA_EV_DISK_FINE : HA_EV_UNKNOWN;
}

static bool
is_listed(const HaDiskReport *report, const HaEventRecord *record)
{
	for (uint32_t i = 0; i < report->count; i++)
		if (ha_event_arg_is(record, 1, report->disk[i].path))
			return true;
	return false;
}

bool
ha_disks_event(const HaDiskReport *report, HaEventLog log, const char *server, HaEventRecord *event)
{
	for (const HaDisk *disk = report->disk; disk < report->disk + report->count; disk++)
	{
		HaEventCode code = change_of(disk->verdict, state_of(log, disk->path));

		if (code == HA_EV_UNKNOWN)
			continue;
		*event = HA_EVENT(code, disk->path, server, disk->used, disk->free);
		return true;
	}
	for (uint32_t i = 0; report->complete && i < log.count; i++)
	{
		const HaEventRecord *record = &log.record[i];

		if (!ha_event_type(record->code)->of_disk || is_listed(report, record) ||
			state_of(log, ha_event_arg(record, 1).text) == HA_SEVERITY_INFO)
			continue;
		*event = HA_EVENT(HA_EV_DISK_UNWATCHED, ha_event_arg(record, 1).text, server);
		return true;
	}
	return false;
}
