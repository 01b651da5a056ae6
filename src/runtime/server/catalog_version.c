/*
 * catalog_version.c: see catalog_version.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/catalog_version.h"

#include "access/genam.h"
#include "access/table.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_namespace.h"
#include "commands/extension.h"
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

bool
ha_catalog_is_older_than(const char *other)
{
	const char *version = ha_catalog_version();

	return version != NULL && strverscmp(version, other) < 0;
}

void
ha_catalog_require_supported(void)
{
	const char *version = ha_catalog_version();

	if (version == NULL || strcmp(version, HA_VERSION) == 0)
		return;
	if (strverscmp(version, HA_VERSION) > 0)
		ereport(ERROR, errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("extension pg_haops has version %s, but this server runs pg_haops %s", version, HA_VERSION),
				errhint("Install pg_haops %s on this machine and restart the server.", version));

	/* Both releases call themselves 1.0. Workers pass on only the message, so it names the command. */
	if (getExtensionOfObject(NamespaceRelationId, get_namespace_oid("haops_internal", true)) !=
		get_extension_oid("pg_haops", false))
		ereport(ERROR, errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("extension pg_haops is outdated: run ALTER EXTENSION pg_haops UPDATE"),
				errhint("\"pg_haops upgrade\" does that in every database."));
}
