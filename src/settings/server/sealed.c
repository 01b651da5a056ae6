/*
 * sealed.c: see sealed.h.
 */
#include "runtime/server/compat.h"

#include "settings/server/sealed.h"

#include "common/cipher.h"
#include "member/keyring.h"
#include "pgtools/pure/ledger.h"
#include "pgtools/pure/secret.h"
#include "runtime/server/guc.h"

#define MARK "#sealed "

static bool
read_keys(HaKeyring *ring)
{
	char path[MAXPGPATH];

	ha_guc_key_path(path);
	return ha_keyring_read(path, ring) == HA_KEY_OK;
}

static bool
has_secret(HaSpan line)
{
	return ha_secret_is_in_setting(line) || ha_secret_find_in_rules(line).value.at != NULL;
}

/* Returns the line, or its name with a mark if its value is a secret that is no longer in force. */
static const char *
for_history(const char *ledger, HaSpan line)
{
	HaSpan name = ha_conf_name(line);
	HaSpan present = ha_conf_find(ledger, name);

	if (ha_secret_is_in_setting(line) &&
		(present.length != line.length || memcmp(present.at, line.at, line.length) != 0))
		return psprintf("%.*s = " HA_SECRET_NOT_KEPT, name.length, name.at);
	return pnstrdup(line.at, line.length);
}

static void
add_line(StringInfo text, const char *line, bool is_secret)
{
	HaKeyring ring;
	char *sealed = NULL;

	if (!is_secret)
	{
		appendStringInfo(text, "%s\n", line);
		return;
	}
	if (read_keys(&ring))
		sealed = ha_cipher_seal(ring.key.byte, line, strlen(line));
	ha_keyring_wipe(&ring);
	if (sealed == NULL)
		ereport(ERROR, errmsg("pg_haops: could not encrypt a setting with the cluster's key"));
	appendStringInfo(text, MARK "%s\n", sealed);
	free(sealed);
}

/* Sealed lines are longer, so the oldest changes may have to give way, each as a whole. */
static void
add_history(StringInfo text, const char *ledger)
{
	const char *rest = ledger;
	int whole = text->len;
	int version = -1;

	for (HaLedgerEntry entry; text->len < HA_LEDGER_SIZE && ha_ledger_next_entry(&rest, &entry);)
	{
		const char *after = for_history(ledger, entry.after);
		const char *before = for_history(ledger, entry.before);

		if (entry.version != version)
			whole = text->len;
		version = entry.version;
		add_line(text, psprintf("#%d\t%.*s\t%s\t%s", version, entry.stamp.length, entry.stamp.at, after, before),
				 has_secret((HaSpan){after, (int) strlen(after)}) ||
					 has_secret((HaSpan){before, (int) strlen(before)}));
	}
	if (text->len >= HA_LEDGER_SIZE)
		text->data[whole] = '\0';
}

const char *
ha_sealed_close(const char *ledger)
{
	StringInfo text = makeStringInfo();
	const char *rest = ledger;

	for (HaSpan line; ha_conf_next(&rest, &line);)
	{
		const char *copy = pnstrdup(line.at, line.length);
		const char *entry = copy;

		if (!ha_ledger_next_entry(&entry, &(HaLedgerEntry){0}))
			add_line(text, copy, has_secret(line));
	}
	if (text->len >= HA_LEDGER_SIZE)
		ereport(ERROR, errmsg("the cluster's settings are too long"));
	add_history(text, ledger);
	return text->data;
}

const char *
ha_sealed_open(const char *ledger, bool *is_whole)
{
	StringInfo text;
	HaKeyring ring;
	bool has_keys;

	*is_whole = true;
	if (strstr(ledger, "\n" MARK) == NULL)
		return ledger;
	text = makeStringInfo();
	has_keys = read_keys(&ring);
	for (HaSpan line; ha_conf_next(&ledger, &line);)
	{
		char *opened = NULL;

		if (strncmp(line.at, MARK, strlen(MARK)) != 0)
		{
			appendStringInfo(text, "%.*s\n", line.length, line.at);
			continue;
		}
		if (has_keys)
			opened = ha_cipher_open(ring.key.byte, line.at + strlen(MARK), line.length - strlen(MARK));
		if (opened == NULL && has_keys && ring.two)
			opened = ha_cipher_open(ring.also.byte, line.at + strlen(MARK), line.length - strlen(MARK));
		if (opened != NULL)
			appendStringInfo(text, "%s\n", opened);
		*is_whole &= opened != NULL;
		free(opened);
	}
	ha_keyring_wipe(&ring);
	return text->data;
}
