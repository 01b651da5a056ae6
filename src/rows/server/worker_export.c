/*
 * worker_export.c: see worker_export.h, and rows/exchange.h for its files.
 *
 * A process can connect to one database only. So the worker ends after each, and the postmaster starts it again.
 */
#include "runtime/server/compat.h"

#include "rows/server/worker_export.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "access/xlogrecovery.h"
#include "catalog/catalog.h"
#include "catalog/partition.h"
#include "catalog/pg_class.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_index.h"
#include "catalog/pg_largeobject.h"
#include "catalog/pg_largeobject_metadata.h"
#include "catalog/pg_statistic.h"
#include "catalog/pg_statistic_ext_data.h"
#include "catalog/pg_type.h"
#include "commands/dbcommands.h"
#include "common/files.h"
#include "common/pure/text.h"
#include "mb/pg_wchar.h"
#include "postmaster/bgworker.h"
#include "rows/server/table_section.h"
#include "runtime/server/encoding.h"
#include "runtime/server/hook.h"
#include "runtime/server/workers.h"
#include "storage/ipc.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include HA_FILE_MAP_HEADER

#define NAME_SIZE 1100
#define DEFINITIONS_SIZE 600

static struct
{
	int direction;
	XLogRecPtr until;
	const char *work;
} order;

static Oid database;
static HaRowsSummary summary;
static HaText notes;
static emit_log_hook_type prev_emit_log;

static char *
path_of(const char *suffix)
{
	return psprintf("%s/%u.%s", order.work, database, suffix);
}

static void
emit_log(ErrorData *error)
{
	if (error->elevel >= ERROR && error->message != NULL && !ha_files_exists(path_of("error")))
		(void) ha_files_write(path_of("error"), error->message, strlen(error->message), 0600, HA_FAULT_IGNORED);
	if (prev_emit_log != NULL)
		prev_emit_log(error);
}

static void
add_name(HaText *text, const char *name)
{
	char utf8[HA_CONVERTED_NAME_SIZE];
	int bytes = ha_encoding_copy_name(name, utf8);

	ha_text_add_foreign(text, utf8, bytes - 1);
}

static char *
name_of(Oid table)
{
	HaText text = ha_text(palloc(NAME_SIZE), NAME_SIZE);

	add_name(&text, quote_identifier(get_namespace_name(get_rel_namespace(table))));
	ha_text_add(&text, ".");
	add_name(&text, quote_identifier(get_rel_name(table)));
	return text.bytes;
}

static void
note(const char *subject, const char *what)
{
	char *line = psprintf("%s%s\n", subject, what);

	if (strstr(summary.notes, line) == NULL)
		ha_text_add(&notes, line);
}

/* A rewrite inserts each row into a new file, which says nothing about what was changed. */
static void
classify(HaChangedFile *file, bool is_created, HTAB *tables, List **order_of_tables)
{
	char kind;
	Oid root;
	bool found;

	file->oid = ha_relation_of_file(file->key.tablespace, file->key.file);
	kind = get_rel_relkind(file->oid);
	if (IsCatalogRelationOid(file->oid) || (kind != RELKIND_RELATION && kind != RELKIND_MATVIEW))
		return;
	if (kind == RELKIND_MATVIEW)
		note(name_of(file->oid), " is a materialized view, and is left out; refresh it");
	else if (is_created && file->oid != file->key.file)
		note(name_of(file->oid), " was truncated or rewritten, so its rows are left out");
	else if (is_created && order.direction == HA_ROWS_UNDO)
		note(name_of(file->oid), " was created, and stays with its rows");
	else
	{
		root = get_rel_relispartition(file->oid) ? llast_oid(get_partition_ancestors(file->oid)) : file->oid;
		file->table = hash_search(tables, &root, HASH_ENTER, &found);
		if (found)
			return;
		*file->table = (HaChangedTable){root};
		*order_of_tables = lappend(*order_of_tables, file->table);
	}
}

