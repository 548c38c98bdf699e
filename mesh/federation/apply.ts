/**
 * Applies a log entry to the federation state, identically on every node. It also routes incoming messages, so a refused or forwarded request is handled even
 * if the gateway fails at that moment.
 */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { Millis } from '#core/time/time.ts';
import { type AidText, aidText } from '#mesh/hcth/identity-text.ts';
import { LABELS, labelled } from '#mesh/hcth/labels.ts';
import { decodeSiteChange, type SiteChange } from './entries.ts';
import {
  answerTo,
  decodeFederationMessage,
  encodeFederationMessage,
  type FederationMessage,
  messageHead,
  NO_MESSAGES,
  placeOf,
} from './message.ts';
import { FEDERATION_LIMITS as LIMITS } from './limits.ts';
import { takeSiteKeys } from './site-keys.ts';
import { TRANSIT } from './site-order.ts';
import {
  type Asked,
  type InboundRequest,
  inboundRequestKey,
  type Mark,
  type Site,
  type Sites,
  writtenTo,
} from './sites.ts';

/** A voter of this mesh, with the key of its own identity. */
export interface Voter {
  readonly aid: Uint8Array;
  readonly signKey: Uint8Array;
}

export interface SiteEntry {
  readonly index: number;
  readonly kind: string;
  readonly body: Uint8Array;
  readonly at: Millis;
}

/** The federation state after a log entry. `refused` is the reason if the entry changed nothing. */
export interface AppliedSites {
  readonly sites: Sites;
  readonly refused?: string;
}

/** Applies a log entry to the federation state. Returns null if the entry is not about federation. */
export function applySites(
  crypto: CryptoPort,
  sites: Sites,
  voters: readonly Voter[],
  entry: SiteEntry,
): AppliedSites | null {
  const change = decodeSiteChange(entry.kind, entry.body);
  return change === undefined ? null : apply(crypto, sites, voters, change, entry);
}

function apply(
  crypto: CryptoPort,
  sites: Sites,
  voters: readonly Voter[],
  change: SiteChange,
  entry: SiteEntry,
): AppliedSites {
  switch (change.kind) {
    case 'site-seats':
      return applySiteKeys(crypto, sites, voters, change);
    case 'site-ask':
      return applyAsk(sites, change, entry);
    case 'site-mail':
      return applyMail(crypto, sites, change, entry);
    case 'site-answer': {
      const key = inboundRequestKey(aidText(change.from), change.id);
      const inbound = sites.inboundRequests.get(key);
      if (inbound === undefined) return { sites, refused: 'nobody waits for this answer, or it was given before' };
      const inboundRequests = new Map(sites.inboundRequests);
      inboundRequests.delete(key);
      return { sites: post({ ...sites, inboundRequests }, inbound.from, answerTo(inbound.letter, change.content)) };
    }
    case 'site-trust': {
      const site = sites.known.get(aidText(change.site));
      return site === undefined
        ? { sites, refused: 'the site is not known' }
        : { sites: put(sites, { ...site, trust: change.history }) };
    }
  }
}

/**
 * Applies a new list of site signing keys. It requires the signatures of a majority of voters, because one member could
 * otherwise make itself the mesh's only signer.
 */
function applySiteKeys(
  crypto: CryptoPort,
  sites: Sites,
  voters: readonly Voter[],
  { event, voters: words }: Extract<SiteChange, { kind: 'site-seats' }>,
): AppliedSites {
  const behind = voters.filter(({ aid, signKey }) =>
    words.some(
      (word) => bytesEqual(word.aid, aid) && crypto.verify(signKey, word.sig, labelled(LABELS.seats), event.body),
    ),
  );
  if (behind.length * 2 <= voters.length)
    return {
      sites,
      refused: `only ${behind.length} of ${voters.length} voters stand behind who is to speak for this mesh`,
    };
  const seats = takeSiteKeys(crypto, sites.seats, event);
  return seats === undefined
    ? { sites, refused: 'those who spoke for this mesh until now have not signed it' }
    : { sites: { ...sites, seats, siteKeyLog: [...sites.siteKeyLog, event] } };
}

function applyAsk(
  sites: Sites,
  { letter, by }: Extract<SiteChange, { kind: 'site-ask' }>,
  { at }: SiteEntry,
): AppliedSites {
  const { way, content } = letter;
  const id = hex(letter.id);
  const site = sites.known.get(aidText(way[1] ?? NO_MESSAGES));
  const own = sites.seats?.site;
  if (content.kind !== 'ask' || own === undefined || !bytesEqual(way[0] ?? NO_MESSAGES, own) || sites.asked.has(id))
    return { sites, refused: 'it is no request of this mesh, or was made before' };
  if (site === undefined) return { sites, refused: 'the mesh that it goes to is not known here' };
  if (site.waiting.length >= LIMITS.messagesWaitingMax)
    return { sites, refused: `${site.waiting.length} letters wait for ${site.name} already` };
  const asked = trimmed(new Map(sites.asked).set(id, { id, way, job: content.job, by, at, answer: null }));
  return { sites: post({ ...sites, asked }, site.text, letter) };
}

