/*
 * bring.h: reads the configuration files of a member, and gives a joining member those of the leader.
 *
 * A copy of the data directory brings them along only where both keep them in it. Without them the new member would
 * follow well, and lock out every application on the day that it leads.
 */
#ifndef HA_SETTINGS_BRING_H
#define HA_SETTINGS_BRING_H

#include "member/local.h"
#include "pgtools/member_query.h"
#include "pgtools/pure/ledger.h"

typedef enum HaShownFile
{
	HA_SHOWN_SETTINGS,
	HA_SHOWN_HBA,
	HA_SHOWN_IDENT,
	HA_SHOWN_COUNT
} HaShownFile;

/* As pgtools/pure/conf.h takes them. The rules of pg_haops's own block are left out. */
typedef struct HaShown
{
	char *text[HA_SHOWN_COUNT];
	char issuer[128];	/* of its certificate for clients; empty = it is signed by itself */
	char places[96];	/* pg_haops.shown_places (settings/server/shown.h) */
	char network[1024]; /* from where it admits members (pgtools/pure/conf.h); empty = not known */
} HaShown;

/* "postgresql.conf" and so on. */
extern const char *const ha_shown_names[HA_SHOWN_COUNT];

/*
 * The settings that wait for a restart. pending_restart stays on when a line is taken out before it has come into force
 * (story 601); and for a value that pg_haops holds, which only a higher limit ends (story 608).
 */
#define HA_BRING_PENDING_SQL \
	"SELECT string_agg(name, ', ') FROM pg_settings WHERE pending_restart AND CASE source" \
	" WHEN 'default' THEN current_setting('pg_haops.shown_all') ~* ('(?n)^' || name || ' =')" \
	" WHEN 'override' THEN CASE WHEN name ~ '^max_' THEN setting::numeric <" \
	" substring(lower(current_setting('pg_haops.shown_all')), '^.*\\n' || name || ' = .(\\d+)')::numeric END" \
	" ELSE true END"

/* `altered`: with the cluster's settings, and what ALTER SYSTEM has set. To be freed, after a fault too. */
extern bool ha_bring_read(const HaKey *key, const HaMember *member, bool altered, HaShown *shown, HaFault *fault);
extern void ha_bring_free(HaShown *shown);

/* A rule or setting without what may be a password, for people. Of others' extensions no value is shown. */
extern void ha_bring_words(const char *line, int length, char *words, size_t size);

/* Is places->config, if there is one, that of this data directory, and does it use the files that would be written? */
extern bool ha_bring_check(const HaLocalPlaces *places, HaFault *fault);

/*
 * Gives a fresh copy the leader's three files, in `config` (NULL = its data directory), and says what has changed. Each
 * that was in `config` is kept with the ending ".before-join". One that has come with the copy, and counts on the
 * leader, stays as it is: its text in `shown` becomes NULL.
 */
extern bool
ha_bring_into_copy(HaShown *shown, const HaLocal *local, const char *config, HaTeller teller, HaFault *fault);

/*
 * Returns the text of directory/postgresql.conf, which is `before`, with the leader's settings and without our block.
 * The caller frees it. It is NULL if memory is lacking, or if the file for passwords could not be written.
 */
[[nodiscard]] extern char *
ha_bring_settings(const HaShown *shown, const char *before, const char *directory, HaTeller teller, HaFault *fault);

/* The lines with this map admit the account that has restored a server. They never go to another machine. */
#define HA_BRING_RESTORE_MAP "haops_restore"

/* Puts the files back that ha_bring_into_copy() has kept. */
extern void ha_bring_undo(const char *directory);

/* Has that server make a checkpoint, and waits for its end. */
extern bool ha_bring_checkpoint(const HaKey *key, const HaMember *member, HaUs limit_us, HaFault *fault);

#endif
