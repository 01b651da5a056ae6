/*
 * event_catalog.c: see event_catalog.h.
 */
#include <inttypes.h>
#include <stdio.h>

#include "status/pure/blocks.h"
#include "status/pure/event_catalog.h"
#include "status/pure/event_stored.h"
#include "status/pure/readiness.h"
#include "status/pure/translation.h"

/* The detail of HA_EV_ROLE is role * TRIGGERS_MAX + trigger. */
#define TRIGGERS_MAX 32
static_assert(HA_TRIGGER_COUNT <= TRIGGERS_MAX && HA_ROLE_COUNT <= HA_EVENT_DETAILS_MAX / TRIGGERS_MAX, "details fit");

static const char *
transition_text(uint32_t detail, HaLanguage language)
{
	const HaTransition *way = ha_roles_find((HaRole) (detail / TRIGGERS_MAX), (HaTrigger) (detail % TRIGGERS_MAX));

	if (way == NULL)
		return NULL;
	return language == HA_LANGUAGE_ZH ? way->sentence_zh : way->sentence;
}

static const char *
readiness_text(uint32_t detail, HaLanguage language)
{
	return detail < HA_READINESS_COUNT ? ha_readiness_text((HaReadiness) detail, language) : NULL;
}

static const char *
stall_text(uint32_t detail, HaLanguage language)
{
	static const char *const text[][HA_LANGUAGE_COUNT] = {
		{"WAL cannot be written", "无法写入 WAL"},
		{"the postmaster is suspended", "postmaster 进程被挂起"},
		{"the server log cannot be written", "无法写入日志"},
		{"a volume with data files does not answer", "数据文件所在的卷无响应"},
	};

	return detail >= HA_STALL_WAL && detail <= HA_STALL_DATA ? text[detail - HA_STALL_WAL][language] :
															   ha_block_text(detail, language);
}

static const char *
kept_text(uint32_t detail, HaLanguage language)
{
	static const char *const text[][HA_LANGUAGE_COUNT] = {
		{"there was not enough disk space to save a copy", "空间不足，未能保留"},
		{"a copy was saved in lost/$6 of the state directory", "已保留在状态目录的 lost/%6"},
		{"a copy was saved in %6", "已保留在 %6"},
	};

	return detail <= HA_WAL_KEPT_AT_PATH ? text[detail][language] : NULL;
}

