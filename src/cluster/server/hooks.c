/*
 * hooks.c: see hooks.h.
 */
#include "runtime/server/compat.h"

#include <signal.h>
#include <unistd.h>

#include "cluster/server/guc_hooks.h"
#include "cluster/server/hook_marker.h"
#include "cluster/server/shmem.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/pure/argv.h"
#include "common/pure/text.h"
#include "cluster/server/hooks.h"
#include "fence/server/gate.h"
#include "runtime/server/shmem.h"
#include "status/pure/members.h"
#include "storage/ipc.h"
#include "storage/pg_shmem.h"

#define ENVIRONMENT_MAX 14
#define ENVIRONMENT_BYTES_MAX 4096

/* How often the deadline of a running command is checked; its end sets the latch. */
#define LOOK_MS 50
#define STOP_TURN_US (5 * HA_US_PER_MS)
#define INTERRUPT_GRACE_US (200 * HA_US_PER_MS)

/* What a command's environment says. */
typedef struct Facts
{
	HaTerm term;
	HaTli timeline;
	uint16_t leader_port;
	char cluster[64];
	char member[HA_NAME_SIZE];
	char leader[HA_NAME_SIZE];
	char old_leader[HA_NAME_SIZE];
	char leader_host[HA_HOST_SIZE];
} Facts;

static bool stopping = false; /* the ha worker may be gone: events go to the log */
static HaChild child;
static HaHook running; /* the child's */
static HaTerm running_term;
static bool interrupted;	/* the child was told to make way */
static Facts last;			/* as of the last ha_hooks_look() */
static HaHookState state;	/* shared memory has a copy for the next sender, but can't be trusted in a crash */
static bool loaded = false; /* the marker was read; no command runs before */
static HaUs load_deadline_us;
static HaUs lease_until_us; /* BOOTTIME; 0 = none that can expire */
static volatile sig_atomic_t needs_stop = false;

/* Enough for an on_fence that is running, and on_demote. */
static int
orphan_limit_ms(void)
{
	return 2 * ha_guc_hook_timeout_ms;
}

void
ha_hooks_start(void)
{
	memset(&child, 0, sizeof(child));
	child.output_fd = -1;
	state = ha_cluster_shmem->hook_state;
	load_deadline_us = ha_clock_now().mono_us + orphan_limit_ms() * HA_US_PER_MS + HA_CHILD_GRACE_US;
}

static bool
is_set(HaHook hook)
{
	return ha_guc_hook[hook] != NULL && ha_guc_hook[hook][0] != '\0';
}

/* Failed retries only go to the log: each event would be another notification. */
static void
say(HaEventRecord event)
{
	if (stopping || (event.severity != HA_SEVERITY_INFO && state.failures[running] > 0))
		ereport(event.severity == HA_SEVERITY_INFO ? LOG : WARNING,
				errmsg("pg_haops: %s", ha_event_message(&event, HA_LANGUAGE_EN).text));
	else
		(void) ha_shmem_say(event);
}

/* ---- Facts ---- */

static void
member_name(const HaStatus *status, HaId id, char name[HA_NAME_SIZE])
{
	name[0] = '\0';
	if (id != 0)
		ha_members_label(status->has_config ? &status->config : NULL, id, name, HA_NAME_SIZE);
}

static void
take_facts(const HaStatus *status, const char *cluster)
{
	const HaMember *leader = status->has_config ? ha_config_member(&status->config, state.leader) : NULL;

	memset(&last, 0, sizeof(last));
	last.term = status->term;
	last.timeline = status->pg.tli;
	strlcpy(last.cluster, cluster, sizeof(last.cluster));
	member_name(status, status->id, last.member);
	member_name(status, state.leader, last.leader);
	member_name(status, state.leader_before, last.old_leader);
	if (leader != NULL)
	{
		strlcpy(last.leader_host, leader->sql_host, sizeof(last.leader_host));
		last.leader_port = leader->sql_port;
	}
}

static void
load_marker(void)
{
	HaHookMarker marker = ha_hook_marker_load();

	loaded = marker != HA_HOOK_MARKER_LOCKED || ha_clock_now().mono_us >= load_deadline_us;
	if (loaded && marker != HA_HOOK_MARKER_ABSENT && !ha_hook_needs_demote(&state))
		state.incomplete = true;
}