/* Names a changed row of a catalog by the catalog's name and its own, such as "constraint orders_pkey". */
static void
add_definition(const HaLineage *lineage, HaChange *change, Oid catalog, HaText *list)
{
	HaRowVersion version;
	char words[NAME_SIZE];
	HaText text = ha_text(words, sizeof(words));

	if (list->cut || catalog == DependRelationId || catalog == TypeRelationId || catalog == StatisticRelationId ||
		catalog == StatisticExtDataRelationId || catalog == IndexRelationId)
		return;
	version = ha_lineage_before(lineage, change);
	if (version.tuple == NULL)
		version = ha_lineage_after(lineage, change);
	if (version.tuple == NULL ||
		(catalog == RelationRelationId && IsToastNamespace(((Form_pg_class) GETSTRUCT(version.tuple))->relnamespace)))
		return;
	if (catalog == AttributeRelationId)
	{
		Form_pg_attribute column = (Form_pg_attribute) GETSTRUCT(version.tuple);

		if (column->attnum < 0 || get_rel_relkind(column->attrelid) != RELKIND_RELATION)
			return;
		ha_text_add(&text, psprintf("%s column", name_of(column->attrelid)));
	}
	else
		ha_text_add(&text, catalog == RelationRelationId ? "relation" : get_rel_name(catalog) + strlen("pg_"));
	for (int i = 1; i <= Min(2, RelationGetNumberOfAttributes(version.file->relation)); i++)
	{
		TupleDesc descriptor = RelationGetDescr(version.file->relation);
		bool is_null;
		Datum value = heap_getattr(version.tuple, i, descriptor, &is_null);

		if (i == 1 && (catalog == LargeObjectRelationId || catalog == LargeObjectMetadataRelationId))
		{
			text = ha_text(words, sizeof(words));
			ha_text_format(&text, "large object %u", DatumGetObjectId(value));
		}
		if (TupleDescAttr(descriptor, i - 1)->atttypid != NAMEOID)
			continue;
		ha_text_add(&text, " ");
		add_name(&text, NameStr(*DatumGetName(value)));
	}
	if (strstr(psprintf(", %s, ", list->bytes), psprintf(", %s, ", words)) == NULL)
		ha_text_add(list, psprintf("%s%s", list->length > 0 ? ", " : "", words));
}

/* Links the changes of each table, and returns the tables in the order of their first changes. */
static List *
sort_changes(const HaLineage *lineage, uint32 count)
{
	HASHCTL about = {.keysize = sizeof(Oid), .entrysize = sizeof(HaChangedTable)};
	HTAB *by_oid = hash_create("pg_haops changed tables", 64, &about, HASH_ELEM | HASH_BLOBS);
	MemoryContext of_row = AllocSetContextCreate(CurrentMemoryContext, "pg_haops row", ALLOCSET_DEFAULT_SIZES);
	HaText definitions = ha_text(palloc(DEFINITIONS_SIZE), DEFINITIONS_SIZE);
	List *tables = NIL;
	bool has_lost_files = false;

	for (uint32 number = 1; number <= count; number++)
	{
		HaChange *change = ha_lineage_change(lineage, number);
		bool creates = change->old.offset == 0 && change->new.offset == 0;
		HaChangedFile *file;
		bool found;

		CHECK_FOR_INTERRUPTS();
		if (change->relation.database != database)
			continue;
		file = hash_search(lineage->files, &change->relation, HASH_ENTER, &found);
		if (!found)
		{
			*file = (HaChangedFile){change->relation};
			classify(file, creates, by_oid, &tables);
		}
		change->first = number;
		has_lost_files |= !creates && !OidIsValid(file->oid);
		if (!creates && file->table != NULL)
		{
			*(file->table->count++ == 0 ? &file->table->head :
										  &ha_lineage_change(lineage, file->table->tail)->next) = number;
			file->table->tail = number;
		}
		else if (!creates && IsCatalogRelationOid(file->oid) && get_rel_relkind(file->oid) == RELKIND_RELATION)
		{
			MemoryContext caller = MemoryContextSwitchTo(of_row);

			add_definition(lineage, change, file->oid, &definitions);
			MemoryContextSwitchTo(caller);
			MemoryContextReset(of_row);
		}
	}
	if (definitions.length > 0)
		note("changes of definitions and large objects are left out: ",
			 psprintf("%s%s", definitions.bytes, definitions.cut ? " ..." : ""));
	if (has_lost_files)
		note("rows are left out of a table that was then dropped, truncated or rewritten", "");
	return tables;
}

/* The locks of many tables and partitions would not fit into the lock table together. */
static void
close_files(const HaLineage *lineage)
{
	HASH_SEQ_STATUS scan;
	HaChangedFile *file;

	hash_seq_init(&scan, lineage->files);
	while ((file = hash_seq_search(&scan)) != NULL)
	{
		if (file->relation != NULL)
			table_close(file->relation, AccessShareLock);
		file->relation = NULL;
	}
}

static void
add_counts(HaText *text, const char *name, const HaRowCounts *counts, bool is_brief)
{
	static const char *const words[][2] = {{"inserted", "INSERT"}, {"updated", "UPDATE"}, {"deleted", "DELETE"}};
	const uint32 count[] = {counts->inserted, counts->updated, counts->deleted};
	const char *separator = ": ";

	ha_text_add(text, name);
	for (size_t i = 0; i < lengthof(count); i++)
	{
		if (count[i] == 0)
			continue;
		ha_text_add(text,
					is_brief ? psprintf("%s%s %u", separator, words[i][1], count[i]) :
							   psprintf("%s%u %s", separator, count[i], words[i][0]));
		separator = ", ";
	}
}

