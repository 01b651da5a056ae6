/*
 * template.h: texts in which {name} is replaced by a label's value and {value} by the measured value; {{ and }} are
 * braces.
 *
 * Pure. Values come from outside and are escaped. A name that is no label is left as it is.
 */
#ifndef HA_ALERTS_PURE_TEMPLATE_H
#define HA_ALERTS_PURE_TEMPLATE_H

#include "notify/pure/alert.h"
#include "common/pure/text.h"

extern void
ha_template_expand(HaText *out, const char *pattern, const HaLabelText *labels, uint32_t count, const char *value);

/* The error in the pattern, a constant; NULL = none. */
extern const char *ha_template_check(const char *pattern);

#endif
