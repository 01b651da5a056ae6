/*
 * note.c: see note.h.
 */
#include "consensus/pure/note.h"

static const char *const names[HA_NOTE_COUNT] = {
#define HA_NOTE_ROW(kind, name) name,
	HA_NOTE_LIST(HA_NOTE_ROW)
#undef HA_NOTE_ROW
};

const char *
ha_note_name(HaNoteKind kind)
{
	return (unsigned) kind < HA_NOTE_COUNT ? names[kind] : "unknown";
}
