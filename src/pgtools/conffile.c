/*
 * conffile.c: see conffile.h.
 */
#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "pgtools/conffile.h"
#include "common/files.h"
#include "pgtools/pure/conf.h"

#define FILE_BYTES_MAX ((size_t) 4 * 1024 * 1024)

static const char mark_begin[] = HA_CONF_MARK_BEGIN;
static const char mark_end[] = HA_CONF_MARK_END;

/* The mark that is a whole line, perhaps the last one without its end; NULL when it is not there. */
static const char *
find_mark(const char *text, const char *mark)
{
	const char *at = text;

	while ((at = strstr(at, mark)) != NULL)
	{
		char next = at[strlen(mark)];

		if ((at == text || at[-1] == '\n') && (next == '\n' || next == '\0'))
			return at;
		at++;
	}
	return NULL;
}

/* The line after this one, or the end of the text. */
static const char *
next_line(const char *line)
{
	line += strcspn(line, "\n");
	return *line == '\n' ? line + 1 : line;
}

/* Copies `count` bytes to the end of what is there. */
static char *
append(char *to, const char *from, size_t count)
{
	memcpy(to, from, count);
	return to + count;
}

static char *
append_line(char *to, const char *line)
{
	to = append(to, line, strlen(line));
	*to++ = '\n';
	return to;
}

char *
ha_conffile_edit(const char *text, const char *lines, HaConfPlace place, bool *marks_bad)
{
	const char *begin = find_mark(text, mark_begin);
	const char *end = find_mark(text, mark_end);
	size_t before = begin != NULL ? (size_t) (begin - text) : strlen(text);
	const char *rest = end != NULL ? next_line(end) : text + before;
	char *edited;
	char *to;

	*marks_bad = (begin == NULL) != (end == NULL) || end < begin ||
		(begin != NULL && find_mark(begin + 1, mark_begin) != NULL) ||
		(end != NULL && find_mark(end + 1, mark_end) != NULL);
	edited = *marks_bad ? NULL : malloc(strlen(text) + strlen(lines) + sizeof(mark_begin) + sizeof(mark_end) + 2);
	if (edited == NULL)
		return NULL;
	to = edited;
	if (place == HA_CONF_END)
	{
		to = append(to, text, before);
		to = append(to, rest, strlen(rest));
		if (to > edited && to[-1] != '\n')
			*to++ = '\n';
	}
	if (lines[0] != '\0')
	{
		to = append_line(to, mark_begin);
		to = append(to, lines, strlen(lines));
		to = append_line(to, mark_end);
	}
	if (place == HA_CONF_TOP)
	{
		to = append(to, text, before);
		to = append(to, rest, strlen(rest));
	}
	*to = '\0';
	return edited;
}

char *
ha_conffile_block(const char *text)
{
	const char *begin = find_mark(text, mark_begin);
	const char *end = begin != NULL ? find_mark(begin, mark_end) : NULL;

	if (end == NULL)
		return strdup("");
	begin = next_line(begin);
	return strndup(begin, (size_t) (end - begin));
}

bool
ha_conffile_set_block(const char *path, const char *lines, HaConfPlace place, HaFault *fault)
{
	char *text = ha_files_read(path, FILE_BYTES_MAX, NULL);
	char *edited;
	bool marks_bad;
	bool ok;

	if (text == NULL)
	{
		ha_file_fault(fault, HA_FILE_READ, path);
		return ha_fault_hint(fault,
							 "if postgresql.conf is not in the data directory, specify its directory with --config");
	}
	edited = ha_conffile_edit(text, lines, place, &marks_bad);
	free(text);
	if (edited == NULL && !marks_bad)
		return ha_fault(fault, NULL, "out of memory");
	if (edited == NULL)
		return ha_fault(fault, "remove the pg_haops block and its marker lines from the file manually",
						"the pg_haops marker lines in \"%s\" are missing, repeated or out of order", path);
	ok = ha_files_edit(path, edited, strlen(edited), fault);
	free(edited);
	return ok;
}

bool
ha_conffile_name_valid(const char *name, size_t length)
{
	size_t dots = 0;

	for (size_t i = 0; i < length; i++)
	{
		if (name[i] == '.' && i > 0 && i + 1 < length)
			dots++;
		else if (!isalpha((unsigned char) name[i]) && name[i] != '_' && (i == 0 || !isdigit((unsigned char) name[i])))
			return false;
	}
	return length > 0 && length < 64 && dots <= 1;
}

