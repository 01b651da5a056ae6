/*
 * receive.c: the backup server's receiver: finds the leader, and keeps pg_receivewal with it.
 *
 * pg_receivewal would stay with a leader that is frozen or cut off, and wait for each dead one in a list of hosts. So
 * all members are asked side by side, over connections that stay open: once a second, and often while WAL does not
 * come.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "backup/daemon/parts.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/moment.h"
#include "pgtools/pgconn.h"
#include "common/task.h"

#define TURN_US (10 * HA_US_PER_MS)
#define CALM_TURN_US (50 * HA_US_PER_MS)
#define HURRY_EVERY_US (50 * HA_US_PER_MS)
#define HURRY_FOR_US (15 * HA_SECOND_US)
#define LATE_US (1500 * HA_US_PER_MS)
#define FRESH_US (300 * HA_US_PER_MS)
#define ANSWER_US (3 * HA_SECOND_US)
#define AGAIN_US (100 * HA_US_PER_MS)
#define AGAIN_MAX_US (5 * HA_SECOND_US)
#define STALL_US (30 * HA_SECOND_US)

/* A primary without the lease shows its transactions as read-only (fence/server/sessions.h). */
static const char question[] =
	"SELECT " HA_BACKUP_IDENTITY_SQL
	", l.lsn, pg_walfile_name(l.lsn), (SELECT max(r.write_lsn) FROM pg_stat_replication r"
	" JOIN pg_replication_slots s ON s.active_pid = r.pid WHERE s.slot_name = '" HA_LOGIN_BACKUP "')"
	" FROM pg_control_system() c, LATERAL (SELECT CASE WHEN NOT pg_is_in_recovery()"
	" AND current_setting('transaction_read_only') = 'off' THEN pg_current_wal_flush_lsn() END) l (lsn)";

typedef struct Seen
{
	HaBackupMember member; /* port 0: no leader */
	HaTli tli;
	HaLsn lsn;
	HaLsn received_lsn;
	HaUs at_us;
} Seen;

typedef struct Receiver
{
	const HaBackupServer *server;
	HaBackupMember member[HA_MEMBERS_MAX];
	HaPgWatch watch[HA_MEMBERS_MAX];
	Seen leader;
	Seen successor; /* the leader, if it is of another generation */

	HaTask task;
	Seen source;
	bool has_received; /* the task that runs, or ran last */
	HaLsn saved_lsn;
	HaUs progress_us;
	HaUs calm_us; /* when all was well last */
	HaUs again_us;
	int failures;
	HaUs room_us;
	bool full;
	HaFault said;
} Receiver;

static bool
is_same(HaBackupMember a, HaBackupMember b)
{
	return a.port == b.port && strncmp(a.host, b.host, sizeof(a.host)) == 0;
}

static void
set_state(Receiver *r, HaReceiverState state, const HaFault *why)
{
	HaBackupBoard *board = r->server->board;

	ha_backup_complain(r->server, &r->said, why);
	snprintf(board->reason, sizeof(board->reason), "%s", why != NULL ? why->text : "");
	if (board->state == state)
		return;
	board->state = state;
	board->since_us = ha_clock_wall_us();
	board->changes++;
}

/* ---- Who leads ---- */

/* False when it is of another cluster. */
static bool
read_answer(const Receiver *r, int index, Seen *seen)
{
	const PGresult *answer = r->watch[index].answer;
	HaWalFile file;

	*seen = (Seen){.member = r->member[index], .at_us = r->watch[index].answer_us};
	if (!ha_backup_is_ours(r->server, answer) && !ha_backup_is_other_generation(r->server, answer))
		return false;
	seen->lsn = ha_backup_lsn_of(ha_pgconn_text(answer, 0, 2));
	seen->tli = ha_windows_parse_file(ha_pgconn_text(answer, 0, 3), r->server->repository.segment_bytes, &file) ?
		file.tli :
		0;
	seen->received_lsn = ha_backup_lsn_of(ha_pgconn_text(answer, 0, 4));
	return true;
}

/* Of two that say so, the one on the newer timeline. Without a leader the fault says why; it lasts if all are foreign.
 */