void
ha_hooks_look(const HaStatus *status, HaEventLog log, const char *cluster)
{
	HaGateView view;
	HaVerdictOfGate verdict = ha_gate_look(&view);

	lease_until_us = verdict == HA_GATE_OPEN ? view.lease_until_us : 0;
	ha_hook_observe(&state, status, log, verdict == HA_GATE_NO_LEASE && view.lease_until_us != 0);
	take_facts(status, cluster);
	if (!loaded)
		load_marker();

	/* A primary may have stepped down because its disk hangs, which this process has to report. */
	if (loaded && !ha_hook_needs_demote(&state) && status->pg.state != HA_PG_PRIMARY)
		ha_hook_marker_remove();
}

/* ---- Running ---- */

typedef struct Environment
{
	int count;
	size_t used;
	char *entry[ENVIRONMENT_MAX + 1];
	char bytes[ENVIRONMENT_BYTES_MAX];
} Environment;

static void
put(Environment *environment, const char *name, const char *value)
{
	size_t room = sizeof(environment->bytes) - environment->used;
	int length = snprintf(environment->bytes + environment->used, room, "%s=%s", name, value);

	if (length < 0 || (size_t) length >= room || environment->count == ENVIRONMENT_MAX)
		return;
	environment->entry[environment->count++] = environment->bytes + environment->used;
	environment->entry[environment->count] = NULL;
	environment->used += (size_t) length + 1;
}

static void
put_number(Environment *environment, const char *name, uint64_t value)
{
	char text[24];

	snprintf(text, sizeof(text), UINT64_FORMAT, (uint64) value);
	put(environment, name, text);
}

static void
make_environment(HaHook hook, Environment *environment)
{
	environment->count = 0;
	environment->used = 0;
	put(environment, "PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin");
	put(environment, "LANG", "C.UTF-8");
	put(environment, "HAOPS_EVENT", ha_hook_name(hook));
	put(environment, "HAOPS_CLUSTER", last.cluster);
	put(environment, "HAOPS_MEMBER", last.member);
	put(environment, "HAOPS_LEADER", last.leader);
	put(environment, "HAOPS_LEADER_HOST", last.leader_host);
	put_number(environment, "HAOPS_LEADER_PORT", last.leader_port);
	put(environment, "HAOPS_OLD_LEADER", last.old_leader);
	put_number(environment, "HAOPS_TERM", last.term);
	put_number(environment, "HAOPS_TIMELINE", last.timeline);
	put(environment, "HAOPS_PGDATA", DataDir);
}

static void
finish(HaHookResult result, HaNow now)
{
	ha_hook_end(&state, running, result, now.mono_us);

	/* The promotion that waited for on_opening continues, however the command ended. */
	if (running == HA_HOOK_OPENING && !stopping)
	{
		pg_atomic_write_u64(&ha_cluster_shmem->opening_done_term, running_term);
		ha_shmem_wake(&ha_shmem->ha_proc);
	}
}

static void
start(HaHook hook, HaNow now)
{
	HaArgv argv;
	Environment environment;

	/* A command that survived a killed sender could take the address again after the next sender's on_demote. */
	const HaChildOptions options = {argv.word,
									environment.entry,
									HA_CHILD_DEFAULT_FD,
									HA_CHILD_DEFAULT_FD,
									HA_CHILD_DEFAULT_FD,
									.limit_us = ha_guc_hook_timeout_ms * HA_US_PER_MS,
									.grace_us = HA_CHILD_GRACE_US,
									.parent_death_signal = hook == HA_HOOK_PROMOTE || hook == HA_HOOK_UNFENCE ?
										SIGKILL :
										0};

	running = hook;
	running_term = last.term;
	interrupted = false;
	ha_hook_begin(&state, hook);
	if (!is_set(hook) || ha_argv_split(ha_guc_hook[hook], &argv) != NULL || argv.count == 0)
	{
		finish(HA_HOOK_SUCCEEDED, now);
		return;
	}
	make_environment(hook, &environment);
	if (ha_child_spawn(&child, &options, ha_clock_now()))
		return;
	say(HA_EVENT(HA_EV_HOOK_NOT_STARTED, ha_hook_name(hook), strerror(errno)));
	finish(HA_HOOK_FAILED, now);
}

