/*
 * usage.c: see usage.h.
 */
#include <dirent.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

#include "web/usage.h"

static const struct
{
	const char *name;
	const char *type;
	const char *help;
} metrics[] = {
	{"process_cpu_seconds_total", "counter", "Processor time of the web process."},
	{"process_virtual_memory_bytes", "gauge", "Virtual memory size of the web process."},
	{"process_resident_memory_bytes", "gauge", "Resident memory size of the web process."},
	{"process_open_fds", "gauge", "Open file descriptors of the web process."},
};

#define COUNT (sizeof(metrics) / sizeof(metrics[0]))

static double
descriptors(void)
{
	DIR *folder = opendir("/proc/self/fd");
	int count = -3; /* its two dots, and itself */

	if (folder == NULL)
		return -1;
	while (readdir(folder) != NULL)
		count++;
	closedir(folder);
	return count;
}

void
ha_usage_write(HaText *text)
{
	double value[COUNT] = {-1, -1, -1, descriptors()};
	FILE *memory = fopen("/proc/self/statm", "re");
	struct rusage used;

	if (getrusage(RUSAGE_SELF, &used) == 0)
		value[0] = used.ru_utime.tv_sec + used.ru_stime.tv_sec + (used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6;
	if (memory != NULL && fscanf(memory, "%lf %lf", &value[1], &value[2]) == 2)
	{
		value[1] *= getpagesize();
		value[2] *= getpagesize();
	}
	if (memory != NULL)
		fclose(memory);
	for (size_t i = 0; i < COUNT; i++)
	{
		if (value[i] >= 0)
			ha_text_format(text, "# HELP %s %s\n# TYPE %s %s\n%s %.15g\n", metrics[i].name, metrics[i].help,
						   metrics[i].name, metrics[i].type, metrics[i].name, value[i]);
	}
}

void
ha_usage_describe(HaText *text)
{
	ha_text_add(text, "\n## Of the web process\n\n| name | type | meaning |\n| --- | --- | --- |\n");
	for (size_t i = 0; i < COUNT; i++)
		ha_text_format(text, "| `%s` | %s | %s |\n", metrics[i].name, metrics[i].type, metrics[i].help);
}
