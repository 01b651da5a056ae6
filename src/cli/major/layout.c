/*
 * layout.c: see layout.h.
 */
#include "cli/major/layout.h"

#include <stdio.h>

#include "cli/machine.h"
#include "cli/service/server.h"

bool
ha_layout_prepare(const HaLocalPlaces *places, const char *programs, HaFault *fault)
{
	return ha_pgdata_programs_major(programs, &(int){0}, fault) && ha_server_prepare(places, false, fault);
}

bool
ha_layout_check(const HaLocal *local, const char *programs, HaFault *fault)
{
	return ha_server_check_control(local->data, fault) &&
		(!ha_server_is_managed() || ha_fault(fault, NULL, "the server's service cannot use \"%s\"", programs));
}

bool
ha_layout_switch(HaLocal *local, const char *programs, HaFault *fault)
{
	snprintf(local->programs, sizeof(local->programs), "%s", ha_machine_absolute(programs).text);
	return ha_pgdata_programs_major(local->programs, &local->major, fault);
}
