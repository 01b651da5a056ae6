/*
 * text.c: turns a text of pg_stat_statements into a statement that can be parsed.
 *
 * pg_stat_statements replaces constants by parameters. The grammar does not allow parameters after the name of a type
 * (date $1, interval $1 day, time with time zone $1) and as the field of extract($1 FROM x). The text is split by the
 * scanner of the server; everything else stays as it is, including comments.
 */
#include "runtime/server/compat.h"

#include "inspect/server/explain/parts.h"

#include "parser/parser.h"
#include "parser/scanner.h"
#include "parser/scansup.h"

typedef struct Token
{
	int start;
	int end;
} Token;

typedef struct Tokens
{
	const char *text;
	Token *token;
	int count;
} Tokens;

static Tokens
scan(const char *text)
{
	Tokens tokens = {.text = text};
	int room = 64;
	core_yy_extra_type extra;
	core_YYSTYPE value;
	YYLTYPE location = 0;
	core_yyscan_t scanner = scanner_init(text, &extra, &ScanKeywords, ScanKeywordTokens);

	ha_scanner_be_quiet(&extra);
	tokens.token = palloc(sizeof(Token) * room);
	while (core_yylex(&value, &location, scanner) != 0)
	{
		if (tokens.count == room)
			tokens.token = repalloc(tokens.token, sizeof(Token) * (room *= 2));
		tokens.token[tokens.count].start = location;
		tokens.token[tokens.count++].end = location + (int) strlen(extra.scanbuf + location);
	}
	scanner_finish(scanner);
	return tokens;
}

/* ---- What a token is; one that lies outside of the text is nothing ---- */

static char
first_of(const Tokens *tokens, int i)
{
	return i < 0 || i >= tokens->count ? '\0' : tokens->text[tokens->token[i].start];
}

static bool
is(const Tokens *tokens, int i, const char *word)
{
	int length = (int) strlen(word);

	return i >= 0 && i < tokens->count && tokens->token[i].end - tokens->token[i].start == length &&
		pg_strncasecmp(tokens->text + tokens->token[i].start, word, length) == 0;
}

static bool
is_one_of(const Tokens *tokens, int i, const char *const *words)
{
	while (*words != NULL && !is(tokens, i, *words))
		words++;
	return *words != NULL;
}

static bool
is_parameter(const Tokens *tokens, int i)
{
	return first_of(tokens, i) == '$' && isdigit((unsigned char) tokens->text[tokens->token[i].start + 1]);
}

/* A name, quoted or not; not a keyword. */
static bool
is_name(const Tokens *tokens, int i)
{
	char first = first_of(tokens, i);
	char *word;

	if (first == '"')
		return true;
	if (first == '\0' || !(isalpha((unsigned char) first) || first == '_' || IS_HIGHBIT_SET(first)))
		return false;
	word = downcase_identifier(tokens->text + tokens->token[i].start, tokens->token[i].end - tokens->token[i].start,
							   false, false);
	return ScanKeywordLookup(word, &ScanKeywords) < 0;
}

/* ---- The name of a type before a constant ---- */

/* The one before the parenthesis that the token closes; i itself when it closes none. */
static int
before_arguments(const Tokens *tokens, int i)
{
	int open = i;

	if (!is(tokens, i, ")"))
		return i;
	while (open >= 0 && !is(tokens, open, "("))
		open = is(tokens, open - 1, ")") ? -1 : open - 1; /* those of a type are not nested */
	return open - 1;
}

