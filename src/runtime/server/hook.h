/*
 * hook.h: the one way to use a hook of PostgreSQL.
 *
 * Another library can be loaded at any moment, also while a query is analyzed, and puts its own function in front of
 * ours. To restore an earlier value would remove that function, and to install ours again would make the two call each
 * other. So a function is installed once for a process and stays. It passes every call on to the previous function,
 * and a flag of its file decides whether it does anything else. `make tidy` rejects other assignments to a hook.
 */
#ifndef HA_RUNTIME_SERVER_HOOK_H
#define HA_RUNTIME_SERVER_HOOK_H

/* Only the first call has an effect, so a hook that few processes need can be installed where it is first used. */
#define HA_HOOK_INSTALL(hook, function, previous) \
	do \
	{ \
		static bool installed = false; \
\
		if (!installed) \
		{ \
			installed = true; \
			(previous) = (hook); \
			(hook) = (function); \
		} \
	} while (0)

#endif
