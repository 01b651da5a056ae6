/*
 * cluster.c: SQL functions that show the cluster: members, events, readiness, the fence, the roles.
 *
 * They read what the ha worker published in shared memory, and never wait or use the network. Outside a cluster they
 * return no rows.
 */
#include "catalog/pg_authid.h"
#include "runtime/server/compat.h"

#include "fence/server/shmem.h"
#include "runtime/server/row.h"
#include "consensus/pure/roles.h"
#include "fmgr.h"
#include "funcapi.h"
#include "mb/pg_wchar.h"
#include "common/clock.h"
#include "runtime/server/workers.h"
#include "status/pure/diagnosis.h"
#include "status/pure/glossary.h"
#include "fence/server/gate.h"
#include "runtime/server/shmem.h"
#include "runtime/server/sql_function.h"
#include "status/pure/translation.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/formatting.h"
#include "utils/timestamp.h"
#include "runtime/server/report_scope.h"

HA_SQL_FUNCTION(ha_api_cluster_members);
HA_SQL_FUNCTION(ha_api_events);
HA_SQL_FUNCTION(ha_api_readiness);
HA_SQL_FUNCTION(ha_api_is_lossless);
HA_SQL_FUNCTION(ha_api_fence);
HA_SQL_FUNCTION(ha_api_roles);
HA_SQL_FUNCTION(ha_api_member_blocks);
HA_SQL_FUNCTION(ha_api_localized_events);
HA_SQL_FUNCTION(ha_api_cluster_problems);
HA_SQL_FUNCTION(ha_api_cluster_word);

static const char *const severity[] = {"info", "warning", "critical"};

/* English in a database whose encoding is not that of the Chinese texts. */
static HaLanguage
language_arg(FunctionCallInfo fcinfo, int position)
{
	const char *name = text_to_cstring(PG_GETARG_TEXT_PP(position));
	bool chinese = strcmp(name, "zh") == 0;

	if (!chinese && strcmp(name, "en") != 0)
		ereport(ERROR, errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("unrecognized language \"%s\"", name),
				errhint("Valid languages are \"en\" and \"zh\"."));
	return chinese && (GetDatabaseEncoding() == PG_UTF8 || GetDatabaseEncoding() == PG_SQL_ASCII) ? HA_LANGUAGE_ZH :
																									HA_LANGUAGE_EN;
}

Datum
ha_api_cluster_word(PG_FUNCTION_ARGS)
{
	const char *word = text_to_cstring(PG_GETARG_TEXT_PP(0));
	HaLanguage language = language_arg(fcinfo, 1);
	const char *known = ha_glossary_translate(word, language);

	PG_RETURN_TEXT_P(cstring_to_text(known != word ? known : ha_translated(word, language).text));
}

/* ---- Members ---- */

static void
add_blocks(HaRow *row, uint32 blocks)
{
	Datum element[32];
	int count = 0;
	int bit = 0;
	const char *name;

	while ((name = ha_members_next_block(blocks, &bit)) != NULL)
		element[count++] = CStringGetTextDatum(name);
	if (count == 0)
		ha_row_add_null(row);
	else
		ha_row_add(row, PointerGetDatum(construct_array(element, count, TEXTOID, -1, false, TYPALIGN_INT)));
}

static void
put_member(FunctionCallInfo fcinfo, const HaStatus *status, const HaMember *member)
{
	HaMemberRow shown = ha_members_row(status, member);
	HaRow row = {0};

	ha_row_add_text(&row, member->name);
	ha_row_add(&row, Int32GetDatum((int32) member->id));
	ha_row_add_text(&row, shown.kind);
	ha_row_add_text(&row, shown.role);
	ha_row_add_text(&row, ha_state_name(shown.state, HA_LANGUAGE_EN));
	ha_row_add_bool(&row, shown.votes);
	ha_row_add(&row, Int32GetDatum((int32) member->priority));
	ha_row_add_text(&row, shown.sync);
	if (shown.lsn != 0)
		ha_row_add_int8(&row, (int64) shown.summary->position.wal_term);
	else
		ha_row_add_null(&row);
	if (shown.tli != 0)
		ha_row_add(&row, Int32GetDatum((int32) shown.tli));
	else
		ha_row_add_null(&row);
	ha_row_add_lsn(&row, shown.lsn);
	ha_row_add_lsn(&row, shown.lsn != 0 ? shown.summary->replay_lsn : 0);
	if (shown.lag_bytes >= 0)
		ha_row_add_int8(&row, shown.lag_bytes);
	else
		ha_row_add_null(&row);
	if (shown.seen_ms >= 0)
		ha_row_add_interval(&row, shown.seen_ms * HA_US_PER_MS);
	else
		ha_row_add_null(&row);
	if (shown.lease_ms >= 0)
		ha_row_add_interval(&row, Min(shown.lease_ms * HA_US_PER_MS, INT64CONST(1000000) * 86400));
	else
		ha_row_add_null(&row);
	add_blocks(&row, shown.summary != NULL ? shown.summary->blocks : 0);
	ha_row_add_address(&row, member->sql_host, member->sql_port);
	ha_row_add_address(&row, member->peer_host, member->peer_port);
	ha_row_add_bool(&row, member->id == status->id);
	ha_row_put(fcinfo, &row);
}

