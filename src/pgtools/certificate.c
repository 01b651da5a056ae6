/*
 * certificate.c: see certificate.h.
 */
#include <errno.h>
#include <glob.h>
#include <string.h>

#include <openssl/bn.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "pgtools/certificate.h"
#include "common/files.h"
#include "common/mac.h"

#define VALID_FROM "700101000000Z"
#define VALID_UNTIL "99991231235959Z" /* RFC 5280, 4.1.2.5: "no well-defined expiration date" */
#define SERIAL_BITS 127

static EVP_PKEY *
make_key(void)
{
	EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_id(EVP_PKEY_EC, NULL);
	EVP_PKEY *key = NULL;

	if (context == NULL || EVP_PKEY_keygen_init(context) <= 0 ||
		EVP_PKEY_CTX_set_ec_paramgen_curve_nid(context, NID_X9_62_prime256v1) <= 0 ||
		EVP_PKEY_keygen(context, &key) <= 0)
		key = NULL;
	EVP_PKEY_CTX_free(context);
	return key;
}

static bool
set_serial(X509 *certificate)
{
	BIGNUM *number = BN_new();
	bool ok = number != NULL && BN_rand(number, SERIAL_BITS, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
		BN_to_ASN1_INTEGER(number, X509_get_serialNumber(certificate)) != NULL;

	BN_free(number);
	return ok;
}

static bool
set_name(X509_NAME *name, const char *text)
{
	return X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, (const unsigned char *) text, -1, -1, 0) == 1;
}

static bool
let_issue(X509 *certificate)
{
	BASIC_CONSTRAINTS constraints = {.ca = 0xFF};

	return X509_add1_ext_i2d(certificate, NID_basic_constraints, &constraints, 1, X509V3_ADD_DEFAULT) == 1;
}

typedef struct Party
{
	const char *name;
	EVP_PKEY *key; /* NULL when OpenSSL has failed */
	bool authority;
} Party;

static X509 *
issue(const Party *subject, const Party *issuer)
{
	X509 *certificate = subject->key != NULL && issuer->key != NULL ? X509_new() : NULL;

	if (certificate != NULL && X509_set_version(certificate, 2) == 1 && set_serial(certificate) &&
		ASN1_TIME_set_string(X509_getm_notBefore(certificate), VALID_FROM) == 1 &&
		ASN1_TIME_set_string(X509_getm_notAfter(certificate), VALID_UNTIL) == 1 &&
		X509_set_pubkey(certificate, subject->key) == 1 &&
		set_name(X509_get_subject_name(certificate), subject->name) &&
		set_name(X509_get_issuer_name(certificate), issuer->name) && (!subject->authority || let_issue(certificate)) &&
		X509_sign(certificate, issuer->key, EVP_sha256()) != 0)
		return certificate;
	X509_free(certificate);
	return NULL;
}

/* ---- For members ---- */

/*
 * P-256, because channel binding needs a signature with a digest. OpenSSL reads the secret number as an ECPrivateKey
 * (RFC 5915), and computes the public key. Two keys in a row (login.h) have two names: both may be trusted at a time.
 */
static Party
authority_of(const HaKey *key)
{
	static const char purpose[] = "pg_haops certificate authority";
	static const uint8_t head[] = {0x30, 0x31, 0x02, 0x01, 0x01, 0x04, HA_MAC_BYTES};
	static const uint8_t curve[] = {0xA0, 0x0A, 0x06, 0x08, 0x2A, 0x86, 0x48, 0xCE, 0x3D, 0x03, 0x01, 0x07};
	uint8_t der[sizeof(head) + HA_MAC_BYTES + sizeof(curve)];
	uint8_t *secret = der + sizeof(head);
	const uint8_t *next = der;
	Party authority = {key->byte[0] & 1 ? "pg_haops authority 2" : "pg_haops authority", NULL, true};

	memcpy(der, head, sizeof(head));
	memcpy(secret + HA_MAC_BYTES, curve, sizeof(curve));
	if (ha_mac(key->byte, purpose, strlen(purpose), secret))
	{
		secret[0] &= 0x7F; /* below the order of the curve */
		authority.key = d2i_PrivateKey(EVP_PKEY_EC, NULL, &next, sizeof(der));
	}
	ha_mac_wipe(der, sizeof(der));
	return authority;
}

