/*
 * words.c: see words.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/words.h"

#include "catalog/pg_type.h"
#include "executor/spi.h"
#include "mb/pg_wchar.h"
#include "utils/array.h"
#include "utils/builtins.h"

HaWords
ha_words_of_array(Datum array)
{
	HaWords words = {0};
	Datum *datum;
	bool *null;

	deconstruct_array(DatumGetArrayTypeP(array), TEXTOID, -1, false, TYPALIGN_INT, &datum, &null, &words.count);
	words.word = palloc(sizeof(char *) * Max(words.count, 1));
	for (int i = 0; i < words.count; i++)
		words.word[i] = null[i] ? pstrdup("") : TextDatumGetCString(datum[i]);
	return words;
}

HaWords
ha_words_of(HeapTuple tuple, TupleDesc form, int column)
{
	bool null;
	Datum array = SPI_getbinval(tuple, form, column, &null);

	return null ? (HaWords){0} : ha_words_of_array(array);
}

char *
ha_words_cut(char *text, size_t size)
{
	int length = (int) strnlen(text, size + MAX_MULTIBYTE_CHAR_LEN);

	/* First, for pg_mbcliplen() believes a last byte that announces more, and counts beyond the end. */
	for (int at = 0; (at += pg_encoding_verifymbstr(GetDatabaseEncoding(), text + at, length - at)) < length;)
		text[at] = '?';
	text[pg_mbcliplen(text, length, (int) size - 1)] = '\0';
	return text;
}

char *
ha_words_clip(char *text, size_t size)
{
	char *part = pstrdup(ha_words_cut(text, size));

	pfree(text);
	return part;
}
