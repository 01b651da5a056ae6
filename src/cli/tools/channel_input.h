/*
 * channel_input.h: makes a channel's file from KEY=VALUE words, files and prompts. No secret is taken from a word.
 */
#ifndef HA_CLI_TOOLS_CHANNEL_INPUT_H
#define HA_CLI_TOOLS_CHANNEL_INPUT_H

#include "cli/command.h"
#include "notify/channel.h"

typedef struct HaChannelFile
{
	bool exists;
	size_t length;
	char bytes[HA_CHANNEL_FILE_MAX + 1];
} HaChannelFile;

/* Begins with a whole channel file; "-" is standard input. */
extern bool ha_channel_input_file(HaChannelFile *file, const char *path, HaFault *fault);

/* Adds KEY=VALUE, or KEY=@FILE for a secret. */
extern bool ha_channel_input_word(HaChannelFile *file, char *word, HaFault *fault);

/* Asks for the secrets that no word has given: a terminal without echo, else a line of standard input for each. */
extern bool ha_channel_input_prompt(HaChannelFile *file, HaFault *fault);

#endif