/* Where the name begins that ends before the i-th token; -1 when none does. */
static int
type_start(const Tokens *tokens, int i)
{
	static const char *const keywords[] = {"interval", "timestamp", "time",		 "int",		"integer", "smallint",
										   "bigint",   "real",		"float",	 "numeric", "decimal", "dec",
										   "boolean",  "bit",		"character", "char",	"varchar", "nchar",
										   "text",	   "name",		"xml",		 "json",	"path",	   NULL};
	static const char *const varying[] = {"character", "char", "nchar", "bit", NULL};
	static const char *const clocks[] = {"timestamp", "time", NULL};
	int last = before_arguments(tokens, i - 1);

	if (is(tokens, last, "zone") && is(tokens, last - 1, "time") &&
		(is(tokens, last - 2, "with") || is(tokens, last - 2, "without")))
	{
		int clock = before_arguments(tokens, last - 3);

		return is_one_of(tokens, clock, clocks) ? clock : -1;
	}
	if (is(tokens, last, "precision"))
		return is(tokens, last - 1, "double") ? last - 1 : -1;
	if (is(tokens, last, "varying") && is_one_of(tokens, last - 1, varying))
		return is(tokens, last - 2, "national") ? last - 2 : last - 1;
	if (is_one_of(tokens, last, keywords))
		return is(tokens, last - 1, "national") ? last - 1 : last;
	if (!is_name(tokens, last))
		return -1;
	while (is(tokens, last - 1, ".") && first_of(tokens, last - 2) != '\0')
		last -= 2;
	return last;
}

char *
ha_explain_text(const char *normalized)
{
	Tokens tokens = scan(normalized);
	StringInfoData out;
	int done = 0;

	initStringInfo(&out);
	for (int i = 1; i < tokens.count; i++)
	{
		const Token *here = &tokens.token[i];
		int type = is_parameter(&tokens, i) ? type_start(&tokens, i) : -1;

		if (type >= 0 && tokens.token[type].start >= done)
		{
			const Token *first = &tokens.token[type];

			appendBinaryStringInfo(&out, normalized + done, first->start - done);
			appendBinaryStringInfo(&out, normalized + here->start, here->end - here->start);
			appendStringInfo(&out, "::%.*s", tokens.token[i - 1].end - first->start, normalized + first->start);
			done = here->end;
		}
		else if (is(&tokens, i - 1, "(") && is(&tokens, i - 2, "extract") && is_parameter(&tokens, i) &&
				 is(&tokens, i + 1, "from"))
		{
			appendBinaryStringInfo(&out, normalized + done, tokens.token[i - 2].start - done);
			appendStringInfo(&out, "pg_catalog.\"extract\"(%.*s,", here->end - here->start, normalized + here->start);
			done = tokens.token[i + 1].end;
		}
	}
	appendStringInfoString(&out, normalized + done);
	return out.data;
}

/* ---- GROUP BY ---- */

typedef struct Sharing
{
	Token *written_as; /* for each token, the piece of the text to write instead; empty: itself */
	int where;		   /* the tokens from here up to "group" are a WHERE, whose constants are its own */
	int group;
} Sharing;

/* The WHERE that belongs to the GROUP BY at this token; that token when it has none. */
static int
where_before(const Tokens *tokens, int group)
{
	for (int i = group, depth = 0; i >= 0 && (depth > 0 || !is(tokens, i, "select")); i--)
	{
		if (depth == 0 && is(tokens, i, "where"))
			return i;
		depth += is(tokens, i, ")") - is(tokens, i, "(");
	}
	return group;
}

/* The token after the item of GROUP BY that begins at i. */
static int
item_end(const Tokens *tokens, int i)
{
	static const char *const ends[] = {",",		")",   ";",		"having",	 "window", "order", "limit",	 "offset",
									   "fetch", "for", "union", "intersect", "except", "on",	"returning", NULL};

	for (int depth = 0; i < tokens->count && (depth > 0 || !is_one_of(tokens, i, ends)); i++)
		depth += is(tokens, i, "(") + is(tokens, i, "[") - is(tokens, i, ")") - is(tokens, i, "]");
	return i;
}

static bool
is_constant(const Tokens *tokens, int i)
{
	static const char *const words[] = {"true", "false", "null", NULL};
	char first = first_of(tokens, i);
	char second = first == '\0' ? '\0' : tokens->text[tokens->token[i].start + 1];

	return isdigit((unsigned char) (first == '.' ? second : first)) || first == '\'' || first == '$' ||
		(isalpha((unsigned char) first) && second == '\'') || is_one_of(tokens, i, words);
}

