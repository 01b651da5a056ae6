/*
 * words.h: a column of type text[] of a row that SPI returned.
 */
#ifndef HA_RUNTIME_SERVER_WORDS_H
#define HA_RUNTIME_SERVER_WORDS_H

#include "runtime/server/compat.h"

#include "access/htup.h"
#include "access/tupdesc.h"

typedef struct HaWords
{
	int count;
	char **word; /* no NULL among them: such an element is an empty text */
} HaWords;

/* None when the column is null. All is palloc'd in the current memory context. */
extern HaWords ha_words_of(HeapTuple tuple, TupleDesc form, int column);
extern HaWords ha_words_of_array(Datum array);

/*
 * Cuts the text in place to `size` bytes with the closing zero, between characters. Invalid bytes become "?": names of
 * databases and roles are in the encoding of whoever has made them.
 */
extern char *ha_words_cut(char *text, size_t size);

/* The same as a copy; the text, which may be long, is freed. */
extern char *ha_words_clip(char *text, size_t size);

#endif
