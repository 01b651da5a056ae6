/*
 * slowdown_run.c: chooses among the watched runs of a statement, and puts what was found into words; see slowdown.h.
 */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "activity/slowdown_parts.h"

#define RECORDING_MS HA_MINUTE_MS /* A run of the period may be recorded so much later. */
#define MEGABYTE (1024.0 * 1024)
#define MEMORY_FACTOR 3 /* Rows take up to so much more room in memory than in a temporary file. */

typedef struct Sentence
{
	const char *english;
	const char *chinese;
	bool is_cause;
} Sentence;

/*
 * The arguments are the share of the time (1), the step (2), its rows (3), the other rows (4), the columns (5), the
 * blocks (6) and the megabytes (7).
 */
static const Sentence sentences[HA_FOUND_KINDS] = {
	[HA_FOUND_STEP] = {"The slowest step of a watched call is %2, with %1 of the time.",
					   "实测的一次调用中，最慢的步骤是 %2，占 %1 的耗时。"},
	[HA_FOUND_WAITING] = {"A watched call spends %1 of its time in %2, mostly waiting.",
						  "实测的一次调用有 %1 的耗时在 %2，其中多数时间在等待。"},
	[HA_FOUND_NESTED] = {"A watched call spends %1 of its time in statements that its functions run.",
						 "实测的一次调用有 %1 的耗时在函数内部执行的语句上。"},
	[HA_FOUND_TRIGGER] = {"A watched call spends %1 of its time in %2, which fires %3 times.",
						  "实测的一次调用有 %1 的耗时在 %2，共触发 %3 次。", true},
	[HA_FOUND_JIT] = {"A watched call spends %1 of its time being compiled. Set jit = off for it.",
					  "实测的一次调用有 %1 的耗时在 JIT 编译。请为它设置 jit = off。", true},
	[HA_FOUND_ESTIMATE] = {"A watched call spends %1 of its time in a nested loop over %3 rows of %2; the planner "
						   "expected %4.",
						   "实测的一次调用有 %1 的耗时在嵌套循环：计划估计 %2 返回 %4 行，实际为 %3 行。", true},
	[HA_FOUND_SKIPPED_ROWS] = {"A watched call spends %1 of its time on %3 rows that OFFSET skips, to return %4. "
							   "Limit the pages, or continue from the last key instead.",
							   "实测的一次调用有 %1 的耗时用于读取被 OFFSET 跳过的 %3 行，最终只返回 %4 行。"
							   "请限制页数，或改为从上一页的最后一个键继续。",
							   true},
	[HA_FOUND_DEAD_ROWS] = {"A watched call spends %1 of its time in %2, which reads %6 blocks for %3 visible rows.",
							"实测的一次调用有 %1 的耗时在 %2：读取 %6 个数据块，只得到 %3 个可见行。", true},
	[HA_FOUND_EMPTY_PAGES] = {"A watched call spends %1 of its time in %2, which reads %6 blocks for %3 visible rows. "
							  "The table is bloated.",
							  "实测的一次调用有 %1 的耗时在 %2：读取 %6 个数据块，只得到 %3 个可见行。该表已膨胀。",
							  true},
	[HA_FOUND_FILTER] = {"A watched call spends %1 of its time in %2, which reads %3 rows, filters them by %5, and "
						 "keeps %4.",
						 "实测的一次调用有 %1 的耗时在 %2：读取 %3 行，按 %5 过滤后只剩 %4 行。", true},
	[HA_FOUND_JOIN] = {"A watched call spends %1 of its time in %2 and its join by %5, which looks at %3 rows and "
					   "keeps %4.",
					   "实测的一次调用有 %1 的耗时在 %2 及其按 %5 的连接：检查 %3 行，只保留 %4 行。", true},
	[HA_FOUND_ORDER] = {"A watched call spends %1 of its time in %2, and in sorting its %3 rows by %5 to return %4.",
						"实测的一次调用有 %1 的耗时在 %2：按 %5 对 %3 行排序，只返回 %4 行。", true},
	[HA_FOUND_STALE_CHOICE] = {"A watched call spends %1 of its time in %2, which reads %3 rows and keeps %4, although "
							   "there is an index on %5.",
							   "实测的一次调用有 %1 的耗时在 %2：读取 %3 行，只保留 %4 行，而 %5 上已有索引。", true},
	[HA_FOUND_SPILL] =
		{"A watched call spends %1 of its time in %2, which writes %7 MB of temporary files for %3 rows.",
		 "实测的一次调用有 %1 的耗时在 %2：处理 %3 行，写入了 %7 MB 临时文件。", true},
	[HA_FOUND_MANY_ROWS] = {"A watched call spends %1 of its time on the %3 rows that %2 reads, of which it keeps %4.",
							"实测的一次调用有 %1 的耗时用于处理 %2 读取的 %3 行，其中保留 %4 行。", true},
	[HA_FOUND_PARTITIONS] =
		{"A watched call spends %1 of its time in %2, which searches %3 partitions. Each of them also "
		 "takes time to plan. Add the partition key to the condition, or keep fewer partitions.",
		 "实测的一次调用有 %1 的耗时在 %2：共查找 %3 个分区，每个分区还要消耗生成计划的时间。"
		 "请在条件中加上分区键，或减少分区数量。",
		 true},
	[HA_FOUND_LATE_ROWS] =
		{"A watched call spends %1 of its time in %2, which reads %3 rows, filters them by %5, and keeps %4. The "
		 "planner expects them early in that index's order, so a new index alone would not be used. Sort by an "
		 "expression, such as id + 0, and have an index on %5.",
		 "实测的一次调用有 %1 的耗时在 %2：读取 %3 行，按 %5 过滤后只剩 %4 行。优化器以为按该索引的顺序很快就能找到这些行，"
		 "因此只建新索引不会被采用。请改为按表达式排序（例如 id + 0），并确保 %5 上有索引。",
		 true},
};

