/** Limits of discovery by multicast DNS. */
import { MINUTE, SECOND } from '#core/time/time.ts';

/** The most services in one cache. New services are ignored until others expire. */
export const SERVICES_MAX = 512;
/** The most hosts whose addresses one cache holds. */
export const HOSTS_MAX = 1_024;
/** The largest packet that is read; a longer packet is ignored (RFC 6762 §17). */
export const PACKET_BYTES_MAX = 9_000;
/** The most packets decoded per second on one interface. Further packets in that second are dropped. */
export const PACKETS_PER_SECOND_MAX = 200;
/** The most records read from one packet; the rest are ignored. */
export const RECORDS_PER_PACKET_MAX = 128;
/** The most questions of one packet that are answered. */
export const QUESTIONS_PER_PACKET_MAX = 16;
/**
 * The shortest time between multicast responses on one interface. Answers that are due sooner are merged (RFC 6762 §6).
 */
export const MULTICAST_INTERVAL_MS = SECOND;
/** Time to live in a reply to an ordinary DNS client, in seconds (RFC 6762 §6.7). */
export const LEGACY_TTL_S = 10;
/** The most known answers listed in a query, so that it fits one packet. Hosts that are left out reply again. */
export const KNOWN_ANSWERS_MAX = 10;
/** The most unicast replies sent per second on one interface. Further queries in that second get no reply. */
export const RESPONSES_PER_SECOND_MAX = 20;
/** The shortest time that a record is cached, whatever time to live it claims. */
export const TTL_MS_MIN = SECOND;
/** The longest time that a record is cached, whatever time to live it claims. */
export const TTL_MS_MAX = 75 * MINUTE;
/** First delay before a query is repeated; it grows each time. */
export const REQUERY_MS_MIN = SECOND;
/** Longest delay before a query is repeated. */
export const REQUERY_MS_MAX = MINUTE;
/** The number of known services above which an agent queries less often, because every host reads every reply. */
export const CROWD_SERVICES_MIN = 16;
/** On a network with many services, the time between queries for each known service. A query by any host counts. */
export const CROWD_MS_PER_SERVICE = SECOND;
/** The delays after the first announcement at which it is repeated (RFC 6762 §8.3). */
export const ANNOUNCE_DELAYS_MS = [SECOND, 3 * SECOND] as const;
/** The time to live of this node's address and port records, in seconds (RFC 6762 §10). */
export const HOST_TTL_S = 120;
/** The time to live of this node's service name and properties, in seconds (RFC 6762 §10). */
export const SERVICE_TTL_S = 4_500;
