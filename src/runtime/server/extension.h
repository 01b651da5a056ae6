/*
 * extension.h: calls a function of another extension by its OID.
 *
 * A name does not keep its meaning from one statement to the next: the owner of the schema in which an extension lies
 * can give that schema's name to one with functions of his own. 318_attack_races.pl does.
 */
#ifndef HA_RUNTIME_SERVER_EXTENSION_H
#define HA_RUNTIME_SERVER_EXTENSION_H

#include "runtime/server/compat.h"

#include "executor/tuptable.h"
#include "nodes/primnodes.h"

/* The function of this name and number of arguments that belongs to the extension and a superuser, or InvalidOid. */
extern Oid ha_extension_function(const char *extension, const char *name, int arguments);

/*
 * Calls one that returns rows, with the caller's rights and `argument`, a constant or NULL for none. Gives each row to
 * `each`, in a memory context that is reset afterwards.
 */
extern void ha_extension_call(Oid function, Const *argument, void (*each)(TupleTableSlot *row, void *arg), void *arg);

#endif
