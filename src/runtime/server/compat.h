/*
 * compat.h: the server's headers that all server code needs, and all that differs between the versions of
 * PostgreSQL. No other file asks for a version.
 */
#ifndef HA_RUNTIME_SERVER_COMPAT_H
#define HA_RUNTIME_SERVER_COMPAT_H

#include "postgres.h"

#include <signal.h>

#include "access/xlog.h"
#include "libpq/hba.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "postmaster/postmaster.h"
#include "replication/slot.h"
#include "storage/fd.h"
#include "storage/latch.h"
#include "storage/lock.h"
#include "storage/proc.h"
#include "utils/memutils.h"
#include "utils/ps_status.h"
#include "utils/wait_event.h"
#include "utils/guc_tables.h"

#if PG_VERSION_NUM < 150000 || PG_VERSION_NUM >= 200000
#error "pg_haops supports PostgreSQL 15 to 19"
#endif

#if PG_VERSION_NUM >= 170000
#include "storage/procnumber.h"
#endif
#if PG_VERSION_NUM >= 180000
#include "storage/waiteventset.h"
#endif
#if PG_VERSION_NUM >= 160000
#include "archive/archive_module.h"
#include "archive/shell_archive.h"
#include "utils/guc_hooks.h" /* assign_synchronous_commit() */
#else
#include "postmaster/pgarch.h"
#include "replication/syncrep.h"
#endif

/* Names that came with 19. */
#if PG_VERSION_NUM < 190000
#define CHECKPOINT_FAST CHECKPOINT_IMMEDIATE
#define PG_SIG_IGN SIG_IGN
#define waitLink links /* of PGPROC */
#endif

/* PostgreSQL 15 declares the callbacks of tree walks with empty parentheses, which in C23 mean "no arguments". */
#if PG_VERSION_NUM < 160000
#include "nodes/nodeFuncs.h"
#define expression_tree_walker(node, walker, context) expression_tree_walker(node, (void *) (walker), context)
#define raw_expression_tree_walker(node, walker, context) raw_expression_tree_walker(node, (void *) (walker), context)
#define expression_tree_mutator(node, mutator, context) expression_tree_mutator(node, (void *) (mutator), context)
#define planstate_tree_walker(node, walker, context) planstate_tree_walker(node, (void *) (walker), context)
#define query_tree_walker(query, walker, context, flags) query_tree_walker(query, (void *) (walker), context, flags)
#define query_tree_mutator(query, mutator, context, flags) query_tree_mutator(query, (void *) (mutator), context, flags)
#endif

/* Connections that settings keep for certain roles, and whether so many are free. */
#if PG_VERSION_NUM >= 160000
#define ha_reserved_connections() (SuperuserReservedConnections + ReservedConnections)
static inline bool
ha_has_free_procs(int count)
{
	int free;

	return HaveNFreeProcs(count, &free);
}
#else
#define ha_reserved_connections() ReservedBackends
#define ha_has_free_procs(count) HaveNFreeProcs(count)
#endif

/* With so many processes for clients the postmaster refuses the next one; before 18 workers count, too. */
#if PG_VERSION_NUM >= 180000
#define ha_children_max() (2 * (MaxConnections + max_wal_senders))
#else
#define ha_children_max() (2 * MaxBackends)
#endif

/* The number of the file of a relation of this database that the relation map holds. */
#if PG_VERSION_NUM >= 160000
#define ha_mapped_filenode(relation) RelationMapOidToFilenumber((relation), false)
#define HA_XINFO_HAS_FILES XACT_XINFO_HAS_RELFILELOCATORS
#else
#define ha_mapped_filenode(relation) RelationMapOidToFilenode((relation), false)
#define HA_XINFO_HAS_FILES XACT_XINFO_HAS_RELFILENODES
#endif

/*
 * Walks over the lists of the lock table: the holders of a lock (PROCLOCKs, those of waiters too), its queue in order,
 * and what a process holds, the newest first. NULL at the end. The partition's lock is held.
 */
#if PG_VERSION_NUM >= 160000
static inline PROCLOCK *
ha_lock_next_holder(LOCK *lock, PROCLOCK *last)
{
	dlist_node *head = &lock->procLocks.head;
	dlist_node *node = last == NULL ? (head->next != NULL ? head->next : head) : last->lockLink.next;

	return node == head ? NULL : dlist_container(PROCLOCK, lockLink, node);
}

