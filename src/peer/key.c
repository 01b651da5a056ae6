/*
 * key.c: see key.h.
 */
#include "peer/key.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "common/files.h"
#include "common/mac.h"
#include "common/private.h"
#include "common/prompt.h"
#include "common/pure/bom.h"

enum
{
	DIGITS = 2 * HA_KEY_SIZE
};

static const struct
{
	const char *text;
	const char *hint;
} errors[HA_KEY_ERROR_COUNT] = {
	[HA_KEY_OK] = {"the key file is valid", NULL},
	[HA_KEY_MISSING] = {"the key file does not exist", "copy the key file from another member of the cluster"},
	[HA_KEY_EXISTS] = {"the key file already exists",
					   "keep the existing key file: with a different key, this member could not connect to the "
					   "others"},
	[HA_KEY_LINK] = {"the key file is a symbolic link", "specify the path of the file itself, not of a link"},
	[HA_KEY_NOT_A_FILE] = {"the key file is not a regular file", NULL},
	[HA_KEY_OWNER] = {"the key file belongs to another user",
					  "change the file's owner to the user who runs the server"},
	[HA_KEY_RIGHTS] = {"the key file is accessible to group or others", "set the file's mode to 0600"},
	[HA_KEY_DIRECTORY] = {"the key file is in a directory that is writable by all users",
						  "move the key file to a directory that only the server's user can write to"},
	[HA_KEY_LENGTH] = {"the key file must contain exactly one line of 64 characters",
					   "copy the key file again from another member of the cluster, as ASCII or UTF-8 text"},
	[HA_KEY_DIGITS] = {"the key file contains characters that are not hexadecimal digits",
					   "copy the key file again from another member of the cluster"},
	[HA_KEY_FAILED] = {"the key file could not be read or written", NULL},
};

const char *
ha_key_text(HaKeyError error)
{
	assert(error < HA_KEY_ERROR_COUNT);
	return errors[error].text;
}

const char *
ha_key_hint(HaKeyError error)
{
	assert(error < HA_KEY_ERROR_COUNT);
	return errors[error].hint;
}

void
ha_key_wipe(HaKey *key)
{
	explicit_bzero(key, sizeof(*key));
}

/* Keeps errno. */
static void
close_all(int directory, int fd)
{
	int saved = errno;

	if (fd >= 0)
		close(fd);
	close(directory);
	errno = saved;
}

static HaKeyError
error_of(HaPrivate found)
{
	static const HaKeyError meaning[HA_PRIVATE_COUNT] = {
		[HA_PRIVATE_OK] = HA_KEY_OK,
		[HA_PRIVATE_MISSING] = HA_KEY_MISSING,
		[HA_PRIVATE_LINK] = HA_KEY_LINK,
		[HA_PRIVATE_NOT_A_FILE] = HA_KEY_NOT_A_FILE,
		[HA_PRIVATE_OWNER] = HA_KEY_OWNER,
		[HA_PRIVATE_RIGHTS] = HA_KEY_RIGHTS,
		[HA_PRIVATE_DIRECTORY] = HA_KEY_DIRECTORY,
		[HA_PRIVATE_FAILED] = HA_KEY_FAILED,
	};

	return meaning[found];
}

static int
digit_value(char digit)
{
	if (digit >= '0' && digit <= '9')
		return digit - '0';
	if (digit >= 'a' && digit <= 'f')
		return digit - 'a' + 10;
	if (digit >= 'A' && digit <= 'F')
		return digit - 'A' + 10;
	return -1;
}

HaKeyError
ha_key_parse(const char *line, size_t length, HaKey *key)
{
	size_t skip = ha_bom_length(line, length);

	while (skip < length && isspace((unsigned char) line[skip]))
		skip++;
	while (length > skip && isspace((unsigned char) line[length - 1]))
		length--;
	line += skip;
	if (length - skip != DIGITS)
	{
		ha_key_wipe(key);
		return HA_KEY_LENGTH;
	}
	for (int i = 0; i < HA_KEY_SIZE; i++)
	{
		int high = digit_value(line[2 * i]);
		int low = digit_value(line[2 * i + 1]);

		if (high < 0 || low < 0)
		{
			ha_key_wipe(key);
			return HA_KEY_DIGITS;
		}
		key->byte[i] = (uint8_t) (high << 4 | low);
	}
	return HA_KEY_OK;
}

