/*
 * links.c: what doctor says about the network: what synchronous commits cost, and which election timeout fits.
 */
#include "doctor/findings.h"
#include "common/path.h"
#include "status/pure/members.h"
#include "status/pure/short_cuts.h"

/* Half of a tenth of the election timeout is left for the answers to a pre-vote (consensus/pure/candidate.c). */
#define ROUND_TRIPS_A_TIMEOUT 20

/* The links that commits would wait for are those of the leader, so a standby measures only its link to the leader. */
static void
check_round_trips(HaReach *reach, const HaStatus *leader, HaSet answered, HaFindings *findings)
{
	HaSet others = reach->hard.id == leader->id ? ha_config_data_voters(&leader->config) : ha_set_of(leader->id);

	for (HaSet rest = others & answered & ~ha_set_of(reach->hard.id); rest != 0; rest &= rest - 1)
	{
		const HaMember *member = ha_config_member(&leader->config, ha_set_first(rest));
		HaUs round_trip_us = ha_contact_round_trip_us(&reach->contact, member);
		HaPath ms = ha_path("%.1f", (double) round_trip_us / HA_US_PER_MS);
		unsigned fitting_s = (unsigned) (ROUND_TRIPS_A_TIMEOUT * round_trip_us / HA_SECOND_US + 1);

		if (round_trip_us != 0)
			ha_findings_add(
				findings, HA_FINDING_GOOD, NULL,
				leader->config.rule.sync ?
					"the round trip to %s is %s ms; a commit that waits for this link takes that much longer" :
					"the round trip to %s is %s ms; synchronous mode over this link would add that and one "
					"flush to each commit, and a failover would lose none",
				member->name, ms.text);
		if (ROUND_TRIPS_A_TIMEOUT * round_trip_us > (HaUs) leader->election_timeout_ms * HA_US_PER_MS)
			ha_findings_add(findings, HA_FINDING_WARN,
							ha_path("run pg_haops config set pg_haops.election_timeout=%us", fitting_s).text,
							"the election timeout of %u ms is too short for the round trip to %s",
							leader->election_timeout_ms, member->name);
	}
}

void
ha_doctor_links(HaReach *reach, const HaStatus *leader, HaSet answered, HaEventLog log, HaFindings *findings)
{
	HaShortCuts cuts = ha_short_cuts_find(leader, log);

	if (!ha_status_leads(leader) || ha_set_count(leader->config.voters) < 2)
		return;
	if (reach->is_local && ha_set_has(ha_config_data(&leader->config), reach->hard.id))
		check_round_trips(reach, leader, answered, findings);
	if (cuts.count < 2)
		ha_findings_add(findings, HA_FINDING_GOOD, NULL,
						"with the election timeout of %u ms, the leader outlasts network cuts of about %u ms",
						leader->election_timeout_ms, ha_short_cuts_outlasted_ms(leader));
	else
		ha_findings_add(findings, HA_FINDING_WARN,
						ha_path("to let commits wait through such cuts, run pg_haops config set "
								"pg_haops.election_timeout=%us; a failed machine is then replaced that much later",
								cuts.election_timeout_s)
							.text,
						"in the last week a leader has lost its majority %u times, for at most %u s", cuts.count,
						cuts.longest_s);
}
