/**
 * Limits connections before the handshake: half-open connections, new connections per source, and the CPU that unknown
 * peers may use. Half of the handshake budget is reserved for members' last known addresses, so a flood cannot lock
 * members out. These limits do not affect trust.
 */
import type { Millis } from '#core/time/time.ts';
import { GATE_LIMITS as LIMITS } from './limits.ts';
import { TokenBucket } from './token-bucket.ts';

export interface Caller {
  /** The caller's IPv4 address or IPv6 /64. */
  readonly source: string;
  /** The key of the calling machine: its MAC address if known, otherwise the same as `source`. */
  readonly machine: string;
  /** Whether a member was last seen at this address. */
  readonly known: boolean;
}

interface Source {
  readonly connections: TokenBucket;
  readonly lines: TokenBucket;
  halfOpen: number;
  suppressed: number;
}

/** Why a connection or a handshake is refused. */
export type GateRefusal =
  | 'half-open'
  | 'half-open-source'
  | 'half-open-machine'
  | 'connection-rate'
  | 'connection-rate-machine'
  | 'connections'
  | 'handshake-budget';

/** Counts connections and handshakes by source, and by the machine behind several sources where that is known. */
export class ConnectionGate {
  readonly #sources = new Map<string, Source>();
  readonly #strangers: TokenBucket;
  readonly #members: TokenBucket;
  /** The rate limiter for logged events of all sources together. */
  readonly #lines: TokenBucket;
  #halfOpen = 0;
  #established = 0;
  readonly #handshakeIntervalMs: Millis;
  /** The latest retry time given to a caller, separately for unknown and known addresses. */
  readonly #retryAt = { stranger: 0, known: 0 };

  /** @param handshakesPerSecond the handshake rate that the start-up benchmark allows. It is capped at the limit. */
  constructor(handshakesPerSecond: number, now: Millis) {
    const half = Math.max(1, Math.min(LIMITS.handshakesPerSecond, handshakesPerSecond) / 2);
    this.#handshakeIntervalMs = 1_000 / half;
    this.#strangers = new TokenBucket(half, half, now);
    this.#members = new TokenBucket(half, half, now);
    this.#lines = new TokenBucket(LIMITS.logLinesPerSecondTotal, LIMITS.logLinesPerSecondTotal, now);
  }

  /** The number of sources that are currently tracked. */
  get sourceCount(): number {
    return this.#sources.size;
  }

  /**
   * Admits a new connection, or returns why it is refused. An admitted connection is half-open until {@link opened} or
   * {@link abandoned}.
   */
  arrive({ source, machine, known }: Caller, now: Millis): GateRefusal | undefined {
    const entry = this.#source(source, now);
    const behind = machine === source ? null : this.#source(machineKey(machine), now);
    if (this.#established >= LIMITS.connectionsMax) return 'connections';
    if (!known && this.#halfOpen >= LIMITS.halfOpenMax) return 'half-open';
    if (entry.halfOpen >= LIMITS.halfOpenPerSourceMax * (known ? 4 : 1)) return 'half-open-source';
    if (!known && behind !== null && behind.halfOpen >= LIMITS.halfOpenPerMachineMax) return 'half-open-machine';
    if (!known && !entry.connections.take(1, now)) return 'connection-rate';
    if (!known && behind !== null && !behind.connections.take(1 / LIMITS.connectionsPerMachineFactor, now))
      return 'connection-rate-machine';
    entry.halfOpen += 1;
    if (behind !== null) behind.halfOpen += 1;
    this.#halfOpen += 1;
    return undefined;
  }

  /**
   * Charges the public-key work of one handshake, and returns whether the budget allows it. A known address may use
   * both halves of the budget.
   */
  spend(known: boolean, now: Millis): boolean {
    return (known && this.#members.take(1, now)) || this.#strangers.take(1, now);
  }

  /**
   * Returns how long a caller that exceeded the handshake budget should wait. Each caller gets a later time than the
   * previous caller, so that they do not retry together.
   */
  retryAfterMs(known: boolean, now: Millis): Millis {
    const queue = known ? 'known' : 'stranger';
    const next = Math.max(this.#retryAt[queue], now) + this.#handshakeIntervalMs;
    this.#retryAt[queue] = next - now > LIMITS.retryAfterMsMax ? now + LIMITS.retryAfterMsMax / 2 : next;
    return Math.ceil(this.#retryAt[queue] - now);
  }

  /** Records that a half-open connection has authenticated. */
  opened(caller: Pick<Caller, 'source' | 'machine'>): void {
    this.abandoned(caller);
    this.#established += 1;
  }

  /** Records that a half-open connection ended without authenticating. */
  abandoned({ source, machine }: Pick<Caller, 'source' | 'machine'>): void {
    for (const key of machine === source ? [source] : [source, machineKey(machine)]) {
      const entry = this.#sources.get(key);
      if (entry !== undefined && entry.halfOpen > 0) entry.halfOpen -= 1;
    }
    if (this.#halfOpen > 0) this.#halfOpen -= 1;
  }

  /** Refunds the tokens that {@link arrive} took from the caller's connection rate limit. */
  refund({ source, machine }: Pick<Caller, 'source' | 'machine'>, now: Millis): void {
    this.#sources.get(source)?.connections.charge(-1, now);
    this.#sources.get(machineKey(machine))?.connections.charge(-1 / LIMITS.connectionsPerMachineFactor, now);
  }

  /** Records that an established connection has ended. */
  closed(): void {
    if (this.#established > 0) this.#established -= 1;
  }

  /**
   * Returns undefined if an event about this source must not be logged now. Otherwise returns the number of events
   * suppressed since the last logged event.
   */
  mayLog(source: string, now: Millis): number | undefined {
    const entry = this.#source(source, now);
    if (!entry.lines.take(1, now) || !this.#lines.take(1, now)) {
      entry.suppressed += 1;
      return undefined;
    }
    const swallowed = entry.suppressed;
    entry.suppressed = 0;
    return swallowed;
  }

  #source(key: string, now: Millis): Source {
    const known = this.#sources.get(key);
    if (known !== undefined) return known;
    if (this.#sources.size >= LIMITS.sourcesMax) this.#forgetIdle(now);
    const entry: Source = {
      connections: new TokenBucket(LIMITS.connectionsPerMinute / 60, LIMITS.connectionBurst, now),
      lines: new TokenBucket(LIMITS.logLinesPerSecond, LIMITS.logLinesPerSecond, now),
      halfOpen: 0,
      suppressed: 0,
    };
    this.#sources.set(key, entry);
    return entry;
  }

  #forgetIdle(now: Millis): void {
    for (const [key, entry] of this.#sources) {
      if (entry.halfOpen === 0 && entry.connections.isFull(now) && entry.lines.isFull(now)) this.#sources.delete(key);
    }
    for (const [key, entry] of this.#sources) {
      if (this.#sources.size < LIMITS.sourcesMax) return;
      if (entry.halfOpen === 0) this.#sources.delete(key);
    }
  }
}

/** Returns a machine's key in the table of sources. The prefix keeps it distinct from address keys. */
function machineKey(machine: string): string {
  return `machine ${machine}`;
}
