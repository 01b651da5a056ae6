/*
 * variants.h: records all variants of a statement (activity/pure/variant.h) under one query id.
 *
 * That is the id of a real variant, so that pg_stat_statements and haops.explain() know it. The stored texts say which
 * one was chosen, so it stays the same after a restart, and on the next leader.
 */
#ifndef HA_INSPECT_SERVER_HISTORY_VARIANTS_H
#define HA_INSPECT_SERVER_HISTORY_VARIANTS_H

#include "runtime/server/compat.h"

/* This function returns the id for the history. It is the query id itself until ha_variants_learn() has seen that. */
extern int64 ha_variants_id(int64 query_id);

/*
 * A statement gets its query id only after its parser has got the locks. Until then it is known by its text, unless
 * several statements have that one, as those of tenants' schemas do. This function returns 0 if it is not known.
 */
extern int64 ha_variants_id_of_session(const PgBackendStatus *session);

/* The text is that of pg_stat_statements. This function returns the hash that is stored with it. */
extern int64 ha_variants_learn(int64 query_id, Oid database, const char *text);
extern void ha_variants_learn_text(int64 query_id, Oid database, const char *text);

#endif
