/*
 * confirm.c: see confirm.h.
 */
#include "operate/confirm.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

bool
ha_confirm_loss(const char *cluster, const char *accepted, HaFault *fault)
{
	char typed[128] = "";

	if (accepted != NULL)
		snprintf(typed, sizeof(typed), "%s", accepted);
	else if (!isatty(STDIN_FILENO))
		return ha_fault(fault, "specify --yes-i-accept-loss with the cluster's name",
						"cannot ask for confirmation: standard input is not a terminal");
	else
	{
		printf("Type the cluster's name to continue: ");
		fflush(stdout);
		if (fgets(typed, sizeof(typed), stdin) == NULL)
			typed[0] = '\0';
		typed[strcspn(typed, "\n")] = '\0';
	}
	if (strcmp(typed, cluster) == 0)
		return true;
	return ha_fault(fault, "enter the value of cluster_name or, if that is empty, this member's name",
					"the confirmation does not match the name of this cluster: nothing was changed");
}

bool
ha_confirm_offer(const char *question)
{
	char typed[16] = "";

	if (!isatty(STDIN_FILENO) || !isatty(STDOUT_FILENO))
		return false;
	printf("%s [y/N] ", question);
	fflush(stdout);
	return fgets(typed, sizeof(typed), stdin) != NULL && (typed[0] == 'y' || typed[0] == 'Y');
}
