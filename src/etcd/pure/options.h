/*
 * options.h: the settings for etcd. The server, the relay and the commands all use this one table.
 */
#ifndef HA_ETCD_PURE_OPTIONS_H
#define HA_ETCD_PURE_OPTIONS_H

#include <stdbool.h>

/* code, setting after "pg_haops.", option, its argument, its help, the setting's description */
#define HA_ETCD_OPTION_LIST(X, arg) \
	X(arg, ENDPOINTS, "etcd_endpoints", "etcd", "URL,...", "endpoints of etcd, such as https://10.0.0.5:2379", \
	  "Comma-separated client URLs of etcd.") \
	X(arg, PREFIX, "etcd_prefix", "etcd-prefix", "PREFIX", "key prefix in etcd; default: /pg_haops/CLUSTER/", \
	  "Prefix of this cluster's keys in etcd.") \
	X(arg, USER, "etcd_user", "etcd-user", "NAME", "user in etcd", "User in etcd.") \
	X(arg, PASSWORD_FILE, "etcd_password_file", "etcd-password-file", "FILE", "file with that user's password", \
	  "File with the password of the user in etcd.") \
	X(arg, CA_FILE, "etcd_ca_file", "etcd-ca", "FILE", "CA certificate for verifying etcd", \
	  "CA certificate file for verifying etcd; empty means the system's CA certificates.") \
	X(arg, CERT_FILE, "etcd_cert_file", "etcd-cert", "FILE", "client certificate for etcd", \
	  "Client certificate for etcd.") \
	X(arg, KEY_FILE, "etcd_key_file", "etcd-key", "FILE", "private key of that certificate", \
	  "Private key of the client certificate for etcd.")

typedef enum HaEtcdOption
{
#define HA_ETCD_OPTION_ENUM(arg, code, ...) HA_ETCD_##code,
	HA_ETCD_OPTION_LIST(HA_ETCD_OPTION_ENUM, 0)
#undef HA_ETCD_OPTION_ENUM
	HA_ETCD_OPTION_COUNT
} HaEtcdOption;

typedef struct HaEtcdOptionName
{
	const char *setting;
	const char *option;
	const char *description;
} HaEtcdOptionName;

extern const HaEtcdOptionName ha_etcd_option_names[HA_ETCD_OPTION_COUNT];

typedef struct HaEtcdOptions
{
	const char *value[HA_ETCD_OPTION_COUNT]; /* NULL = not set */
} HaEtcdOptions;

#define HA_ETCD_MEMBER "etcd"
#define HA_ETCD_ROOT "/pg_haops/"
#define HA_ETCD_PREFIX_MAX 200
#define HA_ETCD_ENDPOINTS_MAX 9

typedef struct HaEtcdEndpoints
{
	int count;
	char url[HA_ETCD_ENDPOINTS_MAX][288]; /* scheme://host:port */
} HaEtcdEndpoints;

/* Commas or blanks separate them. The default port is 2379, and `tls` gives the default scheme. Returns NULL, or what
 * is wrong. */
extern const char *ha_etcd_endpoints_parse(const char *text, bool tls, HaEtcdEndpoints *endpoints);

#endif
