/*
 * client.c: see client.h.
 */
#include "etcd/client.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/file_fault.h"
#include "common/path.h"
#include "common/pure/foreign_message.h"
#include "common/secret.h"

#define TIMEOUT_MS 3000
#define DOUBLINGS_MAX 2
#define SLOW_HOLD_US (5 * HA_SECOND_US) /* with a slow disk, quick reads come between the slow writes */
#define LOGIN_PAUSE_US (2 * HA_SECOND_US)
#define ANSWER_MAX (32 << 20)
#define PASSWORD_SIZE 512

/* gRPC status codes */
#define INVALID_ARGUMENT 3
#define PERMISSION_DENIED 7
#define RESOURCE_EXHAUSTED 8
#define UNAVAILABLE 14
#define UNAUTHENTICATED 16

typedef struct Answer
{
	char *text;
	size_t size;
	long status; /* of HTTP; 0 = none came */
} Answer;

bool
ha_etcd_open(HaEtcd *etcd, const HaEtcdOptions *options, HaFault *fault)
{
	const char *const *value = options->value;
	const char *wrong;

	*etcd = (HaEtcd){.options = *options, .timeout_ms = TIMEOUT_MS};
	if (value[HA_ETCD_ENDPOINTS] == NULL)
		return ha_fault(fault, "specify --etcd URL", "pg_haops.etcd_endpoints is not set");
	wrong = ha_etcd_endpoints_parse(value[HA_ETCD_ENDPOINTS],
									value[HA_ETCD_CA_FILE] != NULL || value[HA_ETCD_CERT_FILE] != NULL,
									&etcd->endpoints);
	if (wrong != NULL)
		return ha_fault(fault, NULL, "invalid etcd endpoints: %s", wrong);
	if ((value[HA_ETCD_USER] == NULL) != (value[HA_ETCD_PASSWORD_FILE] == NULL))
		return ha_fault(fault, "specify --etcd-user NAME and --etcd-password-file FILE",
						"etcd authentication requires both a user and a password file");
	if (value[HA_ETCD_PREFIX] == NULL || strlen(value[HA_ETCD_PREFIX]) > HA_ETCD_PREFIX_MAX)
		return ha_fault(fault, NULL, "the etcd prefix must be 1 to %d bytes long", HA_ETCD_PREFIX_MAX);
	for (int i = 0; i < etcd->endpoints.count; i++)
		if ((etcd->handle[i] = curl_easy_init()) == NULL)
			return ha_fault(fault, NULL, "out of memory");
	return true;
}

/* ---- HTTP ---- */

static size_t
collect(char *bytes, size_t one, size_t count, void *self)
{
	Answer *answer = self;
	char *grown = answer->size + count <= ANSWER_MAX ? realloc(answer->text, answer->size + count + 1) : NULL;

	(void) one;
	if (grown == NULL)
		return 0;
	memcpy(grown + answer->size, bytes, count);
	answer->text = grown;
	answer->size += count;
	grown[answer->size] = '\0';
	return count;
}

static void
explain(const HaEtcd *etcd, CURLcode code, const char *detail, HaFault *fault)
{
	ha_fault(fault,
			 code == CURLE_PEER_FAILED_VERIFICATION ? "check etcd's certificate, and --etcd-ca" :
				 code == CURLE_SSL_CONNECT_ERROR	? "if etcd has no TLS, use http://" :
													  NULL,
			 "%s",
			 code == CURLE_OPERATION_TIMEDOUT ? "request timed out: etcd may be unreachable, slow or without a quorum" :
				 code == CURLE_COULDNT_CONNECT ? "could not connect" :
				 code == CURLE_WRITE_ERROR	   ? "the response is larger than 32 MB" :
				 code == CURLE_GOT_NOTHING	   ? "etcd closed the connection: the endpoint may require https" :
				 detail[0] != '\0'			   ? detail :
												 curl_easy_strerror(code));
	for (int i = HA_ETCD_CA_FILE; i <= HA_ETCD_KEY_FILE; i++)
		if (etcd->options.value[i] != NULL && access(etcd->options.value[i], R_OK) != 0)
			ha_file_fault(fault, HA_FILE_READ, etcd->options.value[i]);
}

