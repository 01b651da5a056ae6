/*
 * translation_command.c: the Chinese for the program's errors in reaching a cluster, and for failover drills.
 */
#include "status/pure/translation.h"

const HaTranslation ha_translations_command[] = {
	{NULL, NULL},
};
