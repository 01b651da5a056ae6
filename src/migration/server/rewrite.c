/*
 * rewrite.c: see rewrite.h.
 */
#include "migration/server/rewrite.h"

#include "catalog/namespace.h"
#include "catalog/pg_inherits.h"
#include "common/clock.h"
#include "migration/server/shmem.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/rel.h"

#define POLL_MS 10

void
ha_rewrite_announce(Oid table)
{
	pg_atomic_write_u32(&ha_migration_session(MyProc)->rewritten_table, table);
}

/* This function returns the table of this database that the process is having rewritten, or InvalidOid. */
static Oid
table_of(const PGPROC *worker)
{
	Oid table = pg_atomic_read_u32(&ha_migration_session(worker)->rewritten_table);

	if (!OidIsValid(table) || !ha_migration_is_repairing(worker) || worker->databaseId != MyDatabaseId)
		return InvalidOid;
	return table;
}

static List *
tables_changed_by(Node *statement)
{
	List *tables = NIL;
	ListCell *cell;

	if (IsA(statement, AlterTableStmt))
		return list_make1(((AlterTableStmt *) statement)->relation);
	if (IsA(statement, IndexStmt))
		return list_make1(((IndexStmt *) statement)->relation);
	if (!IsA(statement, DropStmt) || ((DropStmt *) statement)->removeType != OBJECT_TABLE)
		return NIL;
	foreach (cell, ((DropStmt *) statement)->objects)
		tables = lappend(tables, makeRangeVarFromNameList(lfirst(cell)));
	return tables;
}

/* Only an owner can cancel a repair in this way. A change of a partitioned table reaches its partitions. */
static bool
changes(RangeVar *name, Oid rewritten)
{
	Oid table = RangeVarGetRelid(name, NoLock, true);
	Relation relation = RelationIdGetRelation(table);
	Oid owner;

	if (relation == NULL)
		return false;
	owner = relation->rd_rel->relowner;
	RelationClose(relation);
	return has_privs_of_role(GetUserId(), owner) &&
		list_member_oid(find_all_inheritors(table, NoLock, NULL), rewritten);
}

static bool
is_locked_by_me(Oid table)
{
	Relation relation = RelationIdGetRelation(table);
	bool is_locked;

	if (relation == NULL)
		return false;
	is_locked = CheckRelationLockedByMe(relation, AccessShareLock, true);
	RelationClose(relation);
	return is_locked;
}

/* This counts as a wait for a lock. After our own deadline the statement goes on, and waits for the table as usual. */
static void
await_clean_up(const PGPROC *worker, Oid table)
{
	HaUs began_us = ha_clock_boot_us();

	while (table_of(worker) == table)
	{
		HaUs waited_ms = (ha_clock_boot_us() - began_us) / HA_US_PER_MS;

		if (waited_ms >= HA_REWRITE_CLEAN_UP_MS)
			return;
		if (LockTimeout > 0 && waited_ms >= (HaUs) LockTimeout)
			ereport(ERROR, errcode(ERRCODE_LOCK_NOT_AVAILABLE), errmsg("canceling statement due to lock timeout"),
					errdetail("A repair of this table by pg_repack was canceled, and has not ended yet."));
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, POLL_MS, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
		CHECK_FOR_INTERRUPTS();
	}
}

/* pg_repack could not clean up while this transaction has a lock on the table. */
static void
make_way_for(RangeVar *name)
{
	for (PGPROC *worker = ProcGlobal->allProcs; worker < ProcGlobal->allProcs + ha_shmem_process_count(); worker++)
	{
		Oid table = table_of(worker);

		if (!OidIsValid(table) || !changes(name, table))
			continue;
		ha_migration_cancel_repair(worker, MyProcPid);
		if (!is_locked_by_me(table))
			await_clean_up(worker, table);
	}
}

void
ha_rewrite_make_way(Node *statement)
{
	List *tables = tables_changed_by(statement);
	ListCell *cell;

	if (tables == NIL || ha_migration_is_repairing(MyProc))
		return;
	foreach (cell, tables)
		make_way_for(lfirst(cell));
}