function applyMail(
  crypto: CryptoPort,
  before: Sites,
  change: Extract<SiteChange, { kind: 'site-mail' }>,
  { index, at }: SiteEntry,
): AppliedSites {
  const known = before.known.get(aidText(change.from));
  if (known === undefined) return { sites: before, refused: 'the site is not known' };
  const { first, letters } = change;
  // A new chain: the peer had removed this mesh, or never knew it.
  const start: Mark = first.epoch > known.got.epoch ? { epoch: first.epoch, number: 0, head: NO_MESSAGES } : known.got;
  const seen = start.number + 1 - first.number;
  if (letters.length > 0 && (first.epoch < known.got.epoch || seen < 0))
    return { sites: before, refused: 'letters are missing before these' };
  const fresh = letters.slice(seen);
  let got = letters.length === 0 ? known.got : start;
  for (const letter of fresh) got = { ...got, number: got.number + 1, head: messageHead(crypto, got.head, letter) };
  const site: Site = { ...known, ...readUpTo(crypto, known, change.read, index), got };
  let sites = put(before, site);
  for (const bytes of fresh) {
    const letter = decodeFederationMessage(bytes);
    if (letter !== undefined) sites = take(sites, site, letter, index, at);
  }
  return { sites };
}

/** Drops the messages that the peer has read. If it has lost its position, the queued messages start a new chain. */
function readUpTo(
  crypto: CryptoPort,
  site: Site,
  read: Omit<Mark, 'head'>,
  index: number,
): Pick<Site, 'read' | 'waiting'> {
  if (read.epoch === site.read.epoch) {
    const count = Math.min(site.waiting.length, Math.max(0, read.number - site.read.number));
    return { read: writtenTo(crypto, site, count), waiting: site.waiting.slice(count) };
  }
  const forgotten = read.epoch === 0 && site.read.number > 0;
  return forgotten ? { read: { epoch: index, number: 0, head: NO_MESSAGES }, waiting: site.waiting } : site;
}

/** Handles an incoming message, addressed to this mesh or in transit. */
function take(sites: Sites, from: Site, letter: FederationMessage, index: number, at: Millis): Sites {
  const own = sites.seats?.site;
  const place = own === undefined ? undefined : placeOf(letter, from.aid, own);
  if (place === undefined) return sites;
  const next = letter.way[place + 1];
  if (next !== undefined) return pass(sites, from, letter, aidText(next), place);
  if (letter.content.kind !== 'ask') return settle(sites, letter, letter.content, at);
  // A mesh behind the neighbour gets the neighbour's permissions only with `transit`.
  const isAllowed = from.exports.includes(letter.content.job) && (place === 1 || from.exports.includes(TRANSIT));
  if (!isAllowed) return post(sites, from.text, answerTo(letter, { kind: 'refused', why: 'not-exported' }));
  const inbound: InboundRequest = { from: from.text, letter, index };
  return {
    ...sites,
    inboundRequests: new Map(sites.inboundRequests).set(inboundRequestKey(from.text, letter.id), inbound),
  };
}

/** Forwards a request if both neighbours have `transit`, and a response along its request's route. */
function pass(sites: Sites, from: Site, letter: FederationMessage, next: AidText, place: number): Sites {
  const to = sites.known.get(next);
  const isOpen =
    to !== undefined &&
    from.exports.includes(TRANSIT) &&
    to.exports.includes(TRANSIT) &&
    to.waiting.length < LIMITS.messagesWaitingMax;
  if (isOpen) return post(sites, next, letter);
  if (letter.content.kind !== 'ask') return sites;
  const back = { ...letter, way: letter.way.slice(0, place + 1) };
  return post(sites, from.text, answerTo(back, { kind: 'refused', why: 'no-way' }));
}

function settle(
  sites: Sites,
  { id, way }: FederationMessage,
  content: NonNullable<Asked['answer']>['content'],
  at: Millis,
): Sites {
  const asked = sites.asked.get(hex(id));
  // A response must come from the request's target, or from a mesh on the route that could not forward it.
  const isOurs =
    asked !== undefined && way.toReversed().every((site, step) => bytesEqual(site, asked.way[step] ?? NO_MESSAGES));
  return asked?.answer !== null || !isOurs
    ? sites
    : { ...sites, asked: new Map(sites.asked).set(asked.id, { ...asked, answer: { content, at } }) };
}

/** Queues a message for a neighbour. Responses may exceed the limit, because their requests were within it. */
function post(sites: Sites, to: AidText, letter: FederationMessage): Sites {
  const site = sites.known.get(to);
  if (site === undefined || site.waiting.length >= 2 * LIMITS.messagesWaitingMax) return sites;
  return put(sites, { ...site, waiting: [...site.waiting, encodeFederationMessage(letter)] });
}

function put(sites: Sites, site: Site): Sites {
  return { ...sites, known: new Map(sites.known).set(site.text, site) };
}

/**
 * Drops one request if more than the limit are remembered: the oldest answered request or, if none is answered, the
 * oldest.
 */
function trimmed(asked: Map<string, Asked>): Map<string, Asked> {
  if (asked.size <= LIMITS.askedMax) return asked;
  const oldest = [...asked.values()].find(({ answer }) => answer !== null) ?? [...asked.values()][0];
  if (oldest !== undefined) asked.delete(oldest.id);
  return asked;
}
