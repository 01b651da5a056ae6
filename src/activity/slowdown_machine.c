/*
 * slowdown_machine.c: says what a member's machine has to do with waits; see slowdown.h.
 *
 * A figure is told only if it is large, and has at least doubled since all was well.
 */
#include <sys/param.h>

#include "activity/slowdown_parts.h"

#define GROWN 2
#define BUSY_IDLE_SHARE 0.15 /* With more idle time, no session has to wait for a processor. */
#define OTHERS_SHARE 0.25
#define STOLEN_SHARE 0.1
#define MEMORY_PRESSURE_SHARE 0.1
#define IO_PRESSURE_SHARE 0.2
#define OVERFLOW_SHARE 0.5
#define PROCESS_SHARE 0.3 /* A process is named if it has this part of the others' time. */

typedef struct Machine
{
	double value[HA_ACTIVITY_VALUES_MAX];
	HaActivityRow busiest_process;
	HaActivityRow longest_overflow;
} Machine;

typedef struct Machines
{
	const char *member;
	Machine now;
	Machine before;
} Machines;

static Machine
read_machine(HaSearch *search, const char *member, int64_t from_ms, int64_t to_ms)
{
	HaActivityQuery query = {.kind = HA_ACTIVITY_MACHINE, .from_ms = from_ms, .to_ms = to_ms, .member = member};
	HaRows rows = ha_search_read(search, query, UINT32_MAX, HA_ACTIVITY_BY_ID);
	Machine machine = {0};

	for (uint32_t i = 0; i < rows.count; i++)
	{
		HaActivityRow row = ha_activity_table_row(rows.table, i);

		for (int k = 0; k < HA_ACTIVITY_VALUES_MAX; k++)
			machine.value[k] += (double) row.value[k];
		if (row.value[HA_MACHINE_PROCESS_MS] > machine.busiest_process.value[HA_MACHINE_PROCESS_MS])
			machine.busiest_process = row;
		if (row.value[HA_MACHINE_OVERFLOW_SECONDS] > machine.longest_overflow.value[HA_MACHINE_OVERFLOW_SECONDS])
			machine.longest_overflow = row;
	}
	machine.value[HA_MACHINE_OVERFLOW_SECONDS] *= 1000;
	return machine;
}

static double
share_of(const Machine *machine, int part, int whole)
{
	return MIN(machine->value[part] / MAX(machine->value[whole], 1), 1);
}

/* Returns the present share if it is worth telling, and otherwise 0. */
static double
grown_share(const Machines *machines, int part, int whole, double least)
{
	double share = share_of(&machines->now, part, whole);

	if (share < least || share < GROWN * share_of(&machines->before, part, whole))
		return 0;
	return share;
}

static bool
say_share(const Machines *machines, double share, const char *english, const char *chinese, HaCause *cause)
{
	if (share > 0)
		ha_say(cause, english, chinese, HA_WITH(machines->member, ha_word_percent(share).text));
	return share > 0;
}

static bool
say_processors(const Machines *machines, HaCause *cause)
{
	const Machine *now = &machines->now;
	const HaActivityRow *busiest = &now->busiest_process;
	bool is_stolen = say_share(machines, grown_share(machines, HA_MACHINE_STOLEN_MS, HA_MACHINE_CPU_MS, STOLEN_SHARE),
							   "The hypervisor withholds %2 of the processor time of %1.",
							   "%1 有 %2 的 CPU 时间被宿主机占用。", cause);

	if (share_of(now, HA_MACHINE_IDLE_MS, HA_MACHINE_CPU_MS) > BUSY_IDLE_SHARE ||
		!say_share(machines, grown_share(machines, HA_MACHINE_OTHERS_MS, HA_MACHINE_CPU_MS, OTHERS_SHARE),
				   "Processes outside PostgreSQL use %2 of the processors of %1.",
				   "%1 上 PostgreSQL 以外的进程占用了 %2 的 CPU。", cause))
		return is_stolen;
	if ((double) busiest->value[HA_MACHINE_PROCESS_MS] >= PROCESS_SHARE * now->value[HA_MACHINE_OTHERS_MS])
		ha_say(cause, "The busiest is %1.", "占用最多的是 %1。", HA_WITH(busiest->label[HA_MACHINE_PROCESS]));
	return true;
}

static bool
say_overflow(const Machines *machines, HaCause *cause)
{
	if (grown_share(machines, HA_MACHINE_OVERFLOW_SECONDS, HA_MACHINE_MS, OVERFLOW_SHARE) == 0)
		return false;
	ha_say(cause,
		   "Application %1 has a transaction with more than 64 subtransactions, so all sessions must look transactions "
		   "up in pg_subtrans.",
		   "应用 %1 的一个事务含有超过 64 个子事务，所有会话因此都要到 pg_subtrans 中查找事务。",
		   HA_WITH(ha_word_name(machines->now.longest_overflow.label[HA_MACHINE_OVERFLOWED])));
	return true;
}

bool
ha_say_machine(HaSearch *search, const char *member, HaWaitGroup group, HaCause *cause)
{
	Machines machines = {member};
	bool is_said = false;

	if (member == NULL || group == HA_WAITS_STANDBY || group == HA_WAITS_LOCK)
		return false;
	machines.now = read_machine(search, member, search->period.from_ms, search->period.to_ms);
	machines.before = read_machine(search, member, search->well_ms - HA_SLICE_MS, search->well_ms);
	if (group == HA_WAITS_CPU || group == HA_WAITS_INTERNAL)
	{
		is_said |= say_processors(&machines, cause);
		is_said |= say_overflow(&machines, cause);
	}
	else
		is_said |= say_share(&machines,
							 grown_share(&machines, HA_MACHINE_IO_PRESSURE_MS, HA_MACHINE_MS, IO_PRESSURE_SHARE),
							 "Tasks on %1 wait for I/O during %2 of the time.", "%1 上的任务有 %2 的时间在等待 I/O。",
							 cause);
	is_said |= say_share(&machines,
						 grown_share(&machines, HA_MACHINE_MEMORY_PRESSURE_MS, HA_MACHINE_MS, MEMORY_PRESSURE_SHARE),
						 "Tasks on %1 wait for memory during %2 of the time.", "%1 上的任务有 %2 的时间在等待内存。",
						 cause);
	return is_said;
}
