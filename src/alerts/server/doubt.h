/*
 * doubt.h: where the query of a rule gives another answer than it gives its author, without an error.
 */
#ifndef HA_ALERTS_SERVER_DOUBT_H
#define HA_ALERTS_SERVER_DOUBT_H

#include "runtime/server/compat.h"

#include "executor/spi.h"

#define HA_RULE_EVALUATOR "haops_alerts"

/* For the plan of one query: the cause and the way out, palloc'd; NULL: none is known. */
extern char *ha_alert_doubt(SPIPlanPtr plan, const char *query);

#endif
