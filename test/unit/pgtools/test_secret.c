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
		"app.smtp_pw = 'letters'",
		"app.secretKey = 'letters'",
		"app.jwt_secrets = 'correct-horse'",
		"app.key1 = 'letters'",
		"app.pin_password = '1234'",
		"app.x = 'Xy#k!mn'",
		"app.sk = 'ab29cd'",
		"app.conn = 'host=db password = pw'",
		"app.odbc = 'Uid=u;Pwd=pw'",
		"app.robot = 'https://robot/send?access_token=abc'",
		"app.hook = 'https://robot/hook/a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'",
		"app.options = '{\"password\":\"pw\"}'",
		"app.oracle = 'scott/tiger@db/orcl'",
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
		"app.token_ttl = '3600'",
		"app.motto = 'it''s #1!'",
		"app.keyboard = 'us'",
		"app.author = '张三'",
		"app.site = 'https://shop.example:8443/v2/'",
		"pgaudit.log = 'all, -misc'",
		"auto_explain.log_min_duration = '250ms'",
		"timescaledb.last_tuned = '2026-01-01T10:00:00+08:00'",
		"pgsodium.getkey_script = '/usr/local/bin/getkey'",
		"archive_command = 'envdir /etc/wal-g/env wal-g wal-push %p'",
		"cron.database_name = 'postgres'",
		"app.key_file = '/etc/app/key'",
		"pg_haops.etcd_endpoints = 'https://10.0.0.9:2379'",
		"archive_command = 'test ! -f /a/%f && cp %p /a/%f 2>&1'",
		"archive_command = 'pgbackrest --stanza=main archive-push %p'",
		"archive_command = 'pgbackrest --config=$PWD.conf --stanza=keycloak archive-push %p'",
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
a_password_of_a_rule_is_found_with_its_method(void **)
{
	static const struct
	{
		const char *rules;
		const char *value;
		const char *method;
	} cases[] = {
		{"host a b c radius radiussecrets=\"a b\", c x=y\nldap ldapbindpasswd=d\n", "\"a b\", c", "radius r"},
		{"host ldap ldap all ldap \"ldapbindpasswd=a b\" x=y\n", "a b", "ldap \""},
		{"host a b c ldap x=\"#\" \\\r\n ldapbindpasswd=d\r\n", "d", "ldap x"},
		{"host a b c ldap x=y # ldapbindpasswd=old\n", "old", NULL},
		{"host a b c ldap x=y\n#host a b c ldap ldapbindpasswd=old\n", "old", NULL},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
	{
		HaRuleSecret secret = ha_secret_find_in_rules(span_of(cases[i].rules));

		assert_int_equal(secret.value.length, strlen(cases[i].value));
		assert_memory_equal(secret.value.at, cases[i].value, strlen(cases[i].value));
		assert_ptr_equal(secret.method, cases[i].method != NULL ? strstr(cases[i].rules, cases[i].method) : NULL);
	}
	assert_null(ha_secret_find_in_rules(span_of("host all all all password\n")).value.at);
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
		cmocka_unit_test(a_password_of_a_rule_is_found_with_its_method),
		cmocka_unit_test(a_parcel_needs_the_private_key_and_the_present_password),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