/* Sends what the caller has set on the current handle. */
static Answer
perform(HaEtcd *etcd, const char *path, long timeout_ms, HaFault *fault)
{
	CURL *handle = etcd->handle[etcd->current];
	char detail[CURL_ERROR_SIZE] = "";
	Answer answer = {0};
	CURLcode code;

	curl_easy_setopt(handle, CURLOPT_URL, ha_path("%s%s", etcd->endpoints.url[etcd->current], path).text);
	curl_easy_setopt(handle, CURLOPT_HTTP_VERSION, (long) CURL_HTTP_VERSION_1_1);
	curl_easy_setopt(handle, CURLOPT_NOPROXY, "*");
	curl_easy_setopt(handle, CURLOPT_TIMEOUT_MS, timeout_ms);
	curl_easy_setopt(handle, CURLOPT_ERRORBUFFER, detail);
	curl_easy_setopt(handle, CURLOPT_WRITEFUNCTION, collect);
	curl_easy_setopt(handle, CURLOPT_WRITEDATA, &answer);
	curl_easy_setopt(handle, CURLOPT_SSLCERT, etcd->options.value[HA_ETCD_CERT_FILE]);
	curl_easy_setopt(handle, CURLOPT_SSLKEY, etcd->options.value[HA_ETCD_KEY_FILE]);
	curl_easy_setopt(handle, CURLOPT_KEYPASSWD, ""); /* OpenSSL would prompt */
	if (etcd->options.value[HA_ETCD_CA_FILE] != NULL)
	{
		curl_easy_setopt(handle, CURLOPT_CAINFO, etcd->options.value[HA_ETCD_CA_FILE]);
		curl_easy_setopt(handle, CURLOPT_CAPATH, NULL);
	}
	code = curl_easy_perform(handle);
	if (code == CURLE_OK)
		curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &answer.status);
	else
		explain(etcd, code, detail, fault);
	curl_easy_reset(handle);
	return answer;
}

/* The gateway is a client of its own etcd, and shows the server's certificate when etcd asks clients for one. */
static void
explain_refusal(const HaEtcd *etcd, int code, const char *message, HaFault *fault)
{
	const char *hint = NULL;

	if (code == UNAVAILABLE && !ha_foreign_says(message, HA_FOREIGN_ETCD_SERVER))
	{
		if (etcd->options.value[HA_ETCD_CERT_FILE] != NULL)
			hint = "the gateway uses etcd's server certificate as a client certificate; check that it allows "
				   "clientAuth, and that etcd's --trusted-ca-file includes its issuer";
		ha_fault(fault, hint, "the gateway could not connect to its etcd server: %.160s", message);
		return;
	}
	if (code == RESOURCE_EXHAUSTED && ha_foreign_says(message, HA_FOREIGN_ETCD_NO_SPACE))
		hint = "compact and defragment etcd, then run etcdctl alarm disarm";
	else if (code == RESOURCE_EXHAUSTED && ha_foreign_says(message, HA_FOREIGN_ETCD_OVERLOADED))
		hint = "etcd is overloaded; check its disks and its other clients, then try again";
	ha_fault(fault, hint, "%.160s", message);
}

/* *code is gRPC's if etcd has refused the request, else 0. */
static json_t *
post(HaEtcd *etcd, const char *path, const char *body, long timeout_ms, int *code, HaFault *fault)
{
	struct curl_slist *headers = curl_slist_append(curl_slist_append(NULL, "Expect:"),
												   "Content-Type: application/json");
	const char *message;
	Answer answer;
	json_t *json;

	if (etcd->token[0] != '\0')
		headers = curl_slist_append(headers, ha_path("Authorization: %s", etcd->token).text);
	curl_easy_setopt(etcd->handle[etcd->current], CURLOPT_HTTPHEADER, headers);
	curl_easy_setopt(etcd->handle[etcd->current], CURLOPT_POSTFIELDS, body != NULL ? body : "");
	answer = perform(etcd, path, timeout_ms, fault);
	curl_slist_free_all(headers);
	json = answer.status != 0 ? json_loadb(answer.text, answer.size, 0, NULL) : NULL;
	*code = 0;
	if (answer.status != 0 && (answer.status != 200 || !json_is_object(json_object_get(json, "header"))))
	{
		if (json_unpack(json, "{s:i,s:s}", "code", code, "message", &message) == 0)
			explain_refusal(etcd, *code, message, fault);
		else
			ha_fault(fault, "use a client URL of etcd 3.4 or later, with enable-grpc-gateway: true",
					 "the response is not from etcd's v3 gateway: HTTP %ld %.*s", answer.status,
					 answer.text != NULL ? (int) strcspn(ha_path("%.120s", answer.text).text, "\r\n") : 0,
					 answer.text != NULL ? answer.text : "");
		json_decref(json);
		json = NULL;
	}
	free(answer.text);
	return json;
}

/* ---- Logging in ---- */

static bool
read_password(const HaEtcd *etcd, char password[PASSWORD_SIZE], HaFault *fault)
{
	const char *path = etcd->options.value[HA_ETCD_PASSWORD_FILE];
	const char *wrong = ha_secret_read(path, password, PASSWORD_SIZE);

	return wrong == NULL ||
		ha_fault(fault, NULL, "password file \"%s\": %s", path, wrong == HA_SECRET_FAILED ? strerror(errno) : wrong);
}