static inline PGPROC *
ha_lock_next_waiter(LOCK *lock, PGPROC *last)
{
	dlist_node *head = &lock->waitProcs.dlist.head;
	dlist_node *node = last == NULL ? (head->next != NULL ? head->next : head) : last->waitLink.next;

	return node == head ? NULL : dlist_container(PGPROC, waitLink, node);
}

static inline PROCLOCK *
ha_proc_lock_before(PGPROC *proc, int partition, PROCLOCK *last)
{
	dlist_node *head = &proc->myProcLocks[partition].head;
	dlist_node *node = last == NULL ? (head->prev != NULL ? head->prev : head) : last->procLink.prev;

	return node == head ? NULL : dlist_container(PROCLOCK, procLink, node);
}
#else
static inline PROCLOCK *
ha_lock_next_holder(LOCK *lock, PROCLOCK *last)
{
	return (PROCLOCK *) SHMQueueNext(&lock->procLocks, last == NULL ? &lock->procLocks : &last->lockLink,
									 offsetof(PROCLOCK, lockLink));
}

static inline PGPROC *
ha_lock_next_waiter(LOCK *lock, PGPROC *last)
{
	return (PGPROC *) SHMQueueNext(&lock->waitProcs.links, last == NULL ? &lock->waitProcs.links : &last->links,
								   offsetof(PGPROC, links));
}

static inline PROCLOCK *
ha_proc_lock_before(PGPROC *proc, int partition, PROCLOCK *last)
{
	return (PROCLOCK *) SHMQueuePrev(&proc->myProcLocks[partition],
									 last == NULL ? &proc->myProcLocks[partition] : &last->procLink,
									 offsetof(PROCLOCK, procLink));
}
#endif

/* The relation of this database that has a file, or InvalidOid. To be included for it: HA_FILE_MAP_HEADER. */
#if PG_VERSION_NUM >= 160000
#define HA_FILE_MAP_HEADER "utils/relfilenumbermap.h"
#define ha_relation_of_file(tablespace, file) RelidByRelfilenumber((tablespace), (file))
#else
#define HA_FILE_MAP_HEADER "utils/relfilenodemap.h"
#define ha_relation_of_file(tablespace, file) RelidByRelfilenode((tablespace), (file))
#endif

/* Moves a reader of WAL to the first record from a position on. Returns its start, or InvalidXLogRecPtr. */
#if PG_VERSION_NUM >= 190000
#define ha_wal_find_next_record(reader, from) XLogFindNextRecord((reader), (from), &(char *){NULL})
#else
#define ha_wal_find_next_record(reader, from) XLogFindNextRecord((reader), (from))
#endif

/* The table whose changes a transaction counts in a PgStat_TableXactStatus. */
#if PG_VERSION_NUM >= 160000
#define ha_counted_table(counts) ((counts)->parent->id)
#else
#define ha_counted_table(counts) ((counts)->parent->t_id)
#endif

/* The counter of OIDs. */
#if PG_VERSION_NUM >= 170000
#define ha_next_oid (TransamVariables->nextOid)
#define ha_finished_writers (TransamVariables->xactCompletionCount)
#else
#define ha_next_oid (ShmemVariableCache->nextOid)
#define ha_finished_writers (ShmemVariableCache->xactCompletionCount)
#endif

/* The index of a process in ProcGlobal->allProcs. */
#if PG_VERSION_NUM >= 170000
#define ha_my_proc_number() ((int) MyProcNumber)
#else
#define ha_my_proc_number() (MyProc->pgprocno)
#endif

/* REPACK (CONCURRENTLY) came with 19. */
#define HA_HAS_REPACK (PG_VERSION_NUM >= 190000)

/* The number by which a process tells its transactions apart. */
#if PG_VERSION_NUM >= 170000
#define ha_local_transaction_of(proc) ((proc)->vxid.lxid)
#else
#define ha_local_transaction_of(proc) ((proc)->lxid)
#endif

/* Wait event sets belong to a memory context before 17, to a resource owner since. */
#if PG_VERSION_NUM >= 170000
#define ha_wait_set_create(count) CreateWaitEventSet(NULL, (count))
#else
#define ha_wait_set_create(count) CreateWaitEventSet(TopMemoryContext, (count))
#endif

/* This runs a portal to its end as a top-level statement, and discards its rows. */
#if PG_VERSION_NUM >= 180000
#define ha_portal_run(portal, completion) \
	PortalRun((portal), FETCH_ALL, true, None_Receiver, None_Receiver, (completion))
