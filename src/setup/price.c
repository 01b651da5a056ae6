/*
 * price.c: see price.h.
 */
#include "setup/price.h"

#include <poll.h>

#include "common/clock.h"
#include "common/socket.h"
#include "status/command_output.h"

#define CONNECT_MS 1000

/* From here on the link, and no longer the disk, limits what one connection can commit. */
#define SLOW_LINK_US HA_US_PER_MS

static void
tell_link(const char *standby, const char *other_end, HaUs round_trip_us)
{
	if (round_trip_us == 0)
		return;
	ha_command_say("a commit that waits for %s takes %.1f ms longer for the round trip to %s, plus one flush", standby,
				   (double) round_trip_us / HA_US_PER_MS, other_end);
	if (round_trip_us >= SLOW_LINK_US)
		ha_command_say("one connection can then commit at most %.0f times a second",
					   (double) HA_SECOND_US / (double) round_trip_us);
}

static void
tell_choice(void)
{
	ha_command_say("to commit without waiting, at the risk of losing the last commits in a failover, run pg_haops "
				   "sync 0");
}

/* The result is 0 if the machine does not answer. */
static HaUs
connect_us(const char *host, uint16_t port)
{
	HaUs before_us = ha_clock_boot_us();
	HaUs taken_us = 0;
	HaSocketAddress address;
	int fd;

	if (!ha_socket_address(host, port, &address))
		return 0;
	fd = ha_socket_connect(&address);
	if (fd < 0)
		return 0;
	if (poll(&(struct pollfd){fd, POLLOUT, 0}, 1, CONNECT_MS) > 0)
		taken_us = ha_clock_boot_us() - before_us + 1;
	ha_socket_close(fd);
	return taken_us;
}

void
ha_price_tell_create(const HaStandbys *standbys, uint16_t sql_port)
{
	ha_command_say("once a standby has joined, each commit waits for it (sync auto), so a failover loses none");
	ha_command_say(HA_PRICE_EXCEPTION);
	for (int i = 0; i < standbys->count; i++)
		tell_link("a standby", standbys->host[i], connect_us(standbys->host[i], sql_port));
	tell_choice();
}

void
ha_price_tell_no_voter(const HaConfig *config)
{
	if (config->is_auto && config->k_wanted == 0)
		ha_command_say("commits wait for no standby without a vote, so a forced failover can lose the last ones; to "
					   "make them wait, run pg_haops sync 1");
}

void
ha_price_tell_join(const HaContact *contact, const HaStatus *leader, const HaMember *member)
{
	const HaMember *other = ha_config_member(&leader->config, leader->id);

	if (!leader->config.is_auto || other == NULL)
		return;
	if ((member->flags & HA_MEMBER_NO_VOTE) != 0)
	{
		ha_price_tell_no_voter(&leader->config);
		return;
	}
	tell_link(member->name, other->name, ha_contact_round_trip_us(contact, other));
	tell_choice();
}
