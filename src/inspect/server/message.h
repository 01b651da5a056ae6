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

/* False until the extension is updated from 1.0, whose views expect English text from the C functions. */
extern bool ha_msg_has_catalog(void);

/* The code of a message without arguments; its English text if there is no catalog. */
extern const char *ha_msg_code(const char *code);

#endif
