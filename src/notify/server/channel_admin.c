/*
 * channel_admin.c: see channel_admin.h.
 */
#include "runtime/server/compat.h"

#include "notify/server/channel_admin.h"

#include "common/files.h"
#include "notify/pure/channel_admin.h"
#include "notify/server/channel_test.h"
#include "notify/server/guc_sender.h"
#include "notify/server/shmem.h"
#include "runtime/server/encoding.h"
#include "runtime/server/shmem.h"
#include "utils/builtins.h"
#include "utils/guc.h"

static char pad[HA_CHANNEL_FILE_MAX];
static bool pad_unused = false;

static char *
to_hex(const char *bytes, size_t count)
{
	char *hex = palloc0(2 * count + 1);

	hex_encode(bytes, count, hex);
	return hex;
}

static const char *
list_channels(void)
{
	HaChannelViews *views = palloc0(sizeof(HaChannelViews));
	const char *lines = "";

	ha_channel_rescan();
	if (!ha_box_read(&ha_notify_shmem->channels_box, ha_notify_shmem->channels, views, sizeof(*views)))
		ereport(ERROR, errmsg("the sender worker is not running: raise max_worker_processes, and restart the server"));
	for (const HaChannelView *channel = views->channel; channel < views->channel + views->count; channel++)
		lines = psprintf("%s%s\t%s\t%s\t%s\n", lines, channel->name,
						 channel->usable ? ha_channel_type_name(channel->type) : "-",
						 channel->usable ? ha_queue_state_name(channel->state) : "unusable", channel->answer);
	return ha_encoding_from_utf8(lines);
}

static const char *
draw_pad(void)
{
	pad_unused = pg_strong_random(pad, sizeof(pad));
	if (!pad_unused)
		ereport(ERROR, errmsg("could not generate random bytes"));
	return to_hex(pad, sizeof(pad));
}

static const char *
read_file(const char *path)
{
	size_t count;
	char *bytes = ha_files_read(path, HA_CHANNEL_FILE_MAX, &count);
	const char *reply;

	/* One that can't be read counts as empty, so that it can be replaced or removed. */
	if (bytes == NULL)
		return ha_files_exists(path) ? "+" : "";
	reply = psprintf("+%s", to_hex(bytes, count));
	explicit_bzero(bytes, count);
	free(bytes);
	return reply;
}

static void
write_file(const char *path, const char *hex)
{
	char *bytes = palloc(strlen(hex) / 2 + 1);
	size_t count = hex_decode(hex, strlen(hex), bytes);
	bool written;

	if (!pad_unused || count > sizeof(pad))
		ereport(ERROR, errcode(ERRCODE_PROTOCOL_VIOLATION),
				errmsg("invalid request to write a channel file: no one-time pad was requested, or the "
					   "file is too large"));
	pad_unused = false;
	for (size_t i = 0; i < count; i++)
		pad[i] = (char) (pad[i] ^ bytes[i]);
	written = ha_files_make_directory(ha_guc_channel_path(), 0700, HA_FAULT_IGNORED) &&
		ha_files_write(path, pad, count, 0600, HA_FAULT_IGNORED);
	explicit_bzero(pad, sizeof(pad));
	if (!written)
		ereport(ERROR, errcode_for_file_access(), errmsg("could not write file \"%s\": %m", path));
}

static const char *
serve_channel(const char *verb, const char *name, const char *data)
{
	const char *file = psprintf("%s.conf", name);
	const char *path = psprintf("%s/%s", ha_guc_channel_path(), file);

	if (strcmp(verb, "read") == 0)
		return read_file(path);
	if (strcmp(verb, "test") == 0)
	{
		const char *answer;
		bool delivered = ha_channel_test(name, HA_CHANNEL_TEST_LIMIT_US, &answer);

		return psprintf("%c%s", delivered ? '+' : '-', ha_encoding_from_utf8(answer));
	}
	if (strcmp(verb, "write") == 0)
		write_file(path, data);
	else if (strcmp(verb, "remove") != 0)
		ereport(ERROR, errcode(ERRCODE_PROTOCOL_VIOLATION), errmsg("unknown channel request"));
	else if (!ha_files_remove(ha_guc_channel_path(), file, HA_FAULT_IGNORED))
		ereport(ERROR, errcode_for_file_access(), errmsg("could not remove file \"%s\": %m", path));
	ereport(LOG, errmsg("pg_haops: channel \"%s\" was %s", name, strcmp(verb, "write") == 0 ? "installed" : "removed"));
	ha_channel_rescan();
	return "";
}

const char *
ha_channel_admin_reply(void)
{
	const char *request = GetConfigOption(HA_CHANNEL_REQUEST, true, false);
	const char *verb;
	const char *name;
	char *rest;

	if (request == NULL)
		return "";
	ha_shmem_require();
	rest = pstrdup(request);
	verb = strsep(&rest, " ");
	name = strsep(&rest, " ");
	if (strcmp(verb, "list") == 0)
		return list_channels();
	if (strcmp(verb, "pad") == 0)
		return draw_pad();
	if (rest == NULL || !ha_channel_is_name(name))
		ereport(ERROR, errcode(ERRCODE_INVALID_NAME), errmsg("invalid channel name"));
	return serve_channel(verb, name, rest);
}

const char *
ha_channel_admin_states(void)
{
	HaChannelViews *views = palloc0(sizeof(HaChannelViews));
	char *text = "";

	if (ha_shmem == NULL ||
		!ha_box_read(&ha_notify_shmem->channels_box, ha_notify_shmem->channels, views, sizeof(*views)))
		return "";
	for (const HaChannelView *channel = views->channel; channel < views->channel + views->count; channel++)
		text = psprintf("%s %s=%s", text, channel->name,
						channel->usable ? ha_queue_state_name(channel->state) : "unusable");
	return text;
}
