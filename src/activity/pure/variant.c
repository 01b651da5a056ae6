/*
 * variant.c: see variant.h.
 */
#include "activity/pure/variant.h"

#include <string.h>

#include "activity/pure/token.h"

#define FNV_OFFSET UINT64_C(0xcbf29ce484222325)
#define FNV_PRIME UINT64_C(0x100000001b3)

typedef struct Token
{
	const char *at;
	size_t length; /* It is 0 at the end. */
} Token;

static Token
token_after(Token last)
{
	const char *at = last.at + last.length;
	size_t string;

	for (size_t skip = 1; skip > 0; at += skip)
		skip = strspn(at, HA_TOKEN_SPACE) + ha_token_comment(at);
	string = ha_token_string(at) + ha_token_dollar_string(at);
	return (Token){at, string > 0 || *at == '\0' ? string : ha_token_word(at)};
}

static bool
is_parameter(Token token)
{
	return token.at[0] == '?' || (token.at[0] == '$' && ha_token_is_digit(token.at[1]));
}

static int
depth_change(Token token)
{
	return (*token.at == '(' || *token.at == '[') - (*token.at == ')' || *token.at == ']');
}

/* This function returns the bracket that closes the depth of `token`. */
static Token
closing_bracket(Token token)
{
	for (int depth = 1; token.length > 0 && (depth += depth_change(token)) > 0;)
		token = token_after(token);
	return token;
}

static bool
begins_list(Token keyword, Token bracket)
{
	Token item = token_after(bracket);

	if (ha_token_is(keyword.at, keyword.length, "values"))
		return *bracket.at == '(';
	return ((ha_token_is(keyword.at, keyword.length, "in") && *bracket.at == '(') ||
			(ha_token_is(keyword.at, keyword.length, "array") && *bracket.at == '[')) &&
		is_parameter(*item.at == '(' ? token_after(item) : item);
}

static bool
is_constant(Token token)
{
	return is_parameter(token) || ha_token_is(token.at, token.length, "true") ||
		ha_token_is(token.at, token.length, "false") || ha_token_is(token.at, token.length, "null");
}

/* A sign is part of a constant for pg_stat_statements. A list of constants counts as one. */
uint64_t
ha_variant_shape(const char *sql, uint64_t seed)
{
	uint64_t hash = FNV_OFFSET ^ seed;
	bool follows_constant = false;

	for (Token token = token_after((Token){sql, 0}); token.length > 0; token = token_after(token))
	{
		if (strchr(",-;", *token.at) != NULL || (follows_constant && is_constant(token)))
			continue;
		follows_constant = is_constant(token);
		for (size_t i = 0; i < token.length && !follows_constant; i++)
			hash = (hash ^ (unsigned char) token.at[i]) * FNV_PRIME;
		hash = (hash ^ follows_constant) * FNV_PRIME;
	}
	return hash;
}

/* Only the first item of a list counts. The numbers of parameters do not, because they depend on the lists before. */
int64_t
ha_variant_hash(const char *sql, uint64_t seed)
{
	uint64_t hash = FNV_OFFSET ^ seed;
	Token last = {sql, 0};
	bool has_list = false;
	bool in_rows = false;
	int list_depth = -1; /* The commas of the present list are at this depth. */
	int depth = 0;

	for (Token token = token_after(last); token.length > 0; last = token, token = token_after(token))
	{
		if (list_depth < 0 && last.length > 0 && begins_list(last, token))
		{
			has_list = true;
			in_rows = ha_token_is(last.at, last.length, "values");
			list_depth = depth + !in_rows;
		}
		else if (depth == list_depth && (in_rows || *token.at == ',' || depth_change(token) < 0))
		{
			while (in_rows && *token.at == ',' && *token_after(token).at == '(')
				token = token_after(closing_bracket(token_after(token_after(token))));
			token = in_rows ? token : closing_bracket(token);
			list_depth = -1;
		}
		depth += depth_change(token);
		for (size_t i = 0; i < (is_parameter(token) ? 1 : token.length); i++)
			hash = (hash ^ (is_parameter(token) ? '?' : (unsigned char) token.at[i])) * FNV_PRIME;
		hash *= token.length > 0 ? FNV_PRIME : 1;
	}
	return has_list ? (int64_t) (hash >> 1 | 1) : 0;
}