/* Writes an event with the exit status and the output. */
static void
tell(void)
{
	char bytes[HA_EVENT_TEXT_SIZE];
	HaText text = ha_text(bytes, sizeof(bytes));
	const char *name = ha_hook_name(running);
	HaEventRecord event;

	while (child.output_bytes > 0 && child.output[child.output_bytes - 1] == '\n')
		child.output_bytes--;
	if (child.output_bytes > 0)
	{
		ha_text_add(&text, ": ");
		ha_text_add_foreign(&text, child.output, child.output_bytes);
	}
	if (child.terminated)
		event = HA_EVENT(stopping ? HA_EV_HOOK_STOPPED : HA_EV_HOOK_TIMED_OUT, name, HA_ARG_INT(ha_guc_hook_timeout_ms),
						 NULL, bytes);
	else if (child.signal != 0)
		event = HA_EVENT(HA_EV_HOOK_KILLED, name, HA_ARG_INT(child.signal), NULL, bytes);
	else
		event = HA_EVENT(HA_EV_HOOK_EXITED, name, HA_ARG_INT(child.exit_code), HA_ARG_INT(child.took_us / HA_US_PER_MS),
						 bytes);
	if (child.exit_code == 0 && !child.terminated)
		event.severity = HA_SEVERITY_INFO;
	say(event);
}

static void
interrupt(HaNow now)
{
	if (!ha_child_runs(&child) || child.terminated)
		return;
	interrupted = true;
	child.deadline_us = now.mono_us;
	child.grace_us = INTERRUPT_GRACE_US;
}

static void
reap(HaNow now)
{
	if (!ha_child_serve(&child, now))
		return;
	if (interrupted && child.terminated && !stopping)
	{
		ereport(LOG, errmsg("pg_haops: hook %s was interrupted by a change of role", ha_hook_name(running)));
		finish(HA_HOOK_INTERRUPTED, now);
		return;
	}
	tell();
	finish(child.exit_code == 0 && !child.terminated ? HA_HOOK_SUCCEEDED : HA_HOOK_FAILED, now);
}

static void
advance(HaNow now)
{
	HaHook next = ha_hook_next(&state, now.mono_us);

	if (ha_hook_interrupts(&state, next, running) && is_set(next))
		interrupt(now);
	reap(now);
	while (!ha_child_runs(&child) && (next = ha_hook_next(&state, now.mono_us)) != HA_HOOK_NONE)
		start(next, now);
}

void
ha_hooks_serve(HaNow now)
{
	if (!loaded)
		return;
	if (state.role == HA_HOOK_ROLE_LEADER && is_set(HA_HOOK_DEMOTE))
	{
		needs_stop = true;
		ha_hook_marker_create();
	}
	advance(now);
	needs_stop = is_set(HA_HOOK_DEMOTE) && (ha_hook_needs_demote(&state) || ha_hook_marker_exists());
	ha_cluster_shmem->hook_state = state;
	pg_atomic_write_u32(&ha_cluster_shmem->failing_hooks, ha_hook_failing(&state));
}

int
ha_hooks_wait_ms(void)
{
	HaUs left_us = lease_until_us - ha_clock_boot_us();

	if (ha_child_runs(&child) || !loaded)
		return LOOK_MS;
	return lease_until_us != 0 && is_set(HA_HOOK_FENCE) ? (int) (Max(left_us, 0) / HA_US_PER_MS) + 1 : -1;
}

/* ---- The end ---- */

bool
ha_hooks_need_stop(void)
{
	return needs_stop;
}

static void
run_last_hooks(int limit_ms)
{
	HaNow now = ha_clock_now();
	HaUs limit_us = limit_ms * HA_US_PER_MS;
	HaUs until_us = now.mono_us + limit_us;

	stopping = true;
	ha_hook_stop(&state);
	advance(now);

	/* The deadline holds even for a command that we may not signal, as under sudo. */
	while (ha_child_runs(&child) && now.mono_us < until_us + 2 * INTERRUPT_GRACE_US)
	{
		bool delays_demote = running == HA_HOOK_FENCE && is_set(HA_HOOK_DEMOTE);

		pg_usleep(STOP_TURN_US);
		now = ha_clock_now();
		if (now.mono_us >= until_us - (delays_demote ? limit_us / 2 : 0))
			interrupt(now);
		if (now.mono_us < until_us)
			advance(now);
		else
			reap(now);
	}
	if (!ha_hook_needs_demote(&state))
		ha_hook_marker_remove();
}

void
ha_hooks_stop(int limit_ms)
{
	if (!loaded)
		return;
	run_last_hooks(limit_ms);
	ha_cluster_shmem->hook_state = state;
}

void
ha_hooks_exit_orphaned(void)
{
	if (!needs_stop)
		proc_exit(1);
	shmem_exit(1);
	PGSharedMemoryDetach();
	memset(state.pending, 0, sizeof(state.pending));
	run_last_hooks(orphan_limit_ms());
	_exit(1);
}
