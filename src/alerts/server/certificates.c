/*
 * certificates.c: tells the rule certificate_expires when this server's certificates end.
 *
 * PostgreSQL reads its certificate at a reload, and goes on with that one when the file is renewed. So the end is
 * remembered from the last reload, and is unknown if this process first sees a file that was written later.
 */
#include "runtime/server/compat.h"

#include <sys/stat.h>

#include "libpq/libpq.h"
#include "pgtools/certificate.h"
#include "postmaster/postmaster.h"
#include "runtime/server/sql_function.h"
#include "utils/timestamp.h"

HA_SQL_FUNCTION(ha_api_certificate_end);

static int64
end_of_loaded(void)
{
	static TimestampTz read_for_reload = 0;
	static int64 end = 0;
	struct stat file;

	if (read_for_reload != PgReloadTime && stat(ssl_cert_file, &file) == 0 &&
		file.st_mtime <= timestamptz_to_time_t(PgReloadTime))
	{
		read_for_reload = PgReloadTime;

		/* The postmaster keeps the old certificate if the files have an error, such as a key that does not match. */
		if (end == 0 || secure_initialize(false) == 0)
			end = ha_certificate_end(ssl_cert_file);
	}
	return end;
}

/* haops_internal.certificate_end(of_web boolean) */
Datum
ha_api_certificate_end(PG_FUNCTION_ARGS)
{
	int64 end = 0;

	if (PG_GETARG_BOOL(0))
		end = ha_certificate_end(GetConfigOption("pg_haops.web_cert_file", false, false));
	else if (EnableSSL)
		end = end_of_loaded();
	if (end == 0)
		PG_RETURN_NULL();
	PG_RETURN_TIMESTAMPTZ(time_t_to_timestamptz(end));
}
