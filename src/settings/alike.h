/*
 * alike.h: what a joining member needs to serve as the leader does, and does not get with its files (settings/bring.h).
 *
 * Each function says what it has done, or what is left to the DBA. False with a fault.
 */
#ifndef HA_SETTINGS_ALIKE_H
#define HA_SETTINGS_ALIKE_H

#include "settings/bring.h"
#include "settings/settings.h"
#include "peer/pure/status.h"

typedef struct HaAlike
{
	const HaKey *key;
	const HaStatus *leader;
	const HaMember *member;
	const HaLocal *local;
	HaTeller teller;
} HaAlike;

/* Without health checks no proxy would find it as the leader. Unless it has some, wishes->web gets the leader's port.
 */
extern bool ha_alike_web(const HaAlike *alike, HaSettingsWishes *wishes, HaFault *fault);

/* Without channels it would send no alert. Copies those of the leader's state directory that it lacks. */
extern bool ha_alike_channels(const HaAlike *alike, HaFault *fault);

/* The leader's "local ... trust" may rely on a closed socket. Where this one's would be open, it gets closed. */
extern bool ha_alike_sockets(const HaAlike *alike, const HaShown *shown, HaSettingsWishes *wishes, HaFault *fault);

#endif
