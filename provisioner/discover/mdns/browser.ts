/**
 * Browses several service types on several interfaces, with one socket per interface, repeated queries with back-off, and a shared cache with expiry.
 * Interfaces may change while it runs. Its results are unauthenticated.
 */
import { nextBackoffMs } from '#core/time/backoff.ts';
import type { Millis } from '#core/time/time.ts';
import type { InterfaceVerdict } from '#provisioner/network/interfaces.ts';
import { isOnInterface } from '#provisioner/network/interfaces.ts';
import {
  CROWD_MS_PER_SERVICE,
  CROWD_SERVICES_MIN,
  REQUERY_MS_MAX,
  REQUERY_MS_MIN,
} from '#provisioner/discover/mdns/limits.ts';
import { MdnsLink } from '#provisioner/discover/mdns/link.ts';
import type { Advertisement, MdnsQuestion, MdnsRecord } from '#provisioner/discover/mdns/records.ts';
import { ServiceCache, type ServiceSighting } from '#provisioner/discover/mdns/service-cache.ts';

export interface BrowserOptions {
  /** The service types to browse, such as `_robonet._tcp` and `_ssh._tcp`. */
  readonly types: readonly string[];
  /**
   * Returns true while all expected peers have been found. Only long-running browsers set it. Every query makes every
   * machine reply by multicast, so the browser then queries rarely, and counts another host's query as its own (RFC
   * 6762 §7.3).
   */
  readonly missesNobody?: () => boolean;
  readonly onSeen: (service: ServiceSighting) => void;
  readonly onGone?: (service: ServiceSighting) => void;
  /** Called with all received records, for callers that also need host names. */
  readonly onRecords?: (records: readonly MdnsRecord[], from: string, interfaceName: string) => void;
  readonly onQuestions?: (questions: readonly MdnsQuestion[], from: string, interfaceName: string) => void;
  readonly onProblem: (problem: string, interfaceName: string) => void;
}

export class MdnsBrowser {
  readonly #options: BrowserOptions;
  readonly #cache: ServiceCache;
  readonly #links = new Map<string, MdnsLink>();
  #verdicts: readonly InterfaceVerdict[] = [];
  #advertisement: Advertisement | undefined;
  #requeryMs: Millis = REQUERY_MS_MIN;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** When any host last queried these types, on the monotonic clock, by interface. */
  readonly #askedAt = new Map<string, Millis>();
  #closed = false;

  constructor(options: BrowserOptions) {
    this.#options = options;
    this.#cache = new ServiceCache(options.types);
  }