/* Is token b the same as a, or a parameter that may stand for it? */
static bool
is_alike(const Tokens *tokens, int a, int b)
{
	int length = tokens->token[a].end - tokens->token[a].start;

	if (is_parameter(tokens, b))
		return is_constant(tokens, a) || (is(tokens, a - 2, "extract") && is(tokens, a + 1, "from"));
	return tokens->token[b].end - tokens->token[b].start == length &&
		pg_strncasecmp(tokens->text + tokens->token[a].start, tokens->text + tokens->token[b].start, length) == 0;
}

/* Does the item, which lies before the token end, stand at b, too? With written_as, gives it the item's constants. */
static bool
repeats(const Tokens *tokens, int item, int end, int b, Token *written_as)
{
	for (int a = item; a < end; a++, b++)
	{
		int start = tokens->token[a].start;

		if (is_parameter(tokens, b) && is(tokens, a, "-") && a + 1 < end)
			a++; /* a parameter includes the sign */
		if (b >= tokens->count || !is_alike(tokens, a, b))
			return false;
		if (written_as != NULL && is_parameter(tokens, b) && written_as[b].end == 0)
			written_as[b] = (Token){start, tokens->token[a].end};
	}
	return true;
}

static void
share_constants(const Tokens *tokens, int item, int end, const Sharing *sharing)
{
	for (int at = 0; end - item > 1 + is(tokens, item, "-") && at < tokens->count; at++)
	{
		CHECK_FOR_INTERRUPTS();
		if ((at < sharing->where || at >= sharing->group) && repeats(tokens, item, end, at, NULL))
			repeats(tokens, item, end, at, sharing->written_as);
	}
}

/* Of a list of GROUP BY, and of those within it: in parentheses, ROLLUP, CUBE or GROUPING SETS. */
static void
share_list(const Tokens *tokens, int item, const Sharing *sharing)
{
	check_stack_depth();
	for (bool more = true; more;)
	{
		int end = item_end(tokens, item);
		int open = item + is(tokens, item, "rollup") + is(tokens, item, "cube") + 2 * is(tokens, item + 1, "sets");

		share_constants(tokens, item, end, sharing);
		if (is(tokens, open, "(") && is(tokens, end - 1, ")"))
			share_list(tokens, open + 1, sharing);
		more = is(tokens, end, ",");
		item = end + 1;
	}
}

char *
ha_explain_text_regrouped(const char *text)
{
	Tokens tokens = scan(text);
	Token *written_as = palloc0(sizeof(Token) * (tokens.count + 1));
	StringInfoData out;
	int done = 0;

	for (int i = 1; i < tokens.count; i++)
	{
		if (is(&tokens, i - 1, "group") && is(&tokens, i, "by"))
			share_list(&tokens, i + 1 + is(&tokens, i + 1, "distinct"),
					   &(Sharing){written_as, where_before(&tokens, i), i});
	}
	initStringInfo(&out);
	for (int i = 0; i < tokens.count; i++)
	{
		const Token *other = &written_as[i];

		if (other->end == 0)
			continue;
		appendBinaryStringInfo(&out, text + done, tokens.token[i].start - done);
		appendStringInfoChar(&out, ' '); /* or a sign would join the operator before it */
		appendBinaryStringInfo(&out, text + other->start, other->end - other->start);
		done = tokens.token[i].end;
	}
	appendStringInfoString(&out, text + done);
	return out.data;
}

RawStmt *
ha_explain_parse(const char *text)
{
	List *statements = raw_parser(text, RAW_PARSE_DEFAULT);
	RawStmt *statement;

	if (list_length(statements) != 1)
		ereport(ERROR, errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("the query text contains %d statements", list_length(statements)));
	statement = linitial_node(RawStmt, statements);
	switch (nodeTag(statement->stmt))
	{
		case T_SelectStmt:
		case T_InsertStmt:
		case T_UpdateStmt:
		case T_DeleteStmt:
		case T_MergeStmt:
			return statement;
		default:
			ereport(ERROR, errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("the statement is a utility command, which has no plan"));
	}
	return NULL; /* not reached */
}
