/*
 * catalog_version.c: see catalog_version.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/catalog_version.h"

#include "access/genam.h"
#include "access/table.h"
#include "catalog/pg_extension.h"
#include "pgtools/schema.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"

bool ha_catalog_is_embedded = false;
Datum (*ha_catalog_embedded_value)(const char *function) = NULL;

HeapTuple
ha_catalog_extension(void)
{
	Relation relation = table_open(ExtensionRelationId, AccessShareLock);
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;

	ScanKeyInit(&key, Anum_pg_extension_extname, BTEqualStrategyNumber, F_NAMEEQ, CStringGetDatum("pg_haops"));
	scan = systable_beginscan(relation, ExtensionNameIndexId, true, NULL, 1, &key);
	tuple = heap_copytuple(systable_getnext(scan));
	systable_endscan(scan);
	table_close(relation, AccessShareLock);
	return tuple;
}

char *
ha_catalog_version(void)
{
	Relation relation = table_open(ExtensionRelationId, AccessShareLock);
	HeapTuple tuple = ha_catalog_extension();
	char *version = NULL;
	bool is_null;

	if (HeapTupleIsValid(tuple) && !ha_catalog_is_embedded)
		version = TextDatumGetCString(
			heap_getattr(tuple, Anum_pg_extension_extversion, RelationGetDescr(relation), &is_null));
	table_close(relation, AccessShareLock);
	return version;
}

HaCatalogAge
ha_catalog_age(void)
{
	const char *version = ha_catalog_version();

	if (version == NULL)
		return HA_CATALOG_ABSENT;
	if (strcmp(version, HA_VERSION) == 0)
		return HA_CATALOG_CURRENT;
	if (strcmp(version, HA_LAST_VERSION) == 0)
		return HA_CATALOG_LAST_RELEASE;
	if (strverscmp(version, HA_VERSION) < 0)
		return HA_CATALOG_TOO_OLD;
	return HA_CATALOG_TOO_NEW;
}

bool
ha_catalog_needs_update(void)
{
	HaCatalogAge age = ha_catalog_age();

	return age == HA_CATALOG_TOO_OLD || age == HA_CATALOG_LAST_RELEASE;
}

/* Workers pass on only the message, so it names the command. */
void
ha_catalog_refuse_too_old(void)
{
	if (ha_catalog_age() == HA_CATALOG_TOO_OLD)
		ereport(ERROR, errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE), errmsg(HA_SCHEMA_TOO_OLD),
				errdetail("This database has version %s, and the server runs %s.", ha_catalog_version(), HA_VERSION),
				errhint("That command runs ALTER EXTENSION pg_haops UPDATE in every database."));
}

void
ha_catalog_require_supported(void)
{
	const char *version = ha_catalog_version();

	if (version == NULL || strcmp(version, HA_VERSION) == 0)
		return;
	ha_catalog_refuse_too_old();
	if (ha_catalog_age() == HA_CATALOG_TOO_NEW)
		ereport(ERROR, errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("extension pg_haops has version %s, but this server runs pg_haops %s", version, HA_VERSION),
				errhint("Install pg_haops %s on this machine and restart the server.", version));
}