#else
#define ha_portal_run(portal, completion) \
	PortalRun((portal), FETCH_ALL, true, true, None_Receiver, None_Receiver, (completion))
#endif

/* A physical slot, acquired by the caller afterwards. */
#if PG_VERSION_NUM >= 190000
#define ha_slot_create(name, persistency) \
	ReplicationSlotCreate((name), false, (persistency), false, false, false, false)
#elif PG_VERSION_NUM >= 170000
#define ha_slot_create(name, persistency) ReplicationSlotCreate((name), false, (persistency), false, false, false)
#else
#define ha_slot_create(name, persistency) ReplicationSlotCreate((name), false, (persistency), false)
#endif

#if PG_VERSION_NUM >= 180000
#define ha_slot_acquire(name) ReplicationSlotAcquire((name), true, false)
#else
#define ha_slot_acquire(name) ReplicationSlotAcquire((name), true)
#endif

/* The pid of the process that uses the slot, 0 when none does. The slot's mutex is held. */
#if PG_VERSION_NUM >= 190000
#define ha_slot_user(slot) \
	((slot)->active_proc == INVALID_PROC_NUMBER ? 0 : (int) GetPGProcByNumber((slot)->active_proc)->pid)
#else
#define ha_slot_user(slot) ((int) (slot)->active_pid)
#endif

/* A temporary slot then outlives the process that has made it. The slot's mutex is held. */
#if PG_VERSION_NUM >= 190000
#define ha_slot_disown(slot) ((slot)->active_proc = INVALID_PROC_NUMBER)
#else
#define ha_slot_disown(slot) ((slot)->active_pid = 0)
#endif

/* This process has changed so many rows of the table, and not reported that yet. */
#if PG_VERSION_NUM >= 160000
#define ha_pending_changed_rows(relation) ((relation)->pgstat_info->counts.changed_tuples)
#else
#define ha_pending_changed_rows(relation) ((relation)->pgstat_info->t_counts.t_changed_tuples)
#endif

/* What the session's copy of the table of processes says of the n-th, from 1 on; see backend_status.h. */
#if PG_VERSION_NUM >= 160000
#define ha_backend_status(n) (&pgstat_get_local_beentry_by_index(n)->backendStatus)
#else
#define ha_backend_status(n) (&pgstat_fetch_stat_local_beentry(n)->backendStatus)
#endif

/* pg_logical_emit_message(), whose generated names differ; the numbers don't. */
#define HA_OID_LOGICAL_EMIT_MESSAGE_TEXT 3577
#define HA_OID_LOGICAL_EMIT_MESSAGE_BYTEA 3578

/* True when the slot lost its WAL (S49). */
#if PG_VERSION_NUM >= 160000
#define ha_slot_is_lost(slot) ((slot)->data.invalidated != RS_INVAL_NONE)
#else
#define ha_slot_is_lost(slot) (!XLogRecPtrIsInvalid((slot)->data.invalidated_at))
#endif

/* Then replay also invalidates a logical slot whose rows it removes. */
#define HA_STANDBYS_DECODE (PG_VERSION_NUM >= 160000)

/* A slot that PostgreSQL makes for itself; and whether this server runs with the wal_level that logical slots need. */
#if PG_VERSION_NUM >= 190000
#define ha_slot_is_reserved(slot) (strcmp(NameStr((slot)->data.name), CONFLICT_DETECTION_SLOT) == 0)
#define ha_wal_level_decodes() true
#else
#define ha_slot_is_reserved(slot) false
#define ha_wal_level_decodes() (wal_level >= WAL_LEVEL_LOGICAL)
#endif

/*
 * An archive module of two callbacks: since 16 they have a state of the module's own, which we don't need, and their
 * table is returned. ha_archive_by_shell() is PostgreSQL's own way, which runs XLogArchiveCommand.
 */
#if PG_VERSION_NUM >= 160000
#define HA_ARCHIVE_ARGS(...) ArchiveModuleState *state, __VA_ARGS__
#define HA_ARCHIVE_NO_ARGS ArchiveModuleState *state
#define ha_archive_by_shell(file, path) shell_archive_init()->archive_file_cb(NULL, (file), (path))
#define HA_ARCHIVE_MODULE(configured, archive) \
	const ArchiveModuleCallbacks *_PG_archive_module_init(void) \
	{ \
		static const ArchiveModuleCallbacks callbacks = {.check_configured_cb = (configured), \
														 .archive_file_cb = (archive)}; \
		return &callbacks; \
	}
