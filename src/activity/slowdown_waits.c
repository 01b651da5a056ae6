/*
 * slowdown_waits.c: says what the sessions of a slow database wait for, and what was measured beside; see slowdown.h.
 */
#include <string.h>
#include <sys/param.h>

#include "activity/slowdown_parts.h"

#define IDLE_HOLDER_S 10 /* of a minute */
#define CHECKPOINT_SHARE 0.2

static HaActivityQuery
of_period(const HaSearch *search, HaActivityKind kind)
{
	return (HaActivityQuery){.kind = kind, .from_ms = search->period.from_ms, .to_ms = search->period.to_ms};
}

/* Returns the first row of the database. It has no labels if there is none. */
static HaActivityRow
first_in(HaRows rows, const char *database)
{
	for (uint32_t i = 0; i < rows.count; i++)
	{
		HaActivityRow row = ha_activity_table_row(rows.table, i);

		if (strcmp(row.label[HA_LABEL_DATABASE], database) == 0)
			return row;
	}
	return (HaActivityRow){0};
}

static void
say_idle_holder(HaSearch *search, HaSlowdown *slowdown)
{
	HaRows rows = ha_search_read(search, of_period(search, HA_ACTIVITY_CONNECTIONS),
								 HA_KEEP(HA_LABEL_DATABASE) | HA_KEEP(HA_CONNECTION_APPLICATION),
								 HA_CONNECTION_IN_TRANSACTION_SECONDS);
	HaActivityRow row = first_in(rows, slowdown->database);
	double idle_s = (double) row.value[HA_CONNECTION_IN_TRANSACTION_SECONDS] / ha_figures_minutes(rows);

	if (idle_s >= IDLE_HOLDER_S)
		ha_say(&slowdown->cause,
			   "Application %1 is idle inside transactions for %2 s a minute, and keeps its locks then.",
			   "应用 %1 每分钟有 %2 秒在事务中空闲，期间不会释放锁。",
			   HA_WITH(ha_word_name(row.label[HA_CONNECTION_APPLICATION]), ha_word_number(idle_s).text));
}

/* PostgreSQL names a wait for a row by the transaction that has it, or by the row in the queue. */
static void
say_blocker(HaSearch *search, const HaWaitFacts *facts, HaSlowdown *slowdown)
{
	HaActivityQuery query = of_period(search, HA_ACTIVITY_LOCKS);
	const char *event = ha_word_name(facts->event);
	bool is_for_rows = event != NULL && (strcmp(event, "transactionid") == 0 || strcmp(event, "tuple") == 0);
	HaActivityRow row;

	query.ignore_id = true;
	row = first_in(ha_search_read(search, query,
								  HA_KEEP(HA_LABEL_DATABASE) | HA_KEEP(HA_LOCK_APPLICATION) | HA_KEEP(HA_LOCK_TARGET),
								  HA_LOCK_WAITED_MS),
				   slowdown->database);
	if (is_for_rows)
		ha_say(&slowdown->cause, "They queue for the same rows.", "它们在排队修改相同的行。", NULL);
	if (row.label[HA_LOCK_TARGET] != NULL)
	{
		ha_say(&slowdown->cause, "The longest waits are for %1, which application %2 has locked.",
			   "等待最久的是应用 %2 持有的 %1 上的锁。",
			   HA_WITH(row.label[HA_LOCK_TARGET], ha_word_name(row.label[HA_LOCK_APPLICATION])));
		return;
	}
	ha_say(&slowdown->cause, "No single lock is held for long.", "没有哪个锁被长时间持有。", NULL);
	say_idle_holder(search, slowdown);
}

/* Returns whether it has found anything. */
static bool
say_disk(HaSearch *search, const HaWaitFacts *facts, HaCause *cause)
{
	HaActivityQuery query = of_period(search, HA_ACTIVITY_LOAD);
	HaActivityRow load = {0};
	bool has_checkpoint;
	HaRows rows;

	query.member = facts->member;
	rows = ha_search_read(search, query, 0, HA_LOAD_CHECKPOINT_SYNC);
	if (rows.count > 0)
		load = ha_activity_table_row(rows.table, 0);
	has_checkpoint = (double) load.value[HA_LOAD_CHECKPOINT_SYNC] >
		CHECKPOINT_SHARE * (double) load.value[HA_LOAD_SAMPLES];
	if (has_checkpoint)
		ha_say(cause, "A checkpoint is flushing files at the same time.", "同时有检查点在刷盘。", NULL);
	if (facts->writer_id != 0)
		ha_say(cause, "This statement writes much more WAL than usual: %1.", "这条语句写入的 WAL 远多于平时：%1。",
			   HA_WITH(ha_word_statement(facts->writer_id).text));
	else if (facts->group == HA_WAITS_WAL)
		ha_say(cause, "No statement is known to write more WAL than usual, so check the disk of pg_wal.",
			   "未发现写入更多 WAL 的语句，请检查 pg_wal 所在的磁盘。", NULL);
	return has_checkpoint || facts->writer_id != 0 || facts->group == HA_WAITS_WAL;
}

