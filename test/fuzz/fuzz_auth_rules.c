/*
 * fuzz_auth_rules.c: any text survives the ledger as rules, and merging it into any file settles after one step.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "pgtools/pure/auth_rules.h"
#include "pgtools/backup_key.h"
#include "pgtools/pure/secret.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
require(bool condition)
{
	if (!condition)
		abort();
}

static void
try_ledger(const char *text)
{
	static char changes[HA_LEDGER_SIZE];
	static char ledger[HA_LEDGER_SIZE];
	static char rules[HA_AUTH_RULES_SIZE];

	(void) ha_auth_rules_decode((HaSpan){text, (int) strcspn(text, "\n")}, rules);
	changes[0] = '\0';
	if (!ha_auth_rules_add(HA_AUTH_HBA, text, changes))
		return;
	require(ha_ledger_change("", changes, "today", ledger) == 1);
	require(ha_auth_rules_decode(ha_auth_rules_find(HA_AUTH_HBA, ledger), rules) && strcmp(rules, text) == 0);
	require(!ha_ledger_next_setting(&(const char *){ledger}, &(HaSpan){0}));
}

static void
try_file(const char *file, size_t size)
{
	char *rules = malloc(size + 2);
	char *once = malloc(ha_auth_rules_merged_size(file));
	char *twice = NULL;

	require(rules != NULL && once != NULL);
	ha_auth_rules_extract(file, true, rules);
	(void) ha_auth_rules_merge(file, NULL, once);
	if (strstr(rules, "# ---- pg_haops") == NULL && size < HA_AUTH_RULES_SIZE - 2 &&
		ha_auth_rules_merge(file, ha_auth_rules_skip_introduction(rules), once))
	{
		twice = malloc(ha_auth_rules_merged_size(once));
		require(twice != NULL && ha_auth_rules_merge(once, ha_auth_rules_skip_introduction(rules), twice) &&
				strcmp(once, twice) == 0);
	}
	free(twice);
	free(once);
	free(rules);
}

static void
try_secrets(const char *text)
{
	HaSpan all = {text, (int) strlen(text)};
	HaSpan secret = ha_secret_find_in_rules(all).value;

	require(secret.at == NULL || secret.at + secret.length <= text + all.length);
	(void) ha_secret_is_in_setting((HaSpan){text, (int) strcspn(text, "\n")});
	require(ha_backup_key_unpack(&(HaKey){{1}}, "", text) == NULL);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = calloc(size + 1, 1);

	require(text != NULL);
	memcpy(text, data, size);
	try_ledger(text);
	try_file(text, size);
	try_secrets(text);
	free(text);
	return 0;
}
