/*
 * fuzz_address.c: any bytes as HOST:PORT. An accepted name is safe in a file name, a setting and a conninfo.
 */
#include <stdlib.h>
#include <string.h>

#include "peer/address.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = strndup((const char *) data, size);
	char host[HA_HOST_SIZE];
	HaSocketAddress address;
	uint16_t port = 1;

	if (!ha_address_split(text, host, &port))
		(void) ha_address_error(text);
	else if (port == 0 || ha_address_is_name(host) == ha_socket_address(host, port, &address) ||
			 (ha_address_is_name(host) && strpbrk(host, "/'\"\\ ,\n") != NULL))
		abort();
	free(text);
	return 0;
}