static bool
log_in(HaEtcd *etcd, HaFault *fault)
{
	char password[PASSWORD_SIZE];
	json_t *request;
	json_t *answer;
	const char *token;
	char *body;
	int code;

	etcd->token[0] = '\0';
	if (!read_password(etcd, password, fault))
		return false;
	request = json_pack("{s:s,s:s}", "name", etcd->options.value[HA_ETCD_USER], "password", password);
	body = json_dumps(request, JSON_COMPACT);
	answer = post(etcd, "/v3/auth/authenticate", body, TIMEOUT_MS, &code, fault);
	if (answer != NULL || code == INVALID_ARGUMENT)
		etcd->login_us = ha_clock_boot_us() + LOGIN_PAUSE_US;
	if (json_unpack(answer, "{s:s}", "token", &token) == 0)
		snprintf(etcd->token, sizeof(etcd->token), "%s", token);
	ha_fault_clean(etcd->token);
	json_decref(request);
	json_decref(answer);
	free(body);
	return etcd->token[0] != '\0';
}

/* ---- Requests ---- */

static json_t *
ask_endpoint(HaEtcd *etcd, const char *path, const char *body, int *code, HaFault *fault)
{
	long timeout_ms = etcd->timeout_ms << etcd->doublings;
	json_t *answer = post(etcd, path, body, timeout_ms, code, fault);

	if (*code != UNAUTHENTICATED && *code != INVALID_ARGUMENT && *code != PERMISSION_DENIED)
		return answer;
	if (etcd->options.value[HA_ETCD_USER] == NULL)
	{
		snprintf(fault->hint, sizeof(fault->hint), "specify --etcd-user and --etcd-password-file");
		return NULL;
	}
	if (ha_clock_boot_us() >= etcd->login_us)
	{
		etcd->refusal = *fault;
		if (log_in(etcd, &etcd->refusal))
			return post(etcd, path, body, timeout_ms, code, fault);
	}
	if (etcd->token[0] == '\0')
		*fault = etcd->refusal;
	return NULL;
}

void
ha_etcd_rotate(HaEtcd *etcd)
{
	etcd->current = (etcd->current + 1) % etcd->endpoints.count;
}

json_t *
ha_etcd_call(HaEtcd *etcd, const char *path, json_t *request, HaFault *fault)
{
	char *body = json_dumps(request, JSON_COMPACT);
	json_t *answer = NULL;
	HaUs began_us = 0;
	HaFault best;

	for (int i = 0; i < etcd->endpoints.count; i++, ha_etcd_rotate(etcd))
	{
		HaFault why = {.text = ""};
		int code;

		began_us = ha_clock_boot_us();
		answer = ask_endpoint(etcd, path, body, &code, &why);
		if (answer != NULL)
			break;
		if (i == 0 || code != 0) /* a refusal says more than a member that is down */
			ha_fault(&best,
					 code == PERMISSION_DENIED ?
						 "grant the etcd user's role access to the prefix, or specify another prefix with "
						 "--etcd-prefix" :
						 why.hint,
					 "%s: %s", etcd->endpoints.url[etcd->current], why.text);
	}
	if (answer == NULL)
	{
		*fault = best;
		ha_fault_clean(fault->text);
		etcd->doublings = (etcd->doublings + 1) % (DOUBLINGS_MAX + 1);

		/* A token holds a Raft index. After a restore etcd waits to reach that index, instead of refusing the token. */
		if (etcd->doublings == 0)
			etcd->token[0] = '\0';
	}
	if (answer == NULL || ha_clock_boot_us() - began_us >= etcd->timeout_ms * HA_US_PER_MS / 2)
		etcd->slow_us = ha_clock_boot_us();
	else if (ha_clock_boot_us() - etcd->slow_us > SLOW_HOLD_US)
		etcd->doublings = 0;
	json_decref(request);
	free(body);
	return answer;
}

char *
ha_etcd_get_page(HaEtcd *etcd, const char *path)
{
	char password[PASSWORD_SIZE];
	Answer answer;

	if (etcd->options.value[HA_ETCD_USER] != NULL && read_password(etcd, password, HA_FAULT_IGNORED))
	{
		curl_easy_setopt(etcd->handle[etcd->current], CURLOPT_USERNAME, etcd->options.value[HA_ETCD_USER]);
		curl_easy_setopt(etcd->handle[etcd->current], CURLOPT_PASSWORD, password);
	}
	answer = perform(etcd, path, etcd->timeout_ms, HA_FAULT_IGNORED);
	if (answer.status == 200)
		return answer.text;
	free(answer.text);
	return NULL;
}

static double
metric(const char *page, const char *line_start)
{
	const char *found = page != NULL ? strstr(page, line_start) : NULL;

	return found != NULL ? strtod(found + strlen(line_start), NULL) : 0;
}

int
ha_etcd_used_percent(HaEtcd *etcd)
{
	char *page = ha_etcd_get_page(etcd, "/metrics");
	double used = metric(page, "\netcd_mvcc_db_total_size_in_bytes ");
	double quota = metric(page, "\netcd_server_quota_backend_bytes ");

	if (page == NULL)
		return -1;
	free(page);
	return !(used > 0 && quota > 0) ? 0 : used < quota ? (int) (100 * (used / quota)) : 100;
}