static bool
print_authority(const HaKey *key, char pem[HA_CERTIFICATE_PEM_SIZE])
{
	Party authority = authority_of(key);
	X509 *certificate = issue(&authority, &authority);
	BIO *text = BIO_new(BIO_s_mem());
	bool ok;

	memset(pem, 0, HA_CERTIFICATE_PEM_SIZE);
	ok = certificate != NULL && text != NULL && PEM_write_bio_X509(text, certificate) == 1 &&
		BIO_read(text, pem, HA_CERTIFICATE_PEM_SIZE - 1) > 0;
	BIO_free(text);
	X509_free(certificate);
	EVP_PKEY_free(authority.key);
	return ok;
}

/* Kept, because each login asks for it, and OpenSSL takes milliseconds. */
bool
ha_certificate_authority(const HaKey *key, char pem[HA_CERTIFICATE_PEM_SIZE])
{
	static const char purpose[] = "pg_haops kept authority";
	static uint8_t kept_for[HA_MAC_BYTES];
	static char kept[HA_CERTIFICATE_PEM_SIZE];
	uint8_t wanted[HA_MAC_BYTES];

	if (!ha_mac(key->byte, purpose, strlen(purpose), wanted) ||
		((kept[0] == '\0' || memcmp(wanted, kept_for, sizeof(wanted)) != 0) && !print_authority(key, kept)))
		return false;
	memcpy(kept_for, wanted, sizeof(wanted));
	memcpy(pem, kept, sizeof(kept));
	return true;
}

bool
ha_certificate_show(SSL *ssl, const HaKey *key, const char *name)
{
	Party authority = authority_of(key);
	Party member = {name, make_key(), false};
	X509 *certificate = issue(&member, &authority);
	bool ok;

	SSL_certs_clear(ssl);
	ok = certificate != NULL && SSL_use_certificate(ssl, certificate) == 1 && SSL_use_PrivateKey(ssl, member.key) == 1;
	X509_free(certificate);
	EVP_PKEY_free(member.key);
	EVP_PKEY_free(authority.key);
	return ok;
}

/* ---- For clients ---- */

/* Writes what was printed as PEM, and wipes it. */
[[nodiscard]] static bool
write_pem(const char *path, BIO *pem, HaFault *fault)
{
	char *text = NULL;
	long length = BIO_get_mem_data(pem, &text);
	bool ok = (length > 0 || ha_fault(fault, NULL, "OpenSSL reported an error")) &&
		ha_files_edit(path, text, (size_t) length, fault);

	if (length > 0)
		OPENSSL_cleanse(text, (size_t) length);
	return ok;
}

bool
ha_certificate_make(const char *directory, HaFault *fault)
{
	char certificate_path[PATH_MAX];
	char key_path[PATH_MAX];
	Party server = {"pg_haops", NULL, false};
	X509 *certificate = NULL;
	BIO *key_pem = NULL;
	BIO *pem = NULL;
	bool ok;

	if (!ha_files_path(certificate_path, directory, HA_CERTIFICATE) ||
		!ha_files_path(key_path, directory, HA_CERTIFICATE_KEY))
		return ha_fault(fault, NULL, "path \"%s\" is too long", directory);
	errno = 0;
	server.key = make_key();
	ok = (certificate = issue(&server, &server)) != NULL && (key_pem = BIO_new(BIO_s_mem())) != NULL &&
		(pem = BIO_new(BIO_s_mem())) != NULL &&
		PEM_write_bio_PrivateKey(key_pem, server.key, NULL, NULL, 0, NULL, NULL) == 1 &&
		PEM_write_bio_X509(key_pem, certificate) == 1 && PEM_write_bio_X509(pem, certificate) == 1;
	if (ok)
		ok = write_pem(key_path, key_pem, fault) && write_pem(certificate_path, pem, fault);
	else
		ha_fault(fault, NULL, "%s", errno != 0 ? strerror(errno) : "OpenSSL reported an error");
	BIO_free(pem);
	BIO_free(key_pem);
	X509_free(certificate);
	EVP_PKEY_free(server.key);
	return ok || ha_fault_prefix(fault, "could not create a certificate in \"%s\": ", directory);
}

