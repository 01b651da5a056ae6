/*
 * renamed_check.c: see renamed_check.h.
 */
#include "settings/renamed_check.h"

#include <limits.h>

#include "pgtools/pure/ledger.h"
#include "pgtools/pure/renamed.h"

/*
 * pg_settings has only the line that counts, which may hide one of the DBA's. So the query compares the number of all
 * lines with the number of those in the two files that are carried over.
 */
#define PLACE_SQL \
	"SELECT CASE WHEN source = 'command line' THEN 'on its command line'" \
	" WHEN sourcefile !~ '/(postgresql[.]auto[.]conf|" HA_LEDGER_FILE ")$'" \
	" THEN format('in line %s of \"%s\"', sourceline, sourcefile) ELSE 'in postgresql.conf or an included file' END" \
	" FROM pg_settings, LATERAL concat('^[ \t]*', name, '\\M') AS pattern WHERE name = $1" \
	" AND current_setting('pg_haops.version') <>" \
	" (SELECT default_version FROM pg_available_extensions WHERE name = 'pg_haops')" \
	" AND regexp_count(current_setting('pg_haops.shown_all'), pattern, 1, 'in') >" \
	" (SELECT coalesce(sum(regexp_count(encode(pg_read_binary_file(file, 0, 4194304, true), 'escape')," \
	" pattern, 1, 'in')), 0) FROM unnest(ARRAY['postgresql.auto.conf', '" HA_LEDGER_FILE "']) AS file)"

bool
ha_renamed_check_node(const HaKey *key, const HaMember *member, HaFault *fault)
{
	for (const HaRenamed *renamed = ha_renamed; renamed->old_name != NULL; renamed++)
	{
		char place[PATH_MAX];

		if (!ha_pgconn_value(ha_member_target(key, member), HA_SQL(PLACE_SQL, renamed->old_name), place, sizeof(place),
							 fault))
			return false;
		ha_fault_clean(place);
		if (place[0] != '\0')
			return ha_fault_lasting(fault, "replace the old name there, which the running release allows too",
									"%s was renamed to %s, but %s sets it %s", renamed->old_name, renamed->new_name,
									member->name, place);
	}
	return true;
}
