/**
 * The gateway's state for one other mesh: its connection, both read positions and its trust. A mesh has one history, whichever of its machines is the gateway.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { backoffMs } from '#core/time/backoff.ts';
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
import type { SiteConnection } from './site-connection.ts';
import type { Mail } from './messages.ts';
import type { SiteNews } from './news.ts';
import { BORDER_LIMITS as LIMITS } from './limits.ts';

/** The next action in the message exchange. */
export type MailDecision =
  | { readonly kind: 'send'; readonly mail: Mail }
  | { readonly kind: 'nothing' }
  /** The peer has lost its state for this mesh, so the queued messages start a new chain. */
  | { readonly kind: 'restart' }
  /** The peer's read position does not match what was sent. */
  | { readonly kind: 'differs' };

function messagesPerSecond({ exports }: Site): number {
  return exports.some((name) => name !== SUMMARY)
    ? LIMITS.messagesPerSecond
    : (LIMITS.messagesPerHourOfStrangers * SECOND) / HOUR;
}

export class Neighbour {
  site: Site;
  readonly trust: PeerTrust;
  readonly meter: SlotMeter;
  /** The mutually authenticated connection to this mesh; null while there is none. */
  line: SiteConnection | null = null;
  /** The id of the connection that is being dialled; null if no dial is in progress. */
  dialling: number | null = null;
  dialAt: Millis;
  failures = 0;
  /** Whether the site was added again while a dial was in progress. A failure of that dial then resets the backoff. */
  isChanged = false;
  why: string | null = 'not connected yet';
  since: Millis;
  /**
   * How far the other mesh has read this mesh's messages, as last reported on this connection; null before its first
   * report.
   */
  theirs: Mark | null = null;
  /** When the unacknowledged messages are resent. */
  mailUntil: Millis = NEVER;
  /**
   * The other mesh's `site.mail` call that will be acknowledged once its messages are committed to the log; null if
   * none is waiting.
   */
  owed: { readonly call: number; readonly epoch: number; readonly number: number } | null = null;
  readAt: Millis = NEVER;
  trustAt: Millis;
  /** Limits the rate at which the other mesh's messages are written to the log. */
  readonly room: TokenBucket;
  news: readonly SiteNews[] = [];
  /**
   * The digest of the last announcement sent to the other mesh. `announcedAt` is when it was sent, and `newsAt` when
   * the next is due.
   */
  announced = '';
  announcedAt: Millis = 0;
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

  /** Credits the site's trust for the time slots that have ended. Returns whether its trust level changed. */
  advance(now: Millis): boolean {
    let changed = false;
    for (const event of this.meter.advance(now)) changed = this.trust.record(event) || changed;
    return changed;
  }

  /** Applies the site's latest record from the log. */
  follow(site: Site, now: Millis): void {
    // Adding a site again, or changing its permissions, triggers an immediate retry.
    if (site.doors !== this.site.doors)
      Object.assign(this, { dialAt: now, failures: 0, isChanged: this.dialling !== null });
    if (site.exports !== this.site.exports)
      this.room.resize(messagesPerSecond(site), FEDERATION_LIMITS.messagesWaitingMax, now);
    this.site = site;
  }

  /** Records an authenticated connection. */
  opened(line: SiteConnection, now: Millis): void {
    this.advance(now);
    this.meter.setLinked(true);
    if (this.line === null) this.since = now;
    if (this.dialling === line.session.id) this.dialling = null;
    Object.assign(this, {
      line,
      why: null,
      failures: 0,
      theirs: null,
      mailUntil: NEVER,
      owed: null,
      announced: '',
      announcedAt: now - LIMITS.newsMsMin,
    });
  }

  /** Records a closed connection. `why` is null for a renewal. */
  closed(why: string | null, now: Millis, dialAt: Millis): void {
    this.advance(now);
    this.meter.setLinked(false);
    if (why !== null) this.since = now;
    Object.assign(this, { line: null, why: why ?? 'reconnecting', owed: null, theirs: null, mailUntil: NEVER, dialAt });
  }

  /** Records a failed dial. The next one uses another address, after a back-off. */
  failed(why: string | null, soon: (ms: Millis) => Millis): void {
    this.dialling = null;
    this.why = why;
    if (this.isChanged) this.failures = 0;
    this.isChanged = false;
    this.dialAt = soon(backoffMs(this.failures, { firstMs: LIMITS.redialMsMin, maxMs: LIMITS.redialMsMax }));
    this.failures += 1;
  }

  /** The monotonic time of the next timer for this site. */
  get wakeAt(): Millis {
    const always = Math.min(this.trustAt, this.meter.wakeAt);
    if (this.line !== null) return Math.min(always, this.mailUntil, this.readAt, this.newsAt);
    return this.dialling === null ? Math.min(always, this.dialAt) : always;
  }

  /** Decides which federation messages to send to the other mesh next, from its last reported read position. */
  mail(crypto: CryptoPort): MailDecision {
    const { site, theirs } = this;
    const empty = { first: { epoch: site.read.epoch, number: site.read.number + 1 }, letters: [], got: site.got };
    // Each side first reports its read position.
    if (theirs === null) return { kind: 'send', mail: empty };
    const isNew = theirs.epoch !== site.read.epoch;
    if (isNew && site.read.number > 0) return { kind: theirs.epoch === 0 ? 'restart' : 'differs' };
    const count = isNew ? 0 : theirs.number - site.read.number;
    if (count < 0 || count > site.waiting.length) return { kind: 'differs' };
    if (!isNew && !bytesEqual(writtenTo(crypto, site, count).head, theirs.head)) return { kind: 'differs' };
    const letters = fitting(site.waiting.slice(count));
    if (letters.length === 0) return { kind: 'nothing' };
    return {
      kind: 'send',
      mail: { first: { epoch: site.read.epoch, number: site.read.number + count + 1 }, letters, got: site.got },
    };
  }

  /** Whether the other mesh has acknowledged more messages than the log records. */
  get hasReadMore(): boolean {
    return (
      this.theirs !== null && this.theirs.epoch === this.site.read.epoch && this.theirs.number > this.site.read.number
    );
  }
}
