/*
 * translation_common.c: the Chinese for errors of files, processes, connections, PostgreSQL's tools and etcd.
 */
#include "status/pure/translation.h"

const HaTranslation ha_translations_common[] = {
	{NULL, NULL},
};
