/*
 * unlogged.c: see unlogged.h.
 */
#include "operate/unlogged.h"

#include <stdlib.h>
#include <string.h>

#include "common/pure/text.h"
#include "operate/databases.h"
#include "pgtools/member_query.h"

#define NAMES_BYTES_MAX 400

/* The init fork of a table is empty, unlike that of an index or a sequence. */
#define LOSES_ROWS_SQL \
	"SELECT current_setting('pg_haops.lose_unlogged', true) IS DISTINCT FROM 'on' AND EXISTS (" \
	"SELECT FROM pg_database d, LATERAL " HA_UNLOGGED_FILES_SQL " AND CASE WHEN file ~ '_init$' THEN" \
	" (pg_stat_file(path || '/' || file, true)).size = 0 AND" \
	" (pg_stat_file(path || '/' || left(file, -5), true)).size > 0 END)"

#define TABLES_SQL \
	"SELECT array_to_string((array_agg(left(oid::regclass::text, 60) ORDER BY oid))[:4], ', ')" \
	" || CASE WHEN count(*) > 4 THEN ' and ' || count(*) - 4 || ' more' ELSE '' END FROM pg_class" \
	" WHERE relpersistence = 'u' AND relkind = 'r' AND pg_relation_size(oid) > 0"

HaPath
ha_unlogged_names(const HaReach *reach, const HaMember *member)
{
	HaDatabase *all = ha_databases_list(reach, member, HA_FAULT_IGNORED);
	const char *separator = " (";
	HaPath names = {""};

	for (const HaDatabase *database = all; all != NULL && database->oid != 0; database++)
	{
		char tables[1024];

		if (!database->allows_connections || strlen(names.text) >= NAMES_BYTES_MAX ||
			!ha_pgconn_value(ha_databases_target(reach, member, database->name, "pg_haops"), HA_SQL(TABLES_SQL), tables,
							 sizeof(tables), HA_FAULT_IGNORED) ||
			tables[0] == '\0')
			continue;
		names = ha_path("%s%s%s in database %s", names.text, separator, tables, database->label);
		separator = "; ";
	}
	free(all);
	if (names.text[0] == '\0')
		return names;
	ha_text_clean(names.text);
	return ha_path("%s)", names.text);
}

bool
ha_unlogged_check(const HaReach *reach, const HaStatus *leader, HaFault *fault)
{
	const HaMember *self = ha_config_member(&leader->config, leader->id);
	char loses[8];

	if (reach->loses_unlogged ||
		!ha_pgconn_value(ha_member_target(&reach->contact.key, self), HA_SQL(LOSES_ROWS_SQL), loses, sizeof(loses),
						 HA_FAULT_IGNORED) ||
		loses[0] != 't')
		return true;
	return ha_fault(fault,
					"set these tables to LOGGED, or accept the loss: once with --lose-unlogged, or permanently with "
					"pg_haops config set pg_haops.lose_unlogged=on",
					"a change of leader would empty unlogged tables that may contain rows%s",
					ha_unlogged_names(reach, self).text);
}
