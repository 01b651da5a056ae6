/*
 * password_file.h: finds a line of a password file that can let nobody in.
 *
 * htpasswd's default hash is Apache's own, which crypt(3) does not know. A hash without a "$" takes only eight
 * characters of a password, or is none.
 */
#ifndef HA_WEB_PURE_PASSWORD_FILE_H
#define HA_WEB_PURE_PASSWORD_FILE_H

#define HA_PASSWORD_FILE_ADVICE "write it again with htpasswd -B, or with openssl passwd -6"

/* Returns the number of the first such line, or 0. */
extern int ha_password_file_useless_line(const char *text);

#endif