bool
ha_key_derive(const HaKey *key, const HaUuid *incarnation, HaKey *own)
{
	static const char label[] = "pg_haops witness";
	uint8_t bytes[sizeof(label) + sizeof(incarnation->byte)];

	memcpy(bytes, label, sizeof(label));
	memcpy(bytes + sizeof(label), incarnation->byte, sizeof(incarnation->byte));
	return ha_mac(key->byte, bytes, sizeof(bytes), own->byte);
}

static HaKeyError
read_digits(int fd, HaKey *key)
{
	char line[4 * DIGITS];
	size_t length = 0;
	ssize_t count = 0;
	HaKeyError error;

	if (isatty(fd))
		length = ha_prompt_secret("cluster key", line, sizeof(line));
	else
	{
		while ((count = read(fd, line + length, sizeof(line) - length)) > 0)
			length += (size_t) count;
	}
	error = count < 0 ? HA_KEY_FAILED : ha_key_parse(line, length, key);
	explicit_bzero(line, sizeof(line));
	return error;
}

HaKeyError
ha_key_read(const char *path, HaKey *key)
{
	int fd;
	HaKeyError error;
	int saved;

	if (strcmp(path, HA_KEY_STANDARD_INPUT) != 0)
		error = error_of(ha_private_open(path, &fd));
	else
		error = (fd = fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)) >= 0 ? HA_KEY_OK : HA_KEY_FAILED;
	ha_key_wipe(key);
	if (error != HA_KEY_OK)
		return error;
	error = read_digits(fd, key);
	if (error != HA_KEY_OK)
		ha_key_wipe(key);
	saved = errno;
	close(fd);
	errno = saved;
	return error;
}

void
ha_key_print(const HaKey *key, char line[2 * HA_KEY_SIZE + 1])
{
	static const char digits[] = "0123456789abcdef";

	for (int i = 0; i < HA_KEY_SIZE; i++)
	{
		line[2 * i] = digits[key->byte[i] >> 4];
		line[2 * i + 1] = digits[key->byte[i] & 0xF];
	}
	line[DIGITS] = '\0';
}

bool
ha_key_write(const char *path, const HaKey *key, HaFault *fault)
{
	char line[DIGITS + 1];
	bool ok;

	ha_key_print(key, line);
	line[DIGITS] = '\n';
	ok = ha_files_write(path, line, sizeof(line), 0600, fault);
	explicit_bzero(line, sizeof(line));
	return ok;
}

/* Writes the line and makes it durable; `fd` is the new, empty file. */
static bool
write_digits(int directory, int fd, const HaKey *key)
{
	char line[DIGITS + 1];
	ssize_t put;

	ha_key_print(key, line);
	line[DIGITS] = '\n';
	put = write(fd, line, sizeof(line));
	explicit_bzero(line, sizeof(line));
	if (put >= 0 && put != sizeof(line))
		errno = ENOSPC;
	return put == sizeof(line) && fsync(fd) == 0 && fsync(directory) == 0;
}

HaKeyError
ha_key_create(const char *path, HaKey *key)
{
	const char *name;
	int directory;
	int fd;
	HaKeyError error;

	ha_key_wipe(key);
	error = error_of(ha_private_open_directory(path, &directory, &name));
	if (error != HA_KEY_OK)
		return error;
	fd = openat(directory, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (fd < 0)
		error = errno == EEXIST ? HA_KEY_EXISTS : HA_KEY_FAILED;
	else if (getrandom(key->byte, sizeof(key->byte), 0) != (ssize_t) sizeof(key->byte))
		error = HA_KEY_FAILED;
	else
	{
		key->byte[0] &= 0xFE; /* the first key belongs to the first role (login.h) */
		if (!write_digits(directory, fd, key))
			error = HA_KEY_FAILED;
	}
	if (error != HA_KEY_OK)
	{
		int saved = errno;

		ha_key_wipe(key);
		if (fd >= 0)
			(void) unlinkat(directory, name, 0);
		errno = saved;
	}
	close_all(directory, fd);
	return error;
}
