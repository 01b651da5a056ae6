/*
 * ranges.c: see ranges.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/ranges.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/pg_range.h"
#include "utils/memutils.h"
#include "utils/typcache.h"

void
ha_ranges_look_up_again(void)
{
	Relation ranges = table_open(RangeRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(ranges, InvalidOid, false, NULL, 0, NULL);
	HeapTuple tuple;

	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_range range = (Form_pg_range) GETSTRUCT(tuple);
		FmgrInfo *kept;
		FmgrInfo now;

		if (range->rngsubdiff < FirstNormalObjectId)
			continue;
		kept = &lookup_type_cache(range->rngtypid, 0)->rng_subdiff_finfo;
		if (!OidIsValid(kept->fn_oid))
			continue;
		fmgr_info_cxt(kept->fn_oid, &now, CacheMemoryContext);
		if (now.fn_addr != kept->fn_addr)
			*kept = now;
	}
	systable_endscan(scan);
	table_close(ranges, AccessShareLock);
}
