/*
 * translation_doctor.c: the Chinese for the output of the commands status, doctor and events.
 */
#include "status/pure/translation.h"

const HaTranslation ha_translations_doctor[] = {
	{NULL, NULL},
};
