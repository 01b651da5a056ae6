/*
 * agent_process.c: see agent_process.h.
 */
#include "runtime/server/compat.h"

#include "pooler/server/agent_process.h"

#include <sys/socket.h>
#include <unistd.h>

#include "common/child.h"
#include "pooler/agent.h"
#include "pooler/server/shmem.h"
#include "runtime/server/guc.h"
#include "runtime/server/workers.h"
#include "utils/guc.h"

#define REST_MS 1000
#define ANSWER_POLL_MS 1
#define RESTART_US (1000 * HA_US_PER_MS)

/* A child that may outlive its parent needs a deadline. The agent ends by its own rules instead. */
#define NO_LIMIT_US (HA_SECOND_US * 86400 * 365 * 30)

static char *setting;

static struct
{
	HaChild child;
	int socket;
	char setting[HA_POOLERS_SETTING_SIZE]; /* The child was started with this value. */
	HaUs start_us;						   /* The next child is not started earlier. */
	bool knows_news;
	uint64 changes;
	uint32 wish_number;
} agent;

static bool
check_poolers(char **value, void **extra, GucSource source)
{
	static HaPoolerList list;
	HaFault fault;

	if (ha_pooler_list_parse(*value, &list, &fault))
		return true;

	/* PostgreSQL's own message would repeat the value, which may hold a password. */
	GUC_check_errmsg("invalid value for parameter \"pg_haops.poolers\": %s", fault.text);
	if (fault.hint[0] != '\0')
		GUC_check_errhint("%c%s.", pg_ascii_toupper((unsigned char) fault.hint[0]), fault.hint + 1);
	return false;
}

void
ha_agent_process_define(void)
{
	DefineCustomStringVariable("pg_haops.poolers",
							   "PgBouncers that are paused for a switchover and that follow the leader.",
							   "A list of entries such as host=10.0.0.1 user=admin file=/path/leader.ini.", &setting,
							   "", PGC_SIGHUP, 0, check_poolers, NULL, NULL);
}

static void
start_agent(HaNow now)
{
	char program[MAXPGPATH];
	char state[MAXPGPATH];
	char key[MAXPGPATH];
	char *const argv[] = {program, "pooler", "--state", state, "--key", key, "--poolers", agent.setting, NULL};
	char *const environment[] = {NULL};
	int ends[2];

	agent.start_us = now.mono_us + RESTART_US;
	agent.knows_news = false;
	strlcpy(agent.setting, setting, sizeof(agent.setting));
	ha_workers_program(program);
	ha_guc_state_path(NULL, state);
	ha_guc_key_path(key);
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
	{
		ereport(WARNING, errmsg("pg_haops: could not create a socket pair: %m"));
		return;
	}
	agent.socket = ends[0];
	if (!ha_child_spawn(&agent.child,
						&(HaChildOptions){argv, environment, ends[1], HA_CHILD_DEFAULT_FD, HA_CHILD_DEFAULT_FD,
										  .directory = "/", .limit_us = NO_LIMIT_US},
						now))
	{
		ereport(WARNING, errmsg("pg_haops: could not start pg_haops pooler: %m"));
		close(agent.socket);
	}
	close(ends[1]);
}

static void
note_end(void)
{
	static char logged[HA_CHILD_OUTPUT_MAX];
	char reason[HA_CHILD_OUTPUT_MAX];
	HaText text = ha_text(reason, sizeof(reason));

	close(agent.socket);
	if (agent.child.exit_code == 0)
		return;
	if (agent.child.signal != 0)
		ha_text_format(&text, "terminated by signal %d", agent.child.signal);
	ha_text_add_foreign(&text, agent.child.output, agent.child.output_bytes);
	if (strcmp(logged, reason) != 0)
		ereport(WARNING, errmsg("pg_haops: pg_haops pooler has ended, and is started again: %s", reason));
	strlcpy(logged, reason, sizeof(logged));
}

static bool
tell_agent(const char *message)
{
	return send(agent.socket, message, strlen(message), MSG_DONTWAIT | MSG_NOSIGNAL) > 0;
}

static void
exchange_messages(void)
{
	uint64 changes = pg_atomic_read_u64(&ha_shmem->changes);
	uint32 wish_number = pg_atomic_read_u32(&ha_pooler_shmem->wish_number);
	char message[HA_AGENT_MESSAGE_SIZE] = "";
	unsigned number;
	unsigned may_begin;

	pg_read_barrier();
	if (!agent.knows_news || changes != agent.changes || wish_number != agent.wish_number)
		agent.knows_news = tell_agent(psprintf(HA_AGENT_WISH, wish_number,
											   pg_atomic_read_u32(&ha_pooler_shmem->wish_target),
											   pg_atomic_read_u32(&ha_pooler_shmem->wish_may_refuse)));
	agent.changes = changes;
	agent.wish_number = wish_number;
	if (recv(agent.socket, message, sizeof(message) - 1, MSG_DONTWAIT) <= 0 ||
		/* NOLINTNEXTLINE(cert-err34-c): the agent has printed these numbers by the same format. */
		sscanf(message, HA_AGENT_ANSWER, &number, &may_begin) != 2)
		return;
	pg_atomic_write_u32(&ha_pooler_shmem->may_begin, may_begin);
	pg_write_barrier();
	pg_atomic_write_u32(&ha_pooler_shmem->answered_number, number);
	ha_shmem_wake(&ha_shmem->ha_proc);
}

int
ha_agent_process_serve(HaNow now)
{
	pg_atomic_write_u32(&ha_pooler_shmem->has_poolers, setting[0] != '\0');
	if (ha_child_runs(&agent.child) && ha_child_serve(&agent.child, now))
		note_end();
	if (!ha_child_runs(&agent.child) && setting[0] != '\0' && now.mono_us >= agent.start_us)
		start_agent(now);
	if (!ha_child_runs(&agent.child))
		return REST_MS;

	/* An agent with an outdated list ends its pause before it quits. */
	if (strcmp(agent.setting, setting) != 0)
		(void) tell_agent(HA_AGENT_QUIT);
	exchange_messages();
	return agent.wish_number != 0 && agent.wish_number != pg_atomic_read_u32(&ha_pooler_shmem->answered_number) ?
		ANSWER_POLL_MS :
		REST_MS;
}