static bool
find_leader(Receiver *r, HaUs every_us, HaFault *fault)
{
	bool heard = false;
	bool is_ours = true;

	r->leader = (Seen){0};
	ha_fault(fault, NULL, "no member has answered yet");
	for (int i = 0; i < HA_MEMBERS_MAX; i++)
	{
		HaPgWatch *watch = &r->watch[i];
		Seen seen;

		if (!is_same(r->member[i], r->server->board->member[i]))
			ha_pgconn_unwatch(watch);
		r->member[i] = r->server->board->member[i];
		if (r->member[i].port == 0)
			continue;
		ha_pgconn_watch(watch, ha_backup_conninfo(r->server, r->member[i], HA_LOGIN_DATABASE).text, HA_SQL(question),
						watch->conn == NULL && every_us >= HA_SECOND_US ? AGAIN_MAX_US : every_us, ANSWER_US);
		if (watch->answer_us == 0 && watch->fault.text[0] != '\0' && !heard && !fault->lasting)
			ha_fault(fault, "after pg_haops rotate-key, replace the key file with the output of pg_haops backup-key",
					 "no member answers: %.900s", watch->fault.text);
		if (watch->answer_us == 0)
			continue;
		if (read_answer(r, i, &seen))
			heard = !ha_fault(fault, NULL, "none of the reachable members is the leader");
		else if (!heard)
			ha_fault_lasting(fault, "use a separate repository directory for each cluster",
							 "the server at %s port %u belongs to a different cluster than this repository",
							 seen.member.host, seen.member.port);
		if (seen.tli <= r->leader.tli)
			continue;
		r->leader = seen;
		is_ours = ha_backup_is_ours(r->server, watch->answer);
	}
	if (!is_ours)
	{
		r->successor = r->leader;
		r->leader = (Seen){0};
	}
	r->server->board->leader = r->leader.member;
	if (r->leader.tli == 0)
		return false;
	r->server->board->leader_tli = r->leader.tli;
	r->server->board->leader_lsn = r->leader.lsn;
	return true;
}

/* ---- pg_receivewal ---- */

static void
fail(Receiver *r, const HaFault *fault, HaUs now_us)
{
	r->failures++;
	r->again_us = now_us + (r->failures <= 10 ? AGAIN_US : r->failures <= 20 ? HA_SECOND_US : AGAIN_MAX_US);
	set_state(r, HA_RECEIVER_ASKING, fault);
}

/* After a failover the slot is there (replication/server/slot_record.h), so the first try asks for the history only. */
static void
begin(Receiver *r, HaUs now_us)
{
	const HaBackupServer *server = r->server;
	HaPath wal = ha_repository_path(&server->repository, "wal");
	HaConninfo conninfo = ha_backup_conninfo(server, r->leader.member, HA_LOGIN_DATABASE);
	const char *const argv[] = {"pg_receivewal", "-D", wal.text, "-d", conninfo.text, "-S",
								HA_LOGIN_BACKUP, "-s", "1",		 "-w", "--no-loop",	  NULL};
	HaFault fault = {.text = ""};

	ha_backup_check_partial(&server->repository);
	if (!ha_backup_follow_line(server, r->leader.member, r->leader.tli, &fault) ||
		((r->failures > 0 || r->source.tli == 0) && !ha_backup_mend(server, r->leader.member, &fault) &&
		 r->failures % 2))
	{
		fail(r, &fault, now_us);
		return;
	}
	r->source = r->leader;
	r->saved_lsn = ha_backup_save_partial(&server->repository);
	r->has_received = false;
	r->progress_us = now_us;
	ha_task_begin(&r->task, server->repository.programs, &(HaProcessJob){.argv = argv}, -1);
	if (r->task.child.pid == 0 && !ha_task_succeeded(&r->task, &fault))
		fail(r, &fault, now_us);
}

static void
look_after(Receiver *r, HaUs now_us)
{
	const Seen *leader = &r->leader;
	HaFault fault = {.text = ""};

	if (!ha_task_runs(&r->task, 0))
	{
		if (ha_task_succeeded(&r->task, &fault))
			ha_fault(&fault, NULL, "the leader closed the WAL stream");
		r->failures = r->has_received && r->task.child.took_us > 2 * HA_SECOND_US ? -1 : r->failures;
		fail(r, &fault, r->failures < 0 ? 0 : now_us);
		return;
	}
	if (leader->tli == 0 || leader->at_us < r->task.child.began_us)
		return;
	if (leader->tli != r->source.tli || !is_same(leader->member, r->source.member))
	{
		ha_task_stop(&r->task, SIGKILL, 0);
		r->failures = 0;
		return;
	}
	/* One that was started again, and hangs where the last one did, has mended nothing. */
	if (leader->received_lsn != 0 && !r->has_received &&
		(leader->received_lsn >= leader->lsn || leader->received_lsn > r->server->board->received_lsn))
	{
		ha_repository_say(&r->server->repository, "receiving timeline %u from %s port %u", (unsigned) leader->tli,
						  leader->member.host, leader->member.port);
		set_state(r, HA_RECEIVER_RECEIVING, NULL);
		r->has_received = true;
	}
	if (leader->received_lsn != 0 &&
		(leader->received_lsn >= leader->lsn || leader->received_lsn != r->server->board->received_lsn))
		r->progress_us = now_us;
	if (leader->received_lsn != 0 && leader->received_lsn != r->server->board->received_lsn)
	{
		r->server->board->received_lsn = leader->received_lsn;
		ha_wal_folder_note_received(&r->server->repository, leader->tli, leader->received_lsn);
	}
	if (r->saved_lsn != 0 && leader->received_lsn >= r->saved_lsn)
	{
		ha_backup_check_partial(&r->server->repository);
		r->saved_lsn = 0;
	}
	if (now_us - r->progress_us < STALL_US)
		return;
	ha_task_stop(&r->task, SIGKILL, 0);
	ha_fault(&fault, NULL, "no WAL was received for %s, although the leader has newer WAL",
			 ha_moment_length(STALL_US).text);
	fail(r, &fault, now_us);
}

