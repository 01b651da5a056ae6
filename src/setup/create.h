/*
 * create.h: makes the first member of a new cluster, of a new or an existing data directory.
 *
 * Everything is looked at before anything is written, and what was written is taken back when a later step fails.
 */
#ifndef HA_SETUP_CREATE_H
#define HA_SETUP_CREATE_H

#include "common/option_list.h"
#include "etcd/options.h"
#include "manager/running.h"
#include "settings/settings.h"
#include "setup/origin.h"
#include "setup/standbys.h"
#include "setup/takeover.h"

#define HA_CREATE_USUAL_CLUSTER "main"

/* This is the command line. */
typedef struct HaCreateGiven
{
	HaLocalPlaces places;
	const char *name;
	const char *cluster;
	const char *address;
	const char *peer;
	const char *web;
	const char *network;
	const char *log;
	long sync; /* This is as in HaOrigin, until ha_create_make() has chosen the mode. */
	bool initdb;
	bool no_tls;
	bool lose_unlogged;
	bool start;
	bool names_data; /* The directory is not a default. */
	bool restart;
	bool service;
	bool dry_run;
	HaOptionList settings;
	HaOptionList initdb_options;
	HaEtcdOptions etcd;
	bool with_etcd;
	bool is_prepared; /* The caller has become the server's owner. */
	HaOrigin origin;
} HaCreateGiven;

/* The caller fills in given, takeover, wishes and member. */
typedef struct HaCreate
{
	HaCreateGiven *given;
	HaTakeover *takeover; /* Its etcd is the cluster's, also without Patroni. */
	HaLocal local;
	HaSettingsWishes wishes;
	HaMember member;
	HaControl control;
	HaKey key;
	char etcd_settings[HA_LEDGER_SIZE];
	bool slots_unlimited; /* until now */
	HaRunning running;
	HaStandbys standbys;
	bool has_extension; /* Only ha_create_start() finds this out. */
} HaCreate;

extern bool ha_create_become_owner(HaCreate *plan, HaFault *fault);

/* This function takes what the command line leaves open from Patroni's keys in etcd. */
extern bool ha_create_read_patroni(HaCreate *plan, HaFault *fault);

/* The first function makes the member, or only checks in a dry run. The second starts it, and waits until it leads. */
extern bool ha_create_make(HaCreate *plan, HaFault *fault);
extern bool ha_create_start(HaCreate *plan, HaFault *fault);

#endif
