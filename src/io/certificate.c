/*
 * certificate.c: see certificate.h.
 */
#include <errno.h>
#include <string.h>

#include <openssl/bn.h>
#include <openssl/ec.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include "io/certificate.h"
#include "io/files.h"

#define VALID_DAYS (100 * 365)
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

static X509 *
make_certificate(EVP_PKEY *key)
{
	X509 *certificate = X509_new();
	X509_NAME *name = certificate != NULL ? X509_get_subject_name(certificate) : NULL;

	if (name != NULL && X509_set_version(certificate, 2) == 1 && set_serial(certificate) &&
		X509_gmtime_adj(X509_getm_notBefore(certificate), 0) != NULL &&
		X509_time_adj_ex(X509_getm_notAfter(certificate), VALID_DAYS, 0, NULL) != NULL &&
		X509_set_pubkey(certificate, key) == 1 &&
		X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, (const unsigned char *) "pg_haops", -1, -1, 0) == 1 &&
		X509_set_issuer_name(certificate, name) == 1 && X509_sign(certificate, key, EVP_sha256()) != 0)
		return certificate;
	X509_free(certificate);
	return NULL;
}

/* Writes what was printed as PEM, and wipes it. */
static bool
write_pem(const char *path, BIO *pem)
{
	char *text = NULL;
	long length = BIO_get_mem_data(pem, &text);
	bool ok = length > 0 && ha_files_write(path, text, (size_t) length, 0600);

	if (length > 0)
		OPENSSL_cleanse(text, (size_t) length);
	return ok;
}

bool
ha_certificate_make(const char *directory, HaFault *fault)
{
	char certificate_path[PATH_MAX];
	char key_path[PATH_MAX];
	EVP_PKEY *key = NULL;
	X509 *certificate = NULL;
	BIO *key_pem = NULL;
	BIO *pem = NULL;
	bool ok;

	if (!ha_files_path(certificate_path, directory, HA_CERTIFICATE) ||
		!ha_files_path(key_path, directory, HA_CERTIFICATE_KEY))
		return ha_fault(fault, NULL, "the path of \"%s\" is too long", directory);
	errno = 0;
	ok = (key = make_key()) != NULL && (certificate = make_certificate(key)) != NULL &&
		(key_pem = BIO_new(BIO_s_mem())) != NULL && (pem = BIO_new(BIO_s_mem())) != NULL &&
		PEM_write_bio_PrivateKey(key_pem, key, NULL, NULL, 0, NULL, NULL) == 1 &&
		PEM_write_bio_X509(key_pem, certificate) == 1 && PEM_write_bio_X509(pem, certificate) == 1 &&
		write_pem(key_path, key_pem) && write_pem(certificate_path, pem);
	BIO_free(pem);
	BIO_free(key_pem);
	X509_free(certificate);
	EVP_PKEY_free(key);
	return ok ||
		ha_fault(fault, NULL, "a certificate can't be made in \"%s\": %s", directory,
				 errno != 0 ? strerror(errno) : "OpenSSL refuses");
}
