/*
 * resolver.c: see resolver.h.
 */
#include "peer/resolver.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/files.h"
#include "common/path.h"
#include "common/process.h"

#define NAMES_MAX (4 * HA_MEMBERS_MAX)
#define REFRESH_US (10000 * HA_US_PER_MS)
#define RETRY_US (1000 * HA_US_PER_MS)
#define BRIEF_US (300 * HA_US_PER_MS)
#define LIMIT_US (HA_US_PER_MS * 1000 * HA_RESOLVER_LIMIT_S)
#define TURN_MS 50

typedef struct Answer
{
	int error; /* of getaddrinfo() */
	HaHost address;
} Answer;

typedef struct Entry
{
	HaHost name;
	HaHost address; /* empty = none yet */
	int error;		/* of the last lookup */
	HaUs began_us;	/* of the last lookup; 0 = none */
	HaUs failed_us; /* when the last one that failed began */
	pid_t parent;
	pid_t child;	/* 0 = reaped */
	bool has_ended; /* The address is not only from an earlier process. */
	bool pending;
	int pipe; /* while pending */
} Entry;

static Entry entries[NAMES_MAX];
static HaPath cache_directory;
static HaHost (*delegate)(const char *name);

static HaHost
host_of(const char *text)
{
	HaHost host = {""};

	snprintf(host.text, sizeof(host.text), "%s", text);
	return host;
}

/* ---- The files ---- */

void
ha_resolver_keep_in(const char *directory)
{
	cache_directory = ha_path("%s", directory);
}

static HaPath
cache_file(const char *name)
{
	return ha_path("%s/host.%s", cache_directory.text, name);
}

static HaHost
read_cached(const char *name)
{
	char *text = cache_directory.text[0] != '\0' ? ha_files_read(cache_file(name).text, HA_HOST_SIZE - 1, NULL) : NULL;
	HaSocketAddress parsed;
	HaHost address = host_of(text != NULL && ha_socket_address(text, 0, &parsed) ? text : "");

	free(text);
	return address;
}

/* After a failure the next lookup writes it again. */
static void
write_cached(const char *name, const char *address)
{
	struct stat about;

	if (stat(cache_directory.text, &about) == 0 && about.st_uid == geteuid() &&
		strcmp(read_cached(name).text, address) != 0)
		(void) ha_files_write(cache_file(name).text, address, strlen(address), 0600, HA_FILE_WARN);
}

/* ---- The child ---- */

static Answer
resolve(const Entry *entry)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct addrinfo *list;
	Answer answer = {.error = getaddrinfo(entry->name.text, NULL, &hints, &list)};
	int best = -1;

	if (answer.error != 0)
		return answer;
	for (const struct addrinfo *item = list; item != NULL; item = item->ai_next)
	{
		HaHost address = {""};
		int rank;

		if (getnameinfo(item->ai_addr, item->ai_addrlen, address.text, HA_HOST_SIZE, NULL, 0, NI_NUMERICHOST) != 0 ||
			ha_address_is_any(address.text))
			continue;
		rank = 2 * (item->ai_family == AF_INET) + (strcmp(address.text, entry->address.text) == 0);
		if (rank > best)
		{
			best = rank;
			answer.address = address;
		}
	}
	freeaddrinfo(list);
	answer.error = best < 0 ? EAI_NONAME : 0;
	return answer;
}

/* A postmaster may inherit the child, after a rejoin or as process 1, and takes death by a signal for a crash. */
static void
give_up(int number)
{
	(void) number;
	_exit(0);
}

/* All signals are blocked. */
static void
run_child(const Entry *entry, int output)
{
	sigset_t set;
	Answer answer;

	signal(SIGALRM, give_up);
	sigemptyset(&set);
	sigaddset(&set, SIGALRM);
	sigprocmask(SIG_UNBLOCK, &set, NULL);
	alarm(HA_RESOLVER_LIMIT_S);
	if (prctl(PR_SET_PDEATHSIG, SIGALRM) != 0 || getppid() != entry->parent || dup2(output, STDOUT_FILENO) < 0)
		_exit(0);
	ha_process_close_from(STDERR_FILENO + 1);
	answer = resolve(entry);
	if (write(STDOUT_FILENO, &answer, sizeof(answer)) > 0 && answer.error == 0)
		write_cached(entry->name.text, answer.address.text);
	_exit(0);
}

/* ---- The parent ---- */

static void
begin_lookup(Entry *entry)
{
	sigset_t all;
	sigset_t before;
	int ends[2];
	pid_t pid;

	entry->began_us = ha_clock_boot_us();
	if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0)
		return;
	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, &before);
	pid = fork();
	if (pid == 0)
		run_child(entry, ends[1]);
	sigprocmask(SIG_SETMASK, &before, NULL);
	close(ends[1]);
	entry->child = pid > 0 ? pid : 0; /* without one the pipe is at its end, which is a failure */
	entry->pipe = ends[0];
	entry->pending = true;
}

