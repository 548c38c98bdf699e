/**
 * The immutable federation state, identical on every node that has applied the same entries (apply.ts). A message stays in it until the other mesh has
 * acknowledged it, so a machine's failure neither loses nor repeats one.
 */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { Millis } from '#core/time/time.ts';
import { type Aid, type AidText, aidText, fingerprintOf } from '#mesh/hcth/identity-text.ts';
import { type FederationMessage, type FederationContent, messageHead, NO_MESSAGES } from './message.ts';
import { FEDERATION_LIMITS as LIMITS } from './limits.ts';
import type { SiteKeys, SiteKeysEvent } from './site-keys.ts';
import type { SiteOrder } from './site-order.ts';

/** A position in the hash chain of the messages that one mesh has sent to another. */
export interface Mark {
  /** The index in the sender's log at which the chain began; a higher one starts a new chain. 0 if nothing was read. */
  readonly epoch: number;
  readonly number: number;
  readonly head: Uint8Array;
}

export interface Site extends SiteOrder {
  readonly text: AidText;
  /** How far the site has acknowledged this mesh's messages. */
  readonly read: Mark;
  /** The messages to the site that it has not acknowledged yet, in order. */
  readonly waiting: readonly Uint8Array[];
  /** How far this mesh has received the site's messages. */
  readonly got: Mark;
  /** The encoded history from which the site's trust is computed, as last committed; null if none has been. */
  readonly trust: Uint8Array | null;
  readonly addedAt: Millis;
}

/** A request of this mesh to another one. */
export interface Asked {
  readonly id: string;
  readonly way: readonly Aid[];
  readonly job: string;
  /** The requesting member, which other meshes never learn. */
  readonly by: Aid;
  readonly at: Millis;
  /** The response and its arrival time; null until it arrives. */
  readonly answer: { readonly content: Exclude<FederationContent, { kind: 'ask' }>; readonly at: Millis } | null;
}

/** A request from another mesh that a node of this mesh has yet to answer. */
export interface InboundRequest {
  readonly from: AidText;
  readonly letter: FederationMessage;
  readonly index: number;
}

export interface Sites {
  /** This mesh's site keys and their log; null until it has a federation identity. */
  readonly seats: SiteKeys | null;
  readonly siteKeyLog: readonly SiteKeysEvent[];
  readonly known: ReadonlyMap<AidText, Site>;
  readonly asked: ReadonlyMap<string, Asked>;
  readonly inboundRequests: ReadonlyMap<string, InboundRequest>;
}

/** The federation state of a mesh that has never federated. */
export const NO_SITES: Sites = {
  seats: null,
  siteKeyLog: [],
  known: new Map(),
  asked: new Map(),
  inboundRequests: new Map(),
};

const NOTHING_READ: Mark = { epoch: 0, number: 0, head: NO_MESSAGES };

/** Adds a site, or updates its name, addresses or permissions. */
export function withSite(sites: Sites, order: SiteOrder, index: number, at: Millis): Sites {
  const text = aidText(order.aid);
  const before = sites.known.get(text) ?? {
    read: { ...NOTHING_READ, epoch: index },
    waiting: [],
    got: NOTHING_READ,
    trust: null,
    addedAt: at,
  };
  return { ...sites, known: new Map(sites.known).set(text, { ...before, ...order, text }) };
}

/** Returns why a site cannot be added with this identity and name, or undefined if it can. */
export function siteFault(sites: Sites, { aid, name }: Pick<SiteOrder, 'aid' | 'name'>): string | undefined {
  const text = aidText(aid);
  const namesake = [...sites.known.values()].find(
    (site) => site.name.toLowerCase() === name.toLowerCase() && site.text !== text,
  );
  if (namesake !== undefined) return `another mesh is already called ${name} here (${fingerprintOf(namesake.aid)})`;
  if (sites.seats !== null && bytesEqual(sites.seats.site, aid)) return 'a mesh cannot federate with itself';
  return sites.known.size >= LIMITS.sitesMax && !sites.known.has(text)
    ? `this mesh federates with ${sites.known.size} others; ${LIMITS.sitesMax} are allowed`
    : undefined;
}

/** Removes a site and everything queued for it. */
export function withoutSite(sites: Sites, aid: Aid): Sites {
  const text = aidText(aid);
  const known = new Map(sites.known);
  known.delete(text);
  const inboundRequests = new Map([...sites.inboundRequests].filter(([, inbound]) => inbound.from !== text));
  return { ...sites, known, inboundRequests };
}

/**
 * Returns the position of the outgoing message chain after the first `count` queued messages, by default all of them.
 */
export function writtenTo(
  crypto: CryptoPort,
  { read, waiting }: Pick<Site, 'read' | 'waiting'>,
  count = waiting.length,
): Mark {
  let { head } = read;
  for (const letter of waiting.slice(0, count)) head = messageHead(crypto, head, letter);
  return { epoch: read.epoch, number: read.number + count, head };
}

/** Finds a site by identity or fingerprint, and only then by name, which the other owner chose. */
export function findSite(sites: Pick<Sites, 'known'>, typed: string): Site | undefined {
  const wanted = typed.toLowerCase();
  const known = [...sites.known.values()];
  return (
    known.find(({ text, aid }) => text === wanted || fingerprintOf(aid).toLowerCase() === wanted) ??
    known.find(({ name }) => name.toLowerCase() === wanted)
  );
}

/** The key of an inbound request. It includes the site, because the requester chooses the id. */
export function inboundRequestKey(from: AidText, id: Uint8Array): string {
  return `${from}/${hex(id)}`;
}
