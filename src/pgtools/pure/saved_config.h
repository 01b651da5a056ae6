/*
 * saved_config.h: the text in which a leader saves its configuration for a restore, and its pieces in the WAL.
 *
 * The leader writes the text into the WAL when it changes, and every member keeps it in its data directory. So each
 * backup and its WAL contain the configuration, with either engine. Secrets are left out (secret.h).
 *
 * The text has one section for each HaSavedPart. A section begins with a line of its own, such as "[pg_hba.conf]".
 * Readers skip the settings that they do not know, and the words at the end of a member's line.
 */
#ifndef HA_PGTOOLS_PURE_SAVED_CONFIG_H
#define HA_PGTOOLS_PURE_SAVED_CONFIG_H

#include "consensus/pure/config.h"
#include "pgtools/pure/conf.h"

#define HA_SAVED_FILE "pg_haops.saved"				   /* This file lies in the data directory. */
#define HA_SAVED_FORMER_FILE "pg_haops.former_members" /* A recovered cluster keeps the old members' lines here. */
#define HA_SAVED_MISSING_FILE "pg_haops.missing" /* It lists what that cluster still lacks, an item on each line. */
#define HA_SAVED_UNSAVED_ENDING ".unsaved.conf"	 /* The settings of an included file with such a name are left out. */
#define HA_SAVED_SIZE ((size_t) 4 << 20)		 /* The size includes the closing zero. */

/* A record has this head, then "OFFSET TOTAL", a line end, a piece of the text, and a zero. */
#define HA_SAVED_RECORD_HEAD "pg_haops configuration 1"
#define HA_SAVED_PIECE_BYTES 32768

/* The id of a recovered cluster begins with so many bytes of the lost cluster's id, which ties it to its backups. */
#define HA_SAVED_LINEAGE_BYTES 8

typedef enum HaSavedPart
{
	HA_SAVED_CLUSTER,  /* Its settings are facts about the cluster, such as id, sync and locales. */
	HA_SAVED_MEMBERS,  /* A line has a name, priority, flags, SQL port, peer port, peer host and SQL host. */
	HA_SAVED_SETTINGS, /* These are the settings of postgresql.conf, its includes and the command line. */
	HA_SAVED_ALTERED,  /* These are the settings of ALTER SYSTEM. */
	HA_SAVED_HBA,
	HA_SAVED_IDENT,
	HA_SAVED_PART_COUNT
} HaSavedPart;

/* These are the first lines of the sections, without their line ends. */
extern const char *const ha_saved_headings[HA_SAVED_PART_COUNT];

/* Returns the lines of a section, which are empty if the text lacks it. */
extern HaSpan ha_saved_section(const char *text, HaSavedPart part);

/* Reads the next valid line of the members' section. Returns false at its end. */
extern bool ha_saved_next_member(const char **lines, HaMember *member);

/* Finds the member of that name in the members' section. */
extern bool ha_saved_find_member(const char *lines, const char *name, HaMember *member);

/*
 * Adds what follows a record's head to `text`, which has HA_SAVED_SIZE bytes, of which *length are used. Returns true
 * when the text is complete. A piece that does not continue the text discards it.
 */
extern bool ha_saved_add_piece(char *text, size_t *length, const char *piece);

#endif