/* Then WAL waits at the slot, up to max_slot_wal_keep_size. */
static void
look_at_room(Receiver *r, HaUs now_us)
{
	HaPath wal = ha_repository_path(&r->server->repository, "wal");
	uint64_t reserve;
	HaFault fault;

	if (now_us < r->room_us)
		return;
	r->room_us = now_us + HA_SECOND_US / 4;
	reserve = ha_repository_reserve(wal.text);
	r->full = reserve > 0 && ha_files_space(wal.text) < reserve + (r->full ? r->server->repository.segment_bytes : 0);
	if (!r->full)
		return;
	ha_task_stop(&r->task, SIGINT, HA_SECOND_US);
	ha_fault(&fault, "free disk space, or shorten --keep",
			 "the repository has less than %s of free space, so WAL streaming is paused and WAL accumulates on the "
			 "members",
			 ha_moment_size(reserve).text);
	set_state(r, HA_RECEIVER_FULL, &fault);
}

/* This function returns true once the missing programs are there. */
static bool
look_for_programs(Receiver *r, HaUs now_us)
{
	char programs[PATH_MAX];
	HaFault fault;

	if (now_us < r->again_us)
		return false;
	r->again_us = now_us + AGAIN_MAX_US;
	if (ha_backup_search_programs(r->server, programs, &fault))
		return true;
	set_state(r, HA_RECEIVER_ASKING, &fault);
	return false;
}

HaBackupMember
ha_backup_receive(const HaBackupServer *server, void (*turn)(const HaBackupServer *server))
{
	static Receiver r;
	bool hurry = true;

	r = (Receiver){.server = server, .calm_us = ha_clock_now().mono_us};
	do
	{
		HaFault why;
		bool found = find_leader(&r, hurry ? HURRY_EVERY_US : HA_SECOND_US, &why);
		HaUs now_us = ha_clock_now().mono_us;

		if (r.successor.tli != 0)
			break;
		if (server->repository.programs[0] == '\0')
		{
			if (look_for_programs(&r, now_us))
				break;
			hurry = false;
			turn(server);
			continue;
		}
		look_at_room(&r, now_us);
		if (r.task.child.pid != 0)
			look_after(&r, now_us);
		if (ha_repository_has_stanza(&server->repository) && found && !r.full)
		{
			set_state(&r, HA_RECEIVER_RECEIVING, NULL); /* the leader's archiver does the work */
			r.calm_us = now_us;
		}
		else if (r.task.child.pid == 0 && !r.full && found && now_us >= r.again_us &&
				 now_us - r.leader.at_us < FRESH_US)
			begin(&r, now_us);
		if (!found && !r.full && r.task.child.pid == 0 && now_us - r.calm_us > ANSWER_US)
			set_state(&r, why.lasting ? HA_RECEIVER_FOREIGN : HA_RECEIVER_ASKING, &why);
		if (found && r.task.child.pid != 0 && r.has_received && now_us - r.leader.at_us < LATE_US)
			r.calm_us = now_us;
		hurry = r.calm_us != now_us && now_us - r.calm_us < HURRY_FOR_US;
		turn(server);
	} while (ha_process_pause(hurry ? TURN_US : CALM_TURN_US));
	ha_task_stop(&r.task, SIGINT, 2 * HA_SECOND_US);
	for (int i = 0; i < HA_MEMBERS_MAX; i++)
		ha_pgconn_unwatch(&r.watch[i]);
	return r.successor.member;
}
