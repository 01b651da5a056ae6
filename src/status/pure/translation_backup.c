/*
 * translation_backup.c: the Chinese for the reasons why a backup, a restore drill or the archive has failed.
 */
#include "status/pure/translation.h"

const HaTranslation ha_translations_backup[] = {
	{NULL, NULL},
};
