/*
 * table_loader.c: see table_loader.h.
 */
#include "backup/table_loader.h"
#include "rows/export.h"

static const char loader_head_sql[] = {
#embed "build/embedded/backup/scripts/loader_head.sql"
	, '\0'};
static const char loader_tail_sql[] = {
#embed "build/embedded/backup/scripts/loader_tail.sql"
	, '\0'};

void
ha_table_loader_print_head(FILE *out, const char *database, const char *encoding)
{
	fputs("-- This file of pg_haops restore --before-drop is for psql. It loads in one transaction.\n", out);
	ha_export_print_connect(out, database, encoding);
	fputs(loader_head_sql, out);
}

void
ha_table_loader_print_tail(FILE *out)
{
	fprintf(out, "RESET client_encoding;\n%s%s", ha_export_run_as_sql, loader_tail_sql);
}
