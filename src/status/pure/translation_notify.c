/*
 * translation_notify.c: the Chinese for the reasons why a notification, a health check or the page fails.
 */
#include "status/pure/translation.h"

const HaTranslation ha_translations_notify[] = {
	{NULL, NULL},
};
