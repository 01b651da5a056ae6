/*
 * translation_settings.c: the Chinese for faults in a member's configuration, and for failures of its jobs.
 */
#include "status/pure/translation.h"

const HaTranslation ha_translations_settings[] = {
	{NULL, NULL},
};