#else
#define HA_ARCHIVE_ARGS(...) __VA_ARGS__
#define HA_ARCHIVE_NO_ARGS void
extern PGDLLEXPORT void _PG_archive_module_init(ArchiveModuleCallbacks *callbacks);
static inline bool
ha_archive_by_shell(const char *file, const char *path)
{
	ArchiveModuleCallbacks callbacks = {0};

	shell_archive_init(&callbacks);
	return callbacks.archive_file_cb(file, path);
}
#define HA_ARCHIVE_MODULE(configured, archive) \
	void _PG_archive_module_init(ArchiveModuleCallbacks *callbacks) \
	{ \
		callbacks->check_configured_cb = (configured); \
		callbacks->archive_file_cb = (archive); \
	}
#endif

/* To be included, beside commands/explain.h, for what a plan is printed with. */
#if PG_VERSION_NUM >= 180000
#define HA_EXPLAIN_STATE_HEADER "commands/explain_state.h"
#else
#define HA_EXPLAIN_STATE_HEADER "commands/explain.h"
#endif

/* The plan of a query, for values of parameters that are not known. */
#if PG_VERSION_NUM >= 190000
#define ha_plan_query(query, text) pg_plan_query((query), (text), CURSOR_OPT_PARALLEL_OK, NULL, NULL)
#else
#define ha_plan_query(query, text) pg_plan_query((query), (text), CURSOR_OPT_PARALLEL_OK, NULL)
#endif

/* Cancels the transaction as recovery does it for a snapshot that is too old; false when it has ended. */
#if PG_VERSION_NUM >= 190000
#define ha_cancel_for_recovery(vxid) SignalRecoveryConflictWithVirtualXID((vxid), RECOVERY_CONFLICT_SNAPSHOT)
#else
#define ha_cancel_for_recovery(vxid) (CancelVirtualTransaction((vxid), PROCSIG_RECOVERY_CONFLICT_SNAPSHOT) != 0)
#endif

/* The arguments of the planner's hook, and of the planner. */
#if PG_VERSION_NUM >= 190000
#define HA_PLANNER_ARGS Query *query, const char *text, int options, ParamListInfo params, ExplainState *state
#define ha_planner_pass(planner) (planner)(query, text, options, params, state)
#else
#define HA_PLANNER_ARGS Query *query, const char *text, int options, ParamListInfo params
#define ha_planner_pass(planner) (planner)(query, text, options, params)
#endif

/*
 * The planner's hook that sees each table once its wrapper is known, and before that is asked anything. To be included
 * for it: HA_TABLE_HOOK_HEADER.
 */
#if PG_VERSION_NUM >= 190000
#define HA_TABLE_HOOK_HEADER "optimizer/pathnode.h"
#define ha_table_hook build_simple_rel_hook
#define ha_table_hook_type build_simple_rel_hook_type
#define HA_TABLE_HOOK_ARGS PlannerInfo *root, RelOptInfo *rel, RangeTblEntry *entry
#define ha_table_hook_pass(hook) (hook)(root, rel, entry)
#else
#define HA_TABLE_HOOK_HEADER "optimizer/plancat.h"
#define ha_table_hook get_relation_info_hook
#define ha_table_hook_type get_relation_info_hook_type
#define HA_TABLE_HOOK_ARGS PlannerInfo *root, Oid relation, bool inhparent, RelOptInfo *rel
#define ha_table_hook_pass(hook) (hook)(root, relation, inhparent, rel)
#endif

/* The arguments of the executor's hook for running. */
#if PG_VERSION_NUM >= 180000
#define HA_EXECUTOR_RUN_ARGS QueryDesc *query, ScanDirection direction, uint64 count
#define ha_executor_run_pass(function) (function)(query, direction, count)
#else
#define HA_EXECUTOR_RUN_ARGS QueryDesc *query, ScanDirection direction, uint64 count, bool once
#define ha_executor_run_pass(function) (function)(query, direction, count, once)
#endif

/* What the executor measures of a node or a trigger: its timer and buffers, and the time of its finished loops. */
#if PG_VERSION_NUM >= 190000
#define HaNodeMeasures NodeInstrumentation
#define ha_measures_usage(measures) (&(measures)->instr)
#define ha_measures_ns(measures) ((int64) INSTR_TIME_GET_NANOSEC((measures)->instr.total))
#define ha_measures_trigger_ns(measures) ha_measures_ns(measures)
#define ha_measures_firings(measures) ((double) (measures)->firings)
#define ha_measures_set_now(time) INSTR_TIME_SET_CURRENT_FAST(time)
#else
#define HaNodeMeasures Instrumentation
#define ha_measures_usage(measures) (measures)
#define ha_measures_ns(measures) ((int64) ((measures)->total * 1e9))
#define ha_measures_trigger_ns(measures) \
	((int64) (((measures)->total + INSTR_TIME_GET_DOUBLE((measures)->counter)) * 1e9))
