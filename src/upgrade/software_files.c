/*
 * software_files.c: `pg_haops upgrade --files` renews the files of a stopped member that the first 1.0 release set up.
 *
 * The postmaster runs the command at its start, and a user runs it when that has failed.
 */
#include <stdio.h>
#include <unistd.h>

#include "manager/machine.h"
#include "upgrade/legacy_files.h"
#include "upgrade/software.h"

bool
ha_upgrade_files(const HaUpgrade *upgrade, HaFault *fault)
{
	HaLocalPlaces *places = &upgrade->reach->places;
	const char *verb = "would renew";
	HaPostmaster postmaster;
	HaLocal local;
	HaHard hard;

	if (!ha_machine_become_owner(places, fault) || !ha_local_open(&local, places, fault))
		return false;
	if (!ha_legacy_files_are_old(local.config))
	{
		puts("this member's files are up to date");
		return true;
	}
	ha_pgdata_postmaster(local.data, &postmaster);
	if (postmaster.alive && postmaster.pid != getppid())
		return ha_fault(fault, "stop all members first", "the server in \"%s\" is running", local.data);
	if (!upgrade->dry_run)
	{
		if (!ha_legacy_files_renew(&local, fault))
			return false;
		verb = "renewed";
	}
	printf("%s the certificate, the passfile and the marked blocks of pg_haops 1.0\n"
		   "when all members run pg_haops " HA_VERSION ", run \"pg_haops upgrade\" to update the extension\n",
		   verb);
	if (ha_store_peek(local.state, &hard) == HA_STORE_OK && hard.config.k_min > 0)
		printf("standbys may need a new role, which the leader cannot create while it waits for them: if they do not "
			   "connect, run \"pg_haops sync %u --at-least 0\", and then \"pg_haops sync %u --at-least %u\"\n",
			   hard.config.k_wanted, hard.config.k_wanted, hard.config.k_min);
	return true;
}