/* A later release may know more findings. */
static HaFindingKind
finding_of(const HaActivityRow *run)
{
	if (run->value[HA_RUN_FINDING] >= HA_FOUND_KINDS)
		return HA_FOUND_STEP;
	return (HaFindingKind) run->value[HA_RUN_FINDING];
}

static HaWord
number_in(const HaActivityRow *run, int value)
{
	return ha_word_number((double) run->value[value]);
}

static void
say_context(const HaActivityRow *run, HaCause *cause)
{
	const char *const *name = HA_WITH(run->label[HA_RUN_TRIGGER]);

	if (run->value[HA_RUN_CONTEXT] == HA_WITHIN_FOREIGN_KEY)
		ha_say(cause, "That is the check of the foreign key %1.", "这是外键 %1 的检查。", name);
	else if (run->value[HA_RUN_CONTEXT] == HA_WITHIN_TRIGGER)
		ha_say(cause, "The trigger %1 runs that.", "这由触发器 %1 执行。", name);
	else if (run->value[HA_RUN_CONTEXT] == HA_WITHIN_FUNCTION)
		ha_say(cause, "A function or procedure runs that.", "这由函数或存储过程执行。", NULL);
}

static void
say_dead_rows(const HaActivityRow *run, HaCause *cause)
{
	static const Sentence holders[] = {
		[HA_HOLDER_SESSION] = {"VACUUM is held back by session %2 (application %1).",
							   "会话 %2（应用 %1）阻碍了 VACUUM 的清理。"},
		[HA_HOLDER_PREPARED] = {"VACUUM is held back by the prepared transaction %1.",
								"预备事务 %1 阻碍了 VACUUM 的清理。"},
		[HA_HOLDER_SLOT] = {"VACUUM is held back by the replication slot %1.", "复制槽 %1 阻碍了 VACUUM 的清理。"},
		[HA_HOLDER_STANDBY] = {"VACUUM is held back by a query on the standby %1.",
							   "备库 %1 上的查询阻碍了 VACUUM 的清理。"},
	};
	int64_t holder = run->value[HA_RUN_HOLDER_KIND];

	ha_say(cause, "Table %1 has %2 dead rows (live rows: %3).", "表 %1 有 %2 个死元组，有效行为 %3 个。",
		   HA_WITH(run->label[HA_RUN_TABLE], number_in(run, HA_RUN_DEAD_ROWS).text,
				   number_in(run, HA_RUN_OTHER_ROWS).text));
	cause->blames_table = true;
	cause->blames_snapshot = holder > HA_HOLDER_NONE && holder <= HA_HOLDER_STANDBY;
	if (cause->blames_snapshot)
		ha_say(cause, holders[holder].english, holders[holder].chinese,
			   HA_WITH(ha_word_name(run->label[HA_RUN_HOLDER]), number_in(run, HA_RUN_HOLDER_PID).text));
}

