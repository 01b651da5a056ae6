/*
 * glossary.h: translates the fixed values of haops.cluster, haops.readiness, haops.fence and haops.events.
 */
#ifndef HA_STATUS_PURE_GLOSSARY_H
#define HA_STATUS_PURE_GLOSSARY_H

#include "common/pure/text.h"

/* Anything else is returned as it is. */
extern const char *ha_glossary_translate(const char *value, HaLanguage language);

#endif
