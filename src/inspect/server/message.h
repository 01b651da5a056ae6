/*
 * message.h: findings and notes as a code with arguments. message.sql describes them; in C they are JSON text.
 *
 * Results are in the current memory context. All but ha_msg() need a transaction.
 */
#ifndef HA_INSPECT_SERVER_MESSAGE_H
#define HA_INSPECT_SERVER_MESSAGE_H

#include "runtime/server/compat.h"

/* A message with up to two arguments; NULL for those that it does not have. */
extern char *ha_msg(const char *code, const char *first, const char *second);

extern char *ha_msg_english(const char *message);

#endif