/* An estimate has a remedy only if the statistics are stale. */
static void
say_details(const HaActivityRow *run, HaCause *cause)
{
	double spilled_mb = (double) run->value[HA_RUN_SPILLED_BYTES] / MEGABYTE;

	if (cause->finding == HA_FOUND_DEAD_ROWS)
		say_dead_rows(run, cause);
	else if (cause->finding == HA_FOUND_SPILL && !run->value[HA_RUN_CANCELED])
		ha_say(cause, "Read fewer rows, or set work_mem to up to %1 MB for this statement.",
			   "请减少读取的行数，或为该语句设置最多 %1 MB 的 work_mem。",
			   HA_WITH(ha_word_number(ceil(MEMORY_FACTOR * spilled_mb)).text));
	else if (cause->finding == HA_FOUND_MANY_ROWS && spilled_mb >= 1)
		ha_say(cause, "It writes %1 MB of temporary files for them.", "为此写入了 %1 MB 临时文件。",
			   HA_WITH(ha_word_number(spilled_mb).text));
	else if (cause->finding == HA_FOUND_FILTER && cause->remedy[0] == '\0' && run->label[HA_RUN_COMPUTED][0] != '\0')
		ha_say(cause,
			   "The condition on %1 is not a plain comparison: it has a function, a cast or OR, for example. "
			   "Rewrite it, or create an index on exactly that expression.",
			   "%1 上的条件不是简单的比较（例如含有函数、类型转换或 OR）。请改写该条件，或为该表达式创建索引。",
			   HA_WITH(run->label[HA_RUN_COMPUTED]));
	else if (cause->finding == HA_FOUND_STALE_CHOICE ||
			 (cause->finding == HA_FOUND_ESTIMATE && cause->remedy[0] != '\0'))
	{
		cause->blames_table = true;
		ha_say(cause, "The statistics of table %1 are stale: %2 rows have changed since ANALYZE.",
			   "表 %1 的统计信息已过期：上次 ANALYZE 之后变更了 %2 行。",
			   HA_WITH(run->label[HA_RUN_TABLE], number_in(run, HA_RUN_CHANGED_ROWS).text));
	}
}

bool
ha_say_run(const HaActivityRow *run, HaCause *cause)
{
	const Sentence *sentence = &sentences[finding_of(run)];

	cause->has_run = true;
	cause->finding = finding_of(run);
	if (strlen(run->label[HA_RUN_REMEDY]) < sizeof(cause->remedy))
		snprintf(cause->remedy, sizeof(cause->remedy), "%s", run->label[HA_RUN_REMEDY]);
	snprintf(cause->repair, sizeof(cause->repair), "%s", run->label[HA_RUN_REPAIR]);
	ha_say(cause, sentence->english, sentence->chinese,
		   HA_WITH(ha_word_percent((double) run->value[HA_RUN_PERCENT] / 100).text, run->label[HA_RUN_STEP],
				   number_in(run, HA_RUN_ROWS).text, number_in(run, HA_RUN_OTHER_ROWS).text,
				   ha_word_name(run->label[HA_RUN_COLUMNS]), number_in(run, HA_RUN_BLOCKS).text,
				   ha_word_number((double) run->value[HA_RUN_SPILLED_BYTES] / MEGABYTE).text));
	if (cause->finding != HA_FOUND_TRIGGER)
		say_context(run, cause);
	say_details(run, cause);
	return sentence->is_cause;
}

HaCause
ha_run_cause(const HaActivityRow *run)
{
	HaCause cause = {0};

	(void) ha_say_run(run, &cause);
	return cause;
}

HaActivityRow
ha_choose_run(HaSearch *search, const char *database, int64_t id, double least_us, int64_t *first_ms)
{
	HaActivityQuery query = {.kind = HA_ACTIVITY_RUNS,
							 .from_ms = search->well_ms,
							 .to_ms = search->period.to_ms + RECORDING_MS,
							 .ids = &id,
							 .id_count = 1};
	HaRows rows = ha_search_read(search, query, UINT32_MAX, HA_RUN_AT_MS);
	HaActivityRow newest[HA_FOUND_KINDS] = {0};
	int64_t oldest_ms[HA_FOUND_KINDS] = {0};
	int count[HA_FOUND_KINDS] = {0};
	HaFindingKind chosen = HA_FOUND_STEP;

	for (uint32_t i = 0; i < rows.count; i++)
	{
		HaActivityRow run = ha_activity_table_row(rows.table, i);
		HaFindingKind kind = finding_of(&run);

		if (strcmp(run.label[HA_LABEL_DATABASE], database) != 0 || (double) run.value[HA_RUN_TOTAL_US] < least_us ||
			run.value[HA_RUN_AT_MS] < search->well_ms)
			continue;
		oldest_ms[kind] = run.value[HA_RUN_AT_MS];
		if (count[kind]++ == 0)
			newest[kind] = run;
		if (count[kind] > count[chosen])
			chosen = kind;
	}
	if (count[chosen] > 0)
		*first_ms = oldest_ms[chosen];
	return newest[chosen];
}