static HaPath
failure_text(const Entry *entry)
{
	return ha_path("could not resolve host name \"%s\": %s%s%s", entry->name.text,
				   gai_strerror(entry->error != 0 ? entry->error : EAI_AGAIN),
				   entry->address.text[0] != '\0' ? "; still using " : "", entry->address.text);
}

static void
collect(Entry *entry, HaTeller teller)
{
	Answer answer = {.error = EAI_AGAIN};
	bool had_failed = entry->error != 0;

	if (entry->child != 0 && waitpid(entry->child, NULL, WNOHANG) != 0)
		entry->child = 0;
	if (!entry->pending || (read(entry->pipe, &answer, sizeof(answer)) < 0 && errno == EAGAIN))
		return;
	close(entry->pipe);
	entry->pending = false;
	entry->error = answer.error;
	entry->has_ended = true;
	if (answer.error != 0)
	{
		entry->failed_us = entry->began_us;
		if (teller.tell != NULL && !had_failed)
			teller.tell(teller.self, failure_text(entry).text);
		return;
	}
	if (teller.tell != NULL && (had_failed || strcmp(entry->address.text, answer.address.text) != 0))
		teller.tell(teller.self,
					ha_path("host name \"%s\" resolves to %s", entry->name.text, answer.address.text).text);
	entry->address = answer.address;
}

/* A new name replaces the one that was not looked up for longest. */
static Entry *
find_entry(const char *name)
{
	Entry *found = NULL;
	Entry *oldest = entries;
	pid_t self = getpid();

	for (Entry *entry = entries; entry < entries + NAMES_MAX; entry++)
	{
		if (entry->parent != self) /* inherited by a fork, without the lookup */
			*entry = (Entry){.name = entry->name, .address = entry->address, .parent = self};
		if (strcmp(entry->name.text, name) == 0)
			found = entry;
		if (entry->name.text[0] == '\0' || entry->began_us < oldest->began_us)
			oldest = entry;
	}
	if (found != NULL)
		return found;
	collect(oldest, (HaTeller){0});
	if (oldest->pending)
		close(oldest->pipe);
	*oldest = (Entry){.name = host_of(name), .address = read_cached(name), .parent = self};
	return oldest;
}

HaHost
ha_resolver_poll(const char *host, bool failing, HaTeller teller)
{
	Entry *entry;

	if (!ha_address_can_change(host))
		return host_of(ha_address_listen_host(host));
	entry = find_entry(host);
	collect(entry, teller);
	if (!entry->pending && entry->child == 0 &&
		(entry->began_us == 0 ||
		 ha_clock_boot_us() - entry->began_us >= (failing || entry->error != 0 ? RETRY_US : REFRESH_US)))
		begin_lookup(entry);
	return entry->address.text[0] != '\0' ? entry->address : entry->name;
}

bool
ha_resolver_has_failed(const char *host, bool *is_known)
{
	const Entry *entry = find_entry(host);

	*is_known = entry->has_ended;
	return entry->error != 0;
}

bool
ha_resolver_expects_answer(void)
{
	for (const Entry *entry = entries; entry < entries + NAMES_MAX; entry++)
	{
		if (entry->pending && ha_clock_boot_us() - entry->began_us < BRIEF_US)
			return true;
	}
	return false;
}

void
ha_resolver_delegate(HaHost (*known)(const char *name))
{
	delegate = known;
}

HaHost
ha_resolver_try(const char *host, bool failing, HaTeller teller)
{
	return delegate != NULL && ha_address_can_change(host) ? delegate(host) : ha_resolver_poll(host, failing, teller);
}

static void
await_answer(Entry *entry)
{
	HaUs until_us = entry->began_us + (entry->address.text[0] != '\0' ? BRIEF_US : LIMIT_US);

	if (entry->error != 0 && entry->began_us - entry->failed_us < 2 * LIMIT_US)
		return;
	while (entry->pending && ha_clock_boot_us() < until_us && !ha_process_interrupted())
	{
		(void) poll(&(struct pollfd){entry->pipe, POLLIN, 0}, 1, TURN_MS);
		collect(entry, (HaTeller){0});
	}
}

bool
ha_resolver_lookup(const char *host, HaHost *address, HaFault *fault)
{
	static const char hint[] = "check the host name, and DNS or /etc/hosts on this machine";
	Entry *entry;

	*address = ha_resolver_try(host, true, (HaTeller){0});
	if (delegate != NULL || !ha_address_can_change(host))
		return !ha_address_is_name(address->text) || ha_fault(fault, hint, "could not resolve host name \"%s\"", host);
	entry = find_entry(host);
	await_answer(entry);
	if (entry->address.text[0] == '\0')
		return ha_fault(fault, hint, "%s", failure_text(entry).text);
	*address = entry->address;
	return true;
}

HaHost
ha_resolver_address(const char *host)
{
	HaHost address;

	(void) ha_resolver_lookup(host, &address, HA_FAULT_IGNORED);
	return address;
}
