/**
 * One other mesh, at the border: how to reach it, how far each side has read the other's letters, and what it has earned. To
 * the log it is one peer with one history, whichever of its machines is at the border today.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { HOUR, type Millis, NEVER, SECOND } from '#core/time/time.ts';
import { fitting } from '#mesh/federation/message.ts';
import { FEDERATION_LIMITS } from '#mesh/federation/limits.ts';
import { SUMMARY } from '#mesh/federation/site-order.ts';
import { type Mark, type Site, writtenTo } from '#mesh/federation/sites.ts';
import { slotOf } from '#mesh/session/link.ts';
import { SESSION_LIMITS } from '#mesh/session/limits.ts';
import { TokenBucket } from '#mesh/session/token-bucket.ts';
import { decodeHistory } from '#mesh/trust/history-codec.ts';
import { PeerTrust } from '#mesh/trust/peer-trust.ts';
import type { TrustProfile } from '#mesh/trust/profiles.ts';
import { SlotMeter } from '#mesh/trust/slot-meter.ts';
import type { Line } from './line.ts';
import type { Mail } from './messages.ts';
import type { SiteNews } from './news.ts';
import { BORDER_LIMITS as LIMITS } from './limits.ts';

/** What the letters of both sides amount to. */
export type MailDecision =
  | { readonly kind: 'send'; readonly mail: Mail }
  | { readonly kind: 'nothing' }
  /** The other side knows nothing of us any more: what waits is written anew. */
  | { readonly kind: 'restart' }
  /** It claims to have read what was never written, or something else in its place. */
  | { readonly kind: 'differs' };

function messagesPerSecond({ exports }: Site): number {
  return exports.some((name) => name !== SUMMARY) ? LIMITS.messagesPerSecond : (LIMITS.messagesPerHourOfStrangers * SECOND) / HOUR;
}

/** Mutable; owned by the border. */
export class Neighbour {
  site: Site;
  readonly trust: PeerTrust;
  readonly meter: SlotMeter;
  /** Proven at both ends. */
  line: Line | null = null;
  /** The connection that tries to become one. */
  dialling: number | null = null;
  dialAt: Millis;
  failures = 0;
  /** It was added once more while we dialled: what comes of that attempt says nothing about the next one. */
  isChanged = false;
  why: string | null = 'not connected yet';
  since: Millis;
  /** How far it has read, as it said last. */
  theirs: Mark | null = null;
  /** A mail of ours that is not confirmed yet. */
  mailUntil: Millis = NEVER;
  /** A mail of its that is on its way into our log. */
  owed: { readonly call: number; readonly epoch: number; readonly number: number } | null = null;
  readAt: Millis = NEVER;
  trustAt: Millis;
  /** What is left of the letters that it may have in our log. */
  readonly room: TokenBucket;
  news: readonly SiteNews[] = [];
  /** Digest of what it was told last, when that was, and when there is more to tell. */
  told = '';
  toldAt: Millis = 0;
  newsAt: Millis = NEVER;
  differs = false;

  constructor(site: Site, profile: TrustProfile, now: Millis) {
    this.site = site;
    const history = site.trust === null ? undefined : decodeHistory(site.trust);
    this.trust = new PeerTrust(profile, history);
    this.meter = new SlotMeter(slotOf(now) * SESSION_LIMITS.slotMs);
    this.dialAt = now;
    this.since = now;
    this.trustAt = now + LIMITS.trustMsMax;
    this.room = new TokenBucket(messagesPerSecond(site), FEDERATION_LIMITS.messagesWaitingMax, now);
  }

  /** Settle the slots that are over; whether the level changed. */
  advance(now: Millis): boolean {
    let changed = false;
    for (const event of this.meter.advance(now)) changed = this.trust.record(event) || changed;
    return changed;
  }

  /** The log says more of it, or something else. */
  follow(site: Site, now: Millis): void {
    // Who adds it once more, or allows it something else, wants it to be tried now.
    if (site.doors !== this.site.doors) Object.assign(this, { dialAt: now, failures: 0, isChanged: this.dialling !== null });
    if (site.exports !== this.site.exports) this.room.resize(messagesPerSecond(site), FEDERATION_LIMITS.messagesWaitingMax, now);
    this.site = site;
  }

  /** A line to it is proven. */
  opened(line: Line, now: Millis): void {
    this.advance(now);
    this.meter.setLinked(true);
    if (this.line === null) this.since = now;
    if (this.dialling === line.session.id) this.dialling = null;
    Object.assign(this, { line, why: null, failures: 0, theirs: null, mailUntil: NEVER, owed: null, told: '', toldAt: now - LIMITS.newsMsMin });
  }

  /** The line is gone; `why` null where it is only renewed. */
  closed(why: string | null, now: Millis, dialAt: Millis): void {
    this.advance(now);
    this.meter.setLinked(false);
    if (why !== null) this.since = now;
    Object.assign(this, { line: null, why: why ?? 'reconnecting', owed: null, theirs: null, mailUntil: NEVER, dialAt });
  }

  /** Another door next time, and later each time. */
  failed(why: string | null, soon: (ms: Millis) => Millis): void {
    this.dialling = null;
    this.why = why;
    if (this.isChanged) this.failures = 0;
    this.isChanged = false;
    this.dialAt = soon(Math.min(LIMITS.redialMsMax, LIMITS.redialMsMin * 2 ** Math.min(10, this.failures)));
    this.failures += 1;
  }

  /** When something is due. */
  get wakeAt(): Millis {
    const always = Math.min(this.trustAt, this.meter.wakeAt);
    if (this.line !== null) return Math.min(always, this.mailUntil, this.readAt, this.newsAt);
    return this.dialling === null ? Math.min(always, this.dialAt) : always;
  }

  /** What is to be said next. */
  mail(crypto: CryptoPort): MailDecision {
    const { site, theirs } = this;
    const empty = { first: { epoch: site.read.epoch, number: site.read.number + 1 }, letters: [], got: site.got };
    // First each side says where it stands.
    if (theirs === null) return { kind: 'send', mail: empty };
    const isNew = theirs.epoch !== site.read.epoch;
    if (isNew && site.read.number > 0) return { kind: theirs.epoch === 0 ? 'restart' : 'differs' };
    const count = isNew ? 0 : theirs.number - site.read.number;
    if (count < 0 || count > site.waiting.length) return { kind: 'differs' };
    if (!isNew && !bytesEqual(writtenTo(crypto, site, count).head, theirs.head)) return { kind: 'differs' };
    const letters = fitting(site.waiting.slice(count));
    if (letters.length === 0) return { kind: 'nothing' };
    return { kind: 'send', mail: { first: { epoch: site.read.epoch, number: site.read.number + count + 1 }, letters, got: site.got } };
  }

  /** It has read more than our log says. */
  get hasReadMore(): boolean {
    return this.theirs !== null && this.theirs.epoch === this.site.read.epoch && this.theirs.number > this.site.read.number;
  }
}