  /**
   * Opens a socket on each usable interface and closes the other sockets. Safe to call again whenever the interfaces
   * change.
   */
  async useInterfaces(verdicts: readonly InterfaceVerdict[]): Promise<void> {
    if (this.#closed) return;
    this.#verdicts = verdicts;
    const wanted = new Map(verdicts.filter((verdict) => verdict.used).map((verdict) => [linkKey(verdict), verdict]));
    const stale = [...this.#links].filter(([key]) => !wanted.has(key));
    for (const [key] of stale) this.#links.delete(key);
    let opened = false;
    for (const [key, verdict] of wanted) {
      if (this.#links.has(key)) continue;
      const link = this.#open(verdict);
      this.#links.set(key, link);
      this.#askedAt.delete(verdict.name);
      if (this.#advertisement !== undefined) link.advertise(this.#advertisement);
      opened = true;
    }
    if (opened) this.refresh();
    await Promise.all(stale.map(([, link]) => link.close()));
  }

  /** Publishes the advertisement on every interface, including those that are added later. */
  advertise(advertisement: Advertisement): void {
    this.#advertisement = advertisement;
    for (const link of this.#links.values()) link.advertise(advertisement);
  }

  /** Queries at once and resets the back-off. Skips a network with many services if it was queried recently. */
  refresh(): void {
    this.#requeryMs = REQUERY_MS_MIN;
    this.#ask(0);
  }

  /**
   * Queries on each interface that has seen no query within `withinMs`. On a network with many services, that interval
   * is longer.
   */
  askUnlessAsked(withinMs: Millis): void {
    const spacingMs = Math.max(withinMs, this.#crowdSpacingMs());
    for (const link of this.#links.values())
      if (performance.now() - (this.#askedAt.get(link.interface) ?? -Infinity) >= spacingMs) this.#askOn(link);
  }

  /** Queries on every interface, however recent the last query is. */
  askNow(): void {
    for (const link of this.#links.values()) this.#askOn(link);
  }

  /**
   * Sends other queries, such as host names or reverse lookups, on every interface. The replies arrive through
   * `onRecords`.
   */
  query(questions: readonly MdnsQuestion[]): void {
    for (const link of this.#links.values()) link.query(questions);
  }

  services(): readonly ServiceSighting[] {
    return this.#cache.list();
  }

  /** Names of the interfaces browsed on. */
  interfaces(): readonly string[] {
    return [...this.#links.values()].map((link) => link.interface);
  }

  /** Withdraws the advertisement on every link, and closes. */
  async close(): Promise<void> {
    this.#closed = true;
    clearTimeout(this.#timer);
    const links = [...this.#links.values()];
    this.#links.clear();
    await Promise.all(links.map((link) => link.close()));
  }

  #askOn(link: MdnsLink): void {
    const questions = this.#options.types.map((type): MdnsQuestion => ({ name: `${type}.local`, type: 'PTR' }));
    link.query(questions, this.#knownAnswers(link));
  }

  /**
   * Returns the shortest time between queries that keeps the replies to a long-running browser at about one a second,
   * whatever the number of hosts. Zero on a small network.
   */
  #crowdSpacingMs(): Millis {
    const { size } = this.#cache;
    const isLongRunning = this.#options.missesNobody !== undefined;
    return isLongRunning && size > CROWD_SERVICES_MIN ? size * CROWD_MS_PER_SERVICE : 0;
  }

  /**
   * Returns the known answers to list in a query (RFC 6762 §7.1). An agent lists none, because each reply shows that a
   * neighbour is still reachable.
   */
  #knownAnswers(link: MdnsLink): readonly Extract<MdnsRecord, { type: 'PTR' }>[] {
    if (this.#options.missesNobody !== undefined) return [];
    const now = Date.now();
    return this.#cache
      .list()
      .filter(
        (service) =>
          service.interface === link.interface &&
          service.host !== null &&
          now < (service.lastSeenAt + service.expiresAt) / 2,
      )
      .map(({ instance, type, expiresAt }) => ({
        type: 'PTR',
        name: `${type}.local`,
        ttl: Math.floor((expiresAt - now) / 1_000),
        data: `${instance}.${type}.local`,
      }));
  }

  #open(verdict: InterfaceVerdict): MdnsLink {
    const { onQuestions, onProblem, onRecords, onSeen, onGone } = this.#options;
    return new MdnsLink(verdict.name, verdict.ipv4, {
      onProblem: (problem) => {
        onProblem(problem, verdict.name);
      },
      onQuestions: (questions, from, answeredByAll) => {
        const isOurs = this.#options.types.every((ours) =>
          questions.some(({ name, type }) => type === 'PTR' && name.toLowerCase() === `${ours}.local`),
        );
        if (isOurs && answeredByAll && isOnInterface(from, verdict.ipv4))
          this.#askedAt.set(verdict.name, performance.now());
        onQuestions?.(questions, from, verdict.name);
      },
      onRecords: (records, from) => {
        if (this.#closed) return;
        // Every socket of the group hears every interface: attribute by subnet, and take each packet only once.
        const heardOn =
          this.#verdicts.find((candidate) => candidate.used && isOnInterface(from, candidate.ipv4))?.name ??
          verdict.name;
        if (heardOn !== verdict.name && this.interfaces().includes(heardOn)) return;
        onRecords?.(records, from, verdict.name);
        const change = this.#cache.absorb(records, from, verdict.name, Date.now());
        for (const service of change.changed) onSeen(service);
        for (const service of change.gone) onGone?.(service);
        if (change.questions.length > 0) this.query(change.questions);
      },
    });
  }

  #ask(unlessAskedMs: Millis): void {
    if (this.#closed) return;
    clearTimeout(this.#timer);
    for (const service of this.#cache.expire(Date.now())) this.#options.onGone?.(service);
    this.askUnlessAsked(unlessAskedMs);
    const jittered = this.#requeryMs * (0.8 + Math.random() * 0.4);
    this.#requeryMs = nextBackoffMs(this.#requeryMs, REQUERY_MS_MAX);
    this.#timer = setTimeout(() => {
      const { missesNobody } = this.#options;
      this.#ask(missesNobody === undefined ? 0 : (missesNobody() ? REQUERY_MS_MAX : jittered) / 2);
    }, jittered).unref();
  }
}

// A link is bound to an address: when it changes, the link is replaced and everything published again.
function linkKey(verdict: InterfaceVerdict): string {
  return `${verdict.name} ${verdict.ipv4.map(({ address }) => address).join(' ')}`;
}
