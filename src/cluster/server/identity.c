/*
 * identity.c: see identity.h.
 */
#include "runtime/server/compat.h"

#include "cluster/server/identity.h"

#include <openssl/ssl.h>

#include "pgtools/certificate.h"
#include "common/files.h"
#include "pgtools/login.h"
#include "runtime/server/guc.h"
#include "runtime/server/shmem.h"
#include "utils/builtins.h"

static bool
is_own_name(const char *asked, const char *role)
{
	static HaStatus status;
	const HaMember *self = ha_shmem_status(&status) ? ha_config_member(&status.config, status.id) : NULL;
	char name[HA_LOGIN_SERVER_NAME_SIZE];

	if (self == NULL)
		return false;
	ha_login_server_name(self->name, role, name);
	return strcmp(asked, name) == 0;
}

/* In a backend, for a caller who has proved nothing yet. Must not raise an error: OpenSSL is below it on the stack. */
static int
choose_certificate(SSL *ssl, int *alert, void *arg)
{
	const char *asked = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
	const char *dot = asked != NULL && SSL_is_server(ssl) ? strrchr(asked, '.') : NULL;
	bool backup = asked != NULL && SSL_is_server(ssl) && strcmp(asked, HA_LOGIN_BACKUP) == 0;
	const HaKey *key = NULL;
	char path[MAXPGPATH];
	HaKeyring ring;
	bool ok;

	if (!backup && (dot == NULL || !ha_login_is_role(dot + 1) || !is_own_name(asked, dot + 1)))
		return SSL_TLSEXT_ERR_NOACK;
	ha_guc_key_path(path);
	if (ha_keyring_read(path, &ring) == HA_KEY_OK)
		key = backup ? &ring.key : ha_keyring_of_role(&ring, dot + 1);
	ok = key != NULL && ha_certificate_show(ssl, key, asked);
	ha_keyring_wipe(&ring);
	return ok ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_NOACK;
}

static void
context_made(void *context, void *data, CRYPTO_EX_DATA *all, int index, long number, void *arg)
{
	if (!IsUnderPostmaster)
		SSL_CTX_set_tlsext_servername_callback((SSL_CTX *) context, choose_certificate);
}

/* Not by openssl_tls_init_hook: that has one user only, who may need it for a passphrase. */
void
ha_identity_install(void)
{
	if (SSL_CTX_get_ex_new_index(0, NULL, context_made, NULL, NULL) < 0)
		ereport(FATAL, (errmsg("pg_haops: could not initialize OpenSSL")));
}

static const char *
show_cluster_id(void)
{
	static HaStatus status;
	static char id[2 * sizeof(HaUuid) + 1];

	if (ha_shmem != NULL && ha_shmem_status(&status))
		hex_encode((const char *) status.cluster.byte, sizeof(HaUuid), id);
	return id;
}

void
ha_identity_define(void)
{
	static char *unused = NULL;

	DefineCustomStringVariable("pg_haops.cluster_id", "Shows the identifier of this member's cluster.", NULL, &unused,
							   "", PGC_INTERNAL, GUC_NO_SHOW_ALL | GUC_NOT_IN_SAMPLE | GUC_DISALLOW_IN_FILE, NULL, NULL,
							   show_cluster_id);
}

static bool
is_missing(const char *name)
{
	char path[MAXPGPATH];

	ha_guc_state_path(name, path);
	return !ha_files_exists(path);
}

/* What fails here, the receiver tells. */
void
ha_identity_begin(const HaKeyring *keys)
{
	const HaKey *also = keys->two ? &keys->also : NULL;
	char state[MAXPGPATH];
	HaFault fault;

	ha_guc_state_path(NULL, state);
	if (is_missing(HA_LOGIN_AUTHORITY))
		(void) ha_login_write_authority(state, &keys->key, also, &fault);
	if (is_missing(HA_LOGIN_PASSFILE))
		(void) ha_login_write_passfile(state, &keys->key, also, &fault);
}
