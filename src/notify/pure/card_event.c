/*
 * card_event.c: the words and the card of an event of the cluster (see card.h).
 */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "notify/pure/alert.h"
#include "notify/pure/amount.h"
#include "notify/pure/card.h"
#include "status/pure/members.h"
#include "status/pure/readiness.h"

#define LATE_US (INT64_C(60) * 1000 * 1000)
#define STATUS "pg_haops status"

/*
 * Placeholders: %o the member where it happened, %m the member that it is about, %p the previous leader, %n what the
 * cluster lacks without the member that is away, %z that failover is paused, if it is, %a who does not answer,
 * %b the record's value as a size, %c the number of discarded commits.
 */
typedef struct Words
{
	const char *title[2];
	const char *sentence[2];
	const char *command;
} Words;

static const Words words[HA_CLUSTER_EVENT_COUNT] = {
	[HA_CLUSTER_EVENT_FIRST_LEADER] = {{"%o is the leader and accepts writes", "%o 成为主库，开始接受写入"},
									   {"Clients can connect and write.", "客户端可以连接并写入。"},
									   NULL},
	[HA_CLUSTER_EVENT_FAILOVER] =
		{{"%p is down, %o took over: repair %p", "%p 已宕机，%o 已接管：请修复 %p"},
		 {"%p failed, was stopped or is unreachable. %o now accepts writes. Start %p again; it will rejoin "
		  "automatically.%n",
		  "%p 发生故障、被停止或失联。%o 已开始接受写入。请启动 %p，启动后会自动重新加入集群。%n"},
		 STATUS},
	[HA_CLUSTER_EVENT_SWITCHOVER] = {{"%p handed over to %o, as planned", "%p 已按计划切换到 %o"},
									 {"%o now accepts writes, and %p restarts as a standby.",
									  "%o 已开始接受写入，%p 将重启为备库。"},
									 NULL},
	[HA_CLUSTER_EVENT_FENCED] = {{"%o is fenced: commits are refused", "%o 已被隔离：拒绝提交"},
								 {"%o is the leader, but cannot reach a majority.%a Start the missing members, or "
								  "fix the network.",
								  "%o 是主库，但无法连接多数派成员。%a请启动失联的成员，或修复网络。"},
								 STATUS},
	[HA_CLUSTER_EVENT_UNFENCED] = {{"%o accepts writes again", "%o 已恢复写入"},
								   {"%o can reach a majority of the members again.", "%o 已与多数派成员恢复连接。"},
								   NULL},
	[HA_CLUSTER_EVENT_NO_LEADER] =
		{{"no leader: the cluster does not accept writes", "没有主库：集群暂不可写"},
		 {"%o cannot reach a leader, and no member has taken over.%a%z Run pg_haops status to see why, and whether "
		  "a manual failover is needed.",
		  "%o 无法连接主库，且没有节点接管。%a%z请执行下面的命令，查看原因以及是否需要手动切换。"},
		 STATUS},
	[HA_CLUSTER_EVENT_LEADER_BACK] = {{"leader %m is reachable again", "主库 %m 已恢复连接"},
									  {"%o receives heartbeats from %m again.", "%o 已重新收到 %m 的心跳。"},
									  NULL},
	[HA_CLUSTER_EVENT_DOWN] = {{"%m is down: repair it", "%m 已宕机：请修复"},
							   {"The cluster is running without %m, which failed, was stopped or is unreachable.%n",
								"%m 发生故障、被停止或失联，集群仍在运行。%n"},
							   STATUS},
	[HA_CLUSTER_EVENT_UP] = {{"%m is back", "%m 已恢复"}, {"%m is responding again.", "%m 已恢复应答。"}, NULL},
	[HA_CLUSTER_EVENT_REJOINED] = {{"%o is back and follows %m", "%o 已恢复，跟随 %m"},
								   {"%o is a standby of %m now.", "%o 现在是 %m 的备库。"},
								   NULL},
	[HA_CLUSTER_EVENT_LEFT] = {{"%m was removed from the cluster", "%m 已从集群移除"},
							   {"The cluster no longer waits for this member.", "集群不再等待该成员。"},
							   NULL},
	[HA_CLUSTER_EVENT_UNREADY] = {{"%o is running, but automatic failover is not possible",
								   "%o 运行中，但故障时无法自动切换"},
								  {"If %o failed now, no member would be ready to take over.",
								   "如果 %o 现在故障，没有节点能够正常接管。"},
								  STATUS},
	[HA_CLUSTER_EVENT_READY] = {{"a standby of %o is ready to take over again", "%o 的备库已恢复接管能力"},
								{"If %o failed now, another member could take over.",
								 "如果 %o 现在故障，已有节点能够接管。"},
								NULL},
	[HA_CLUSTER_EVENT_PAUSED] = {{"automatic failover is paused", "自动切换已暂停"},
								 {"Until automatic failover is resumed, no standby takes over if the leader fails.",
								  "暂停期间，主库故障时不会自动切换。"},
								 "pg_haops resume"},
	[HA_CLUSTER_EVENT_RESUMED] = {{"automatic failover is on again", "自动切换已恢复"},
								  {"The pause has ended.", "暂停已结束。"},
								  NULL},
	[HA_CLUSTER_EVENT_MUST_CLONE] = {{"%o must be cloned again", "%o 需要重新克隆"},
									 {"%o has no common history with the leader and cannot rejoin automatically.",
									  "%o 与主库没有共同的历史，无法自动重新加入。"},
									 STATUS},
	[HA_CLUSTER_EVENT_ROGUE] = {{"%o was promoted manually", "%o 被手动提升为主库"},
								{"PostgreSQL on %o was promoted without an election. The server is being stopped "
								 "and rewound.",
								 "%o 未经选举被提升为主库，正在停止并回退。"},
								NULL},
	[HA_CLUSTER_EVENT_FORCED] =
		{{"%o became the leader by a forced failover", "%o 经强制切换成为主库"},
		 {"An operator made %o the leader without an election, so commits may have been lost. If the cluster has "
		  "logical subscriptions, copy the subscribed tables again.",
		  "运维人员未经选举将 %o 强制切换为主库，可能丢失已提交的事务。如果集群有逻辑订阅，请重新同步所订阅的表。"},
		 NULL},
	[HA_CLUSTER_EVENT_DISCARDED] =
		{{"a failover discarded %c on %o", "故障切换丢弃了 %o 上的 %c"},
		 {"The new leader never received this WAL, but clients may have seen the commits succeed. Copy the saved "
		  "WAL from %o, and read it with pg_waldump.",
		  "新主库没有收到这段 WAL，而客户端可能已收到提交成功的应答。请从 %o 复制保留的 WAL，并用 pg_waldump 查看。"},
		 "pg_haops events"},
	[HA_CLUSTER_EVENT_ACTION] = {{"an operator has attended to an alert", "有人处理了告警"},
								 {"Nothing to do.", "无需处理。"},
								 NULL},
	[HA_CLUSTER_EVENT_TROUBLE] = {{"%o needs attention", "%o 需要人工处理"},
								  {"%o has a problem that it cannot fix automatically.",
								   "%o 发生了无法自行恢复的问题。"},
								  STATUS},
	[HA_CLUSTER_EVENT_HOOK_FAILED] = {{"a hook failed on %o", "%o 的钩子命令失败"},
									  {"A hook command that %o runs when its role changes did not succeed.",
									   "%o 在角色变化时执行的命令没有正常结束。"},
									  "pg_haops events"},
	[HA_CLUSTER_EVENT_DRILL] = {{"the restore drill passed", "恢复演练通过"},
								{"A backup was restored, started and checked.", "备份已成功恢复、启动并通过检查。"},
								NULL},
	[HA_CLUSTER_EVENT_FAILOVER_DRILL] = {{"the failover drill passed", "容灾演练通过"},
										 {"The drill made the leader fail. The failover succeeded, and all members "
										  "are back.",
										  "已人为制造主库故障，切换成功，所有成员均已恢复。"},
										 NULL},
};

