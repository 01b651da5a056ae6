/*
 * translation_member.c: the Chinese for the reasons why a member cannot connect, rejoin or replicate.
 */
#include "status/pure/translation.h"

const HaTranslation ha_translations_member[] = {
	{NULL, NULL},
};