#define ha_measures_firings(measures) ((measures)->ntuples + (measures)->tuplecount)
#define ha_measures_set_now(time) INSTR_TIME_SET_CURRENT(time)
#endif

/* The last argument of post_parse_analyze_hook, and what a tuple descriptor needs after its last entry. */
#if PG_VERSION_NUM >= 190000
#define HA_JUMBLE_STATE const JumbleState
#define ha_tupdesc_finalize(tupdesc) TupleDescFinalize(tupdesc)
#else
#define HA_JUMBLE_STATE JumbleState
#define ha_tupdesc_finalize(tupdesc) ((void) (tupdesc))
#endif

/* The scanner of SQL says nothing of backslashes; since 19 it never does. */
#if PG_VERSION_NUM >= 190000
#define ha_scanner_be_quiet(extra) ((void) (extra))
#else
#define ha_scanner_be_quiet(extra) ((extra)->escape_string_warning = false)
#endif

/*
 * Prints a plan into the state's text, for values of parameters that are not known. Before 16 the executor would prune
 * partitions by them when it starts, and so a plan has to forget how.
 */
#if PG_VERSION_NUM >= 170000
#define ha_explain_one_plan(plan, state, text) \
	ExplainOnePlan((plan), NULL, (state), (text), NULL, NULL, NULL, NULL, NULL)
#else
#define ha_explain_one_plan(plan, state, text) ExplainOnePlan((plan), NULL, (state), (text), NULL, NULL, NULL, NULL)
#endif
#if PG_VERSION_NUM >= 160000
#define ha_explain_set_generic(state) ((state)->generic = true)
#define ha_explain_forget_pruning(append) ((void) (append))
#else
#define ha_explain_set_generic(state) ((void) (state))
#define ha_explain_forget_pruning(append) ((append)->part_prune_info = NULL)
#endif

/* Whose rights to the relations of a query are checked: in its range table before 16, in a list of their own since. */
#if PG_VERSION_NUM >= 160000
#define HaAccess RTEPermissionInfo
#define ha_query_accesses(query) ((query)->rteperminfos)
#else
#define HaAccess RangeTblEntry
#define ha_query_accesses(query) ((query)->rtable)
#endif

/* True when the role may look up names in the schema. */
#if PG_VERSION_NUM >= 160000
#define ha_may_use_schema(schema, role) \
	(object_aclcheck(NamespaceRelationId, (schema), (role), ACL_USAGE) == ACLCHECK_OK)
#else
#define ha_may_use_schema(schema, role) (pg_namespace_aclcheck((schema), (role), ACL_USAGE) == ACLCHECK_OK)
#endif

/* Why an archive module does not archive; before 17 nobody asks. */
#if PG_VERSION_NUM >= 170000
#define ha_archive_detail(text) arch_module_check_errdetail("%s", (text))
#else
#define ha_archive_detail(text) ((void) 0)
#endif

/* Takes a process out of the queue of those that wait for standbys. The caller holds SyncRepLock. */
#if PG_VERSION_NUM >= 160000
#define ha_leave_sync_queue(proc) dlist_delete_thoroughly(&(proc)->syncRepLinks)
#else
#define ha_leave_sync_queue(proc) SHMQueueDelete(&(proc)->syncRepLinks)
#endif

/* One of PostgreSQL's settings, and where it keeps the hooks of such. */
static inline struct config_generic *
ha_setting(const char *name)
{
#if PG_VERSION_NUM >= 160000
	return find_option(name, false, false, ERROR);
#else
	struct config_generic **setting = get_guc_variables();

	while (pg_strcasecmp((*setting)->name, name) != 0)
		setting++;
	return *setting;
#endif
}

