/*
 * restore_fitness.c: of restore.h, finds out before a backup is copied whether its server could run on this machine.
 */
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>

#include "backup/restore.h"
#include "common/files.h"
#include "pgtools/pgdata.h"

/* Each function returns the names in the list that this machine lacks. */
static HaPath
missing_locales(HaPath list)
{
	HaPath missing = {""};

	for (char *rest = list.text, *name; (name = strsep(&rest, ",")) != NULL;)
	{
		if (name[0] != '\0' && setlocale(LC_COLLATE, name) == NULL && strstr(missing.text, name) == NULL)
			missing = ha_path("%s%s%s", missing.text, missing.text[0] != '\0' ? ", " : "", name);
		(void) setlocale(LC_COLLATE, "C");
	}
	return missing;
}

/* Without pg_config nothing is known to be missing. A name with a path or a variable is left to the server. */
static HaPath
missing_files(const char *programs, const char *option, const char *folder, HaPath list, const char *ending)
{
	HaPath directory = ha_pgdata_directory(programs, option);
	HaPath missing = {""};

	for (char *rest = list.text, *name; directory.text[0] != '\0' && (name = strsep(&rest, ", \"")) != NULL;)
	{
		HaPath file = ha_path("%s%s/%s", directory.text, folder, name);

		if (name[0] != '\0' && strpbrk(name, "/$'") == NULL && !ha_files_exists(file.text) &&
			!ha_files_exists(ha_path("%s%s", file.text, ending).text))
			missing = ha_path("%s%s%s", missing.text, missing.text[0] != '\0' ? ", " : "", name);
	}
	return missing;
}

/* A setting that the user gives anew is left to create. */
static HaPath
kept_setting(const HaSaved *saved, const char *name, const char *options)
{
	return strstr(options, ha_path("%s=", name).text) == NULL ? ha_saved_setting(saved, name) : (HaPath){""};
}

bool
ha_restore_check_machine(const HaSaved *saved, const char *programs, bool must_start, const char *options,
						 HaTeller teller, HaFault *fault)
{
	HaPath locales = missing_locales(
		ha_path("%s,%s,%s,%s,%s", ha_saved_fact(saved, "locales").text,
				kept_setting(saved, "lc_messages", options).text, kept_setting(saved, "lc_monetary", options).text,
				kept_setting(saved, "lc_numeric", options).text, kept_setting(saved, "lc_time", options).text));
	HaPath libraries = missing_files(programs, "--pkglibdir", "",
									 kept_setting(saved, "shared_preload_libraries", options), ".so");
	HaPath extensions = missing_files(programs, "--sharedir", "/extension", ha_saved_fact(saved, "extensions"),
									  ".control");
	HaFault found;

	if (extensions.text[0] != '\0')
		teller
			.tell(teller.self,
				  ha_path("warning: this machine lacks extensions that the leader had installed; a database that uses "
						  "one needs its package: %.2000s",
						  extensions.text)
					  .text);
	if (locales.text[0] != '\0')
		ha_fault(&found, "install the locale; on Debian, run dpkg-reconfigure locales",
				 "this machine lacks a locale that a database or a setting of the server needs: %.500s", locales.text);
	else if (libraries.text[0] != '\0')
		ha_fault(&found, "install its package; for a cluster you can also add -- --set shared_preload_libraries=LIST",
				 "this machine lacks a library that the server preloads: %.500s", libraries.text);
	else
		return true;
	if (must_start)
		*fault = found;
	else
		teller.tell(teller.self, ha_path("warning: %s; %s", found.text, found.hint).text);
	return !must_start;
}
