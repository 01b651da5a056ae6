/*
 * page_files.c: the files of the page, which are built into the program; see page.h.
 *
 * Each file of src/web/page that a browser asks for is a string here, and a table gives its path and its media type.
 */
#include <string.h>

#include "web/page.h"

#define HTML "text/html; charset=utf-8"
#define STYLE "text/css; charset=utf-8"
#define SCRIPT "text/javascript; charset=utf-8"

typedef struct PageFile
{
	const char *path;
	const char *type;
	const char *text;
} PageFile;

static const char index_html[] = {
#embed "src/web/page/index.html"
	, '\0'};
static const char style_css[] = {
#embed "src/web/page/style.css"
	, '\0'};
static const char words_js[] = {
#embed "src/web/page/words.js"
	, '\0'};
static const char rule_titles_js[] = {
#embed "src/web/page/rule_titles.js"
	, '\0'};
static const char draw_js[] = {
#embed "src/web/page/draw.js"
	, '\0'};
static const char parts_js[] = {
#embed "src/web/page/parts.js"
	, '\0'};
static const char uplot_js[] = {
#embed "src/web/page/vendor/uPlot.iife.min.js"
	, '\0'};
static const char uplot_css[] = {
#embed "src/web/page/vendor/uPlot.min.css"
	, '\0'};
static const char chart_js[] = {
#embed "src/web/page/chart.js"
	, '\0'};
static const char period_js[] = {
#embed "src/web/page/period.js"
	, '\0'};
static const char activity_js[] = {
#embed "src/web/page/activity.js"
	, '\0'};
static const char rankings_js[] = {
#embed "src/web/page/rankings.js"
	, '\0'};
static const char statement_js[] = {
#embed "src/web/page/statement.js"
	, '\0'};
static const char upkeep_js[] = {
#embed "src/web/page/upkeep.js"
	, '\0'};
static const char views_js[] = {
#embed "src/web/page/views.js"
	, '\0'};
static const char sessions_js[] = {
#embed "src/web/page/sessions.js"
	, '\0'};
static const char tables_js[] = {
#embed "src/web/page/tables.js"
	, '\0'};
static const char actions_js[] = {
#embed "src/web/page/actions.js"
	, '\0'};
static const char activity_css[] = {
#embed "src/web/page/activity.css"
	, '\0'};
static const char page_js[] = {
#embed "src/web/page/page.js"
	, '\0'};

static const PageFile files[] = {
	{"/", HTML, index_html},
	{"/style.css", STYLE, style_css},
	{"/words.js", SCRIPT, words_js},
	{"/rule_titles.js", SCRIPT, rule_titles_js},
	{"/draw.js", SCRIPT, draw_js},
	{"/parts.js", SCRIPT, parts_js},
	{"/vendor/uPlot.iife.min.js", SCRIPT, uplot_js},
	{"/vendor/uPlot.min.css", STYLE, uplot_css},
	{"/chart.js", SCRIPT, chart_js},
	{"/period.js", SCRIPT, period_js},
	{"/activity.js", SCRIPT, activity_js},
	{"/rankings.js", SCRIPT, rankings_js},
	{"/statement.js", SCRIPT, statement_js},
	{"/upkeep.js", SCRIPT, upkeep_js},
	{"/views.js", SCRIPT, views_js},
	{"/sessions.js", SCRIPT, sessions_js},
	{"/tables.js", SCRIPT, tables_js},
	{"/actions.js", SCRIPT, actions_js},
	{"/activity.css", STYLE, activity_css},
	{"/page.js", SCRIPT, page_js},
};

const char *
ha_page_file(const char *path, const char **type)
{
	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++)
	{
		if (strcmp(path, files[i].path) == 0)
		{
			*type = files[i].type;
			return files[i].text;
		}
	}
	return NULL;
}