static const Words failover_over = {{"%p was down, %o took over", "%p 曾宕机，%o 已接管"},
									{"%p had failed, was stopped or was unreachable. %o took over as the leader.",
									 "%p 曾发生故障、被停止或失联，当时由 %o 接管为主库。"},
									NULL};
static const Words failover_drilled =
	{{"drill: %p was made to fail, %o took over", "演练：已人为制造 %p 故障，%o 已接管"},
	 {"%o now accepts writes. %p will rejoin automatically. If you receive no result of the drill, check %p.",
	  "%o 已开始接受写入。%p 会自动重新加入。如果随后没有收到演练结果，请检查 %p。"},
	 STATUS};
static const Words fence_over = {{"%o refused commits for a while, and accepts writes again",
								  "%o 曾拒绝提交，现已恢复写入"},
								 {"%o could not reach a majority of the members. The event log shows for how long.",
								  "%o 当时无法连接多数派成员。持续时间见事件记录。"},
								 "pg_haops events"};
static const Words outage_over = {{"the cluster had no leader for a while; %o now accepts writes",
								   "集群曾没有主库，%o 现已接受写入"},
								  {"No member accepted writes for more than 10 s. The event log shows for how long.",
								   "集群有 10 秒以上不可写。持续时间见事件记录。"},
								  "pg_haops events"};