#if PG_VERSION_NUM >= 190000
#define ha_int_check_hook(name) (&ha_setting(name)->_int.check_hook)
#define ha_int_default(name) (ha_setting(name)->_int.boot_val)
#define ha_bool_show_hook(name) (&ha_setting(name)->_bool.show_hook)
#define ha_string_setting(name) (&ha_setting(name)->_string)
#else
#define ha_int_check_hook(name) (&((struct config_int *) ha_setting(name))->check_hook)
#define ha_int_default(name) (((struct config_int *) ha_setting(name))->boot_val)
#define ha_bool_show_hook(name) (&((struct config_bool *) ha_setting(name))->show_hook)
#define ha_string_setting(name) ((struct config_string *) ha_setting(name))
#endif

/* Since 16 the hash is named. */
#if PG_VERSION_NUM >= 160000
#define ha_scram_build_secret(...) scram_build_secret(PG_SHA256, SCRAM_SHA_256_KEY_LEN, __VA_ARGS__)
#else
#define ha_scram_build_secret(...) scram_build_secret(__VA_ARGS__)
#endif

/* What walrcv_identify_system() takes after its connection. */
#if PG_VERSION_NUM >= 190000
#define HA_IDENTIFY_PARAMETERS TimeLineID *tli, XLogRecPtr *lsn
#define HA_IDENTIFY_ARGUMENTS tli, lsn
#else
#define HA_IDENTIFY_PARAMETERS TimeLineID *tli
#define HA_IDENTIFY_ARGUMENTS tli
#endif

/* The tablespace of a block, or of a record of the storage manager. */
#if PG_VERSION_NUM >= 160000
#define ha_tablespace_of(holder) ((holder)->rlocator.spcOid)
#else
#define ha_tablespace_of(holder) ((holder)->rnode.spcNode)
#endif

/* A relation that is not temporary, by the numbers of its file. */
#if PG_VERSION_NUM >= 160000
#define ha_smgr_open(tablespace, database, file) smgropen((RelFileLocator){(tablespace), (database), (file)}, -1)
#else
#define ha_smgr_open(tablespace, database, file) smgropen((RelFileNode){(tablespace), (database), (file)}, -1)
#define DropRelationsAllBuffers DropRelFileNodesAllBuffers
#endif

/* These are the fields of a BufferTag, and the state of a BufferDesc. */
#if PG_VERSION_NUM >= 160000
#define HA_TAG_DATABASE(tag) ((tag).dbOid)
#define HA_TAG_TABLESPACE(tag) ((tag).spcOid)
#define HA_TAG_FILE(tag) ((tag).relNumber)
#else
#define HA_TAG_DATABASE(tag) ((tag).rnode.dbNode)
#define HA_TAG_TABLESPACE(tag) ((tag).rnode.spcNode)
#define HA_TAG_FILE(tag) ((tag).rnode.relNode)
#endif
#if PG_VERSION_NUM >= 190000
#define ha_buffer_state(about) pg_atomic_read_u64(&(about)->state)
#else
#define ha_buffer_state(about) pg_atomic_read_u32(&(about)->state)
#endif

/* pg_hba.conf or pg_ident.conf as lines of words, with all that it includes. False with errno. */
typedef struct HaAuthFile
{
	List *lines; /* of TokenizedAuthLine */
	FILE *file;
	MemoryContext context;
} HaAuthFile;

static inline bool
ha_auth_file_read(const char *path, HaAuthFile *read)
{
#if PG_VERSION_NUM >= 160000
	if ((read->file = open_auth_file(path, DEBUG3, 0, NULL)) != NULL)
		tokenize_auth_file(path, read->file, &read->lines, DEBUG3, 0);
#else
	if ((read->file = AllocateFile(path, "r")) != NULL)
		read->context = tokenize_auth_file(path, read->file, &read->lines, DEBUG3);
#endif
	return read->file != NULL;
}

static inline void
ha_auth_file_free(HaAuthFile *read)
{
#if PG_VERSION_NUM >= 160000
	free_auth_file(read->file, 0);
#else
	FreeFile(read->file);
	MemoryContextDelete(read->context);
#endif
}

/* The parameters that SIGNAL_ARGS declares, for a handler that calls another one. */
#if PG_VERSION_NUM >= 190000
#define HA_SIGNAL_ARGUMENTS postgres_signal_arg, pg_siginfo
#else
#define HA_SIGNAL_ARGUMENTS postgres_signal_arg
#endif

/* Calls a signal handler of PostgreSQL from one of ours. From 19 on it reads who has sent the signal. */
static inline void
ha_call_handler(const struct sigaction *action, int number, siginfo_t *info, void *context)
{
	if (action->sa_flags & SA_SIGINFO)
		action->sa_sigaction(number, info, context);
	else
		action->sa_handler(number);
}

#endif
