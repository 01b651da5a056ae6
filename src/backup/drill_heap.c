/*
 * drill_heap.c: see drill_heap.h.
 */
#include "backup/drill_heap.h"

#include <stdlib.h>

#include "common/clock.h"

/* These errors of the script are separate strings, because translation_backup.c has them as keys. */
#define PAGE_ZEROED "table %s of database %s has lost rows: page %s of %s is zeroed"
#define PAGE_MISSING "table %s of database %s has lost rows: page %s of %s is missing"

/*
 * A page is zeroed if its pd_upper is. The visibility map has two bits for each. The first item of a leaf that has a
 * right sibling is its high key, which may name a row that is long gone. Prints the tables without a complete B-tree.
 */
static const char script[] =
	"SET jit = off; SET work_mem = '256MB';\n"
	"DO $$ DECLARE t record; zeroed bigint[]; lost bigint; first tid; unindexed text[] := '{}';"
	" size int := current_setting('block_size'); map_bytes int := size - 24; BEGIN"
	" FOR t IN SELECT c.oid::regclass::text AS name, c.oid, pg_relation_size(c.oid) / size AS pages,"
	"  c.oid >= 16384 AND c.relnamespace::regnamespace::text !~ '^haops(_internal)?$' AS users,"
	"  (SELECT x.indexrelid::regclass::text FROM pg_index x JOIN pg_class i ON i.oid = x.indexrelid"
	"   WHERE x.indrelid = c.oid AND i.relam = 403 AND x.indisvalid AND x.indisready AND x.indpred IS NULL"
	"   ORDER BY pg_relation_size(i.oid) LIMIT 1) AS btree"
	"  FROM pg_class c WHERE c.relkind IN ('r', 'm', 't') AND c.relam = 2 AND c.relpersistence = 'p' LOOP"
	" zeroed := ARRAY(SELECT b FROM generate_series(0, t.pages - 1) b"
	"  WHERE substr(get_raw_page(t.name, b), 15, 2) = '\\x0000');"
	" first := format('(%s,0)', least(zeroed[1], t.pages));"
	" SELECT min(b) INTO lost FROM (SELECT m, substr(get_raw_page(t.name, 'vm', m), 25) AS map"
	"  FROM generate_series(least(zeroed[1], t.pages) / 4 / map_bytes,"
	"   pg_relation_size(t.oid, 'vm') / size - 1) m OFFSET 0) v,"
	"  generate_series(0, 4 * length(rtrim(map, '\\x00')) - 1) n, int8(m * map_bytes * 4 + n) b"
	"  WHERE get_bit(map, 2 * n) = 1 AND (b >= t.pages OR b IN (SELECT unnest(zeroed)));"
	" IF lost IS NULL AND t.btree IS NOT NULL THEN"
	"  SELECT b INTO lost FROM (SELECT unnest(coalesce(i.tids, ARRAY[i.htid])) AS row FROM (SELECT s.blkno, s.btpo_next"
	"   FROM generate_series(1, pg_relation_size(t.btree) / size - 1) p, bt_page_stats(t.btree, p) s"
	"   WHERE s.type = 'l' OFFSET 0) leaf, bt_page_items(t.btree, leaf.blkno) i"
	"   WHERE (i.itemoffset > 1 OR leaf.btpo_next = 0) AND coalesce(i.tids[cardinality(i.tids)], i.htid) >= first) r,"
	"   LATERAL (SELECT (r.row::text::point)[0]::bigint AS b) page"
	"   WHERE b >= t.pages OR b IN (SELECT unnest(zeroed)) LIMIT 1;"
	" ELSIF t.users THEN unindexed := unindexed || t.name; END IF;"
	" IF lost IS NOT NULL THEN RAISE '%',"
	"  format(CASE WHEN lost < t.pages THEN '" PAGE_ZEROED "' ELSE '" PAGE_MISSING "' END,"
	"  t.name, current_database(), lost, pg_relation_filepath(t.oid)); END IF;"
	" END LOOP;"
	" PERFORM set_config('drill.unindexed',"
	"  cardinality(unindexed) || ' ' || left(array_to_string(unindexed, ' '), 500), false); END $$;\n"
	"SELECT current_setting('drill.unindexed')";

static void
count_unindexed(HaRestore *restore, const char *database, const char *answer)
{
	char *names;
	int count = (int) strtol(answer, &names, 10);

	restore->unindexed += count;
	if (count > 0)
		ha_repository_say(restore->plan->catalog->repository,
						  "tables in database %s without a B-tree index, in which only vacuumed pages are checked "
						  "for loss:%s",
						  database, names);
}

bool
ha_drill_check_heap(HaRestore *restore, const char *databases, HaFault *fault)
{
	HaUs began_us = ha_clock_now().mono_us;
	HaQuestion question = {.script = script, .read_only = true};
	bool ok = ha_restore_ask_each(restore, question, databases, count_unindexed, fault);

	restore->heap_us = ha_clock_now().mono_us - began_us;
	return ok;
}