Datum
ha_api_cluster_members(PG_FUNCTION_ARGS)
{
	HaStatus *status = palloc(sizeof(HaStatus));

	ha_shmem_require();
	InitMaterializedSRF(fcinfo, 0);
	if (ha_shmem_status(status) && status->has_config)
	{
		for (uint32 i = 0; i < status->config.member_count; i++)
			put_member(fcinfo, status, &status->config.member[i]);
	}
	return (Datum) 0;
}

Datum
ha_api_member_blocks(PG_FUNCTION_ARGS)
{
	HaStatus *status = palloc(sizeof(HaStatus));

	ha_shmem_require();
	InitMaterializedSRF(fcinfo, 0);
	if (!ha_shmem_status(status))
		return (Datum) 0;
	for (const HaSummary *member = status->summary; member < status->summary + status->summary_count; member++)
	{
		const char *name = ha_members_name(status, member->id);

		for (uint32 rest = ha_blocks_shown(member->blocks); name != NULL && rest != 0; rest &= rest - 1)
		{
			HaRow row = {0};

			ha_row_add_text(&row, name);
			ha_row_add_text(&row, ha_block_code(ha_blocks_first(rest)));
			ha_row_put(fcinfo, &row);
		}
	}
	return (Datum) 0;
}

/* ---- Events ---- */

static void
put_event(FunctionCallInfo fcinfo, const HaStatus *status, const HaEventRecord *record, HaLanguage language,
		  bool with_code)
{
	const char *code = ha_event_type(record->code)->name;
	bool hides_statement = record->code == HA_EV_PROCESS_KILLED &&
		(!has_privs_of_role(GetUserId(), ROLE_PG_READ_ALL_STATS) || ha_report_scope() != NULL);
	HaRow row = {0};

	ha_row_add(&row,
			   TimestampTzGetDatum(record->key.wall_us - (POSTGRES_EPOCH_JDATE - UNIX_EPOCH_JDATE) * USECS_PER_DAY));
	ha_row_add_text(&row, ha_members_name(status, record->key.origin));
	ha_row_add_int8(&row, (int64) record->term);
	ha_row_add_text(&row, ha_event_name(record->kind));
	ha_row_add_text(&row, (unsigned) record->severity < lengthof(severity) ? severity[record->severity] : "critical");
	ha_row_add_text(&row, ha_members_name(status, record->member));
	ha_row_add_lsn(&row, record->lsn);
	ha_row_add_int8(&row, record->value);
	ha_row_add_text(&row, (hides_statement ? ha_event_brief : ha_event_message)(record, language).text);
	if (with_code)
	{
		ha_row_add_text(&row, asc_tolower(code, strlen(code)));
		ha_row_add_text(&row, ha_event_brief(record, language).text);
		ha_row_add_int8(&row, ha_cluster_event_discarded_commits(record));
	}
	ha_row_put(fcinfo, &row);
}

static Datum
list_events(FunctionCallInfo fcinfo, HaLanguage language, bool with_code)
{
	HaStatus *status = palloc(sizeof(HaStatus));
	HaEventList *list = palloc(sizeof(HaEventList));

	ha_shmem_require();
	InitMaterializedSRF(fcinfo, 0);
	ha_shmem_status(status);
	if (ha_shmem_events(list))
	{
		for (uint32 i = 0; i < list->count; i++)
			put_event(fcinfo, status, &list->record[i], language, with_code);
	}
	return (Datum) 0;
}

Datum
ha_api_events(PG_FUNCTION_ARGS)
{
	return list_events(fcinfo, HA_LANGUAGE_EN, false);
}

Datum
ha_api_localized_events(PG_FUNCTION_ARGS)
{
	return list_events(fcinfo, language_arg(fcinfo, 0), true);
}

/* ---- Problems ---- */

static void
put_problem(FunctionCallInfo fcinfo, const HaStatus *status, const HaProblem *problem, HaLanguage language)
{
	HaRow row = {0};

	ha_row_add_text(&row, problem->name);
	ha_row_add_text(&row, ha_members_name(status, problem->member));
	ha_row_add_text(&row, severity[problem->severity]);
	ha_row_add_text(&row, problem->reason);
	ha_row_add_text(&row, ha_problem_remedy_line(problem, language).text);
	ha_row_put(fcinfo, &row);
}