static bool
say_spill(HaSearch *search, HaSlowdown *slowdown)
{
	int64_t first_ms;
	HaActivityRow run = ha_choose_run(search, slowdown->database, slowdown->id, 0, &first_ms);

	return run.id != 0 && run.value[HA_RUN_FINDING] == HA_FOUND_SPILL && ha_say_run(&run, &slowdown->cause);
}

static void
say_setting(HaSearch *search, HaSlowdown *slowdown)
{
	HaDdl ddl = ha_choose_ddl(search, search->well_ms, search->period.to_ms, slowdown->database, "", true);

	if (ddl.id != 0 && !ddl.is_of_table)
		ha_say(&slowdown->cause, "A setting was changed at that time: %1.", "当时修改过参数：%1。",
			   HA_WITH(ha_word_statement(ddl.id).text));
}

/* Returns whether it has found more than the waits themselves. */
static bool
say_evidence(HaSearch *search, const HaWaitFacts *facts, HaSlowdown *slowdown)
{
	switch (facts->group)
	{
		case HA_WAITS_LOCK:
			say_blocker(search, facts, slowdown);
			return true;
		case HA_WAITS_STANDBY:
			say_setting(search, slowdown);
			return true;
		case HA_WAITS_TEMPORARY:
			return say_spill(search, slowdown);
		case HA_WAITS_READ:
		case HA_WAITS_WRITE:
		case HA_WAITS_WAL:
			return say_disk(search, facts, &slowdown->cause);
		default:
			return false;
	}
}

void
ha_explain_waits(HaSearch *search, const HaWaitFacts *facts, HaSlowdown *slowdown)
{
	static const char *const what[][HA_LANGUAGE_COUNT] = {
		[HA_WAITS_CPU] = {"its usual statements need more time on the processor", "平时的语句占用了更多 CPU 时间"},
		[HA_WAITS_READ] = {"sessions wait for reads from the disk", "会话在等待磁盘读取"},
		[HA_WAITS_TEMPORARY] = {"sessions wait for temporary files", "会话在等待临时文件的读写"},
		[HA_WAITS_WRITE] = {"sessions wait for writes to the disk", "会话在等待磁盘写入"},
		[HA_WAITS_WAL] = {"commits wait for WAL to reach the disk", "提交在等待 WAL 写入磁盘"},
		[HA_WAITS_STANDBY] = {"commits wait for synchronous standbys", "提交在等待同步备库"},
		[HA_WAITS_LOCK] = {"sessions wait for locks", "会话在等锁"},
		[HA_WAITS_INTERNAL] = {"sessions wait inside PostgreSQL", "会话在 PostgreSQL 内部等待"},
	};
	HaCause *cause = &slowdown->cause;
	bool of_commits = facts->group == HA_WAITS_WAL || facts->group == HA_WAITS_STANDBY;
	bool is_known;

	ha_say_what(slowdown, what[facts->group][HA_LANGUAGE_EN], what[facts->group][HA_LANGUAGE_ZH], NULL);
	ha_say(cause, "On average %1 sessions have the wait event %3, instead of %2.",
		   "平均有 %1 个会话的等待事件为 %3，平时为 %2 个。",
		   HA_WITH(ha_word_number(facts->sessions).text, ha_word_number(facts->usual_sessions).text,
				   ha_word_name(facts->event)));
	if (of_commits && facts->writes > 0)
		ha_say(cause, "That is %1 ms for each statement that writes.", "平均每条写入语句等待 %1 ms。",
			   HA_WITH(ha_word_number(facts->sessions * HA_MINUTE_MS / facts->writes).text));
	else if (!of_commits && slowdown->id != 0)
		ha_say(cause, "Most of them run: %1.", "其中多数在执行：%1。", HA_WITH(ha_word_statement(slowdown->id).text));
	if (facts->job != NULL)
		ha_say(cause, "Application %1 runs a job at the same time.", "应用 %1 同时在执行批量任务。",
			   HA_WITH(ha_word_name(facts->job)));
	is_known = say_evidence(search, facts, slowdown);
	is_known |= ha_say_machine(search, facts->member, facts->group, cause);
	if (!is_known)
		ha_say_unknown(cause);
}
