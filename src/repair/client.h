/*
 * client.h: how the program lists, repairs and silences alerts, from any member or on a server without a cluster.
 *
 * It logs in to the leader, and for a repair moves on to the member that the alert is about. The server does the work
 * (server/repair.sql). Results are JSON objects, which the caller frees; NULL comes with a fault.
 */
#ifndef HA_REPAIR_CLIENT_H
#define HA_REPAIR_CLIENT_H

#include <jansson.h>

#include "operate/reach.h"
#include "pgtools/pgconn.h"

#define HA_ALERT_BROUGHT_SIZE 2048

typedef struct HaAlertClient
{
	HaReach *reach;
	const char *actor; /* Events name this person. */
	HaStatus status;
	const HaMember *member; /* It is NULL without a cluster. */
	PGconn *conn;
	char brought[HA_ALERT_BROUGHT_SIZE]; /* On a standby, this is the leader's row of the alert, as JSON. */
} HaAlertClient;

/* Without a leader this function takes any node, which can only list alerts. */
[[nodiscard]] extern bool ha_alert_client_open(HaAlertClient *client, HaFault *fault);
extern void ha_alert_client_close(HaAlertClient *client);

/* This function returns an array of the alerts that have fired, the most severe first. */
extern json_t *ha_alert_client_list(HaAlertClient *client, HaFault *fault);

/* This function returns an alert, also one that has ended. */
extern json_t *ha_alert_client_get(HaAlertClient *client, long number, HaFault *fault);

/* `comment` may be NULL. */
extern json_t *
ha_alert_client_silence(HaAlertClient *client, long number, long length_s, const char *comment, HaFault *fault);

/* This function must precede the next three. */
[[nodiscard]] extern bool ha_alert_client_move_to(HaAlertClient *client, long number, HaFault *fault);

/* The plan has plan_id, action, subject, why, risk, note and statements, in the command's language. */
extern json_t *ha_alert_client_plan(HaAlertClient *client, long number, HaFault *fault);

[[nodiscard]] extern bool
ha_alert_client_begin(HaAlertClient *client, long number, const char *plan_id, HaFault *fault);

/* This function returns the alert's last row of haops.repairs, or an empty object. */
extern json_t *ha_alert_client_progress(HaAlertClient *client, long number, HaFault *fault);

/* This function returns to the leader, which is the first to know how an alert goes on. */
[[nodiscard]] extern bool ha_alert_client_move_back(HaAlertClient *client, HaFault *fault);

/* This function returns a text of a result, or "". */
extern const char *ha_alert_client_text(const json_t *result, const char *key);

#endif
