/*
 * fuzz_etcd.c: any bytes as the list of endpoints, and as the values in etcd.
 */
#include <stdio.h>
#include <stdlib.h>

#include "etcd/pure/options.h"
#include "etcd/pure/value.h"

#define CHECK(condition) ((condition) ? (void) 0 : abort())

extern int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static HaEtcdEndpoints first;
	static HaEtcdEndpoints again;
	static HaHard hard;
	HaArbiterRound round;
	char text[1024] = "";

	memcpy(text, data, size < sizeof(text) ? size : sizeof(text) - 1);
	if (ha_etcd_endpoints_parse(text, false, &first) == NULL)
		CHECK(ha_etcd_endpoints_parse(first.url[0], true, &again) == NULL && again.count == 1 &&
			  strcmp(first.url[0], again.url[0]) == 0);

	/* A swap compares by value, so there must be one encoding. */
	if (ha_etcd_value_to_round(data, size, &round))
		CHECK(ha_etcd_value_of_round(&round).size == size &&
			  memcmp(ha_etcd_value_of_round(&round).bytes, data, size) == 0);
	if (ha_etcd_value_to_state(data, size, &hard))
		CHECK(ha_record_hard_valid(&hard));
	return 0;
}
