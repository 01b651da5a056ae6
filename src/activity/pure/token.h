/*
 * token.h: finds the tokens of a statement, which may have been cut anywhere.
 *
 * Each function returns the length of the token that starts at `at`, or 0. An unfinished token takes the rest.
 */
#ifndef HA_ACTIVITY_PURE_TOKEN_H
#define HA_ACTIVITY_PURE_TOKEN_H

#include "common/pure/types.h"

#define HA_TOKEN_SPACE " \t\n\r\f\v"
#define HA_TOKEN_DIGITS "0123456789"

extern size_t ha_token_comment(const char *at);
extern size_t ha_token_string(const char *at);
extern size_t ha_token_dollar_string(const char *at);

/* A name, a number, a parameter, or one other character. */
extern size_t ha_token_word(const char *at);

/* The keyword is in lower case. */
extern bool ha_token_is(const char *at, size_t length, const char *keyword);

static inline bool
ha_token_is_digit(char c)
{
	return c >= '0' && c <= '9';
}

#endif
