/*
 * request_table.h: the requests that the program and other members send over an SQL connection.
 *
 * They must work where the extension is not installed, so they are no functions. A question is a hidden read-only
 * setting, whose value is computed when it is read. An order is a DO statement in a language that does not exist, and
 * its argument is the statement's text. The last release sends both forms, so a name outlasts its use by one release.
 */
#ifndef HA_EXTENSION_SERVER_REQUEST_TABLE_H
#define HA_EXTENSION_SERVER_REQUEST_TABLE_H

/* _PG_init defines the questions on every server, and installs the orders on a member. */
extern void ha_request_table_define(void);
extern void ha_request_table_install(void);

#endif