static const Words crashed =
	{{"%o crashed, and is the leader again", "%o 曾崩溃，现已重新担任主库"},
	 {"A process on %o, or the whole machine, failed or was killed, and all sessions were terminated. %o accepts "
	  "writes again. See its server log for the cause.",
	  "%o 的进程或主机发生故障或被终止，所有会话均已断开。%o 现已恢复写入。原因见其服务器日志。"},
	 NULL};
static const Words still_stuck =
	{{"%o is the leader again, but may still be stuck", "%o 重新担任主库，但可能仍然卡住"},
	 {"No other member took over. Try a write; if it hangs, repair the machine of %o, or switch over to another "
	  "member. No notification is sent when writes work again.",
	  "没有其他节点接管。请尝试写入；如果卡住，请修复 %o 的主机，或切换到其他节点。写入恢复时不会再发送通知。"},
	 "pg_haops events"};
static const Words stalled =
	{{"no writes: the new leader lacks a synchronous standby", "集群暂不可写：新主库缺少同步备库"},
	 {"A leader was elected, but too few standbys follow it.%a Start the standbys, or lower N with pg_haops sync K "
	  "--at-least N.",
	  "已选出新主库，但跟随新主库的备库不足。%a请启动备库，或用 pg_haops sync K --at-least N 调低 N。"},
	 STATUS};
static const Words cut_off =
	{{"no leader is reachable from %o: writes may have stopped", "%o 联系不上主库：写入可能已中断"},
	 {"%o reaches neither a leader nor a majority.%a%z If these members are down, the cluster accepts no writes. If "
	  "only the network of %o has failed, they continue without it. Run pg_haops status on one of them.",
	  "%o 既联系不上主库，也联系不上多数派。%a%z如果这些成员已宕机，则集群不可写；如果只是 %o "
	  "的网络故障，它们会照常工作。请在其中一个成员上执行下面的命令。"},
	 STATUS};
static const Words failover_blocked =
	{{"no leader: a failover would lose commits of %m", "没有主库：切换会丢失 %m 的提交"},
	 {"The cluster does not accept writes because %o lacks commits of the last leader. Start %m to lose no data, "
	  "or run pg_haops failover --force on %o, which loses at least %b of WAL.",
	  "集群暂不可写：%o 缺少上一任主库的提交。请启动 %m（不丢失数据），"
	  "或在 %o 上运行 pg_haops failover --force（至少丢失 %b 的 WAL）。"},
	 STATUS};
static const Words failover_in_doubt =
	{{"no leader: the cluster is waiting for %m", "没有主库：集群正在等待 %m"},
	 {"The cluster does not accept writes: the other members were stopped before %m, and may lack its last "
	  "commits. Start %m to lose no data. If %m is permanently lost, run pg_haops failover --force on %o.",
	  "集群暂不可写：其他成员先于 %m 停止，可能缺少其最后的提交。请启动 %m（不丢失数据）；如果 %m 无法恢复，请在 "
	  "%o 上运行 pg_haops failover --force。"},
	 STATUS};

/* The members that do not answer may have a leader of which this one hears nothing. */
static bool
others_may_lead(const HaClusterEvent *event, const HaCardContext *context)
{
	const HaConfig *config = context->config;

	return config != NULL && ha_quorum(config, event->unheard, config->voters);
}