void
ha_certificate_issuer(const char *path, char *issuer, int size)
{
	BIO *file = BIO_new_file(path, "r");
	X509 *certificate = file != NULL ? PEM_read_bio_X509(file, NULL, NULL, "") : NULL;

	issuer[0] = '\0';
	if (certificate != NULL &&
		X509_NAME_cmp(X509_get_issuer_name(certificate), X509_get_subject_name(certificate)) != 0)
		(void) X509_NAME_oneline(X509_get_issuer_name(certificate), issuer, size);
	X509_free(certificate);
	BIO_free(file);
	ERR_clear_error();
}

int64_t
ha_certificate_end(const char *path)
{
	BIO *file = BIO_new_file(path, "r");
	int64_t first = 0;

	for (X509 *certificate; file != NULL && (certificate = PEM_read_bio_X509(file, NULL, NULL, "")) != NULL;)
	{
		struct tm end;

		if (ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) == 1 && (first == 0 || timegm(&end) < first))
			first = timegm(&end);
		X509_free(certificate);
	}
	BIO_free(file);
	ERR_clear_error();
	return first;
}

static uint16_t
hash_of_key(const X509 *certificate)
{
	unsigned char digest[EVP_MAX_MD_SIZE];
	unsigned int bytes;

	return X509_pubkey_digest(certificate, EVP_sha256(), digest, &bytes) == 1 ?
		(uint16_t) (digest[0] << 8 | digest[1] | 1) :
		0;
}

uint16_t
ha_certificate_root(SSL *ssl)
{
	STACK_OF(X509) *chain = SSL_get0_verified_chain(ssl);

	return chain != NULL && sk_X509_num(chain) > 0 ? hash_of_key(sk_X509_value(chain, sk_X509_num(chain) - 1)) : 0;
}

bool
ha_certificate_trusts(const char *path, uint16_t root)
{
	BIO *file = BIO_new_file(path, "r");
	bool found = false;

	for (X509 *one; file != NULL && !found && (one = PEM_read_bio_X509_AUX(file, NULL, NULL, NULL)) != NULL;
		 X509_free(one))
		found = hash_of_key(one) == root;
	BIO_free(file);
	ERR_clear_error();
	return found;
}

static void
read_lists(const char *path, STACK_OF(X509_CRL) * lists)
{
	BIO *file = BIO_new_file(path, "r");

	for (X509_CRL *one; file != NULL && (one = PEM_read_bio_X509_CRL(file, NULL, NULL, NULL)) != NULL;)
	{
		if (sk_X509_CRL_push(lists, one) == 0)
			X509_CRL_free(one);
	}
	BIO_free(file);
}

static bool
has_valid_list(STACK_OF(X509_CRL) * lists, const X509_NAME *issuer)
{
	for (int i = 0; i < sk_X509_CRL_num(lists); i++)
	{
		const X509_CRL *one = sk_X509_CRL_value(lists, i);
		const ASN1_TIME *until = X509_CRL_get0_nextUpdate(one);

		if (X509_NAME_cmp(X509_CRL_get_issuer(one), issuer) == 0 && (until == NULL || X509_cmp_current_time(until) > 0))
			return true;
	}
	return false;
}

bool
ha_certificate_lists_expired(const char *file, const char *directory)
{
	STACK_OF(X509_CRL) *lists = sk_X509_CRL_new_null();
	glob_t found = {0};
	bool expired = false;

	if (lists == NULL)
		return false;
	read_lists(file, lists);
	if (directory[0] != '\0')
		(void) ha_files_glob(directory, "*.r[0-9]*", 0, &found);
	for (size_t i = 0; i < found.gl_pathc; i++)
		read_lists(found.gl_pathv[i], lists);
	globfree(&found);
	for (int i = 0; i < sk_X509_CRL_num(lists); i++)
		expired = expired || !has_valid_list(lists, X509_CRL_get_issuer(sk_X509_CRL_value(lists, i)));
	sk_X509_CRL_pop_free(lists, X509_CRL_free);
	ERR_clear_error();
	return expired;
}