Datum
ha_api_cluster_problems(PG_FUNCTION_ARGS)
{
	HaLanguage language = language_arg(fcinfo, 0);
	HaStatus *status = palloc(sizeof(HaStatus));
	HaEventList *events = palloc(sizeof(HaEventList));
	HaDiagnosis *diagnosis = palloc(sizeof(HaDiagnosis));
	HaDiagnosisInput input = {.status = status, .log.record = events->record};

	ha_shmem_require();
	InitMaterializedSRF(fcinfo, 0);
	if (!ha_shmem_status(status) || !status->has_config)
		return (Datum) 0;
	input.log.count = ha_shmem_events(events) ? events->count : 0;
	ha_diagnose(&input, language, diagnosis);
	if (!diagnosis->ready && diagnosis->summary.code != HA_PROBLEM_MANUAL)
		put_problem(fcinfo, status, &diagnosis->summary, language);
	for (uint32 i = 0; i < diagnosis->count; i++)
		if (!diagnosis->problem[i].redundant)
			put_problem(fcinfo, status, &diagnosis->problem[i], language);
	return (Datum) 0;
}

/* ---- Readiness ---- */

Datum
ha_api_readiness(PG_FUNCTION_ARGS)
{
	HaStatus *status = palloc(sizeof(HaStatus));
	const HaSummary *candidate;
	HaReadiness readiness;
	HaId best = 0;
	HaRow row = {0};

	ha_shmem_require();
	InitMaterializedSRF(fcinfo, 0);
	if (!ha_shmem_status(status))
		return (Datum) 0;

	readiness = ha_readiness(status, &best);
	candidate = ha_status_summary(status, best);
	ha_row_add_bool(&row, readiness == HA_READINESS_READY);
	ha_row_add_text(&row, ha_members_name(status, best));
	if (candidate == NULL)
		ha_row_add_null(&row);
	else if (ha_status_is_lossless(status))
		ha_row_add_int8(&row, 0); /* whoever is elected holds every acknowledged commit */
	else
		ha_row_add_int8(&row, Max((int64) (status->pg.flush_lsn - candidate->position.lsn), 0));
	ha_row_add_text(&row, ha_readiness_text(readiness, HA_LANGUAGE_EN));
	ha_row_add_text(&row, ha_verdict_word(ha_verdict(status, (HaVerdictFacts){0}).code));
	ha_row_put(fcinfo, &row);
	return (Datum) 0;
}

Datum
ha_api_is_lossless(PG_FUNCTION_ARGS)
{
	HaStatus *status = palloc(sizeof(HaStatus));

	PG_RETURN_BOOL(ha_shmem_status(status) && ha_status_is_lossless(status));
}

/* ---- This server's fence ---- */

Datum
ha_api_fence(PG_FUNCTION_ARGS)
{
	HaStatus *status = palloc(sizeof(HaStatus));
	HaGateView view;
	HaVerdictOfGate verdict;
	int64 left_us;
	bool known;
	HaRow row = {0};

	ha_shmem_require();
	InitMaterializedSRF(fcinfo, 0);
	known = ha_shmem_status(status);
	verdict = ha_gate_look(&view);
	left_us = (int64) pg_atomic_read_u64(&ha_fence_shmem->lease_until_us) - ha_clock_now().boot_us;

	ha_row_add_bool(&row, ha_preflight_member);
	ha_row_add_text(&row, known ? ha_role_name(status->role) : NULL);
	if (known)
		ha_row_add_int8(&row, (int64) status->term);
	else
		ha_row_add_null(&row);
	ha_row_add_text(&row, known ? ha_members_name(status, status->leader) : NULL);
	ha_row_add_bool(&row, !ha_preflight_member || verdict == HA_GATE_OPEN);
	if (verdict == HA_GATE_OPEN)
		ha_row_add_interval(&row, Min(left_us, INT64CONST(1000000) * 86400));
	else
		ha_row_add_null(&row);
	ha_row_add_int8(&row, (int64) pg_atomic_read_u64(&ha_fence_shmem->refused));
	ha_row_add_int8(&row, (int64) pg_atomic_read_u64(&ha_fence_shmem->unacknowledged));
	ha_row_put(fcinfo, &row);
	return (Datum) 0;
}

/* ---- The table of roles ---- */

Datum
ha_api_roles(PG_FUNCTION_ARGS)
{
	InitMaterializedSRF(fcinfo, 0);
	for (size_t i = 0; i < ha_roles_count; i++)
	{
		const HaTransition *way = &ha_roles_table[i];
		HaRow row = {0};

		ha_row_add_text(&row, ha_role_name(way->from));
		ha_row_add_text(&row, ha_trigger_name(way->trigger));
		ha_row_add_text(&row, ha_role_name(way->to));
		ha_row_add_text(&row, way->sentence);
		ha_row_put(fcinfo, &row);
	}
	return (Datum) 0;
}
