/**
 * Counters of a peer's traffic apart from work that users requested, and the restrictions that this node can put on a
 * peer.
 */
import { GOSSIP_TOPIC, type LinkMessage } from '#mesh/wire/message.ts';

/** `quarantine` suspends a peer's rights on this node. `disconnect` also refuses its links. */
export type Restriction = 'quarantine' | 'disconnect';

export interface Traffic {
  /** The number of messages unrelated to requested work, such as probes and membership gossip. */
  messages: number;
  /** The number of calls refused because this node lacks the method, or an unrestricted peer lacks a right. */
  refused: number;
  /** The number of calls refused because the peer lacks a right or is quarantined, by method. */
  readonly refusedMethods: Map<string, number>;
  /** The number of requests that no version of the agent would send. */
  malformed: number;
  /** Authenticated violations of the link protocol. */
  violations: number;
  /** The number of connections from the peer's address that ended without authenticating. */
  bareConnections: number;
  /** The distinct methods that the peer called and this node lacks. */
  readonly unknownMethods: string[];
}

/** The lowest id of a ping that a user requested. Automatic pings have lower ids. */
export const ORDERED_PING_ID_MIN = 2 ** 30;

const UNKNOWN_METHODS_MAX = 64;
const METHOD_LENGTH_MAX = 200;
const WORK_KINDS: ReadonlySet<LinkMessage['kind']> = new Set(['raft', 'ckpt', 'err', 'cancel', 'pong']);
const { STATEMENT, DECISION, OUTCOME, REQUEST, INVITATION, ENDORSEMENT, RELAY, CIRCUIT } = GOSSIP_TOPIC;
const WORK_TOPICS: ReadonlySet<number> = new Set([
  STATEMENT,
  DECISION,
  OUTCOME,
  REQUEST,
  INVITATION,
  ENDORSEMENT,
  RELAY,
  CIRCUIT,
]);

export function noTraffic(): Traffic {
  return {
    messages: 0,
    refused: 0,
    refusedMethods: new Map(),
    malformed: 0,
    violations: 0,
    bareConnections: 0,
    unknownMethods: [],
  };
}

/** Whether a message belongs to the traffic that grows with the work that users request. */
export function isWorkMessage(message: LinkMessage): boolean {
  if (message.kind === 'ping') return message.id >= ORDERED_PING_ID_MIN;
  return message.kind === 'gossip' ? WORK_TOPICS.has(message.topic) : WORK_KINDS.has(message.kind);
}

export function countRefusal(traffic: Traffic, method: string, isRestricted: boolean): void {
  if (!isRestricted) traffic.refused += 1;
  const { refusedMethods } = traffic;
  const count = refusedMethods.get(method) ?? 0;
  if (count > 0 || (refusedMethods.size < UNKNOWN_METHODS_MAX && method.length <= METHOD_LENGTH_MAX))
    refusedMethods.set(method, count + 1);
}

export function countUnknownMethod(traffic: Traffic, method: string): void {
  traffic.refused += 1;
  const { unknownMethods } = traffic;
  if (method.length > METHOD_LENGTH_MAX) traffic.malformed += 1;
  else if (unknownMethods.length < UNKNOWN_METHODS_MAX && !unknownMethods.includes(method)) unknownMethods.push(method);
}
