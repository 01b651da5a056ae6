/*
 * sandbox.h: what the query of an alert rule may do, beside what the role that evaluates it may.
 */
#ifndef HA_RUNTIME_SERVER_SANDBOX_H
#define HA_RUNTIME_SERVER_SANDBOX_H

#include "runtime/server/compat.h"

#include "nodes/pg_list.h"

/*
 * The GRANT statements that the role needs to read the tables that these RawStmts name, palloc'd; NULL: none.
 * PostgreSQL's own tables are left out: what of them a role may not read is secret.
 */
extern char *ha_rights_missing(const List *statements, Oid role);

/*
 * Between the two calls some functions are refused. One that takes or releases an advisory lock of the session: such a
 * lock would outlive the evaluation, and one of the caller's would be lost. And one that belongs to another role than
 * the rule's owner, unless a superuser owns it: behind a view of his, its author could catch the cancel that ends the
 * rule in time. Nor is a domain's check run that is not immutable, nor a function that acts (volatile, and wide:
 * reach.h) and stands in none of the rule's queries. Each first call needs its second one, after an error, too.
 */
extern void ha_rights_begin(Oid rule_owner, const char *query); /* NULL: any number of queries */
extern void ha_rights_end(void);

/* A worker that stays in the sandbox suspends it while another worker has its turn in the same process. */
extern void ha_rights_suspend(bool suspend);

#endif
