/*
 * suitable.h: could a copy of the leader run on this machine? Found out before a byte of its data is copied.
 *
 * The leader's settings name libraries, locales, time zones and directories, and its databases name locales. A copy
 * that lacks one of the first does not start. One that lacks a database's locale starts, follows, could be elected, and
 * lets nobody into that database.
 */
#ifndef HA_REJOIN_CLONE_SUITABLE_H
#define HA_REJOIN_CLONE_SUITABLE_H

#include "rejoin/clone/clone.h"
#include "settings/settings.h"

/* Tries a start with the leader's settings and `wishes`, in a folder of TMPDIR (see settings/server/trial_start.h). */
extern bool ha_suitable_settings(const HaClone *clone, const HaSettingsWishes *wishes, HaFault *fault);

/* Has the C library the locales of all databases that can be connected to? */
extern bool ha_suitable_locales(const HaClone *clone, HaFault *fault);

#endif
