/*
 * confirm.h: asks the user at the terminal, as before a command loses commits.
 */
#ifndef HA_OPERATE_CONFIRM_H
#define HA_OPERATE_CONFIRM_H

#include "common/fault.h"

/* `accepted` is the value of --yes-i-accept-loss, or NULL to ask at the terminal. */
extern bool ha_confirm_loss(const char *cluster, const char *accepted, HaFault *fault);

/* This function asks a question for yes or no. Without a terminal it asks nothing, and the answer is no. */
extern bool ha_confirm_offer(const char *question);

#endif