static const HaEventType types[HA_EV_COUNT] = {{.name = "UNKNOWN",
												.kind = HA_EVENT_KIND_MAX,
												.severity = HA_SEVERITY_WARNING},
#define HA_EV_ROW(code, its_kind, level, text, ...) \
	{.name = #code, .kind = (its_kind), .severity = HA_SEVERITY_##level, .english = (text), .chinese = __VA_ARGS__},
											   HA_EVENT_LIST(HA_EV_ROW)
#undef HA_EV_ROW
};

const HaEventType *
ha_event_type(uint32_t code)
{
	return &types[code < HA_EV_COUNT ? code : HA_EV_UNKNOWN];
}

/* ---- Patterns ---- */

/* Returns NULL for a detail that has no text. */
static const char *
detail_text(const HaEventType *type, uint32_t detail, HaLanguage language)
{
	return type->detail != NULL ? type->detail(detail, language) : "";
}

/* Copies a text of the type, with the detail in place of %d, and without the bar. */
static bool
resolve(const char *from, const char *inserted, bool brief, HaEventText *pattern)
{
	size_t used = 0;

	if (from == NULL || inserted == NULL)
		return false;
	for (size_t room = sizeof(pattern->text) - strlen(inserted) - 1;
		 *from != '\0' && !(brief && *from == '|') && used < room; from++)
	{
		if (from[0] == '%' && from[1] == 'd')
		{
			used += (size_t) snprintf(pattern->text + used, sizeof(pattern->text) - used, "%s", inserted);
			from++;
		}
		else if (*from != '|')
			pattern->text[used++] = *from;
	}
	pattern->text[used] = '\0';
	return true;
}

bool
ha_event_stored_pattern(uint32_t code, uint32_t detail, HaEventText *pattern)
{
	const HaEventType *type = ha_event_type(code);

	return resolve(type->stored != NULL ? type->stored : type->english,
				   ha_event_stored_detail(detail_text(type, detail, HA_LANGUAGE_EN)), false, pattern);
}

void
ha_pattern_expand(HaText *text, const char *pattern, const char *const *args)
{
	while (*pattern != '\0')
	{
		int position = ha_pattern_arg(pattern);
		size_t length = position != 0 ? 2 : 1 + strcspn(pattern + 1, "%#$");

		if (position == 0)
			ha_text_format(text, "%.*s", (int) length, pattern);
		else if (args[position - 1] != NULL)
			ha_text_add(text, args[position - 1]);
		pattern += length;
	}
}

/* ---- Making ---- */

HaEventRecord
ha_event_make(HaEventCode code, uint32_t detail, const char *const *args)
{
	HaEventRecord record = {.kind = types[code].kind, .severity = types[code].severity, .code = code, .detail = detail};
	HaEventText pattern = {""};
	char text[HA_EVENT_TEXT_SIZE] = "";
	size_t used = 0;

	(void) ha_event_stored_pattern(code, detail, &pattern);
	for (const char *at = pattern.text; *at != '\0' && used < sizeof(text) - 1; at++)
	{
		int position = ha_pattern_arg(at);

		if (position == 0)
		{
			text[used++] = *at;
			continue;
		}
		snprintf(text + used, sizeof(text) - used, "%s", args[position - 1] != NULL ? args[position - 1] : "");
		record.arg[position - 1] = (HaEventArg){(uint8_t) used, (uint8_t) strlen(text + used)};
		used += record.arg[position - 1].length;
		at++;
	}
	ha_event_set_text(&record, text);
	return record;
}

const char *
ha_arg_int(HaArgBuffer text, int64_t number)
{
	snprintf(text, HA_ARG_SIZE, "%" PRId64, number);
	return text;
}

const char *
ha_arg_lsn(HaArgBuffer text, HaLsn lsn)
{
	snprintf(text, HA_ARG_SIZE, "%" PRIX32 "/%" PRIX32, (uint32_t) (lsn >> 32), (uint32_t) lsn);
	return text;
}

const char *
ha_arg_bytes(HaArgBuffer text, int64_t bytes)
{
	static const char *const units[] = {"B", "kB", "MB", "GB", "TB"};
	size_t unit = 0;

	for (; bytes >= INT64_C(10) * 1024 && unit + 1 < sizeof(units) / sizeof(units[0]); unit++)
		bytes /= 1024;
	snprintf(text, HA_ARG_SIZE, "%" PRId64 " %s", bytes, units[unit]);
	return text;
}

static HaEventCode
code_of_note(HaNoteKind kind)
{
#define HA_NOTE_CODE(kind, name) HA_EV_##kind,
	static const HaEventCode codes[] = {HA_NOTE_LIST(HA_NOTE_CODE)};
#undef HA_NOTE_CODE

	return (unsigned) kind < HA_NOTE_COUNT ? codes[kind] : HA_EV_UNKNOWN;
}

HaEventRecord
ha_event_of_note(const HaNote *note, const char *member_name)
{
	char member[HA_NAME_SIZE + 2];
	uint32_t detail = note->kind == HA_NOTE_ROLE ? HA_EVENT_DETAILS_MAX : 0;
	HaEventCode code = code_of_note(note->kind);
	HaEventRecord record;

	for (const HaTransition *way = ha_roles_table; way < ha_roles_table + ha_roles_count; way++)
		if (way->sentence == note->sentence)
			detail = way->from * TRIGGERS_MAX + way->trigger;
	if (member_name != NULL)
		snprintf(member, sizeof(member), "\"%s\"", member_name);
	else
		ha_arg_int(member, note->member);
	if (code == HA_EV_FAILOVER_BLOCKED && note->value == 0) /* no commit is known to be missing */
		code = HA_EV_FAILOVER_IN_DOUBT;
	record = HA_EVENT_WITH(detail, code, member, HA_ARG_INT(note->term), HA_ARG_LSN(note->lsn), HA_ARG_INT(note->value),
						   HA_ARG_BYTES(note->value), note->sentence);
	if (record.code == HA_EV_UNKNOWN)
		ha_event_set_text(&record, "unknown note");
	else if (detail == HA_EVENT_DETAILS_MAX && note->sentence != NULL)
		ha_event_set_text(&record, note->sentence);
	record.term = note->term < HA_TERM_MAX ? note->term : 0;
	record.member = note->member <= HA_ID_MAX ? note->member : 0;
	record.lsn = note->lsn;
	record.value = note->value;
	return record;
}

HaSeverity
ha_note_severity(HaNoteKind kind)
{
	return types[code_of_note(kind)].severity;
}

void
ha_note_text(const HaNote *note, const char *member_name, char *text, size_t size)
{
	snprintf(text, size, "%s", ha_event_of_note(note, member_name).text);
}

HaEventRecord
ha_event_of_request(const HaRequest *request, const char *member_name)
{
	static const HaEventCode codes[] = {
		[HA_REQUEST_ADD_MEMBER] = HA_EV_ASK_ADD,		[HA_REQUEST_DROP_MEMBER] = HA_EV_ASK_DROP,
		[HA_REQUEST_SET_PRIORITY] = HA_EV_ASK_PRIORITY, [HA_REQUEST_SET_ADDRESS] = HA_EV_ASK_ADDRESS,
		[HA_REQUEST_SET_SYNC] = HA_EV_ASK_SYNC,			[HA_REQUEST_SET_TAGS] = HA_EV_ASK_TAGS,
		[HA_REQUEST_SET_VOTE] = HA_EV_ASK_VOTE,			[HA_REQUEST_PAUSE] = HA_EV_ASK_PAUSE,
		[HA_REQUEST_RESUME] = HA_EV_ASK_RESUME,			[HA_REQUEST_TRANSFER] = HA_EV_ASK_SWITCHOVER,
		[HA_REQUEST_FORCE] = HA_EV_ASK_FORCE,			[HA_REQUEST_KILL] = HA_EV_ASK_DRILL,
		[HA_REQUEST_FREEZE] = HA_EV_ASK_DRILL,			[HA_REQUEST_PARTITION] = HA_EV_ASK_DRILL,
		[HA_REQUEST_RESTART] = HA_EV_ASK_RESTART,		[HA_REQUEST_RESTART_CLOSED] = HA_EV_ASK_RESTART,
		[HA_REQUEST_CLONE] = HA_EV_ASK_CLONE,			[HA_REQUEST_GO_BACK] = HA_EV_ASK_GO_BACK,
	};
	HaEventCode code = (size_t) request->kind < sizeof(codes) / sizeof(codes[0]) ? codes[request->kind] : HA_EV_UNKNOWN;

	if (code == HA_EV_ASK_VOTE && (request->member.flags & HA_MEMBER_NO_VOTE))
		code = HA_EV_ASK_NO_VOTE;
	if (code == HA_EV_ASK_SYNC && request->is_auto)
		code = HA_EV_ASK_SYNC_AUTO;
	if (code == HA_EV_ASK_SWITCHOVER && member_name[0] == '\0')
		code = HA_EV_ASK_SWITCHOVER_ANY;
	return HA_EVENT(code != HA_EV_UNKNOWN ? code : HA_EV_ASK_UNKNOWN, request->asker, member_name,
					HA_ARG_INT(request->member.priority), HA_ARG_INT(request->k_wanted), HA_ARG_INT(request->k_min));
}

/* ---- Reading ---- */

HaEventText
ha_event_arg(const HaEventRecord *record, int position)
{
	HaEventText value = {""};

	memcpy(value.text, record->text + record->arg[position - 1].start, record->arg[position - 1].length);
	return value;
}

bool
ha_event_arg_is(const HaEventRecord *record, int position, const char *value)
{
	HaEventArg arg = record->arg[position - 1];

	return strlen(value) == arg.length && memcmp(record->text + arg.start, value, arg.length) == 0;
}

uint64_t
ha_event_number(const HaEventRecord *record, int position)
{
	const char *digit = record->text + record->arg[position - 1].start;
	uint64_t number = 0;

	for (int i = 0; i < record->arg[position - 1].length && digit[i] >= '0' && digit[i] <= '9'; i++)
		number = number * 10 + (uint64_t) (digit[i] - '0');
	return number;
}

/* A rejoin cuts its reason at this length, so that the end of its event's text fits. */
#define CUT_LENGTH_MIN 160

/* Only an argument that is free text can be a message of ours. A hook's output is the user's own text. */
static HaEventText
translated_arg(const HaEventRecord *record, int position, HaLanguage language)
{
	const char *english = ha_event_type(record->code)->english;
	const char placeholder[] = {'%', (char) ('0' + position), '\0'};
	const char *found = english != NULL ? strstr(english, placeholder) : NULL;
	HaEventArg arg = record->arg[position - 1];
	HaEventText value = ha_event_arg(record, position);
	HaEventText translated;
	HaText text = ha_text(translated.text, sizeof(translated.text));

	if (language == HA_LANGUAGE_EN || found == NULL || found[2] == '"' || record->kind == HA_EVENT_KIND_HOOK)
		return value;
	ha_translate(&text, value.text, language,
				 arg.length >= CUT_LENGTH_MIN || arg.start + arg.length == HA_EVENT_TEXT_SIZE - 1);
	return translated;
}

static HaEventText
format(const HaEventRecord *record, HaLanguage language, bool brief)
{
	const HaEventType *type = ha_event_type(record->code);
	bool chinese = language == HA_LANGUAGE_ZH;
	HaEventText message;
	HaEventText pattern;
	HaEventText value[HA_EVENT_ARGS_MAX];
	const char *args[HA_EVENT_ARGS_MAX];
	HaText text = ha_text(message.text, sizeof(message.text));

	for (int i = 0; i < HA_EVENT_ARGS_MAX; i++)
	{
		value[i] = translated_arg(record, i + 1, language);
		args[i] = value[i].text;
	}
	if (resolve(chinese ? type->chinese : type->english, detail_text(type, record->detail, language), brief, &pattern))
		ha_pattern_expand(&text, pattern.text, args);
	else if (brief && record->kind == HA_EVENT_KIND_HOOK) /* nobody knows where its output begins */
		ha_text_add(&text, chinese ? "见 haops.events" : "see haops.events");
	else
		ha_text_format(&text, "%s%s", chinese ? "日志原文：" : "", record->text);
	return message;
}

bool
ha_event_ends(const HaEventRecord *end, const HaEventRecord *beginning)
{
	const HaEventType *type = ha_event_type(beginning->code);

	if (!type->of_disk)
		return type->ended_by != HA_EV_UNKNOWN && type->ended_by == end->code;
	return ha_event_type(end->code)->of_disk && end->severity == HA_SEVERITY_INFO &&
		beginning->severity != HA_SEVERITY_INFO && ha_event_arg_is(end, 1, ha_event_arg(beginning, 1).text);
}

HaEventText
ha_event_message(const HaEventRecord *record, HaLanguage language)
{
	return format(record, language, false);
}

HaEventText
ha_event_brief(const HaEventRecord *record, HaLanguage language)
{
	return format(record, language, true);
}