static const Words *
words_of(const HaClusterEvent *event, const HaCardContext *context)
{
	if (event->record->kind == HA_NOTE_FAILOVER_BLOCKED)
		return event->record->code == HA_EV_FAILOVER_IN_DOUBT ? &failover_in_doubt : &failover_blocked;
	if (event->drilled)
		return &failover_drilled;
	if (event->over && event->kind == HA_CLUSTER_EVENT_FAILOVER)
		return &failover_over;
	if (event->over && event->kind == HA_CLUSTER_EVENT_UNFENCED)
		return &fence_over;
	if (event->over && event->kind == HA_CLUSTER_EVENT_FIRST_LEADER)
		return &outage_over;
	if (!event->mended && event->kind == HA_CLUSTER_EVENT_FIRST_LEADER)
		return event->severity == HA_SEVERITY_CRITICAL ? &still_stuck : &crashed;
	if (event->kind == HA_CLUSTER_EVENT_NO_LEADER && event->stalls)
		return &stalled;
	if (event->kind == HA_CLUSTER_EVENT_NO_LEADER && others_may_lead(event, context))
		return &cut_off;
	return &words[event->kind];
}

static Words
own_words_of(const HaClusterEvent *event, const HaCardContext *context)
{
	const HaEventType *type = ha_event_type(event->rows.code != 0 ? event->rows.code : event->record->code);
	Words own = *words_of(event, context);

	if (type->title[0] != NULL)
		memcpy(own.title, type->title, sizeof(own.title));
	if (type->advice[0] != NULL)
		memcpy(own.sentence, type->advice, sizeof(own.sentence));
	return own;
}

static const struct
{
	const char *needed;
	const char *stalls;
	const char *paused;
	const char *time;
	const char *late;
	const char *note;
	const char *lasted;
	const char *since_alarm;
} labels[2] = {
	{" Until this member is back, another failure would not trigger a failover.",
	 " Commits are waiting because too few synchronous standbys remain. Start the member, or lower N with pg_haops "
	 "sync K --at-least N.",
	 " Automatic failover is paused: start the leader again.", "Time", " (delivered late, at %s)",
	 "event %s, sent by %s", " The problem lasted %s.", " The problem was reported %s ago."},
	{"该成员恢复之前，再次发生故障将无法自动切换。",
	 "同步备库不足，提交正在等待。请启动该成员，或用 pg_haops sync K --at-least N 调低 N。",
	 "自动切换已暂停：请重新启动主库。", "时间", "（延迟至 %s 送达）", "事件 %s，由 %s 发送", "此次异常持续了 %s。",
	 "告警发出于 %s前。"},
};

/* A server without a cluster has no terms, and the name of its machine in the place of the cluster's. */
static bool
is_alone(const HaClusterEvent *event, const HaCardContext *context)
{
	return context->config == NULL && event->record->term == 0 && context->cluster[0] != '\0';
}

/* A member without a known name is called by its number. */
static void
label_member(const HaCardContext *context, HaId id, char name[64])
{
	bool known = context->config != NULL && ha_config_member(context->config, id) != NULL;

	if (context->language == HA_LANGUAGE_ZH && id != 0 && !known)
		snprintf(name, 64, "成员 %" PRIu32, id);
	else
		ha_members_label(context->config, id, name, 64);
}

/* The configuration does not know one that has left. */
static void
name_member(const HaClusterEvent *event, const HaCardContext *context, HaId id, char name[64])
{
	if (id == ha_cluster_event_about(event) && event->name[0] != '\0')
		snprintf(name, 64, "%s", event->name);
	else if (is_alone(event, context))
		snprintf(name, 64, "%s", context->cluster);
	else
		label_member(context, id, name);
}

static void
add_unheard(HaText *text, const HaClusterEvent *event, const HaCardContext *context)
{
	bool chinese = context->language == HA_LANGUAGE_ZH;

	for (HaSet s = event->unheard; s != 0; s &= s - 1)
	{
		char name[64];

		name_member(event, context, ha_set_first(s), name);
		ha_text_add(text, s == event->unheard ? (chinese ? "无应答：" : " No answer from ") : chinese ? "、" : ", ");
		ha_text_add_foreign(text, name, strlen(name));
		ha_text_add(text, (s & (s - 1)) != 0 ? "" : chinese ? "。" : ".");
	}
}