static HaSpan
name_at(const char *line)
{
	return ha_conf_name((HaSpan){line, (int) strcspn(line, "\n")});
}

bool
ha_conffile_unset(const char *path, const char *const *names, int *count, HaFault *fault)
{
	char *text = ha_files_read(path, FILE_BYTES_MAX, NULL);
	char *to = text;
	bool ok = true;

	*count = 0;
	if (text == NULL && errno == ENOENT)
		return true;
	if (text == NULL)
		return ha_file_fault(fault, HA_FILE_READ, path);
	for (char *line = text; *line != '\0';)
	{
		size_t length = strcspn(line, "\n");

		length += line[length] == '\n' ? 1 : 0;
		if (ha_conf_is_one_of(name_at(line), names))
			(*count)++;
		else
		{
			memmove(to, line, length);
			to += length;
		}
		line += length;
	}
	if (*count > 0)
		ok = ha_files_edit(path, text, (size_t) (to - text), fault);
	free(text);
	return ok;
}

bool
ha_conffile_add(char *lines, size_t size, const char *name, const char *value)
{
	size_t used = strlen(lines);
	size_t need = strlen(name) + 7;

	for (const char *c = value; *c != '\0'; c++)
	{
		if (*c == '\n' || *c == '\r')
			return false;
		need += *c == '\'' || *c == '\\' ? 2 : 1;
	}
	if (used + need >= size)
		return false;
	used += (size_t) snprintf(lines + used, size - used, "%s = '", name);
	for (const char *c = value; *c != '\0'; c++)
	{
		if (*c == '\'' || *c == '\\')
			lines[used++] = *c;
		lines[used++] = *c;
	}
	snprintf(lines + used, size - used, "'\n");
	return true;
}

bool
ha_conffile_replace(const char *path, const char *name, const char *part, const char *value, bool *found,
					HaFault *fault)
{
	char *text = ha_files_read(path, FILE_BYTES_MAX, NULL);
	char line[2 * PATH_MAX] = "";
	const char *last = NULL;
	char *all = NULL;
	bool ok = text != NULL || errno == ENOENT || ha_file_fault(fault, HA_FILE_READ, path);

	for (const char *at = text; at != NULL && *at != '\0'; at = next_line(at))
	{
		if (ha_conf_is(name_at(at), name) && memmem(at, strcspn(at, "\n"), part, strlen(part)))
			last = at;
	}
	*found = last != NULL;
	if (*found)
		ok = (ha_conffile_add(line, sizeof(line), name, value) ||
			  ha_fault(fault, NULL, "the value of %s is too long, or contains a line break", name)) &&
			(asprintf(&all, "%.*s%s%s", (int) (last - text), text, line, next_line(last)) > 0 ||
			 ha_fault(fault, NULL, "out of memory")) &&
			(strcmp(all, text) == 0 || ha_files_edit(path, all, strlen(all), fault));
	free(text);
	free(all);
	return ok;
}

bool
ha_conffile_keep_line(const char *path, const char *line, HaFault *fault)
{
	size_t count = 0;
	char *text = ha_files_read(path, FILE_BYTES_MAX, &count);
	char *all = NULL;
	bool ok = (text != NULL || errno == ENOENT || ha_file_fault(fault, HA_FILE_READ, path)) &&
		(asprintf(&all, "%s%s%s\n", count > 0 ? text : "", count > 0 && text[count - 1] != '\n' ? "\n" : "", line) >
			 0 ||
		 ha_fault(fault, NULL, "out of memory"));
	const char *rest = text != NULL ? text : "";
	bool counts = false;

	for (HaSpan other; ha_conf_next(&rest, &other);)
	{
		if (ha_conf_find(line, ha_conf_name(other)).length > 0 || ha_conf_is_include(ha_conf_name(other)))
			counts = (size_t) other.length == strlen(line) && memcmp(other.at, line, strlen(line)) == 0;
	}
	ok = ok && (counts || ha_files_edit(path, all, strlen(all), fault));
	free(text);
	free(all);
	return ok;
}

bool
ha_conffile_includes(const char *path, const char *name)
{
	char *text = ha_files_read(path, FILE_BYTES_MAX, NULL);
	const char *rest = text != NULL ? text : "";
	bool found = false;

	for (HaSpan line; !found && ha_conf_next(&rest, &line);)
		found = ha_conf_is(ha_conf_name(line), "include_if_exists") &&
			memmem(line.at, (size_t) line.length, name, strlen(name)) != NULL;
	free(text);
	return found;
}
