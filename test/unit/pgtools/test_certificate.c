/*
 * test_certificate.c: a server's own certificate (io/certificate).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/stat.h>
#include <time.h>
#include <cmocka.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include "pgtools/certificate.h"
#include "test/unit/support/folder.h"

#define YEAR_2100_S 4102444800L

static Folder folder;

static X509 *
read_certificate(void)
{
	FILE *file = fopen(folder_file(&folder, HA_CERTIFICATE), "r");
	X509 *certificate = file != NULL ? PEM_read_X509(file, NULL, NULL, NULL) : NULL;

	assert_non_null(certificate);
	fclose(file);
	return certificate;
}

static EVP_PKEY *
read_private_key(void)
{
	FILE *file = fopen(folder_file(&folder, HA_CERTIFICATE_KEY), "r");
	EVP_PKEY *key = file != NULL ? PEM_read_PrivateKey(file, NULL, NULL, NULL) : NULL;

	assert_non_null(key);
	fclose(file);
	return key;
}

/* PostgreSQL takes the pair, and binds SCRAM to the certificate by the digest of its signature. */
static void
what_is_made_belongs_together(void **state)
{
	HaFault fault = {.text = ""};
	time_t later = YEAR_2100_S;
	struct stat about;
	X509 *certificate;
	X509 *second;
	EVP_PKEY *key;
	int digest = 0;

	(void) state;
	folder_make(&folder);
	assert_true(ha_certificate_make(folder.path, &fault));
	certificate = read_certificate();
	key = read_private_key();
	assert_int_equal(X509_check_private_key(certificate, key), 1);
	assert_int_equal(X509_verify(certificate, key), 1);
	assert_int_equal(X509_get_signature_info(certificate, &digest, NULL, NULL, NULL), 1);
	assert_int_equal(digest, NID_sha256);
	assert_int_equal(X509_cmp_time(X509_get0_notBefore(certificate), NULL), -1);
	assert_int_equal(X509_cmp_time(X509_get0_notAfter(certificate), &later), 1);
	assert_int_equal(stat(folder_file(&folder, HA_CERTIFICATE_KEY), &about), 0);
	assert_int_equal(about.st_mode & 0777, 0600);

	assert_true(ha_certificate_make(folder.path, &fault));
	second = read_certificate();
	assert_int_not_equal(X509_cmp(certificate, second), 0);
	X509_free(second);
	X509_free(certificate);
	EVP_PKEY_free(key);
	folder_remove(&folder);
}

static void
a_directory_that_is_not_there_is_told(void **state)
{
	HaFault fault = {.text = ""};

	(void) state;
	assert_false(ha_certificate_make("/no/such/directory", &fault));
	assert_string_not_equal(fault.text, "");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_made_belongs_together),
		cmocka_unit_test(a_directory_that_is_not_there_is_told),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