static void
add_commits(HaText *text, long commits, HaLanguage language)
{
	if (commits <= 0)
		ha_text_add(text, language == HA_LANGUAGE_ZH ? "WAL，提交数量未知" : "an unknown number of commits");
	else if (language == HA_LANGUAGE_ZH)
		ha_text_format(text, "%ld 个提交", commits);
	else
		ha_text_format(text, "%ld commit%s", commits, commits == 1 ? "" : "s");
}

static void
expand(char *bytes, size_t size, const char *pattern, const HaClusterEvent *event, const HaCardContext *context)
{
	HaText text = ha_text(bytes, size);

	for (const char *mark; (mark = strchr(pattern, '%')) != NULL; pattern = mark + 2)
	{
		char name[64];

		assert(mark[1] != '\0' && strchr("ompnzabc", mark[1]) != NULL);
		ha_text_add_foreign(&text, pattern, (size_t) (mark - pattern));
		name_member(event, context,
					mark[1] == 'o'	   ? event->record->key.origin :
						mark[1] == 'm' ? event->record->member :
										 event->previous,
					name);
		if (mark[1] == 'a')
			add_unheard(&text, event, context);
		else if (mark[1] == 'b')
			ha_amount_add(&text, (double) event->record->value, HA_UNIT_BYTES, context->language);
		else if (mark[1] == 'c')
			add_commits(&text, ha_cluster_event_discarded_commits(event->record), context->language);
		else if (mark[1] == 'z')
			ha_text_add(&text,
						context->config != NULL && context->config->paused ? labels[context->language].paused : "");
		else if (mark[1] != 'n')
			ha_text_add_foreign(&text, name, strlen(name));
		else if (event->stalls)
			ha_text_add(&text, labels[context->language].stalls);
		else if (context->config != NULL && ha_cluster_event_needs(context->config, ha_cluster_event_about(event)))
			ha_text_add(&text, labels[context->language].needed);
	}
	ha_text_add(&text, pattern);
}

/* Adds the event's own text where the sentence does not contain it; not a hook's output, which may have a secret. */
static void
write_detail(char *detail, size_t size, const HaClusterEvent *event, HaLanguage language)
{
	HaText text = ha_text(detail, size);
	const HaEventRecord *record = event->record;
	HaEventText message = event->kind == HA_CLUSTER_EVENT_HOOK_FAILED ? ha_event_brief(record, language) :
																		ha_event_message(record, language);

	if (event->rows.code != 0)
	{
		HaEventText rows = ha_event_message(&event->rows, language);

		ha_text_add_foreign(&text, rows.text, strlen(rows.text));
		ha_text_add(&text, language == HA_LANGUAGE_ZH ? "。" : ". ");
	}
	if (record->code == HA_EV_NOT_READY)
		ha_text_add(&text, ha_readiness_text((HaReadiness) record->detail, language));
	else if (event->kind == HA_CLUSTER_EVENT_UNREADY || event->kind >= HA_CLUSTER_EVENT_TROUBLE ||
			 event->kind == HA_CLUSTER_EVENT_MUST_CLONE || event->kind == HA_CLUSTER_EVENT_DISCARDED ||
			 (record->kind == HA_EVENT_KIND_MEMBER && ha_event_type(record->code)->title[0] != NULL))
		ha_text_add_foreign(&text, message.text, strlen(message.text));
}

/* From when the trouble was noticed. The clocks of two members may differ. */
static void
add_length(HaText *text, const HaClusterEvent *event, HaLanguage language)
{
	int64_t length_us = 0;
	char bytes[64];
	HaText amount = ha_text(bytes, sizeof(bytes));

	for (uint32_t i = 0; event->mended && i < event->ended_count; i++)
		if (event->record->key.wall_us - event->ended[i].since_us > length_us)
			length_us = event->record->key.wall_us - event->ended[i].since_us;
	if (length_us < 1000000 || event->kind == HA_CLUSTER_EVENT_SWITCHOVER)
		return;
	ha_amount_add(&amount, (double) length_us / 1e6, HA_UNIT_SECONDS, language);
	/* A lost stream is reported only after a long timeout. */
	if (event->record->code == HA_EV_STANDBY_BACK || event->record->code == HA_EV_UPSTREAM_BACK)
		ha_text_format(text, labels[language].since_alarm, bytes);
	else
		ha_text_format(text, labels[language].lasted, bytes);
}

