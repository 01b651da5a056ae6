/*
 * test_hints.c: a rewind is refused when pg_waldump prints a record that is not understood.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "common/files.h"
#include "common/path.h"
#include "rejoin/rewind/hints.h"
#include "test/unit/support/folder.h"

#define HEAD "len (rec/tot): 34/34, tx: 900, lsn: 0/01000200, prev 0/01000100, desc: "
#define CHECKPOINT \
	"rmgr: XLOG " HEAD "CHECKPOINT_ONLINE redo 0/1000028; tli 1; xid 0:800; oid 1; oldest running xid 800; online"
#define PROMOTION "rmgr: XLOG " HEAD "END_OF_RECOVERY tli 2; prev tli 1"
#define COMMIT "rmgr: Transaction " HEAD "COMMIT 2027-01-01 00:00:00.000000 UTC"
#define INSERT "rmgr: Heap " HEAD "INSERT+INIT off 1 flags 0x00, blkref #0: rel 1663/5/16384 blk 0"
#define RUNNING "rmgr: Standby " HEAD "RUNNING_XACTS nextXid 901 latestCompletedXid 899 oldestRunningXid 900"
#define VISIBLE "rmgr: Heap2 " HEAD "VISIBLE cutoff xid 1 flags 0x01"

typedef struct Dump
{
	const char *checkpoint;
	const char *transaction;
	const char *heap;
	const char *standby;
	const char *heap2;
} Dump;

static HaFault fault;

/* The member has replayed beyond the fork and was promoted, so every resource manager is read. */
static bool
allows_rewind(Dump dump)
{
	static HaLocal local;
	static HaHard hard = {.history = {.count = 2, .entry = {{1, 1, 0}, {2, 2, 0x1000400}}}};
	static const HaHistory leader = {.count = 1, .entry = {{1, 1, 0}}};
	const HaDivergence divergence = {.fork = 0x1000100, .checkpoint = 0x1000028, .tli = 1};
	HaPath script = ha_path("#!/bin/sh\ncase $5 in\n--limit=1) echo '%s';;\n--rmgr=Transaction) echo '%s';;\n"
							"--rmgr=Heap) echo '%s';;\n--rmgr=Standby) echo '%s';;\n--rmgr=Heap2) echo '%s';;\nesac\n",
							dump.checkpoint, dump.transaction, dump.heap, dump.standby, dump.heap2);
	Folder folder;
	bool allowed;

	folder_make(&folder);
	snprintf(local.programs, sizeof(local.programs), "%s", folder.path);
	folder_write(folder_file(&folder, "pg_waldump"), script.text, strlen(script.text), 0700);
	assert_true(ha_files_make_directory(folder_file(&folder, "pg_wal"), 0700, HA_FAULT_IGNORED));
	folder_write(folder_file(&folder, "pg_wal/000000010000000000000001"), "", 0, 0600);
	fault = (HaFault){.text = ""};
	allowed = ha_hints_check(&(HaHints){&local, folder.path, 16 * 1024 * 1024, &hard, &leader}, &divergence, &fault);
	assert_true(ha_files_remove_tree(folder.path, HA_FAULT_IGNORED));
	return allowed;
}

static void
test_harmless_records_pass(void **state)
{
	(void) state;
	assert_true(allows_rewind((Dump){CHECKPOINT, COMMIT, INSERT, RUNNING, VISIBLE}));
	assert_true(allows_rewind((Dump){CHECKPOINT "\n" PROMOTION, COMMIT, INSERT, RUNNING, VISIBLE}));
}

static void
test_unknown_records_refuse(void **state)
{
	const Dump dumps[] = {
		{"resource manager XLOG: checkpoint", COMMIT, INSERT, RUNNING, VISIBLE},
		{"rmgr: XLOG " HEAD "CHECKPOINT_ONLINE redo: 0/1000028, xid: 0:800", COMMIT, INSERT, RUNNING, VISIBLE},
		{CHECKPOINT, "rmgr: Transaction " HEAD "COMMITTED 2027-01-01", INSERT, RUNNING, VISIBLE},
		{CHECKPOINT, "rmgr: Transaction " HEAD "COMMIT_PREPARED xid: 700", INSERT, RUNNING, VISIBLE},
		{CHECKPOINT, "rmgr: Transaction xid: 700, lsn: 0/01000200, desc: COMMIT now", INSERT, RUNNING, VISIBLE},
		{CHECKPOINT, COMMIT, "rmgr: Heap " HEAD "MULTI_DELETE off 1", RUNNING, VISIBLE},
		{CHECKPOINT, COMMIT, "rmgr: Heap tx: 900, at: 0/01000200, desc: INSERT off 1", RUNNING, VISIBLE},
		{CHECKPOINT, COMMIT, INSERT, "rmgr: Standby " HEAD "RUNNING_XACTS oldest: 700", VISIBLE},
		{CHECKPOINT, COMMIT, INSERT, RUNNING, "rmgr: Heap2 " HEAD "CLEAN latestRemovedXid 1"},
	};

	(void) state;
	for (size_t i = 0; i < sizeof(dumps) / sizeof(dumps[0]); i++)
	{
		if (allows_rewind(dumps[i]) || !fault.lasting)
			fail_msg("dump %zu does not forbid the rewind: %s", i, fault.text);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_harmless_records_pass),
		cmocka_unit_test(test_unknown_records_refuse),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
