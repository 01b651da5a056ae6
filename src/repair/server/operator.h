/*
 * operator.h: decides who may repair or silence an alert, and under which name that is recorded.
 */
#ifndef HA_REPAIR_SERVER_OPERATOR_H
#define HA_REPAIR_SERVER_OPERATOR_H

#include "runtime/server/compat.h"

/*
 * This function raises an error unless the caller is a superuser, a member of the cluster or one of haops_operator. It
 * returns the caller's name. The first two are how the program logs in, so they may give another name as `actor`.
 */
extern const char *ha_operator_require(const NullableDatum *actor);

/* This function says whether the caller is a superuser or a member's login, whose word about others is believed. */
extern bool ha_operator_is_program(void);

#endif
