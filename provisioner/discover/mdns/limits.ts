/** Limits of discovery by multicast DNS. */
import { MINUTE, SECOND } from '#core/time/time.ts';

/** Services remembered per cache; beyond it new ones are ignored until others expire. */
export const SERVICES_MAX = 512;
/** Host addresses remembered per cache. */
export const HOSTS_MAX = 1_024;
/** A longer packet is ignored (RFC 6762 §17). */
export const PACKET_BYTES_MAX = 9_000;
/** Packets decoded per second and interface; further ones in that second go unread. */
export const PACKETS_PER_SECOND_MAX = 200;
/** Records read per packet; the rest are ignored. */
export const RECORDS_PER_PACKET_MAX = 128;
/** Questions answered per packet. */
export const QUESTIONS_PER_PACKET_MAX = 16;
/** Multicast responses on one interface are at least this far apart; answers due sooner are merged (RFC 6762 §6). */
export const MULTICAST_INTERVAL_MS = SECOND;
/** Time to live in a reply to an ordinary DNS client, in seconds (RFC 6762 §6.7). */
export const LEGACY_TTL_S = 10;
/** Known answers listed in a query, so that it fits one packet; the other hosts answer again. */
export const KNOWN_ANSWERS_MAX = 10;
/** Unicast replies sent per second and interface; further questions in that second go unanswered. */
export const RESPONSES_PER_SECOND_MAX = 20;
/** A record is kept at least this long, whatever time to live it claims. */
export const TTL_MS_MIN = SECOND;
/** A record is forgotten after this at the latest, whatever time to live it claims. */
export const TTL_MS_MAX = 75 * MINUTE;
/** First delay before a query is repeated; it grows each time. */
export const REQUERY_MS_MIN = SECOND;
/** Longest delay before a query is repeated. */
export const REQUERY_MS_MAX = MINUTE;
/** Above this many known services, an agent spaces its queries by their number, because every host reads every answer. */
export const CROWD_SERVICES_MIN = 16;
/** That spacing for each known service; a query of any host counts. */
export const CROWD_MS_PER_SERVICE = SECOND;
/** An announcement is repeated this long after the first (RFC 6762 §8.3). */
export const ANNOUNCE_DELAYS_MS = [SECOND, 3 * SECOND] as const;
/** Time to live of our address and port, in seconds (RFC 6762 §10); others forget them after that without a refresh. */
export const HOST_TTL_S = 120;
/** Time to live of our name and properties, in seconds (RFC 6762 §10). */
export const SERVICE_TTL_S = 4_500;