static void
write_tables(const HaLineage *lineage, List *tables, FILE *out)
{
	HaText lines = ha_text(summary.tables, sizeof(summary.tables));
	HaText brief = ha_text(summary.brief, sizeof(summary.brief));
	ListCell *cell;

	foreach (cell, tables)
	{
		const HaChangedTable *table = lfirst(cell);
		char *name = name_of(table->oid);
		HaRowCounts counts = ha_table_section_write(lineage, table, summary.table_count + 1, name, out);

		close_files(lineage);
		if (counts.unsaved > 0)
			note(name, psprintf(": %u changed or deleted rows were already removed, and are left out", counts.unsaved));
		if (counts.inserted + counts.updated + counts.deleted == 0)
			continue;
		ha_text_add(&brief, summary.table_count++ > 0 ? "; " : "");
		add_counts(&brief, name, &counts, true);
		add_counts(&lines, name, &counts, false);
		ha_text_add(&lines, "\n");
	}
	if (lines.cut)
		note(psprintf("the list is cut short; %u tables have changed rows", summary.table_count), "");
}

static void
export_database(void)
{
	HASHCTL about = {.keysize = sizeof(HaWalRelation), .entrysize = sizeof(HaChangedFile)};
	HaLineage lineage = {NULL, hash_create("pg_haops changed files", 64, &about, HASH_ELEM | HASH_BLOBS),
						 order.direction};
	int file = open(psprintf("%s/changes", order.work), O_RDWR | O_CLOEXEC);
	FILE *out = fopen(path_of("sql"), "we");
	struct stat size;

	if (file < 0 || out == NULL || fstat(file, &size) != 0 ||
		(lineage.change = mmap(NULL, size.st_size, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0)) == MAP_FAILED)
		ereport(ERROR, errcode_for_file_access(), errmsg("could not open a file in \"%s\": %m", order.work));
	strlcpy(summary.database, get_database_name(database), sizeof(summary.database));
	strlcpy(summary.encoding, GetDatabaseEncodingName(), sizeof(summary.encoding));
	notes = ha_text(summary.notes, sizeof(summary.notes));
	write_tables(&lineage, sort_changes(&lineage, (uint32) (size.st_size / sizeof(HaChange))), out);
	close_files(&lineage);
	if (ferror(out) || fclose(out) != 0 ||
		!ha_files_write(path_of("summary"), &summary, sizeof(summary), 0600, HA_FAULT_IGNORED))
		ereport(ERROR, errcode_for_file_access(), errmsg("could not write a file in \"%s\": %m", order.work));
}

/* These are the formats of scripts/rows_head.sql, in which the loader compares the values. */
static void
set_formats(void)
{
	static const char *const formats[][2] = {{"TimeZone", "UTC"},
											 {"DateStyle", "ISO, MDY"},
											 {"IntervalStyle", "postgres"},
											 {"extra_float_digits", "3"},
											 {"bytea_output", "hex"},
											 {"lc_monetary", "C"},
											 {"quote_all_identifiers", "off"},
											 {"lock_timeout", "0"}};

	for (size_t i = 0; i < lengthof(formats); i++)
		SetConfigOption(formats[i][0], formats[i][1], PGC_SUSET, PGC_S_OVERRIDE);
}

void
ha_worker_export_main(Datum arg)
{
	glob_t wanted = {0};

	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	while (GetXLogReplayRecPtr(NULL) < order.until)
	{
		(void) WaitLatch(MyLatch, WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, 10, PG_WAIT_EXTENSION);
		CHECK_FOR_INTERRUPTS();
	}
	if (ha_files_glob(order.work, "*.wanted", 0, &wanted) != 0 || unlink(wanted.gl_pathv[0]) != 0)
	{
		kill(PostmasterPid, SIGINT);
		proc_exit(0);
	}
	database = (Oid) strtoul(strrchr(wanted.gl_pathv[0], '/') + 1, NULL, 10);
	HA_HOOK_INSTALL(emit_log_hook, emit_log, prev_emit_log);
	SetConfigOption("log_min_messages", "error", PGC_SUSET, PGC_S_OVERRIDE);
	SetConfigOption("default_transaction_isolation", "read committed", PGC_SUSET, PGC_S_OVERRIDE);
	BackgroundWorkerInitializeConnectionByOid(database, InvalidOid, BGWORKER_BYPASS_ALLOWCONN);
	ha_workers_begin_session("pg_haops export");
	set_formats();
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	export_database();
	proc_exit(1);
}

bool
ha_export_worker_register(void)
{
	const char *text = getenv(HA_EXPORT_VARIABLE);
	BackgroundWorker worker = {.bgw_name = "pg_haops export",
							   .bgw_type = "pg_haops export",
							   .bgw_flags = BGWORKER_SHMEM_ACCESS | BGWORKER_BACKEND_DATABASE_CONNECTION,
							   .bgw_start_time = BgWorkerStart_ConsistentState,
							   .bgw_library_name = "pg_haops",
							   .bgw_function_name = "ha_worker_export_main"};
	unsigned high;
	unsigned low;
	int used = 0;

	if (text == NULL || sscanf(text, HA_EXPORT_FORMAT "%n", &order.direction, &high, &low, &used) != 3)
		return false;
	order.until = (XLogRecPtr) high << 32 | low;
	order.work = text + used;
	(void) ha_files_write_line(order.work, "loaded", "", HA_FILE_WARN);
	RegisterBackgroundWorker(&worker);
	return true;
}