static void
add_time(HaCard *card, int64_t wall_us, const HaCardContext *context)
{
	char bytes[160];
	HaText text = ha_text(bytes, sizeof(bytes));

	ha_text_add(&text, ha_card_moment(wall_us, context->utc_offset_s).text);
	if (context->wall_us - wall_us > LATE_US)
		ha_text_format(&text, labels[card->language].late,
					   ha_card_moment(context->wall_us, context->utc_offset_s).text);
	ha_card_add_field(card, labels[card->language].time, bytes);
}

void
ha_card_make(HaCard *card, const HaClusterEvent *event, const HaCardContext *context)
{
	const HaEventKey *key = &event->record->key;
	HaNotification notification;
	char number[72], sender[64];
	HaText text;

	ha_notification_of_event(&notification, event, context);
	memset(card, 0, sizeof(*card));
	card->language = context->language;
	card->calls = event->severity == HA_SEVERITY_CRITICAL;
	ha_card_set_title(card, &notification, context->cluster, 0);
	text = ha_text(card->sentence, sizeof(card->sentence));
	/* The second line is the detail, which has its own place on a card. */
	notification.description[strcspn(notification.description, "\n")] = '\0';
	ha_text_add(&text, notification.description);
	add_length(&text, event, card->language);
	write_detail(card->detail, sizeof(card->detail), event, card->language);
	ha_card_blunt(card->detail);
	add_time(card, key->wall_us, context);
	ha_card_add_remedy(card, notification.remedy);
	snprintf(number, sizeof(number), "%" PRIu32 "/%" PRIu64 "/%" PRIu64, key->origin, key->run, key->number);
	label_member(context, context->sender, sender);
	if (is_alone(event, context))
		snprintf(sender, sizeof(sender), "%s", context->cluster);
	text = ha_text(card->note, sizeof(card->note));
	ha_text_format(&text, labels[context->language].note, number, sender);
}

/* ---- As data ---- */

static void
add_label(HaNotification *notification, const char *name, const char *value)
{
	HaNotificationLabel *label = &notification->label[notification->label_count++];

	snprintf(label->name, sizeof(label->name), "%s", name);
	snprintf(label->value, sizeof(label->value), "%s", value);
}

void
ha_notification_of_event(HaNotification *notification, const HaClusterEvent *event, const HaCardContext *context)
{
	const HaEventKey *key = &event->record->key;
	Words own = own_words_of(event, context);
	uint64_t origin = key->origin;
	char detail[sizeof(HaEventText)];
	char name[64];

	for (const char *c = context->cluster; *c != '\0'; c++) /* clusters may share a receiver */
		origin = ha_alert_id(origin, *c);
	memset(notification, 0, sizeof(*notification));
	snprintf(notification->id, sizeof(notification->id), "%016" PRIx64 "-1",
			 ha_alert_id(ha_alert_id(origin, (int64_t) key->run), (int64_t) key->number));
	notification->kind = HA_NOTIFICATION_EVENT;
	notification->severity = event->severity;
	notification->mended = event->mended;
	snprintf(notification->rule, sizeof(notification->rule), "%s", ha_cluster_event_name(event->kind));
	expand(notification->summary, sizeof(notification->summary), own.title[context->language], event, context);
	expand(notification->description, sizeof(notification->description), own.sentence[context->language], event,
		   context);
	write_detail(detail, sizeof(detail), event, context->language);
	if (detail[0] != '\0')
	{
		size_t used = strlen(notification->description);

		snprintf(notification->description + used, sizeof(notification->description) - used, "\n%s", detail);
	}
	if (own.command != NULL && !is_alone(event, context))
		snprintf(notification->remedy, sizeof(notification->remedy), "%s", own.command);
	notification->starts_us = key->wall_us;
	name_member(event, context, ha_cluster_event_about(event), name);
	add_label(notification, "node", name);
	notification->ended_count = event->ended_count;
	memcpy(notification->ended, event->ended, sizeof(notification->ended));
}
