/*
 * translation_system.c: the Chinese for common errors of the operating system, libpq and OpenSSL.
 */
#include "status/pure/translation.h"

const HaTranslation ha_translations_system[] = {
	{NULL, NULL},
};
