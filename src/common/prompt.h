/*
 * prompt.h: asks for a secret, or for a confirmation.
 */
#ifndef HA_COMMON_PROMPT_H
#define HA_COMMON_PROMPT_H

#include <stddef.h>

/*
 * This function reads a line of standard input, without its end. A terminal gets the question and shows no echo. It
 * returns the length, which is `size` - 1 if the line may have been cut. A signal ends it early.
 */
extern size_t ha_prompt_secret(const char *question, char *line, size_t size);

/* This function asks on the terminal, and returns whether the answer is y or yes. */
extern bool ha_prompt_confirm(const char *question);

#endif
