/*
 * sample.c: see sample.h.
 */
#include "test/unit/support/sample.h"

#include <stdio.h>

HaUuid
sample_uuid(uint8_t byte)
{
	HaUuid uuid;

	memset(uuid.byte, byte, sizeof(uuid.byte));
	return uuid;
}

static HaMember
member(HaId id, const char *name, uint32_t flags)
{
	HaMember m = {.id = id, .flags = flags, .priority = 100, .peer_port = 7000};

	m.incarnation = sample_uuid((uint8_t) id);
	snprintf(m.name, sizeof(m.name), "%s", name);
	snprintf(m.peer_host, sizeof(m.peer_host), "10.0.0.%u", (unsigned) id);
	if (flags & HA_MEMBER_DATA)
	{
		snprintf(m.sql_host, sizeof(m.sql_host), "10.0.0.%u", (unsigned) id);
		m.sql_port = 5432;
	}
	return m;
}

void
sample_config(HaConfig *config)
{
	*config = (HaConfig){.version = {7, 3}, .leader = 1, .member_count = 3};
	config->member[0] = member(1, "n1", HA_MEMBER_DATA);
	config->member[1] = member(2, "n2", HA_MEMBER_DATA);
	config->member[2] = member(3, "w3", 0);
	config->voters = ha_set_of(1) | ha_set_of(2) | ha_set_of(3);
	config->rule = (HaSyncRule){.sync = true, .k = 1, .sync_set = ha_set_of(1) | ha_set_of(2)};
	config->k_wanted = 1;
	config->history.count = 3;
	config->history.entry[0] = (HaHistoryEntry){0, 1, 0};
	config->history.entry[1] = (HaHistoryEntry){3, 2, 0x3000060};
	config->history.entry[2] = (HaHistoryEntry){7, 3, 0x5000148};
	config->tli_max = 3;
	config->checkpoint_term = 7;
}

static void
fill_text(char *text, size_t size, char last)
{
	memset(text, 'x', size - 1);
	text[size - 2] = last;
	text[size - 1] = '\0';
}

void
sample_config_largest(HaConfig *config)
{
	sample_config(config);
	config->member_count = HA_MEMBERS_MAX;
	config->voters = 0;
	for (uint32_t i = 0; i < HA_MEMBERS_MAX; i++)
	{
		HaMember *m = &config->member[i];

		*m = member(i + 1, "x", HA_MEMBER_DATA);
		fill_text(m->name, sizeof(m->name), (char) ('a' + i));
		fill_text(m->peer_host, sizeof(m->peer_host), '1');
		fill_text(m->sql_host, sizeof(m->sql_host), '2');
		config->voters |= ha_set_of(m->id);
	}
	config->voters_previous = config->voters;
	config->history.count = HA_HISTORY_MAX;
	for (uint32_t i = 0; i < HA_HISTORY_MAX; i++)
		config->history.entry[i] = (HaHistoryEntry){i, i + 1, UINT64_C(0x1000000) * i};
	config->tli_max = HA_HISTORY_MAX;
	config->version.term = HA_HISTORY_MAX;
}

void
sample_hard(HaHard *hard)
{
	*hard = (HaHard){
		.system_id = UINT64_C(7391823456789012345),
		.id = 2,
		.run = 12,
		.term = 7,
		.voted_for = 1,
		.joined_term = 7,
		.led_term = 5,
		.election_timeout_ms = 3000,
	};
	hard->cluster = sample_uuid(0xC1);
	hard->incarnation = sample_uuid(2);
	sample_config(&hard->config);
	hard->history = hard->config.history;
}

void
sample_hard_largest(HaHard *hard)
{
	sample_hard(hard);
	sample_config_largest(&hard->config);
	hard->history = hard->config.history;
	hard->term = hard->config.version.term;
}
