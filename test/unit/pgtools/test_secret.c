/*
 * test_secret.c: which settings stay out of backups, and who can open the backup server's next key.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

#include "pgtools/backup_key.h"
#include "pgtools/login.h"
#include "pgtools/pure/secret.h"

static HaSpan
span_of(const char *text)
{
	return (HaSpan){text, (int) strlen(text)};
}

static void
secrets_are_found(void **)
{
	static const char *const lines[] = {
		"app.api_key = 'x-y'",
		"app.billing = 'sk_4eC39HqLyjWDarjtT1zdp7dc'",
		"etl.source = 'postgres://u:pw@host/db'",
		"pglogical.extra_connection_options = 'password=pw'",
		"archive_command = 'sshpass -p pw scp %p far:'",
		"archive_command = 'cp %p /a/%f && curl -T %p -u u:pw far'",
		"archive_command = 'PGPASSWORD=pw /usr/bin/archive %p'",
		"archive_command = '/usr/bin/archive %p pw'",
		"archive_command = 'pgbackrest --repo1-cipher-pass=pw archive-push %p'",
		"ssl_passphrase_command = 'echo 1234'",
		"pg_haops.on_promote = 'curl https://robot/hook/abc'",
	};

	for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++)
	{
		if (!ha_secret_is_in_setting(span_of(lines[i])))
			fail_msg("%s", lines[i]);
	}
}

static void
ordinary_settings_are_kept(void **)
{
	static const char *const lines[] = {
		"password_encryption = 'scram-sha-256'",
		"ssl_key_file = 'server.key'",
		"credcheck.password_min_length = '12'",
		"cron.database_name = 'postgres'",
		"app.key_file = '/etc/app/key'",
		"pg_haops.etcd_endpoints = 'https://10.0.0.9:2379'",
		"archive_command = 'test ! -f /a/%f && cp %p /a/%f 2>&1'",
		"archive_command = 'pgbackrest --stanza=main archive-push %p'",
		"restore_command = '/usr/local/bin/fetch_wal %f \"%p\"'",
		"pg_haops.on_promote = 'pg_haops_vip up 10.0.0.100 eth0'",
		"# app.api_key = 'x-y'",
	};

	for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++)
	{
		if (ha_secret_is_in_setting(span_of(lines[i])))
			fail_msg("%s", lines[i]);
	}
}

static void
a_password_of_a_rule_ends_after_its_quotes(void **)
{
	HaSpan secret = ha_secret_find_in_rules(span_of("radius radiussecrets=\"a b\",c x=y\nldap ldapbindpasswd=d\n"));

	assert_int_equal(secret.length, strlen("\"a b\",c"));
	assert_null(ha_secret_find_in_rules(span_of("host all all all password\n")).at);
}

static void
a_parcel_needs_the_private_key_and_the_present_password(void **)
{
	const HaKey own = {{1}};
	const HaKey cluster[] = {{{2}}, {{3}}};
	char file[2][HA_LOGIN_BACKUP_KEY_SIZE];
	char public_key[HA_BACKUP_KEY_HEX_SIZE];
	char *parcel;
	char *next;

	assert_true(ha_backup_key_public(&own, public_key) && ha_login_backup_key(&cluster[0], file[0]) &&
				ha_login_backup_key(&cluster[1], file[1]));
	parcel = ha_backup_key_pack(&cluster[0], &cluster[1], public_key);
	next = ha_backup_key_unpack(&own, file[0], parcel);
	assert_memory_equal(next, file[1], strcspn(file[1], "\n"));
	assert_null(ha_backup_key_unpack(&(HaKey){{9, 9}}, file[0], parcel));
	assert_null(ha_backup_key_unpack(&own, file[1], parcel));
	parcel[strlen(parcel) / 2] ^= 1;
	assert_null(ha_backup_key_unpack(&own, file[0], parcel));
	free(next);
	free(parcel);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(secrets_are_found),
		cmocka_unit_test(ordinary_settings_are_kept),
		cmocka_unit_test(a_password_of_a_rule_ends_after_its_quotes),
		cmocka_unit_test(a_parcel_needs_the_private_key_and_the_present_password),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
